#include "cli/job/inf-live-copy.h"

#include "cli/inf-exit.h"
#include "cli/inf-progress.h"
#include "cli/inf-terminal.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-quantity.h"
#include "common/inf-tree-writer.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/spec/inf-output-names.h"
#include "libinfinity/views/inf-live-list.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Copies files from a running job into a new folder. A host has chosen every name and size. So only
 * regular files are created, without execute permission, and none grows beyond its listed size. */

/* Each file and folder takes at least this much of the disk. */
#define BLOCK_BYTES 4096

typedef struct
{
  const InfJobFileView *view;
  char *path; /* in the new folder */
} File;

struct _InfLiveCopy
{
  InfDBusJobs1 *jobs;
  InfJobView *job;
  char *pattern;       /* for job paths */
  GPtrArray *listed;   /* of InfJobFileView */
  GPtrArray *files;    /* of File: the selected ones */
  GHashTable *planned; /* their paths, and those of their parents */
  GPtrArray *refused;  /* this and the next have paths that belong to @files */
  GPtrArray *vanished;

  InfProgress *progress;
  guint64 total_bytes;
  guint64 copied_bytes;
  guint n_copied;
};

static void
file_free (gpointer data)
{
  File *file = data;

  g_free (file->path);
  g_free (file);
}

void
inf_live_copy_free (InfLiveCopy *self)
{
  g_clear_pointer (&self->progress, inf_progress_free);
  g_clear_pointer (&self->listed, g_ptr_array_unref);
  g_ptr_array_unref (self->vanished);
  g_ptr_array_unref (self->refused);
  g_ptr_array_unref (self->files);
  g_hash_table_unref (self->planned);
  inf_record_unref (self->job);
  g_free (self->pattern);
  g_free (self);
}

/* As for a single file, a path starts at the top of the project, unless it starts with "./". */
static char *
convert_pattern (InfLiveCopy *self, const char *pattern, GError **error)
{
  g_autoptr (GVariant) dictionary = NULL;

  if (!inf_dbus_jobs1_call_get_spec_sync (self->jobs, self->job->id, &dictionary, NULL, error))
    return NULL;
  g_autoptr (InfJobSpec) spec = inf_job_spec_from_dictionary (dictionary, error);
  if (!spec)
    return NULL;
  if (!g_str_equal (pattern, ".") && !g_str_has_prefix (pattern, "./"))
    return inf_job_spec_to_job_path (spec, pattern);
  g_autofree char *path = g_canonicalize_filename (pattern, inf_job_spec_get_working_dir (spec));
  return inf_job_spec_to_job_path (spec, path);
}

static int
find_host (char **hosts, const InfJobFileView *view)
{
  int index = 0;

  while (hosts[index] && !g_str_equal (hosts[index], view->host))
    index++;
  return index;
}

static int
compare_hosts (gconstpointer a, gconstpointer b, gpointer hosts)
{
  const InfJobFileView *const *first = a;
  const InfJobFileView *const *second = b;

  return find_host (hosts, *first) - find_host (hosts, *second);
}

static gboolean
list_files (InfLiveCopy *self, GError **error)
{
  g_autoptr (GVariant) list = NULL;

  if (!inf_dbus_jobs1_call_list_files_sync (self->jobs, self->job->id, &list, NULL, error))
    return FALSE;
  self->listed = inf_record_list_from_variant (&inf_job_file_view_type, list, error);
  if (!self->listed)
    return FALSE;
  /* The list has the hosts in the order of their replies. */
  g_ptr_array_sort_with_data (self->listed, compare_hosts, self->job->hosts);
  return TRUE;
}

/* A pattern such as "*" does not leave the project. */
static bool
matches (const InfLiveCopy *self, const char *path)
{
  if (inf_job_path_is_outside (path) && !inf_job_path_is_outside (self->pattern))
    return false;
  return inf_job_path_is_safe (path) && inf_job_pattern_matches (self->pattern, path);
}

static bool
has_several_hosts (const InfLiveCopy *self)
{
  for (guint i = 1; i < self->listed->len; i++)
    {
      const InfJobFileView *view = self->listed->pdata[i];
      const InfJobFileView *previous = self->listed->pdata[i - 1];

      if (!g_str_equal (view->host, previous->host))
        return true;
    }
  return false;
}

/* Takes @path. */
static void
add_file (InfLiveCopy *self, const InfJobFileView *view, char *path)
{
  File *file = g_new0 (File, 1);

  *file = (File){ view, path };
  g_ptr_array_add (self->files, file);
  g_hash_table_add (self->planned, g_strdup (path));
  for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
    g_hash_table_add (self->planned, g_strndup (path, (gsize)(slash - path)));
}

