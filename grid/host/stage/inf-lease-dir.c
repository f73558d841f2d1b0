#include "grid/host/stage/inf-lease-dir.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"
#include "common/inf-symlink.h"
#include "common/inf-tree-writer.h"
#include "common/record/inf-message.h"
#include "discovery/files/inf-store-batch.h"
#include "grid/host/collect/inf-link-copies.h"
#include "grid/host/collect/inf-write-modes.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/runtime/folder/inf-placeholder.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-missing-cause.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

/* The layout of a lease's directory:
 *
 *   PATH/job/          the job folder, which mirrors "/": inputs, outputs and the user's program.
 *                      If inputs are mounted, this is the overlay's upper directory
 *   PATH/job.work/     the overlay's work directory
 *   PATH/cache/        the job's XDG_CACHE_HOME, until the lease stops; see inf-kept-cache.h
 *   PATH/program/NAME  a built-in task, mounted read-only at /app/NAME
 *   PATH/log           a FIFO for the job's output, see inf-lease-log.c
 *   PATH/controls      a FIFO for the task runner of a batch, see inf-batch-protocol.h
 *   PATH/inputs        the files that were staged, to tell them from outputs after a restart
 *   PATH/started, …    the lease's state, see inf-saved-lease.c
 *
 * The files that a job leaves are untrusted. Collection checks their names, depth, number and
 * types, and never follows symbolic links. */

/* The inputs and their parent directories. */
#define MAX_ENTRIES (2 * INF_FILE_LIST_MAX_FILES)
/* Changes within one tick of the kernel's clock get the same ctime. */
#define TICK_US 10000

struct _InfLeaseDir
{
  char *path;
  char *job_path;
  char *working_dir;
  char **shared_paths;
  char **output_patterns; /* (nullable): the outputs that the user has asked for */
  char **record_patterns; /* (nullable): the logs and checkpoint files, which are wanted too */
  char **layers;          /* (nullable): the folders of the mounted inputs, the highest first */
  GHashTable *made;       /* the sandbox paths of directories that are not inputs or outputs */
  char *program_path;     /* of a built-in task, once it is copied */
  InfFileList *files;     /* the job's input files, sorted, with the times that they have on disk */
  InfFileList *program;   /* likewise the user's own program, if any */
  GBytes *is_mounted;     /* (nullable): a byte for each of @files, set if it comes from a layer */
  GHashTable *inodes;     /* InfTreeEntry of a copied input → its inode number */
  GHashTable *versions;   /* (nullable): those of the last inf_lease_dir_copy() */
  GHashTable *changed;    /* a set of inputs; see inf_lease_dir_note_saved() */
  gint64 filled_unix_ns;  /* the ctime of PATH/inputs */
  gboolean is_restored;   /* the list of inputs is only on disk */
  gboolean is_kept;
};

/* The content of PATH/inputs. The lists are encoded. */
typedef struct
{
  GBytes *files;
  GBytes *program;
  char **made;
  GBytes *is_mounted;
  char **layers;
} SavedInputs;

static const InfField saved_inputs_fields[] = {
  { "files", INF_BYTES (SavedInputs, files) },
  { "program", INF_BYTES (SavedInputs, program) },
  { "made", INF_STRV (SavedInputs, made) },
  { "mounted", INF_BYTES (SavedInputs, is_mounted),
    .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE },
  { "layers", INF_STRV (SavedInputs, layers), .flags = INF_FIELD_OPTIONAL },
};
static const InfRecordType saved_inputs_type
    = { "saved inputs", INF_FIELDS (SavedInputs, saved_inputs_fields),
        .max_size_bytes = 2 * INF_FILE_LIST_MAX_SIZE_BYTES };

G_DEFINE_AUTOPTR_CLEANUP_FUNC (SavedInputs, inf_record_unref)

static InfLeaseDir *
lease_dir_new (const char *path, const char *working_dir, char **shared_paths)
{
  InfLeaseDir *dir = g_new0 (InfLeaseDir, 1);

  dir->path = g_strdup (path);
  dir->job_path = g_build_filename (path, "job", NULL);
  dir->working_dir = g_strdup (working_dir);
  dir->shared_paths = g_strdupv (shared_paths);
  dir->program = inf_file_list_new ();
  dir->files = inf_file_list_new ();
  dir->changed = g_hash_table_new (NULL, NULL);
  dir->inodes = g_hash_table_new (NULL, NULL);
  dir->made = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  return dir;
}

static void
set_patterns (InfLeaseDir *dir, const InfLeasePrepare *prepare)
{
  g_autoptr (GStrvBuilder) records = g_strv_builder_new ();

  if (!prepare->output_patterns || !prepare->output_patterns[0])
    return;
  if (prepare->log_patterns)
    g_strv_builder_addv (records, (const char **)prepare->log_patterns);
  if (prepare->checkpoint_files)
    g_strv_builder_addv (records, (const char **)prepare->checkpoint_files);
  inf_set_strv (&dir->output_patterns, g_strdupv (prepare->output_patterns));
  inf_set_strv (&dir->record_patterns, g_strv_builder_end (records));
}

/**
 * inf_lease_dir_new:
 * @path: the directory to create, which must not exist yet
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the directory; inf_lease_dir_free() deletes it recursively
 */
InfLeaseDir *
inf_lease_dir_new (const char *path, GError **error)
{
  g_autofree char *job_path = g_build_filename (path, "job", NULL);
  g_autofree char *program_dir = g_build_filename (path, "program", NULL);

  if (g_mkdir_with_parents (job_path, 0700) != 0 || g_mkdir_with_parents (program_dir, 0700) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", path);
      return NULL;
    }
  return lease_dir_new (path, INF_JOB_FOLDER_DEFAULT_DIR, (char *[]){ NULL });
}

/* Returns: (transfer full): a directory that was filled for @prepare before a restart; it is kept
 */
InfLeaseDir *
inf_lease_dir_restore (const char *path, const InfLeasePrepare *prepare)
{
  InfLeaseDir *dir = lease_dir_new (path, prepare->working_dir, prepare->shared_paths);

  set_patterns (dir, prepare);
  dir->is_restored = TRUE;
  dir->is_kept = TRUE;
  return dir;
}

char *
inf_lease_dir_dup_cache_path (const InfLeaseDir *dir)
{
  return g_build_filename (dir->path, "cache", NULL);
}

/* Sets whether inf_lease_dir_free() leaves the directory on disk. */
void
inf_lease_dir_set_kept (InfLeaseDir *dir, gboolean is_kept)
{
  dir->is_kept = is_kept;
}

void
inf_lease_dir_free (InfLeaseDir *dir)
{
  g_autoptr (GError) error = NULL;

  if (!dir)
    return;
  if (!dir->is_kept && !inf_tree_remove (dir->path, &error))
    g_warning ("%s", error->message);
  g_bytes_unref (dir->is_mounted);
  inf_file_list_unref (dir->files);
  inf_file_list_unref (dir->program);
  g_hash_table_unref (dir->made);
  g_hash_table_unref (dir->inodes);
  g_hash_table_unref (dir->changed);
  g_clear_pointer (&dir->versions, g_hash_table_unref);
  g_strfreev (dir->shared_paths);
  g_strfreev (dir->output_patterns);
  g_strfreev (dir->record_patterns);
  g_strfreev (dir->layers);
  g_free (dir->working_dir);
  g_free (dir->program_path);
  g_free (dir->job_path);
  g_free (dir->path);
  g_free (dir);
}

