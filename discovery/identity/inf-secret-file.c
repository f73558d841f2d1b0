#include "discovery/identity/inf-secret-file.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"

#include <glib/gstdio.h>

/**
 * inf_secret_file_load:
 * @error: #INF_ERROR_NOT_FOUND or #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the contents of the file @name in @state_dir
 */
GBytes *
inf_secret_file_load (const char *state_dir, const char *name, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, name, NULL);
  g_autoptr (GError) local_error = NULL;
  char *content;
  gsize size;

  if (g_file_get_contents (path, &content, &size, &local_error))
    return g_bytes_new_take (content, size);

  gboolean is_missing = g_error_matches (local_error, G_FILE_ERROR, G_FILE_ERROR_NOENT);
  g_set_error (error, INF_ERROR, is_missing ? INF_ERROR_NOT_FOUND : INF_ERROR_FAILED, "%s: %s",
               path, local_error->message);
  return NULL;
}

/**
 * inf_secret_file_save:
 * @error: #INF_ERROR_FAILED
 *
 * Writes the file @name in @state_dir atomically and durably, with mode 0600. Creates @state_dir
 * with mode 0700 if it is missing.
 */
gboolean
inf_secret_file_save (const char *state_dir, const char *name, GBytes *bytes, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, name, NULL);
  g_autoptr (GError) local_error = NULL;
  gsize size;
  const char *data = g_bytes_get_data (bytes, &size);

  if (g_mkdir_with_parents (state_dir, 0700) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", state_dir);
  if (!g_file_set_contents_full (path, data, (gssize)size,
                                 G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, 0600,
                                 &local_error))
    return inf_error_set (error, INF_ERROR_FAILED, "%s: %s", path, local_error->message);
  return TRUE;
}

/**
 * inf_secret_file_load_record:
 * @error: #INF_ERROR_FAILED
 *
 * Loads a record that the node can do without. A damaged file is moved to quarantine.
 *
 * Returns: (transfer full) (nullable): the record, with default values if the file is missing or
 *   damaged
 */
gpointer
inf_secret_file_load_record (const char *state_dir, const char *name, const InfRecordType *type,
                             GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, name, NULL);
  g_autoptr (GError) local_error = NULL;
  g_autoptr (GBytes) bytes = inf_secret_file_load (state_dir, name, &local_error);
  gpointer record = bytes ? inf_message_decode (type, bytes, &local_error) : NULL;

  if (record)
    return record;
  if (!bytes && !inf_error_is_not_found (local_error))
    {
      g_propagate_error (error, g_steal_pointer (&local_error));
      return NULL;
    }
  if (bytes && !inf_damaged_file_quarantine (path, local_error->message, error))
    return NULL;
  return inf_record_new (type);
}

/* Like inf_secret_file_save(), for the message form of @record. */
gboolean
inf_secret_file_save_record (const char *state_dir, const char *name, const InfRecordType *type,
                             gconstpointer record, GError **error)
{
  g_autoptr (GBytes) bytes = inf_message_encode (type, record);

  return inf_secret_file_save (state_dir, name, bytes, error);
}