/* As in a result, a later host's version of a file goes into from-HOST/. */
static void
select_files (InfLiveCopy *self, const char *host)
{
  g_autoptr (GHashTable) firsts = g_hash_table_new (g_str_hash, g_str_equal);
  bool selects_host = host && has_several_hosts (self);

  for (guint i = 0; i < self->listed->len; i++)
    {
      const InfJobFileView *view = self->listed->pdata[i];

      if (!matches (self, view->name) || (selects_host && !g_str_equal (view->host, host)))
        continue;
      if (g_hash_table_add (firsts, (gpointer)view->name))
        add_file (self, view, g_strdup (view->name));
      else
        add_file (self, view, g_strconcat ("from-", view->host, "/", view->name, NULL));
    }
}

/**
 * inf_live_copy_new:
 * @pattern: a file, a folder or a pattern, as the user wrote it
 * @host: (nullable): the name of the only host to copy from
 * @error: #INF_ERROR_NOT_FOUND if no file matches; or from infinityd
 *
 * Returns: (transfer full) (nullable): a copy that has listed its files, but written nothing
 */
InfLiveCopy *
inf_live_copy_new (InfDBusJobs1 *jobs, const char *job, const char *pattern, const char *host,
                   GError **error)
{
  g_autoptr (InfLiveCopy) self = g_new0 (InfLiveCopy, 1);

  self->jobs = jobs;
  self->files = g_ptr_array_new_with_free_func (file_free);
  self->planned = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->refused = g_ptr_array_new ();
  self->vanished = g_ptr_array_new ();
  self->job = inf_client_fetch_job (jobs, job, error);
  if (!self->job)
    return NULL;
  self->pattern = convert_pattern (self, pattern, error);
  if (!self->pattern || !list_files (self, error))
    return NULL;
  select_files (self, host);
  if (self->files->len > 0)
    return g_steal_pointer (&self);
  inf_error_set (error, INF_ERROR_NOT_FOUND, "no file of job %s matches '%s'", self->job->name,
                 pattern);
  return NULL;
}

/* Returns whether the pattern is just the name of a file. */
bool
inf_live_copy_is_one_named_file (const InfLiveCopy *self)
{
  const File *first = self->files->pdata[0];

  return g_str_equal (first->view->name, self->pattern);
}

static gboolean
is_planned (const char *path, gconstpointer planned)
{
  return g_hash_table_contains ((GHashTable *)planned, path);
}

static bool
is_allowed (const InfLiveCopy *self, const File *file)
{
  bool is_named = g_str_equal (file->view->name, self->pattern);

  if (inf_output_path_is_refused (file->path))
    return false;
  if (inf_output_path_is_in_repository (file->path, is_planned, self->planned))
    return false;
  return is_named || !inf_output_path_changes_folder_kind (file->path);
}

static guint64
add_sizes (guint64 a, guint64 b)
{
  return b > G_MAXUINT64 - a ? G_MAXUINT64 : a + b;
}

static gboolean
check_space (InfLiveCopy *self, const char *parent, GError **error)
{
  struct statvfs disk;

  for (guint i = 0; i < self->files->len; i++)
    {
      const File *file = self->files->pdata[i];

      if (is_allowed (self, file))
        self->total_bytes = add_sizes (self->total_bytes, file->view->size_bytes);
    }
  if (statvfs (parent, &disk) != 0 || disk.f_blocks == 0)
    return TRUE;
  guint64 free_bytes = (guint64)disk.f_bavail * disk.f_frsize;
  guint64 needed_bytes
      = add_sizes (self->total_bytes, (guint64)g_hash_table_size (self->planned) * BLOCK_BYTES);
  if (needed_bytes <= free_bytes)
    return TRUE;
  g_autofree char *needed = inf_quantity_format_size (needed_bytes);
  g_autofree char *available = inf_quantity_format_size (free_bytes);
  return inf_error_set (error, INF_ERROR_TOO_LARGE,
                        "not enough disk space: the files need %s, but only %s is free", needed,
                        available);
}

static gboolean
make_folder (const char *folder, GError **error)
{
  if (mkdir (folder, 0777) == 0)
    return TRUE;
  if (errno == EEXIST)
    return inf_error_set (error, INF_ERROR_EXISTS, "'%s' exists; name a new folder", folder);
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", folder);
}

static void
show_progress (InfLiveCopy *self, guint64 done_bytes)
{
  g_autofree char *done = inf_quantity_format_size (done_bytes);
  g_autofree char *total = inf_quantity_format_size (self->total_bytes);
  g_autofree char *detail = g_strdup_printf ("%s of %s", done, total);

  inf_progress_update (self->progress, "Copying", (double)done_bytes / (double)self->total_bytes,
                       detail);
}