const char *
inf_lease_dir_get_path (const InfLeaseDir *dir)
{
  return dir->path;
}

const char *
inf_lease_dir_get_job_path (const InfLeaseDir *dir)
{
  return dir->job_path;
}

/* Returns: (transfer none) (nullable): the path of the staged built-in task */
const char *
inf_lease_dir_get_program_path (const InfLeaseDir *dir)
{
  return dir->program_path;
}

static gboolean
is_shared (const InfLeaseDir *dir, const char *place)
{
  for (char **path = dir->shared_paths; *path; path++)
    if (inf_path_get_below (place, *path))
      return TRUE;
  return FALSE;
}

static InfTreeEntry
make_directory_entry (const char *place)
{
  return (InfTreeEntry){ place, .kind = INF_ENTRY_DIRECTORY,
                         .mtime_unix_ns = g_get_real_time () * 1000 };
}

/* Adds @entry and its parents to @wanted. Only a directory may be there already. */
static gboolean
add_wanted (GHashTable *wanted, InfTreeEntry entry, GError **error)
{
  const InfTreeEntry *old = g_hash_table_lookup (wanted, entry.path);
  g_autofree char *parent = g_path_get_dirname (entry.path);
  const InfTreeEntry *above = g_hash_table_lookup (wanted, parent);

  if ((old && (old->kind != INF_ENTRY_DIRECTORY || entry.kind != INF_ENTRY_DIRECTORY))
      || (above && above->kind != INF_ENTRY_DIRECTORY))
    return inf_error_set (error, INF_ERROR_INVALID, "the job's files conflict at '%s'", entry.path);
  if (g_hash_table_size (wanted) >= MAX_ENTRIES)
    return inf_error_set (error, INF_ERROR_TOO_LARGE, "the job has more than %d files and folders",
                          MAX_ENTRIES);
  if (!above && parent[1] && !add_wanted (wanted, make_directory_entry (parent), error))
    return FALSE;
  InfTreeEntry *added = inf_tree_entry_copy (&entry);
  g_hash_table_replace (wanted, (char *)added->path, added);
  return TRUE;
}

static gboolean
want_files (const InfLeaseDir *dir, GHashTable *wanted, const InfTree *files, gboolean are_links,
            GError **error)
{
  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];

      if ((file->kind == INF_ENTRY_LINK) != are_links)
        continue;
      g_autofree char *place = inf_job_path_to_absolute (dir->working_dir, file->path);
      g_autofree char *canonical = inf_job_path_from_absolute (dir->working_dir, place);
      g_autofree char *target
          = are_links ? inf_link_target_from_list (dir->working_dir, file) : NULL;
      guint mode = file->kind == INF_ENTRY_FILE ? file->mode | 0400 : 0;
      const InfTreeEntry entry
          = { place, target, file->kind, mode, file->object, file->mtime_unix_ns };
      /* A second name for a file would defeat the file list's check for conflicting paths. */
      if (!place[1] || !g_str_equal (canonical, file->path))
        return inf_error_set (error, INF_ERROR_INVALID, "invalid input path '%s'", file->path);
      if (!add_wanted (wanted, entry, error))
        return FALSE;
    }
  return TRUE;
}

/* Adds a directory at @place in the sandbox, unless an input is there. */
static gboolean
want_directory (InfLeaseDir *dir, GHashTable *wanted, const char *place, GError **error)
{
  if (!place[1] || g_hash_table_contains (wanted, place))
    return TRUE;
  g_hash_table_add (dir->made, g_strdup (place));
  return add_wanted (wanted, make_directory_entry (place), error);
}

/* Returns whether @place is in one of the links among the inputs, or is outside the job folder. */
static gboolean
is_elsewhere (const InfLeaseDir *dir, const char *place)
{
  g_autofree char *job_path = inf_job_path_from_absolute (dir->working_dir, place);

  for (guint i = 0; i < dir->files->files->len; i++)
    {
      const InfTreeEntry *file = dir->files->files->pdata[i];

      if (file->kind == INF_ENTRY_LINK && inf_path_get_below (job_path, file->path))
        return TRUE;
    }
  return !is_shared (dir, place);
}

/* Runs before the links are added, so that no shared path can be a link or lead through one. */
static gboolean
want_shared_paths (InfLeaseDir *dir, GHashTable *wanted, const InfLeasePrepare *prepare,
                   GError **error)
{
  g_autofree char *scratch = g_build_filename (INF_JOB_FOLDER_SCRATCH, prepare->user, NULL);
  const char *home_dir = prepare->home_dir;

  for (char **path = dir->shared_paths; *path; path++)
    if (!want_directory (dir, wanted, *path, error))
      return FALSE;
  /* Scripts expect /scratch/$USER to exist. This fails if an input file is at /scratch. */
  if (!is_elsewhere (dir, scratch))
    want_directory (dir, wanted, scratch, NULL);
  return !home_dir || is_elsewhere (dir, home_dir) || want_directory (dir, wanted, home_dir, error);
}

static void
want_parent_times (const InfLeaseDir *dir, GHashTable *wanted, const InfFileList *files)
{
  GHashTableIter iter;
  gpointer parent, mtime_unix_ns;

  g_hash_table_iter_init (&iter, files->parent_times);
  while (g_hash_table_iter_next (&iter, &parent, &mtime_unix_ns))
    {
      g_autofree char *place = inf_job_path_to_absolute (dir->working_dir, parent);
      InfTreeEntry *entry = g_hash_table_lookup (wanted, place);

      if (entry && entry->kind == INF_ENTRY_DIRECTORY)
        entry->mtime_unix_ns = *(gint64 *)mtime_unix_ns;
    }
}

static GHashTable *
list_wanted (InfLeaseDir *dir, const InfLeasePrepare *prepare, const InfTree *program,
             const InfTree *files, GError **error)
{
  g_autoptr (GHashTable) wanted
      = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, inf_tree_entry_free);

  if (!want_directory (dir, wanted, dir->working_dir, error)
      || !want_files (dir, wanted, program, FALSE, error)
      || !want_files (dir, wanted, files, FALSE, error)
      || !want_shared_paths (dir, wanted, prepare, error)
      || !want_files (dir, wanted, files, TRUE, error))
    return NULL;
  want_parent_times (dir, wanted, dir->files);
  return g_steal_pointer (&wanted);
}

/**
 * inf_lease_dir_plan:
 * @files: the sorted inputs of @prepare. @dir keeps them, and rounds their times as the disk does
 * @error: #INF_ERROR_INVALID for conflicting paths; #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the job folder's entries for inf_file_cache_open_inputs():
 *   the inputs, the user's program, the working and home directories, and the shared paths
 */
GHashTable *
inf_lease_dir_plan (InfLeaseDir *dir, const InfLeasePrepare *prepare, InfFileList *files,
                    GError **error)
{
  const InfTreeEntry program = { prepare->program_path, .mode = 0755, .object = prepare->program,
                                 .mtime_unix_ns = prepare->program_mtime_unix_ns };

  inf_file_list_unref (dir->files);
  dir->files = inf_file_list_ref (files);
  if (prepare->program_kind == INF_PROGRAM_OWN && inf_object_is_known (&prepare->program))
    inf_tree_add (dir->program->files, &program);
  inf_set_string (&dir->working_dir, g_strdup (prepare->working_dir));
  inf_set_strv (&dir->shared_paths, g_strdupv (prepare->shared_paths));
  set_patterns (dir, prepare);
  return list_wanted (dir, prepare, dir->program->files, files->files, error);
}

