#include "grid/submit/result/inf-rebase.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/job/inf-run.h"

#include <errno.h>
#include <string.h>

static gboolean
write_bytes (int fd, GBytes *bytes)
{
  return inf_fd_write_all (fd, g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes));
}

/* Stores the content of @head followed by @tails (of #GBytes), and adds that to @pins. */
gboolean
inf_rebase_join (InfStore *store, const InfObject *head, const GPtrArray *tails, InfStorePins *pins,
                 InfObject *ret_object, GError **error)
{
  g_autoptr (GBytes) start = inf_stored_bytes_get (store, head, error);
  InfObject joined;
  guint64 size_bytes = head->size_bytes;
  char *path;

  for (guint i = 0; i < tails->len; i++)
    size_bytes += g_bytes_get_size (tails->pdata[i]);
  if (!start || !inf_store_has_space (store, 0, size_bytes, error))
    return FALSE;
  inf_autofd int fd = inf_store_create_temporary (store, &path, error);
  if (fd < 0)
    return FALSE;
  gboolean is_stored = write_bytes (fd, start);
  for (guint i = 0; is_stored && i < tails->len; i++)
    is_stored = write_bytes (fd, tails->pdata[i]);
  if (is_stored)
    is_stored = inf_store_add_linked (store, fd, NULL, &joined.id, &joined.size_bytes, error);
  else
    inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot combine two files");
  inf_store_discard (store, path);
  if (!is_stored)
    return FALSE;
  inf_store_pins_take (pins, &joined.id);
  *ret_object = joined;
  return TRUE;
}

/* Returns whether @content begins with that of @start, which need not be in the store. */
gboolean
inf_rebase_starts_with (GBytes *content, const InfObject *start)
{
  guint8 digest[INF_SHA256_SIZE_BYTES];

  if (g_bytes_get_size (content) < start->size_bytes)
    return FALSE;
  inf_sha256_of_data (g_bytes_get_data (content, NULL), start->size_bytes, digest);
  return memcmp (digest, start->id.bytes, sizeof digest) == 0;
}

static gboolean
rebase_output (const InfRebase *rebase, InfTreeEntry *output, InfStore *store, InfStorePins *pins,
               GError **error)
{
  g_autoptr (GBytes) content = inf_stored_bytes_get (store, &output->object, error);
  gsize start_bytes = rebase->from.size_bytes;

  if (!content)
    return FALSE;
  gboolean is_replaced
      = output->write_mode == INF_WRITE_REPLACED || output->write_mode == INF_WRITE_RESTARTED;
  if (!is_replaced && inf_rebase_starts_with (content, &rebase->from))
    {
      g_autoptr (GBytes) added
          = g_bytes_new_from_bytes (content, start_bytes, g_bytes_get_size (content) - start_bytes);
      g_autoptr (GPtrArray) tails = g_ptr_array_new ();

      g_ptr_array_add (tails, added);
      return inf_rebase_join (store, &rebase->to, tails, pins, &output->object, error);
    }
  if (!rebase->has_more_lines)
    return TRUE;
  return inf_error_set (error, INF_ERROR_EXPIRED,
                        "the job has rewritten '%s', which has gained lines since", rebase->path);
}

/**
 * inf_rebase_outputs:
 * @rebases: (element-type InfRebase)
 * @outputs: those of a run, in the store
 * @error: also #INF_ERROR_EXPIRED if an output would remove lines that the run has never seen
 *
 * Changes @outputs into those that the run would have made from this node's versions of its inputs.
 */
gboolean
inf_rebase_outputs (const GPtrArray *rebases, InfTree *outputs, InfStore *store, InfStorePins *pins,
                    GError **error)
{
  for (guint i = 0; i < rebases->len; i++)
    {
      const InfRebase *rebase = rebases->pdata[i];
      InfTreeEntry *output = inf_tree_lookup (outputs, rebase->path);

      if (output && output->kind == INF_ENTRY_FILE
          && !rebase_output (rebase, output, store, pins, error))
        return FALSE;
    }
  return TRUE;
}
