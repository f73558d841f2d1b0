#include "grid/runtime/folder/inf-folder-inputs.h"

#include "grid/runtime/folder/inf-folder-fd.h"

#include <fts.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

/* Recognizes input files that have not changed since the job started. A file is unchanged as
 * long as its ctime is: writing, renaming and unlinking all advance the ctime, and programs
 * cannot reset it. The list of input files (the survey) contains two NUL-terminated strings per
 * file: its stamp (inode number, size and ctime) and its path. */

struct _InfFolderInputs
{
  GMappedFile *survey; /* the list of input files, or NULL if it is unreadable */
  GHashTable *paths;   /* stamp → path; both strings point into @survey */
};

static char *
make_stamp (const struct stat *info)
{
  return g_strdup_printf ("%jx %jx %jx.%lx", (uintmax_t)info->st_ino, (uintmax_t)info->st_size,
                          (uintmax_t)info->st_ctim.tv_sec, info->st_ctim.tv_nsec);
}

/* Returns whether the file could be modified now without changing its ctime. That can happen to
 * a recently changed file if the file system stores whole seconds. Finer timestamps are safe,
 * because starting the job takes longer than their resolution. */
static gboolean
is_stamp_unsafe (const struct stat *info)
{
  return info->st_ctim.tv_nsec == 0
         && info->st_ctim.tv_sec + 2 >= g_get_real_time () / G_USEC_PER_SEC;
}

/**
 * inf_folder_inputs_survey:
 * @dir: a job directory in which nothing has run yet, without a trailing slash
 * @error: a G_FILE_ERROR
 *
 * Lists the files in @dir with their inode number, size and ctime, so that later changes can be
 * detected.
 *
 * Returns: (transfer full): a descriptor for inf_folder_inputs_new(), or -1 on failure
 */
int
inf_folder_inputs_survey (const char *dir, GError **error)
{
  g_auto (InfFolderFd) fd = memfd_create ("inputs", MFD_CLOEXEC);
  FTS *walk = fd >= 0 ? fts_open ((char *[]){ (char *)dir, NULL }, FTS_PHYSICAL | FTS_NOCHDIR, NULL)
                      : NULL;
  gboolean is_written = walk != NULL;
  const FTSENT *entry;

  while (is_written && (entry = fts_read (walk)))
    if (entry->fts_info == FTS_F && !is_stamp_unsafe (entry->fts_statp))
      {
        g_autofree char *stamp = make_stamp (entry->fts_statp);
        is_written
            = dprintf (fd, "%s%c%s%c", stamp, '\0', entry->fts_path + strlen (dir) + 1, '\0') > 0;
      }
  if (!is_written)
    g_set_error (error, G_FILE_ERROR, G_FILE_ERROR_FAILED, "cannot list the job's input files: %s",
                 g_strerror (errno));
  g_clear_pointer (&walk, fts_close);
  return is_written ? g_steal_fd (&fd) : -1;
}

/**
 * inf_folder_inputs_new:
 * @survey_fd: from inf_folder_inputs_survey() on this machine
 *
 * Returns: (transfer full): the inputs; empty if @survey_fd cannot be read
 */
InfFolderInputs *
inf_folder_inputs_new (int survey_fd)
{
  InfFolderInputs *self = g_new0 (InfFolderInputs, 1);

  self->survey = g_mapped_file_new_from_fd (survey_fd, FALSE, NULL);
  self->paths = g_hash_table_new (g_str_hash, g_str_equal);
  for (gsize offset = 0; self->survey && offset < g_mapped_file_get_length (self->survey);)
    {
      char *stamp = g_mapped_file_get_contents (self->survey) + offset;
      char *path = stamp + strlen (stamp) + 1;

      g_hash_table_insert (self->paths, stamp, path);
      offset += strlen (stamp) + strlen (path) + 2;
    }
  return self;
}

void
inf_folder_inputs_free (InfFolderInputs *inputs)
{
  g_hash_table_unref (inputs->paths);
  g_clear_pointer (&inputs->survey, g_mapped_file_unref);
  g_free (inputs);
}

/**
 * inf_folder_inputs_find:
 * @fd: a file that no process can currently write to
 *
 * Returns: (transfer none) (nullable): the relative path at which every host has an identical copy
 *   of the file, or %NULL if the file is not an unchanged input
 */
const char *
inf_folder_inputs_find (InfFolderInputs *inputs, int fd)
{
  struct stat info;

  if (fstat (fd, &info) < 0)
    return NULL;
  g_autofree char *stamp = make_stamp (&info);
  return g_hash_table_lookup (inputs->paths, stamp);
}