static gboolean
copy_task (InfLeaseDir *dir, InfStore *store, const InfLeasePrepare *prepare, GError **error)
{
  g_autofree char *task_dir = g_build_filename (dir->path, "program", NULL);
  inf_autofd int task_fd = open (task_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
  const InfTreeEntry file = { prepare->program_name, .mode = 0555, .object = prepare->program };
  guint64 size_bytes;
  inf_autofd int fd = inf_store_open_object (store, &file.object.id, &size_bytes, error);

  dir->program_path = g_build_filename (task_dir, file.path, NULL);
  return fd >= 0
         && inf_tree_write (task_fd, INF_TREE_WRITABLE, &file, &(InfTreeSource){ fd }, error);
}

/* Gives the copied @files their times on disk. Returns: (transfer full): which ones are mounted */
static GBytes *
note_staged (const InfLeaseDir *dir, InfCachedInputs *inputs, InfTree *files)
{
  inf_autofd int job_fd = open (dir->job_path, O_PATH | O_DIRECTORY | O_CLOEXEC);
  guint8 *is_mounted = g_new (guint8, files->len);
  struct stat info;

  for (guint i = 0; i < files->len; i++)
    {
      InfTreeEntry *file = files->pdata[i];
      g_autofree char *place = inf_job_path_to_absolute (dir->working_dir, file->path);

      is_mounted[i] = inf_cached_inputs_is_mounted (inputs, place);
      if (is_mounted[i] || fstatat (job_fd, place + 1, &info, AT_SYMLINK_NOFOLLOW) != 0)
        continue;
      g_hash_table_insert (dir->inodes, file, GSIZE_TO_POINTER (info.st_ino));
      file->mtime_unix_ns = inf_file_time_from_timespec (&info.st_mtim);
    }
  return g_bytes_new_take (is_mounted, files->len);
}

static gboolean
save_inputs (InfLeaseDir *dir, GError **error)
{
  g_autofree char *path = g_build_filename (dir->path, "inputs", NULL);
  g_autoptr (GBytes) files = inf_file_list_encode (dir->files);
  g_autoptr (GBytes) program = inf_file_list_encode (dir->program);
  g_autofree char **made = (char **)g_hash_table_get_keys_as_array (dir->made, NULL);
  g_autoptr (GBytes) bytes = inf_message_encode (
      &saved_inputs_type, &(SavedInputs){ files, program, made, dir->is_mounted, dir->layers });
  inf_autofd int fd = open (path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

  dir->filled_unix_ns = inf_fd_get_ctime_ns (fd);
  if (fd >= 0 && inf_fd_write_all (fd, g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes)))
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", path);
}

/* Returns: (transfer full) (nullable): a copy of @restored that knows the staged files */
static InfLeaseDir *
load_inputs (const InfLeaseDir *restored, GError **error)
{
  g_autofree char *path = g_build_filename (restored->path, "inputs", NULL);
  g_autoptr (GMappedFile) file = g_mapped_file_new (path, FALSE, error);
  g_autoptr (GBytes) bytes = file ? g_mapped_file_get_bytes (file) : NULL;
  g_autoptr (SavedInputs) saved
      = bytes ? inf_message_decode (&saved_inputs_type, bytes, error) : NULL;
  g_autoptr (InfFileList) files = saved ? inf_file_list_decode (saved->files, error) : NULL;
  InfFileList *program = files ? inf_file_list_decode (saved->program, error) : NULL;

  if (!program)
    return NULL;
  InfLeaseDir *dir = lease_dir_new (restored->path, restored->working_dir, restored->shared_paths);
  dir->is_kept = TRUE;
  inf_file_list_unref (dir->files);
  dir->files = g_steal_pointer (&files);
  inf_file_list_unref (dir->program);
  dir->program = program;
  dir->is_mounted = g_steal_pointer (&saved->is_mounted);
  dir->layers = g_strdupv (saved->layers);
  dir->output_patterns = g_strdupv (restored->output_patterns);
  dir->record_patterns = g_strdupv (restored->record_patterns);
  for (char **place = saved->made; *place; place++)
    g_hash_table_add (dir->made, g_strdup (*place));
  return dir;
}

/**
 * inf_lease_dir_fill:
 * @inputs: opened with the result of inf_lease_dir_plan()
 * @copy: (nullable): receives progress updates
 * @error: as for inf_cached_inputs_write()
 *
 * Creates the job folder, and copies a built-in task from @store.
 */
gboolean
inf_lease_dir_fill (InfLeaseDir *dir, InfStore *store, const InfLeasePrepare *prepare,
                    InfCachedInputs *inputs, InfCopy *copy, GError **error)
{
  if ((prepare->program_kind == INF_PROGRAM_BUILTIN && inf_object_is_known (&prepare->program)
       && !copy_task (dir, store, prepare, error))
      || !inf_cached_inputs_write (inputs, dir->job_path, copy, error))
    return FALSE;
  g_bytes_unref (note_staged (dir, inputs, dir->program->files));
  g_bytes_unref (dir->is_mounted);
  dir->is_mounted = note_staged (dir, inputs, dir->files->files);
  inf_set_strv (&dir->layers, inf_cached_inputs_dup_layers (inputs));
  return save_inputs (dir, error);
}

/**
 * inf_lease_dir_roll_back:
 * @dir: no sandbox may be using it
 * @outputs: from inf_lease_dir_copy(), sorted
 * @error: as for inf_lease_dir_plan() and inf_lease_dir_fill()
 *
 * Replaces the job folder with one that has the inputs and @outputs.
 */
gboolean
inf_lease_dir_roll_back (InfLeaseDir *dir, const InfLeasePrepare *prepare, InfCachedInputs *inputs,
                         const InfFileList *outputs, GError **error)
{
  g_autofree char *work_path = g_strconcat (dir->job_path, ".work", NULL);
  g_autoptr (GHashTable) removed = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (InfTree) files = g_ptr_array_new ();

  for (guint i = 0; i < outputs->removed->len; i++)
    g_hash_table_add (removed, outputs->removed->pdata[i]);
  for (guint i = 0; i < dir->files->files->len; i++)
    {
      InfTreeEntry *input = dir->files->files->pdata[i];

      if (!g_hash_table_contains (removed, input->path)
          && !inf_tree_lookup (outputs->files, input->path))
        g_ptr_array_add (files, input);
    }
  g_ptr_array_extend (files, outputs->files, NULL, NULL);

  g_autoptr (GHashTable) wanted = list_wanted (dir, prepare, dir->program->files, files, error);
  if (!wanted || !inf_tree_remove (dir->job_path, error) || !inf_tree_remove (work_path, error))
    return FALSE;
  want_parent_times (dir, wanted, outputs);
  g_mkdir (dir->job_path, 0700);
  if (!inf_cached_inputs_rewrite (inputs, wanted, dir->job_path, error))
    return FALSE;
  inf_write_modes_restore (outputs->files, dir->files->files, dir->job_path, dir->working_dir);
  return TRUE;
}

/* Returns: (transfer none) (nullable): the input or the program that was staged at @path */
static const InfTreeEntry *
find_staged (const InfLeaseDir *dir, const char *path)
{
  return inf_tree_lookup (dir->files->files, path) ?: inf_tree_lookup (dir->program->files, path);
}

/* The state of a traversal of the job directory. */
typedef struct
{
  InfLeaseDir *dir;
  InfStore *store;
  InfStorePins *pins;
  InfCopy *copy;
  InfFileList *files;
  GHashTable *found;      /* InfTreeEntry of each input that was seen */
  GHashTable *covers;     /* the sandbox paths of the entries that hide the layers' entries */
  gboolean is_incomplete; /* some entries were not examined */
  char **patterns;        /* selects the entries of a running job; otherwise NULL */
  GHashTable *versions;   /* "INODE CTIME PATH" → InfObject; NULL unless files are copied */
  GHashTable *linked; /* "DEVICE INODE" → InfObject, for the stored files with several names */
  guint64 hashed_bytes;
  InfStoreBatch *batch; /* NULL if each object needs its own file */
  guint64 batch_bytes;  /* how much more it may copy before the free space is checked again */
  GPtrArray *postponed; /* of Postponed; NULL while those are being collected */
  gboolean has_dropped; /* some of their files did not fit into the list */
  InfTree *renamed;     /* the outputs with an escaped name in their path, until they are listed */
  bool is_renaming;     /* the current path has such a name */

  /* If the list is full, the files that the job has not asked for give way to the others. */
  gboolean prefers_wanted;
  guint n_wanted; /* the list starts with this many wanted entries */
  guint64 n_left_out;
  char first_left_out[PATH_MAX];
} Walk;

/* The folders that the job has made in /scratch or /scratch/$USER. Scripts leave their temporary
 * files there, so these are collected last, while the list has space. */
typedef struct
{
  int parent_fd;
  char *parent_place;
  GPtrArray *names;
} Postponed;

static void
postponed_free (gpointer data)
{
  Postponed *self = data;

  close (self->parent_fd);
  g_free (self->parent_place);
  g_ptr_array_unref (self->names);
  g_free (self);
}

static gboolean collect_dir (Walk *walk, int parent_fd, const char *name, const char *place,
                             GError **error);

/* Returns whether @file is an unchanged input, which does not count as an output. A new
 * modification time counts as a change. */
static gboolean
is_as_staged (const InfLeaseDir *dir, const InfTreeEntry *file)
{
  const InfTreeEntry *staged = find_staged (dir, file->path);

  return staged && !g_hash_table_contains (dir->changed, staged) && staged->kind == file->kind
         && staged->mtime_unix_ns == file->mtime_unix_ns
         && inf_object_id_equal (&staged->object.id, &file->object.id);
}

static gboolean
is_full (const Walk *walk)
{
  return walk->files->files->len >= INF_FILE_LIST_MAX_FILES;
}

/* Like inf_job_spec_wants_output(). */
static gboolean
is_wanted (const Walk *walk, const char *path)
{
  return !walk->prefers_wanted || inf_job_patterns_match (walk->dir->output_patterns, path)
         || inf_job_patterns_match (walk->dir->record_patterns, path)
         || inf_workflow_file_classify (path) != INF_WORKFLOW_FILE_OTHER;
}

/* Returns whether a wanted entry can be listed, if necessary in place of the one at `n_wanted`. */
static gboolean
find_space (Walk *walk)
{
  const InfTree *listed = walk->files->files;

  if (!is_full (walk))
    return TRUE;
  while (walk->n_wanted < listed->len
         && is_wanted (walk, inf_tree_get (listed, walk->n_wanted)->path))
    walk->n_wanted++;
  return walk->n_wanted < listed->len;
}

static void
leave_out (Walk *walk, const char *path)
{
  if (walk->n_left_out == 0)
    g_strlcpy (walk->first_left_out, path, sizeof walk->first_left_out);
  walk->n_left_out++;
}

/* Lists @entry, after a successful find_space(). */
static void
add_output (Walk *walk, const InfTreeEntry *entry)
{
  InfTree *listed = walk->files->files;

  if (walk->is_renaming && walk->renamed->len < INF_FILE_LIST_MAX_FILES)
    {
      inf_tree_add (walk->renamed, entry);
      return;
    }
  if (is_full (walk) && walk->n_wanted < listed->len && is_wanted (walk, entry->path))
    {
      leave_out (walk, inf_tree_get (listed, walk->n_wanted)->path);
      g_ptr_array_remove_index_fast (listed, walk->n_wanted);
    }
  if (is_full (walk) || walk->is_renaming)
    leave_out (walk, entry->path);
  else
    inf_tree_add (listed, entry);
}

/* The submitter ignores a missing file that it doesn't want, but cannot judge those that are only
 * counted. So one stands for all, unless no pattern matches and it therefore wants every file. */
static void
report_left_out (Walk *walk)
{
  const InfTree *listed = walk->files->files;

  if (walk->n_left_out == 0)
    return;
  inf_file_list_add_missing (walk->files, walk->first_left_out, INF_MISSING_MANY);
  for (guint i = 0; walk->prefers_wanted && i < listed->len; i++)
    {
      const InfTreeEntry *file = listed->pdata[i];

      if (file->kind != INF_ENTRY_DIRECTORY
          && inf_job_patterns_match (walk->dir->output_patterns, file->path))
        return;
    }
  walk->files->n_missing += walk->n_left_out - 1;
}

static void
list_file (Walk *walk, const InfTreeEntry *file)
{
  if (!is_as_staged (walk->dir, file))
    add_output (walk, file);
}

/* Opens a file or directory that the job left, restoring permissions that the job removed. That
 * works because this user owns the files. O_NONBLOCK prevents a FIFO from blocking the host. */
static int
open_entry (const Walk *walk, int dir_fd, const char *name)
{
  const int flags = O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;
  int fd = openat (dir_fd, name, flags);

  /* A running job could swap the entry for a link, which fchmodat() would follow. */
  if (fd < 0 && errno == EACCES && !walk->patterns && !walk->versions
      && fchmodat (dir_fd, name, 0700, 0) == 0)
    fd = openat (dir_fd, name, flags);
  return fd;
}

/* Spares unchanged inputs the way through the store. A job can restore a file's mtime, but not its
 * ctime. If only that is new, the content decides. */
static gboolean
is_unchanged_input (Walk *walk, int fd, const char *path, const struct stat *info)
{
  const InfTreeEntry *staged = find_staged (walk->dir, path);
  InfObjectId id;

  return staged && !g_hash_table_contains (walk->dir->changed, staged)
         && staged->kind == INF_ENTRY_FILE && staged->object.size_bytes == (guint64)info->st_size
         && staged->mtime_unix_ns == inf_file_time_from_timespec (&info->st_mtim)
         && ((g_hash_table_lookup (walk->dir->inodes, staged) == GSIZE_TO_POINTER (info->st_ino)
              && inf_file_time_from_timespec (&info->st_ctim) < walk->dir->filled_unix_ns)
             || (inf_sparse_copy (fd, -1, G_MAXUINT64, walk->copy, id.bytes, NULL, NULL)
                 && inf_object_id_equal (&id, &staged->object.id)));
}

/* A hard link would bring a set-user-ID bit into the cache, or the blocks that fallocate() reserves
 * beyond a file's end, which the cache does not count. The margin is for rounding and metadata. */
static gboolean
needs_copy (const struct stat *info)
{
  return (info->st_mode & (S_ISUID | S_ISGID))
         || info->st_blocks * 512 - info->st_size > info->st_size / 16 + 2 * info->st_blksize;
}

/* Copying a small file into a bundle is faster than linking it, but a link needs no disk space. */
static gboolean
reserve_in_batch (Walk *walk, guint64 size_bytes)
{
  gboolean is_one_of_many = walk->batch && walk->files->files->len >= INF_STORE_BATCH_MIN_OBJECTS;

  if (!is_one_of_many || size_bytes > INF_BUNDLE_MAX_OBJECT_BYTES)
    return FALSE;
  if (size_bytes >= walk->batch_bytes)
    {
      /* The batch may not have written the previous bundle yet. */
      if (!inf_store_has_space (walk->store, 0, 2 * INF_BUNDLE_MAX_BYTES, NULL))
        return FALSE;
      walk->batch_bytes = INF_BUNDLE_MAX_BYTES;
    }
  walk->batch_bytes -= size_bytes;
  return TRUE;
}

static gboolean
add_to_store (Walk *walk, int fd, const struct stat *info, InfObject *object, GError **error)
{
  if (reserve_in_batch (walk, (guint64)info->st_size))
    return inf_store_batch_add_fd (walk->batch, fd, walk->copy, object, error);
  if (!inf_store_has_space (walk->store, walk->hashed_bytes, 0, error))
    return FALSE;
  if (walk->versions || needs_copy (info))
    return inf_store_add_fd (walk->store, fd, walk->copy, &object->id, &object->size_bytes, error);
  return inf_store_add_linked (walk->store, fd, walk->copy, &object->id, &object->size_bytes,
                               error);
}

/* Sets the object of @file, and adds that to the store unless it is an unchanged input. */
static gboolean
store_file (Walk *walk, int fd, InfTreeEntry *file, const struct stat *info, GError **error)
{
  InfObject *object = &file->object;

  inf_copy_expect (walk->copy, (guint64)info->st_size);
  if (is_unchanged_input (walk, fd, file->path, info))
    {
      *object = find_staged (walk->dir, file->path)->object;
      return TRUE;
    }
  /* Hard links and holes cost the job no disk space, so they must not multiply the host's work. */
  g_autofree char *inode
      = g_strdup_printf ("%ju %ju", (uintmax_t)info->st_dev, (uintmax_t)info->st_ino);
  const InfObject *twin = g_hash_table_lookup (walk->linked, inode);
  if (twin)
    {
      *object = *twin;
      return inf_copy_advance (walk->copy, (guint64)info->st_size, error);
    }
  walk->hashed_bytes += (guint64)info->st_size;
  if (!add_to_store (walk, fd, info, object, error))
    {
      g_prefix_error (error, "%s: ", file->path);
      return FALSE;
    }
  inf_store_pins_take (walk->pins, &object->id);
  if (info->st_nlink > 1)
    g_hash_table_insert (walk->linked, g_steal_pointer (&inode),
                         g_memdup2 (object, sizeof *object));
  return TRUE;
}

static gboolean
collect_file (Walk *walk, int dir_fd, const char *name, const char *path, const struct stat *info,
              GError **error)
{
  InfTreeEntry file = { path, .mode = info->st_mode & 0777,
                        .mtime_unix_ns = inf_file_time_from_timespec (&info->st_mtim) };
  g_autofree char *version
      = g_strdup_printf ("%ju %jd %s", (uintmax_t)info->st_ino,
                         (intmax_t)inf_file_time_from_timespec (&info->st_ctim), path);
  const InfObject *known = walk->versions && walk->dir->versions
                               ? g_hash_table_lookup (walk->dir->versions, version)
                               : NULL;
  inf_autofd int fd = known ? -1 : open_entry (walk, dir_fd, name);

  if (known)
    file.object = *known;
  else if (fd < 0)
    {
      walk->is_incomplete |= walk->versions != NULL;
      inf_file_list_add_missing (walk->files, path, INF_MISSING_UNREADABLE);
      return TRUE;
    }
  else if (!store_file (walk, fd, &file, info, error))
    return FALSE;
  if (walk->versions)
    g_hash_table_insert (walk->versions, g_steal_pointer (&version),
                         g_memdup2 (&file.object, sizeof file.object));
  list_file (walk, &file);
  return TRUE;
}

static void
list_unhashed (Walk *walk, const char *path, const struct stat *info)
{
  const InfTreeEntry *staged = find_staged (walk->dir, path);
  const InfTreeEntry file = { .path = path,
                              .mode = info->st_mode & 0777,
                              .object.size_bytes = (guint64)info->st_size,
                              .mtime_unix_ns = inf_file_time_from_timespec (&info->st_mtim) };

  if (!staged || staged->mtime_unix_ns != file.mtime_unix_ns
      || staged->object.size_bytes != file.object.size_bytes)
    inf_tree_add (walk->files->files, &file);
}

typedef struct
{
  const InfLeaseDir *dir;
  char target[PATH_MAX];
} LinkReader;

/* See #InfReadLinkFunc. The job may be running, so the kernel must follow none of its links. */
static const char *
read_job_link (const char *place, gboolean is_parent, gpointer user_data)
{
  LinkReader *reader = user_data;
  const InfLeaseDir *dir = reader->dir;
  const char *name;
  inf_autofd int job_fd = open (dir->job_path, O_PATH | O_DIRECTORY | O_CLOEXEC);
  inf_autofd int parent_fd = inf_tree_open_parent (job_fd, place, 0, &name);
  gssize length = parent_fd >= 0
                      ? readlinkat (parent_fd, name, reader->target, sizeof reader->target - 1)
                      : -1;

  if (length > 0)
    {
      reader->target[length] = '\0';
      return reader->target;
    }
  if (errno != ENOENT)
    return NULL;
  /* Mounted inputs are not in the folder. */
  g_autofree char *path = inf_job_path_from_absolute (dir->working_dir, place);
  const InfTreeEntry *staged = find_staged (dir, path);
  if (!staged || staged->kind != INF_ENTRY_LINK)
    return NULL;
  g_autofree char *target = inf_link_target_from_list (dir->working_dir, staged);
  g_strlcpy (reader->target, target, sizeof reader->target);
  return reader->target;
}

/* A file list allows ".." only at the start of a target. Scripts also write "$PWD/../data".
 *
 * Returns: (transfer full) (nullable): like inf_link_target_to_list() */
static char *
list_target (const InfLeaseDir *dir, const char *place, const char *target)
{
  char *listed = inf_link_target_to_list (dir->working_dir, place, target);

  if (listed)
    return listed;
  g_autofree char *parent = g_path_get_dirname (place);
  g_autofree char *path = g_build_filename (*target == '/' ? "/" : parent, target, "/", NULL);
  const char *last = g_strrstr (path, "/../");
  if (!last)
    return NULL;
  LinkReader reader = { dir };
  g_autofree char *start = g_strndup (path, (gsize)(last - path) + strlen ("/.."));
  g_autofree char *real_start = inf_symlink_resolve (start, read_job_link, &reader, NULL);
  g_autofree char *destination = g_build_filename (real_start, path + strlen (start), NULL);
  return inf_link_target_to_list (dir->working_dir, place, destination);
}

static void
collect_link (Walk *walk, int dir_fd, const char *name, const char *place, const char *path,
              const struct stat *info)
{
  const InfTreeEntry *staged = find_staged (walk->dir, path);
  InfTreeEntry file = { .path = path,
                        .kind = INF_ENTRY_LINK,
                        .mtime_unix_ns = inf_file_time_from_timespec (&info->st_mtim) };
  char target[PATH_MAX];
  gssize length = readlinkat (dir_fd, name, target, sizeof target - 1);

  target[MAX (length, 0)] = '\0';
  g_autofree char *staged_target = is_as_staged (walk->dir, &file)
                                       ? inf_link_target_from_list (walk->dir->working_dir, staged)
                                       : NULL;
  if (g_strcmp0 (staged_target, target) == 0)
    return;
  g_autofree char *listed = length > 0 ? list_target (walk->dir, place, target) : NULL;
  file.target = listed;
  if (listed)
    add_output (walk, &file);
  else
    inf_file_list_add_missing (walk->files, path, INF_MISSING_LINK);
}

/* Reads the status of a directory entry, and notes that the input with that path still exists.
 * An input file that the job replaced with a directory is reported as removed, because the
 * output list may have no entry for the directory itself. */
static gboolean
examine_entry (Walk *walk, int dir_fd, const char *name, const char *path, struct stat *ret_info)
{
  const InfTreeEntry *staged = find_staged (walk->dir, path);

  if (fstatat (dir_fd, name, ret_info, AT_SYMLINK_NOFOLLOW) != 0)
    return FALSE;
  if (staged && (!S_ISDIR (ret_info->st_mode) || staged->kind == INF_ENTRY_DIRECTORY))
    g_hash_table_add (walk->found, (gpointer)staged);
  return TRUE;
}

static gboolean
is_selected (const Walk *walk, const char *path)
{
  return !walk->patterns || inf_job_patterns_match (walk->patterns, path);
}

/* Returns whether the entry is a directory in which one of @patterns can match. */
static gboolean
may_hold (char **patterns, int dir_fd, const char *name, const char *path)
{
  struct stat info;

  return inf_job_patterns_may_match_below (patterns, path)
         && fstatat (dir_fd, name, &info, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR (info.st_mode);
}

/* @place: where the list has the entry */
static gboolean
collect_entry_as (Walk *walk, int dir_fd, const char *name, const char *place, GError **error)
{
  g_autofree char *path = inf_job_path_from_absolute (walk->dir->working_dir, place);
  InfMissingReason reason = INF_MISSING_SPECIAL;
  struct stat info;

  /* Each entry counts as a byte, so that empty files show progress. */
  inf_copy_expect (walk->copy, 1);
  if (!inf_copy_advance (walk->copy, 1, error))
    return FALSE;
  if (inf_path_get_below (walk->dir->working_dir, place))
    return collect_dir (walk, dir_fd, name, place, error);
  if (!is_selected (walk, path) && !may_hold (walk->patterns, dir_fd, name, path))
    return TRUE;
  gboolean has_space = find_space (walk);
  gboolean is_surplus = is_full (walk) && !is_wanted (walk, path);
  if (!walk->postponed
      && (!has_space || (is_surplus && !may_hold (walk->dir->output_patterns, dir_fd, name, path))))
    {
      if (!walk->has_dropped)
        inf_file_list_add_missing (walk->files, place, INF_MISSING_TEMPORARY);
      walk->has_dropped = TRUE;
      return TRUE;
    }
  if (!inf_job_path_is_safe (path))
    reason = inf_job_path_is_safe (basename (place)) ? INF_MISSING_DEEP : INF_MISSING_NAME;
  else if (!has_space)
    reason = INF_MISSING_MANY;
  else if (!examine_entry (walk, dir_fd, name, path, &info))
    reason = INF_MISSING_UNREADABLE;
  else if (!S_ISDIR (info.st_mode) && inf_is_placeholder (&info))
    return TRUE;
  else if (S_ISREG (info.st_mode) && is_surplus && !find_staged (walk->dir, path))
    {
      leave_out (walk, path);
      return TRUE;
    }
  else if (S_ISREG (info.st_mode) && walk->patterns)
    {
      list_unhashed (walk, path, &info);
      return TRUE;
    }
  else if (S_ISREG (info.st_mode))
    return collect_file (walk, dir_fd, name, path, &info, error);
  else if (S_ISDIR (info.st_mode))
    return collect_dir (walk, dir_fd, name, place, error);
  else if (S_ISLNK (info.st_mode))
    {
      collect_link (walk, dir_fd, name, place, path, &info);
      return TRUE;
    }
  walk->is_incomplete |= reason == INF_MISSING_MANY || reason == INF_MISSING_UNREADABLE;
  inf_file_list_add_missing (walk->files, path, reason);
  return TRUE;
}

/* A list cannot have an unprintable name, so that is escaped. The files of a running job keep their
 * names, because they are opened by their paths later. */
static gboolean
collect_entry (Walk *walk, int dir_fd, const char *name, const char *prefix, GError **error)
{
  bool was_renaming = walk->is_renaming;
  g_autofree char *escaped
      = walk->patterns || inf_file_name_is_printable (name) ? NULL : inf_file_name_escape (name);
  g_autofree char *place = g_strconcat (prefix, "/", escaped ?: name, NULL);

  walk->is_renaming |= escaped != NULL;
  gboolean is_collected = collect_entry_as (walk, dir_fd, name, place, error);
  walk->is_renaming = was_renaming;
  return is_collected;
}

/* Returns whether the input with this @index is mounted, and the job has left it in place. */
static gboolean
shows_through (const Walk *walk, guint index)
{
  const InfLeaseDir *dir = walk->dir;
  const guint8 *is_mounted
      = dir->is_mounted ? g_bytes_get_region (dir->is_mounted, 1, index, 1) : NULL;

  if (!is_mounted || !*is_mounted)
    return FALSE;
  g_autofree char *place
      = inf_job_path_to_absolute (dir->working_dir, inf_tree_get (dir->files->files, index)->path);
  while (*place && !g_hash_table_contains (walk->covers, place))
    *strrchr (place, '/') = '\0';
  return !*place;
}

/* Returns whether a directory that has been read has mounted inputs left. */
static gboolean
holds_mounted (const Walk *walk, const char *path)
{
  const InfTree *inputs = walk->dir->files->files;
  g_autofree char *prefix = g_strconcat (path, "/", NULL);

  for (guint i = inf_tree_search (inputs, prefix);
       i < inputs->len && g_str_has_prefix (inf_tree_get (inputs, i)->path, prefix); i++)
    if (shows_through (walk, i))
      return TRUE;
  return FALSE;
}

/* An overlay marks a directory that has replaced one of its layers in this way. */
static gboolean
is_opaque (int dir_fd)
{
  char value;

  return fgetxattr (dir_fd, "user.overlay.opaque", &value, 1) == 1 && value == 'y';
}

/* @place: (transfer full): is kept only if it may hide inputs, which bounds the memory */
static void
note_cover (Walk *walk, char *place)
{
  const InfTree *inputs = walk->dir->files->files;
  g_autofree char *path = inf_job_path_from_absolute (walk->dir->working_dir, place);
  guint next = inf_tree_search (inputs, path);
  bool may_hide
      = inf_path_get_below (walk->dir->working_dir, place)
        || (next < inputs->len && g_str_has_prefix (inf_tree_get (inputs, next)->path, path));

  /* The job saw the inputs beside a renamed entry, and not behind it. */
  if (may_hide && !walk->is_renaming)
    g_hash_table_add (walk->covers, place);
  else
    g_free (place);
}

/* Returns whether the job sees @entry of the directory @place. The only device that can be there
 * is a whiteout, which stands for a removed entry of a layer. */
static gboolean
note_entry (Walk *walk, const char *place, const struct dirent *entry)
{
  if (entry->d_type != DT_DIR)
    note_cover (walk, g_strconcat (place, "/", entry->d_name, NULL));
  return entry->d_type != DT_CHR;
}

/* Returns whether @entry of the directory @place is a folder that is collected last. */
static gboolean
may_postpone (const Walk *walk, const char *place, const struct dirent *entry)
{
  const InfLeaseDir *dir = walk->dir;
  const char *below = inf_path_get_below (place, INF_JOB_FOLDER_SCRATCH);

  if (!walk->postponed || walk->is_renaming || !below || entry->d_type != DT_DIR)
    return FALSE;
  if (inf_path_is_within (place, dir->working_dir))
    return FALSE;
  /* Only /scratch/$USER and the home directory are made there, unless they are inputs. */
  if (*below && (strchr (below, '/') || !g_hash_table_contains (dir->made, place)))
    return FALSE;

  g_autofree char *folder = g_strconcat (place, "/", entry->d_name, NULL);
  g_autofree char *path = inf_job_path_from_absolute (dir->working_dir, folder);
  g_autofree char *prefix = g_strconcat (path, "/", NULL);
  const InfTree *inputs = dir->files->files;
  guint next = inf_tree_search (inputs, prefix);
  if (next < inputs->len && g_str_has_prefix (inf_tree_get (inputs, next)->path, prefix))
    return FALSE;
  return !inf_path_is_within (dir->working_dir, folder) && !find_staged (dir, path)
         && !g_hash_table_contains (dir->made, folder);
}

/* @names: folders in the directory @fd at @place */
static gboolean
postpone (Walk *walk, int fd, const char *place, GPtrArray *names, GError **error)
{
  int parent_fd = fcntl (fd, F_DUPFD_CLOEXEC, 0);

  if (parent_fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read '%s'", place);
  const Postponed postponed = { parent_fd, g_strdup (place), g_ptr_array_ref (names) };
  g_ptr_array_add (walk->postponed, g_memdup2 (&postponed, sizeof postponed));
  return TRUE;
}

/* @place is the directory's path in the sandbox, or "" for the job folder itself. */
static gboolean
collect_dir (Walk *walk, int parent_fd, const char *name, const char *place, GError **error)
{
  g_autofree char *path = inf_job_path_from_absolute (walk->dir->working_dir, *place ? place : "/");
  gboolean holds_working_dir = inf_path_get_below (walk->dir->working_dir, place) != NULL;
  int fd = open_entry (walk, parent_fd, name);
  struct stat info;
  DIR *stream = fd >= 0 && fstat (fd, &info) == 0 ? fdopendir (fd) : NULL;
  gboolean collected = TRUE, is_empty = TRUE;
  struct dirent *entry;

  if (!stream)
    {
      if (fd >= 0)
        close (fd);
      walk->is_incomplete = TRUE;
      inf_file_list_add_missing (walk->files, *path ? path : ".", INF_MISSING_UNREADABLE);
      return TRUE;
    }
  if (*place && is_opaque (fd))
    note_cover (walk, g_strdup (place));
  g_autoptr (GPtrArray) later = g_ptr_array_new_with_free_func (g_free);
  while (collected && (entry = inf_dir_read (stream)))
    if (note_entry (walk, place, entry))
      {
        is_empty = FALSE;
        if (may_postpone (walk, place, entry))
          g_ptr_array_add (later, g_strdup (entry->d_name));
        else
          collected = collect_entry (walk, dirfd (stream), entry->d_name, place, error);
      }
  if (collected && later->len > 0)
    collected = postpone (walk, dirfd (stream), place, later, error);
  closedir (stream);
  is_empty = is_empty && !holds_mounted (walk, path);
  const InfTreeEntry self = { .path = path,
                              .kind = INF_ENTRY_DIRECTORY,
                              .mtime_unix_ns = inf_file_time_from_timespec (&info.st_mtim) };
  if (holds_working_dir || !is_selected (walk, path) || inf_is_placeholder (&info)
      || (is_empty && g_hash_table_contains (walk->dir->made, place)))
    return collected;
  if (is_empty)
    list_file (walk, &self);
  else if (g_hash_table_size (walk->files->parent_times) < INF_FILE_LIST_MAX_FILES)
    inf_file_list_set_parent_time (walk->files, path, self.mtime_unix_ns);
  return collected;
}

/* Adds @path to @taken, unless that has it already, or a file in place of one of its parents.
 *
 * @taken: a job path → whether it is only a parent */
static bool
take_path (GHashTable *taken, const char *path)
{
  g_autofree char *parent = g_strdup (path);

  if (g_hash_table_contains (taken, path))
    return false;
  for (char *slash; (slash = strrchr (parent, '/'));)
    {
      gpointer is_parent;

      *slash = '\0';
      if (!g_hash_table_lookup_extended (taken, parent, NULL, &is_parent))
        g_hash_table_insert (taken, g_strdup (parent), GINT_TO_POINTER (true));
      else if (!is_parent)
        return false;
    }
  return g_hash_table_insert (taken, g_strdup (path), NULL);
}

/* The job may also have written a file with the escaped name, which then takes precedence. */
static void
list_renamed (Walk *walk)
{
  g_autoptr (GHashTable) taken = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  const InfTree *listed = walk->files->files;

  for (guint i = 0; walk->renamed->len > 0 && i < listed->len; i++)
    take_path (taken, inf_tree_get (listed, i)->path);
  for (guint i = 0; i < walk->renamed->len; i++)
    {
      const InfTreeEntry *entry = walk->renamed->pdata[i];

      if (!take_path (taken, entry->path))
        inf_file_list_add_missing (walk->files, entry->path, INF_MISSING_NAME);
      else if (!find_space (walk))
        leave_out (walk, entry->path);
      else
        add_output (walk, entry);
    }
}

static gboolean
collect_job_folder (Walk *walk, const char *job_path, GError **error)
{
  g_autoptr (GPtrArray) all = g_ptr_array_new_with_free_func (postponed_free);
  g_autoptr (InfTree) renamed = walk->renamed = inf_tree_new ();

  walk->postponed = all;
  gboolean is_collected = collect_dir (walk, AT_FDCWD, job_path, "", error);
  walk->postponed = NULL;
  for (guint i = 0; is_collected && i < all->len; i++)
    {
      const Postponed *folders = all->pdata[i];

      for (guint k = 0; is_collected && k < folders->names->len; k++)
        is_collected = collect_entry (walk, folders->parent_fd, folders->names->pdata[k],
                                      folders->parent_place, error);
    }
  list_renamed (walk);
  return is_collected;
}

static void
list_removed (Walk *walk)
{
  const InfFileList *inputs = walk->dir->files;

  for (guint i = 0; !walk->is_incomplete && i < inputs->files->len; i++)
    {
      const InfTreeEntry *file = inputs->files->pdata[i];

      if (!g_hash_table_contains (walk->found, file) && !shows_through (walk, i)
          && is_selected (walk, file->path))
        g_ptr_array_add (walk->files->removed, g_strdup (file->path));
    }
}

/* Opens @place below @top for reading, without following any link. Sets errno on failure. */
static int
open_below (const char *top, const char *place)
{
  inf_autofd int top_fd = open (top, O_PATH | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
  const struct open_how how = { .flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK,
                                .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS };

  return top_fd < 0 ? -1 : (int)syscall (SYS_openat2, top_fd, place, &how, sizeof how);
}

/* Copies @input to the store from below @top. Returns whether it is there, and unchanged. */
static gboolean
store_input_from (Walk *walk, const char *top, const InfTreeEntry *input)
{
  g_autofree char *place = inf_job_path_to_absolute (walk->dir->working_dir, input->path);
  inf_autofd int fd = open_below (top, place);
  struct stat info;
  InfObject found;

  if (fd < 0 || fstat (fd, &info) != 0 || !S_ISREG (info.st_mode)
      || (guint64)info.st_size != input->object.size_bytes)
    return FALSE;
  inf_copy_expect (walk->copy, input->object.size_bytes);
  if (!inf_store_add_fd (walk->store, fd, walk->copy, &found.id, &found.size_bytes, NULL))
    return FALSE;
  /* The submitter may download what is pinned, and another lease may have changed a layer. */
  if (!inf_object_equal (&found, &input->object))
    {
      inf_store_unpin (walk->store, &found.id);
      return FALSE;
    }
  inf_store_pins_take (walk->pins, &found.id);
  return TRUE;
}

/* See #InfStoreInputFunc. */
static gboolean
store_input (const InfTreeEntry *input, gpointer user_data)
{
  Walk *walk = user_data;

  /* The list may then lack a change to the input. */
  if (walk->is_incomplete || walk->n_left_out > 0)
    return FALSE;
  inf_store_pin (walk->store, &input->object.id);
  if (inf_store_owns_verified (walk->store, &input->object))
    {
      inf_store_pins_take (walk->pins, &input->object.id);
      return TRUE;
    }
  inf_store_unpin (walk->store, &input->object.id);
  if (store_input_from (walk, walk->dir->job_path, input))
    return TRUE;
  for (char **layer = walk->dir->layers; layer && *layer; layer++)
    if (store_input_from (walk, *layer, input))
      return TRUE;
  return FALSE;
}

/**
 * inf_lease_dir_collect:
 * @dir: no process may be running in it
 * @pins: receives the objects that were added to @store, even on failure
 * @copy: (nullable): receives progress updates
 * @outputs: initialized by the caller; receives the new and changed files, including those that
 *   cannot be retrieved, and the paths of removed inputs
 * @error: #INF_ERROR_TOO_LARGE if the files are longer than the disk, or an error from the store
 *
 * Adds the output files to @store, and copies only small ones. Blocks while hashing.
 */
gboolean
inf_lease_dir_collect (InfLeaseDir *dir, InfStore *store, InfStorePins *pins, InfCopy *copy,
                       InfLeaseOutputs *outputs, GError **error)
{
  g_autoptr (GHashTable) found = g_hash_table_new (NULL, NULL);
  g_autoptr (GHashTable) covers = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (InfLeaseDir) loaded = dir->is_restored ? load_inputs (dir, error) : NULL;
  Walk walk = { dir->is_restored ? loaded : dir, store, pins, copy, outputs->files, found, covers };
  g_autoptr (GHashTable) linked = walk.linked
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  g_autoptr (InfStoreBatch) batch = inf_store_batch_new (store);

  walk.batch = batch;
  walk.prefers_wanted = dir->output_patterns != NULL;
  if (!walk.dir || !collect_job_folder (&walk, dir->job_path, error)
      || !inf_store_batch_flush (batch, error))
    return FALSE;
  report_left_out (&walk);
  list_removed (&walk);
  inf_write_modes_read (outputs->files->files, walk.dir->files->files, dir->job_path,
                        dir->working_dir);
  if (!inf_link_copies_make (outputs->files, walk.dir->files->files, store_input, &walk, copy,
                             error))
    return FALSE;
  return inf_file_list_fits_message (outputs->files)
         || inf_stored_list_put (store, pins, outputs->files, &outputs->list, error);
}

/**
 * inf_lease_dir_copy:
 * @dir: the job may be running in it, but should not be writing
 * @pins: receives only the files that have changed since the last call. The caller must still have
 *   the others
 *
 * Like inf_lease_dir_collect(), but copies the files, and fails if any is unreadable.
 */
gboolean
inf_lease_dir_copy (InfLeaseDir *dir, InfStore *store, InfStorePins *pins, InfCopy *copy,
                    InfFileList *outputs, GError **error)
{
  g_autoptr (GHashTable) found = g_hash_table_new (NULL, NULL);
  g_autoptr (GHashTable) covers = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  Walk walk
      = { dir,     store,
          pins,    copy,
          outputs, found,
          covers,  .versions = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free) };
  g_autoptr (GHashTable) linked = walk.linked
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  gboolean is_copied = collect_job_folder (&walk, dir->job_path, error);

  g_clear_pointer (&dir->versions, g_hash_table_unref);
  dir->versions = walk.versions;
  list_removed (&walk);
  inf_write_modes_read (outputs->files, dir->files->files, dir->job_path, dir->working_dir);
  g_usleep (TICK_US);
  if (is_copied && walk.is_incomplete)
    return inf_error_set (error, INF_ERROR_FAILED, "some files cannot be read");
  return is_copied
         && inf_link_copies_make (outputs, dir->files->files, store_input, &walk, copy, error);
}

/* Makes the inputs that a savepoint has changed stay outputs, even if the job restores them.
 * No thread may be using @dir. */
void
inf_lease_dir_note_saved (InfLeaseDir *dir, const InfFileList *outputs)
{
  for (guint i = 0; i < outputs->files->len; i++)
    g_hash_table_add (dir->changed,
                      (gpointer)find_staged (dir, inf_tree_get (outputs->files, i)->path));
  for (guint i = 0; i < outputs->removed->len; i++)
    g_hash_table_add (dir->changed, (gpointer)find_staged (dir, outputs->removed->pdata[i]));
}

/**
 * inf_lease_dir_list:
 * @dir: the job may be running in it
 * @error: #INF_ERROR_FAILED
 *
 * Like inf_lease_dir_collect(), but neither reads nor changes any file. Blocks.
 *
 * Returns: (transfer full) (nullable): the entries that match @patterns, without hashes
 */
InfFileList *
inf_lease_dir_list (InfLeaseDir *dir, char **patterns, GError **error)
{
  g_autoptr (InfFileList) files = inf_file_list_new ();
  g_autoptr (GHashTable) found = g_hash_table_new (NULL, NULL);
  g_autoptr (GHashTable) covers = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (InfLeaseDir) loaded = dir->is_restored ? load_inputs (dir, error) : NULL;
  Walk walk = { .dir = dir->is_restored ? loaded : dir,
                .files = files,
                .found = found,
                .covers = covers,
                .patterns = patterns };

  if (!walk.dir || !collect_job_folder (&walk, dir->job_path, error))
    return NULL;
  if (walk.is_incomplete)
    {
      const InfMissingFile *last = files->missing->pdata[files->missing->len - 1];
      g_autoptr (InfCause) cause = inf_missing_cause_new (last->reason);
      g_autofree char *text = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);

      inf_error_set (error, INF_ERROR_FAILED, "%s: %s", last->path, text);
      return NULL;
    }
  list_removed (&walk);
  g_ptr_array_set_size (files->missing, 0);
  files->n_missing = 0;
  return g_steal_pointer (&files);
}

/* Opens a file from inf_lease_dir_list() for reading, without following any link. Returns -1 and
 * sets errno on failure. */
int
inf_lease_dir_open_file (InfLeaseDir *dir, const char *job_path)
{
  g_autofree char *place = inf_job_path_to_absolute (dir->working_dir, job_path);

  return open_below (dir->job_path, place);
}
