#include "results/inf-destination.h"

#include "common/inf-dir.h"
#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-output-names.h"
#include "results/inf-result-file.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>

/* Returns: (transfer full): a destination that is not open yet */
InfDestination *
inf_destination_new (const InfResultFolder *input_folder)
{
  InfDestination *self = g_new0 (InfDestination, 1);

  self->input_folder = input_folder;
  if (!input_folder)
    self->top = g_strdup ("");
  else if (input_folder->is_file)
    self->top = g_path_get_dirname (input_folder->job_path);
  else
    self->top = g_strdup (input_folder->job_path);
  self->fd = -1;
  self->items = g_ptr_array_new ();
  self->planned = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  return self;
}

void
inf_destination_free (InfDestination *self)
{
  inf_fd_clear (&self->fd);
  g_free (self->top);
  g_free (self->real_directory);
  g_clear_error (&self->error);
  g_ptr_array_unref (self->items);
  g_hash_table_unref (self->planned);
  g_free (self);
}

/* Opens the very @folder that the job got. If that is gone, this sets the destination's error. */
void
inf_destination_open_job_folder (InfDestination *self, const InfResultFolder *folder)
{
  g_assert (self->fd < 0 && !self->error);
  self->fd = inf_result_folder_open (folder, &self->error);
  if (self->fd >= 0)
    self->real_directory = inf_path_resolve (folder->path);
}

/* Opens the directory at the absolute @path, and creates it if necessary. Sets errno on failure. */
gboolean
inf_destination_open_path (InfDestination *self, const char *path)
{
  g_autofree char *parent = g_path_get_dirname (path);

  g_assert (self->fd < 0 && !self->error);
  if (g_mkdir_with_parents (parent, 0777) != 0)
    return FALSE;
  if (g_mkdir (path, 0777) == 0)
    self->is_new = TRUE;
  else if (errno != EEXIST)
    return FALSE;
  self->fd = open (path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (self->fd < 0)
    return FALSE;
  self->real_directory = inf_path_resolve (path);
  return TRUE;
}

/* Opens the destination's input folder, unless a symbolic link leads there, or it was replaced. */
gboolean
inf_destination_open_without_links (InfDestination *self)
{
  const InfResultFolder *folder = self->input_folder;
  const char *name;
  inf_autofd int root_fd = open ("/", O_PATH | O_DIRECTORY | O_CLOEXEC);
  inf_autofd int parent_fd = inf_tree_open_parent (root_fd, folder->path, 0, &name);
  inf_autofd int fd = openat (parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  g_autofree char *id = fd >= 0 ? inf_dir_identify (fd, "") : NULL;

  g_assert (self->fd < 0);
  if (g_strcmp0 (id, folder->id) != 0)
    return FALSE;
  self->fd = g_steal_fd (&fd);
  inf_set_string (&self->real_directory, g_strdup (folder->path));
  return TRUE;
}

/* Records that an output belongs at @path, so that it and its parents may come to exist. */
void
inf_destination_plan_path (InfDestination *self, const char *path)
{
  char *next = g_strdup (path);

  /* This ends at "." at the latest, which is its own parent. */
  while (!g_hash_table_contains (self->planned, next))
    {
      g_hash_table_add (self->planned, next);
      next = g_path_get_dirname (next);
    }
  g_free (next);
}

/* Returns: (transfer full): the absolute path of @path, which is relative to the open directory */
char *
inf_destination_locate (const InfDestination *self, const char *path)
{
  g_assert (self->real_directory != NULL);
  return g_build_filename (self->real_directory, path, NULL);
}

/* Returns: (transfer full): the job path of @path, which is relative to the directory */
char *
inf_destination_to_job_path (const InfDestination *self, const char *path)
{
  return g_build_filename (self->top, path, NULL);
}

/* Returns: whether the directory has the content of @entry at @path
 * @copy: (nullable): receives the progress of the comparison */
gboolean
inf_destination_has_entry (const InfDestination *self, const InfTreeEntry *entry, const char *path,
                           InfCopy *copy)
{
  InfTreeEntry local = *entry;

  local.path = path;
  return inf_result_file_check (self->fd, &local, copy) == INF_RESULT_VERIFIED;
}

/* Returns whether the destination has an entry at @path, or gets one from an output. */
static gboolean
will_have (const char *path, gconstpointer destination)
{
  const InfDestination *self = destination;
  struct stat info;

  if (g_hash_table_contains (self->planned, path))
    return TRUE;
  return fstatat (self->fd, path, &info, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Returns whether Git would take a parent of @path for a repository, once all outputs are written.
 */
gboolean
inf_destination_will_be_in_repository (const InfDestination *self, const char *path)
{
  return inf_output_path_is_in_repository (path, will_have, self);
}
