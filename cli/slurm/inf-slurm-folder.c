#include "cli/slurm/inf-slurm-folder.h"

#include "common/inf-error.h"
#include "common/inf-paths.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* The files of `infinity slurm`, in the user's cache:
 *
 *   infinity/slurm/bin/HASH/sbatch       calls one installation of `infinity`
 *   infinity/slurm/scripts/HASH/wrap     a script from --wrap, or "stdin" from a pipe
 *
 * They outlive the command, because a launcher may go on in the background, and because a retry
 * reads the job's script again. */

#define FOLDER "infinity/slurm"
#define HASH_LENGTH 16
#define MAX_SCRIPT_AGE_US (30 * G_TIME_SPAN_DAY)
#define DEFAULT_PATH "/usr/local/bin:/usr/bin:/bin"

static char *
dup_top (void)
{
  return g_build_filename (g_get_user_cache_dir (), FOLDER, nullptr);
}

/* Returns: (transfer full) (nullable): the folder in @kind that is named after @content */
static char *
make_folder (const char *kind, const char *content, GError **error)
{
  g_autofree char *top = dup_top ();
  g_autofree char *hash = g_compute_checksum_for_string (G_CHECKSUM_SHA256, content, -1);

  hash[HASH_LENGTH] = '\0';
  g_autofree char *path = g_build_filename (top, kind, hash, nullptr);
  if (g_mkdir_with_parents (path, 0700) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", path);
      return nullptr;
    }
  return g_steal_pointer (&path);
}

/* Another call may be reading the file, so it is replaced only if it differs, and then at once. */
static gboolean
write_program (const char *path, const char *text, GError **error)
{
  g_autofree char *current = nullptr;

  g_file_get_contents (path, &current, nullptr, nullptr);
  if (g_strcmp0 (current, text) == 0)
    return TRUE;
  return g_file_set_contents_full (path, text, -1, G_FILE_SET_CONTENTS_CONSISTENT, 0755, error);
}

/* Makes each name in @commands run `infinity slurm NAME`, for the children of this process. */
gboolean
inf_slurm_folder_add_to_path (const char *const *commands, GError **error)
{
  g_autofree char *infinity = inf_paths_helper ("infinity");
  g_autofree char *quoted = g_shell_quote (infinity);
  g_autofree char *folder = make_folder ("bin", infinity, error);

  if (!folder)
    return FALSE;
  if (strchr (folder, ':'))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "PATH cannot name '%s', which has a colon; set XDG_CACHE_HOME", folder);
  for (; *commands; commands++)
    {
      g_autofree char *path = g_build_filename (folder, *commands, nullptr);
      g_autofree char *text
          = g_strdup_printf ("#!/bin/sh\nexec %s slurm %s \"$@\"\n", quoted, *commands);

      if (!write_program (path, text, error))
        return FALSE;
    }
  g_autofree char *search_path
      = g_strconcat (folder, ":", g_getenv ("PATH") ?: DEFAULT_PATH, nullptr);
  g_setenv ("PATH", search_path, TRUE);
  return TRUE;
}

/* A job has Slurm commands of its own, so these are not part of its software. */
void
inf_slurm_folder_remove_from_path (void)
{
  g_auto (GStrv) folders = g_strsplit (g_getenv ("PATH") ?: DEFAULT_PATH, ":", -1);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (char **folder = folders; *folder; folder++)
    if (!strstr (*folder, "/" FOLDER "/bin/"))
      g_strv_builder_add (builder, *folder);
  g_auto (GStrv) others = g_strv_builder_end (builder);
  g_autofree char *search_path = g_strjoinv (":", others);
  g_setenv ("PATH", search_path, TRUE);
}

/* Returns: (transfer full) (nullable): the path of a file @name that has @text, and never changes
 */
char *
inf_slurm_folder_save_script (const char *name, const char *text, GError **error)
{
  g_autofree char *folder = make_folder ("scripts", text, error);

  if (!folder)
    return nullptr;
  /* The folder's time is that of the last use. */
  utimensat (AT_FDCWD, folder, nullptr, 0);
  g_autofree char *path = g_build_filename (folder, name, nullptr);
  return write_program (path, text, error) ? g_steal_pointer (&path) : nullptr;
}

static void
remove_folder (const char *folder)
{
  g_autoptr (GDir) dir = g_dir_open (folder, 0, nullptr);

  if (!dir)
    return;
  for (const char *name = g_dir_read_name (dir); name; name = g_dir_read_name (dir))
    {
      g_autofree char *path = g_build_filename (folder, name, nullptr);

      unlink (path);
    }
  rmdir (folder);
}

/* A job that still waits has its own copy of its script. */
void
inf_slurm_folder_remove_old_scripts (void)
{
  g_autofree char *top = dup_top ();
  g_autofree char *scripts = g_build_filename (top, "scripts", nullptr);
  g_autoptr (GDir) dir = g_dir_open (scripts, 0, nullptr);
  gint64 oldest_unix_s = (g_get_real_time () - MAX_SCRIPT_AGE_US) / G_USEC_PER_SEC;

  if (!dir)
    return;
  for (const char *name = g_dir_read_name (dir); name; name = g_dir_read_name (dir))
    {
      g_autofree char *folder = g_build_filename (scripts, name, nullptr);
      struct stat info;

      if (lstat (folder, &info) == 0 && S_ISDIR (info.st_mode) && info.st_mtime < oldest_unix_s)
        remove_folder (folder);
    }
}

/* Waits until no other call holds the lock.
 * Returns: a descriptor that holds it, or -1 if there is nothing to lock */
int
inf_slurm_folder_lock (void)
{
  g_autofree char *top = dup_top ();
  int fd = open (top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

  if (fd >= 0)
    flock (fd, LOCK_EX);
  return fd;
}
