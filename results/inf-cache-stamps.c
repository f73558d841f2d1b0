#include "results/inf-cache-stamps.h"

#include "common/inf-fd.h"
#include "libinfinity/spec/inf-tools.h"
#include "results/inf-output-filter.h"
#include "results/inf-result-file.h"

#include <string.h>

/* A stamp says which code has computed the cached results below its folder. It is code itself, so
 * it is copied only on request. Results without it, or under another stamp, would later pass for
 * those of other code. They are therefore copied only to a folder that has the job's stamp.
 *
 * A different stamp is never replaced, because the old results would then pass for new ones. */

struct _InfCacheStamps
{
  int result_fd;
  int destination_fd;
  const InfResultFolder *input_folder;
  GHashTable *mismatches; /* each folder that was examined → whether it lacks the job's stamp */
};

/* @input_folder: (nullable): the destination, if that is an input outside the project
 * All arguments must outlive the result. */
InfCacheStamps *
inf_cache_stamps_new (int result_fd, int destination_fd, const InfResultFolder *input_folder)
{
  InfCacheStamps *self = g_new (InfCacheStamps, 1);

  self->result_fd = result_fd;
  self->destination_fd = destination_fd;
  self->input_folder = input_folder;
  self->mismatches = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  return self;
}

void
inf_cache_stamps_free (InfCacheStamps *self)
{
  g_hash_table_unref (self->mismatches);
  g_free (self);
}

static gboolean
hash_output (InfCacheStamps *self, const char *path, InfObject *object)
{
  inf_autofd int fd = inf_result_file_open (self->result_fd, path, NULL);

  if (fd < 0)
    return FALSE;
  return inf_result_file_hash (fd, object, NULL);
}

/* Returns whether the user has asked for the output @path by its exact name. */
static gboolean
is_requested (const InfExportFacts *facts, const char *path)
{
  char **requests = facts->names;

  if (!requests[0])
    requests = inf_result_manifest_get_users_patterns (facts->manifest);
  return inf_output_filter_names_exactly (requests, path);
}

/* Returns whether the job had a stamp at @path that the destination neither has nor gets. */
static gboolean
is_mismatch (InfCacheStamps *self, const InfExportFacts *facts, const char *path)
{
  const InfTreeEntry *input = inf_tree_lookup (facts->manifest->inputs, path);
  /* A merge exports only the outputs that have changed, so the folder is checked. */
  gboolean is_output = inf_result_file_exists (self->result_fd, path);
  const char *local_path = inf_result_folder_get_below (self->input_folder, path);
  InfTreeEntry stamp = { .kind = INF_ENTRY_FILE };

  if (!is_output && !input)
    return FALSE;
  if (!local_path || !inf_result_file_exists (self->destination_fd, local_path))
    {
      gboolean will_be_copied = is_output && is_requested (facts, path);

      return !will_be_copied;
    }
  if (!is_output)
    stamp = *input;
  else if (!hash_output (self, path, &stamp.object))
    return TRUE;
  stamp.path = local_path;
  return inf_result_file_check (self->destination_fd, &stamp, NULL) != INF_RESULT_VERIFIED;
}

static gboolean
folder_has_mismatch (InfCacheStamps *self, const InfExportFacts *facts, const char *folder)
{
  gboolean has_mismatch = FALSE;
  gpointer known;

  if (g_hash_table_lookup_extended (self->mismatches, folder, NULL, &known))
    return GPOINTER_TO_INT (known);
  for (const char *const *name = inf_tools_get (INF_TOOL_CACHE_STAMPS); *name; name++)
    {
      g_autofree char *path = g_build_filename (folder, *name, NULL);

      if (is_mismatch (self, facts, path))
        has_mismatch = TRUE;
    }
  g_hash_table_insert (self->mismatches, g_strdup (folder), GINT_TO_POINTER (has_mismatch));
  return has_mismatch;
}

/**
 * inf_cache_stamps_has_mismatch:
 * @facts: of one output; only the facts about the export and the path are used
 *
 * Returns: whether the output is in a cache whose stamp the destination neither has nor gets
 */
gboolean
inf_cache_stamps_has_mismatch (InfCacheStamps *self, const InfExportFacts *facts)
{
  const char *path = facts->path;

  if (facts->is_new_directory)
    return FALSE;
  for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *folder = g_strndup (path, (gsize)(slash - path));

      if (folder_has_mismatch (self, facts, folder))
        return TRUE;
    }
  return FALSE;
}