static gboolean
download (InfLiveCopy *self, const File *file, int fd, GError **error)
{
  const InfJobFileView *view = file->view;
  guint64 offset = 0;

  while (offset < view->size_bytes)
    {
      g_autoptr (GVariant) data = NULL;
      gsize size_bytes;

      if (!inf_dbus_jobs1_call_read_file_sync (self->jobs, self->job->id, view->host, view->name,
                                               offset, &data, NULL, error))
        return FALSE;
      const char *part = g_variant_get_fixed_array (data, &size_bytes, 1);
      /* The job has shortened the file. */
      if (size_bytes == 0)
        break;
      size_bytes = MIN (size_bytes, view->size_bytes - offset);
      if (!inf_fd_write_all (fd, part, size_bytes))
        return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write '%s'", file->path);
      offset += size_bytes;
      show_progress (self, self->copied_bytes + offset);
    }
  self->copied_bytes += offset;
  return TRUE;
}

/* Leaves no partial file after an error. */
static gboolean
copy_file (InfLiveCopy *self, const File *file, int folder_fd, GError **error)
{
  const char *name;
  inf_autofd int parent_fd = inf_tree_open_parent (folder_fd, file->path, 0777, &name);
  inf_autofd int fd = -1;

  if (parent_fd >= 0)
    fd = openat (parent_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
  if (fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", file->path);
  if (!download (self, file, fd, error))
    {
      unlinkat (parent_fd, name, 0);
      return FALSE;
    }
  gint64 unix_us = CLAMP (file->view->modified_unix, 0, INF_FILE_TIME_MAX_UNIX_NS / 1000);
  inf_file_time_set (parent_fd, name, unix_us * 1000);
  self->n_copied++;
  return TRUE;
}

/* A job that has ended has no files either, but the copy is then incomplete. */
static bool
has_vanished (const InfLiveCopy *self, const GError *error)
{
  if (!inf_error_is_not_found (error))
    return false;
  g_autoptr (InfJobView) now = inf_client_fetch_job (self->jobs, self->job->id, NULL);
  return now && now->state == INF_JOB_RUNNING;
}

static gboolean
copy_files (InfLiveCopy *self, const char *folder, GError **error)
{
  inf_autofd int folder_fd = open (folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

  if (folder_fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot open '%s'", folder);
  for (guint i = 0; i < self->files->len; i++)
    {
      File *file = self->files->pdata[i];
      g_autoptr (GError) failure = NULL;

      if (!is_allowed (self, file))
        {
          g_ptr_array_add (self->refused, file->path);
          continue;
        }
      if (copy_file (self, file, folder_fd, &failure))
        continue;
      if (!has_vanished (self, failure))
        {
          g_propagate_error (error, g_steal_pointer (&failure));
          return FALSE;
        }
      g_ptr_array_add (self->vanished, file->path);
    }
  return TRUE;
}

/* Returns whether a host's list has no space left for another file. */
static bool
is_list_full (const InfLiveCopy *self)
{
  const char *host = "";
  gsize size_bytes = 0;

  for (guint i = 0; i < self->listed->len; i++)
    {
      const InfJobFileView *view = self->listed->pdata[i];

      if (!g_str_equal (view->host, host))
        size_bytes = 0;
      host = view->host;
      size_bytes += strlen (view->name) + INF_LIVE_LIST_ENTRY_BYTES;
      if (size_bytes + INF_JOB_PATH_MAX_BYTES + INF_LIVE_LIST_ENTRY_BYTES > INF_LIVE_LIST_MAX_BYTES)
        return true;
    }
  return false;
}

static void
report_paths (const char *reason, const GPtrArray *paths)
{
  if (paths->len == 0)
    return;
  g_autofree char *names = inf_display_names ((const char *const *)paths->pdata, paths->len);
  inf_terminal_message ("Not copied, because %s: %s.", reason, names);
}

static void
report (const InfLiveCopy *self, const char *folder)
{
  g_autofree char *size = inf_quantity_format_size (self->copied_bytes);

  inf_terminal_message ("Copied %u %s (%s) to %s.", self->n_copied,
                        self->n_copied == 1 ? "file" : "files", size, folder);
  report_paths ("tools would run or trust them", self->refused);
  report_paths ("the job has removed them", self->vanished);
}

/**
 * inf_live_copy_run:
 * @folder: must not exist
 *
 * Copies the files, and reports what it has copied, also after an error.
 *
 * Returns: an #InfExit
 */
int
inf_live_copy_run (InfLiveCopy *self, const char *folder, GError **error)
{
  g_autofree char *absolute = g_canonicalize_filename (folder, NULL);
  g_autofree char *parent = g_path_get_dirname (absolute);

  if (!check_space (self, parent, error) || !make_folder (folder, error))
    return INF_EXIT_FAILURE;

  self->progress = inf_progress_new_delayed ();
  gboolean is_copied = copy_files (self, folder, error);
  inf_progress_hide (self->progress);
  report (self, folder);
  if (!is_copied)
    return INF_EXIT_FAILURE;
  if (!is_list_full (self))
    return INF_EXIT_SUCCESS;
  inf_error_set (error, INF_ERROR_TOO_LARGE,
                 "the job has too many files to list, so the copy may be incomplete; use "
                 "'infinity job exec %s tar c FOLDER' to get all of them",
                 self->job->name);
  return INF_EXIT_FAILURE;
}
