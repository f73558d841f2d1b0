#include "daemon/node/inf-identity-export.h"

#include "common/inf-error.h"
#include "common/record/inf-record.h"
#include "daemon/node/inf-state.h"
#include "discovery/identity/inf-sealed-identity.h"
#include "discovery/identity/inf-secret-file.h"

#include <errno.h>
#include <glib/gstdio.h>
#include <string.h>

#define LEDGER_PREFIX "ledger-"
#define LEDGER_SUFFIX ".db"
#define LEDGER_ID_LENGTH 16

static gboolean
is_ledger_name (const char *name)
{
  static const char digits[] = "abcdefghijklmnopqrstuvwxyz234567";

  if (!g_str_has_prefix (name, LEDGER_PREFIX))
    return FALSE;
  name += strlen (LEDGER_PREFIX);
  return strspn (name, digits) == LEDGER_ID_LENGTH
         && g_str_equal (name + LEDGER_ID_LENGTH, LEDGER_SUFFIX);
}

static gboolean
is_exported (const char *name)
{
  return g_str_equal (name, "membership") || g_str_equal (name, "invites") || is_ledger_name (name);
}

static gboolean
is_imported (const char *name)
{
  return is_exported (name) || g_str_equal (name, INF_STATE_VERSION_FILE);
}

typedef struct
{
  char *name;
  GBytes *contents;
} StateFile;

static const InfField file_fields[] = {
  { "name", INF_STRING (StateFile, name), .is_valid = is_imported },
  { "contents", INF_BYTES (StateFile, contents) },
};
static const InfRecordType exported_file_type
    = { "file in the exported identity", INF_FIELDS (StateFile, file_fields) };

static GPtrArray *
list_names (const char *state_dir)
{
  GPtrArray *names = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GDir) dir = g_dir_open (state_dir, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    if (is_exported (name))
      g_ptr_array_add (names, g_strdup (name));
  return names;
}

/**
 * inf_identity_export_has_account:
 *
 * Returns: whether the node in @state_dir is, or ever was, a member of a grid
 */
gboolean
inf_identity_export_has_account (const char *state_dir)
{
  g_autoptr (GPtrArray) names = list_names (state_dir);

  return names->len > 0;
}

/* Returns the contents of a state file. The open credit ledger is serialized instead of read
 * from disk, because its latest commits are still in SQLite's write-ahead log. */
static GBytes *
read_file (const char *state_dir, const char *name, InfLedger *open_ledger, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, name, NULL);

  if (open_ledger && g_str_equal (inf_ledger_get_path (open_ledger), path))
    return inf_ledger_serialize (open_ledger, error);
  return inf_secret_file_load (state_dir, name, error);
}

/**
 * inf_identity_export_pack:
 * @open_ledger: (nullable): the ledger that is currently open
 * @error: #INF_ERROR_FAILED, #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): a variant of type %INF_SEALED_IDENTITY_FILES_TYPE
 */
GVariant *
inf_identity_export_pack (const char *state_dir, InfLedger *open_ledger, GError **error)
{
  g_autoptr (GPtrArray) names = list_names (state_dir);
  g_autoptr (GPtrArray) files = inf_record_list_new ();
  g_autoptr (GBytes) version = inf_state_encode_version (inf_state_migrations);
  gsize total = 0;

  inf_record_list_add (files, &exported_file_type,
                       &(StateFile){ (char *)INF_STATE_VERSION_FILE, version });
  for (guint i = 0; i < names->len; i++)
    {
      g_autoptr (GBytes) bytes = read_file (state_dir, names->pdata[i], open_ledger, error);
      if (!bytes)
        return NULL;
      total += g_bytes_get_size (bytes);
      g_ptr_array_add (
          files, inf_record_copy (&exported_file_type, &(StateFile){ names->pdata[i], bytes }));
    }
  if (total <= INF_SEALED_IDENTITY_MAX_BYTES / 4 * 3)
    return g_variant_ref_sink (inf_record_list_to_variant (&exported_file_type, files));
  g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
               "cannot export the identity: its ledger is too large (%" G_GSIZE_FORMAT " MiB)",
               total >> 20);
  return NULL;
}

/* Renames an existing state file so that the import does not overwrite it. A node that lost its
 * identity still has its credit ledger, which may be newer than the imported ledger. The
 * write-ahead log is renamed too, or SQLite would apply it to the imported file. */
static gboolean
back_up (const char *state_dir, const char *name, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, name, NULL);
  g_autofree char *wal = g_strconcat (path, "-wal", NULL);
  g_autofree char *backup = NULL;

  for (guint n = 1; !backup || g_file_test (backup, G_FILE_TEST_EXISTS); n++)
    inf_set_string (&backup, g_strdup_printf ("%s.before-import-%u", path, n));
  g_autofree char *backup_wal = g_strconcat (backup, "-wal", NULL);
  if ((g_rename (path, backup) == 0 || errno == ENOENT)
      && (g_rename (wal, backup_wal) == 0 || errno == ENOENT))
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot back up '%s'", path);
}

/**
 * inf_identity_export_unpack:
 * @files: untrusted, of type %INF_SEALED_IDENTITY_FILES_TYPE
 * @error: #INF_ERROR_INVALID, #INF_ERROR_FAILED, or #INF_ERROR_UNSUPPORTED for a newer release
 *
 * Writes @files to @state_dir, after backing up existing files with the same names.
 */
gboolean
inf_identity_export_unpack (GVariant *files, const char *state_dir, GError **error)
{
  g_autoptr (GPtrArray) list = inf_record_list_from_variant (&exported_file_type, files, error);
  g_autoptr (GBytes) version = NULL;

  if (list && list->len > 0 && !is_exported (((StateFile *)list->pdata[0])->name))
    {
      version = g_bytes_ref (((StateFile *)list->pdata[0])->contents);
      g_ptr_array_remove_index (list, 0);
    }
  for (guint i = 0; list && i < list->len; i++)
    {
      StateFile *file = list->pdata[i];

      if (!is_exported (file->name))
        return inf_error_set (error, INF_ERROR_INVALID, "unexpected file in the exported identity");
      if (!inf_state_convert_import (file->name, version, &file->contents, error))
        return FALSE;
    }
  for (guint i = 0; list && i < list->len; i++)
    {
      const StateFile *file = list->pdata[i];

      if (!back_up (state_dir, file->name, error)
          || !inf_secret_file_save (state_dir, file->name, file->contents, error))
        return FALSE;
    }
  return list != NULL;
}
