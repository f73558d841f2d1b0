#include "grid/host/lease/inf-deleted-leases.h"

#include "common/record/inf-message.h"

#include <string.h>

#define FILE_NAME "deleted-leases"
#define MAX_LEASES 256

struct _InfDeletedLeases
{
  GPtrArray *leases; /* of InfDeletedLease, oldest first */
};

static const InfField lease_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfDeletedLease, lease_id) },
  { "submitter", INF_FIXED_BYTES (InfDeletedLease, submitter) },
  { "stopped", INF_RECORD (InfDeletedLease, stopped, inf_lease_stopped_type) },
  { "reason", INF_HOST_CAUSE_TEXT (InfDeletedLease, cause) },
};
static const InfRecordType lease_type
    = { "deleted lease", INF_FIELDS (InfDeletedLease, lease_fields) };

static const InfField list_fields[] = {
  { "leases", INF_LIST (InfDeletedLeases, leases, lease_type), .max = MAX_LEASES },
};
static const InfRecordType list_type
    = { "deleted leases", INF_FIELDS (InfDeletedLeases, list_fields), .max_size_bytes = 1 << 20 };

/* Returns: (transfer full): the saved list; it is empty if the file is missing or damaged */
InfDeletedLeases *
inf_deleted_leases_load (const char *state_dir)
{
  g_autoptr (GFile) file = g_file_new_build_filename (state_dir, FILE_NAME, NULL);
  g_autoptr (GBytes) bytes = g_file_load_bytes (file, NULL, NULL, NULL);
  InfDeletedLeases *self = bytes ? inf_message_decode (&list_type, bytes, NULL) : NULL;

  return self ? self : inf_record_new (&list_type);
}

/* Adds a copy of @lease, and saves the list without waiting for the disk. */
void
inf_deleted_leases_add (InfDeletedLeases *self, const char *state_dir, const InfDeletedLease *lease)
{
  g_autofree char *path = g_build_filename (state_dir, FILE_NAME, NULL);
  g_autoptr (GError) error = NULL;

  if (self->leases->len >= MAX_LEASES)
    g_ptr_array_remove_index (self->leases, 0);
  inf_record_list_add (self->leases, &lease_type, lease);
  g_autoptr (GBytes) bytes = inf_message_encode (&list_type, self);
  if (!g_file_set_contents_full (path, g_bytes_get_data (bytes, NULL),
                                 (gssize)g_bytes_get_size (bytes), G_FILE_SET_CONTENTS_NONE, 0600,
                                 &error))
    g_message ("cannot save the list of deleted results: %s", error->message);
}

static InfDeletedLease *
find_lease (InfDeletedLeases *self, const guint8 *lease_id)
{
  for (guint i = 0; i < self->leases->len; i++)
    {
      InfDeletedLease *lease = self->leases->pdata[i];

      if (memcmp (lease->lease_id, lease_id, sizeof lease->lease_id) == 0)
        return lease;
    }
  return NULL;
}

/* Returns: (transfer none) (nullable): the lease, if @caller is its payer or its reader */
const InfDeletedLease *
inf_deleted_leases_lookup (InfDeletedLeases *self, const guint8 *lease_id, const InfPeerId *caller)
{
  const InfDeletedLease *lease = find_lease (self, lease_id);

  if (!lease)
    return NULL;
  gboolean is_reader = lease->has_reader && inf_peer_id_equal (&lease->reader, caller);
  return is_reader || inf_peer_id_equal (&lease->submitter, caller) ? lease : NULL;
}

/* Replaces the reader of a lease. Returns %FALSE unless @payer had that lease. */
gboolean
inf_deleted_leases_admit (InfDeletedLeases *self, const guint8 *lease_id, const InfPeerId *payer,
                          const InfPeerId *reader)
{
  InfDeletedLease *lease = find_lease (self, lease_id);

  if (!lease || !inf_peer_id_equal (&lease->submitter, payer))
    return FALSE;
  lease->has_reader = TRUE;
  lease->reader = *reader;
  return TRUE;
}

/* Returns: (transfer full): why @lease has ended and was deleted, for an error reply */
char *
inf_deleted_lease_explain (const InfDeletedLease *lease)
{
  g_autofree char *end = inf_cause_explain (lease->stopped.cause, INF_CAUSE_STYLE_MESSAGE);
  g_autofree char *deletion = inf_cause_explain (lease->cause, INF_CAUSE_STYLE_MESSAGE);

  /* The text of an earlier release says both. */
  if (!end || inf_cause_is (lease->cause, INF_CAUSE_SYSTEM_MESSAGE))
    return g_steal_pointer (&deletion);
  return g_strjoin ("; ", end, deletion, NULL);
}
