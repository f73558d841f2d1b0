#include "common/inf-state-file.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

/* Fails with #INF_ERROR_UNSUPPORTED if @version is newer than @supported. */
gboolean
inf_state_file_check_version (const char *name, int version, int supported, GError **error)
{
  if (version <= supported)
    return TRUE;
  return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                        "'%s' was written by a newer release of Infinity (format %d, but this "
                        "release reads up to %d); nothing was changed: install the newer release",
                        name, version, supported);
}

/* Replaces @path atomically with a private file, and blocks until it is on disk. A full disk is
 * #INF_ERROR_TOO_LARGE. */
gboolean
inf_state_file_write (const char *path, GBytes *contents, GError **error)
{
  g_autoptr (GError) reason = NULL;

  if (!g_file_set_contents_full (
          path, g_bytes_get_data (contents, NULL), (gssize)g_bytes_get_size (contents),
          G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, 0600, &reason))
    return inf_error_set (
        error, reason->code == G_FILE_ERROR_NOSPC ? INF_ERROR_TOO_LARGE : INF_ERROR_FAILED,
        "cannot create '%s': %s", path, reason->message);
  return TRUE;
}

static gboolean
sync_parent (const char *path, GError **error)
{
  g_autofree char *dir = g_path_get_dirname (path);

  if (!inf_fd_sync_path (dir))
    return inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot sync '%s'", dir);
  return TRUE;
}

/* Blocks until the new name is on disk. */
gboolean
inf_state_file_rename (const char *from, const char *to, GError **error)
{
  if (rename (from, to) != 0)
    return inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot create '%s'", to);
  return sync_parent (to, error);
}

/* Returns: (transfer full) (nullable): the path backups/NAME.VERSION, whose directory now exists */
char *
inf_state_file_prepare_backup (const char *state_dir, const char *name, int version, GError **error)
{
  g_autofree char *path = g_strdup_printf ("%s/backups/%s.%d", state_dir, name, version);
  g_autofree char *dir = g_path_get_dirname (path);

  if (g_mkdir_with_parents (dir, 0700) == 0)
    return sync_parent (dir, error) ? g_steal_pointer (&path) : NULL;
  inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot create '%s'", dir);
  return NULL;
}

/* Saves the @contents that a file has before its migration. */
gboolean
inf_state_file_back_up (const char *state_dir, const char *name, int version, GBytes *contents,
                        GError **error)
{
  g_autofree char *path = inf_state_file_prepare_backup (state_dir, name, version, error);

  return path && inf_state_file_write (path, contents, error);
}
