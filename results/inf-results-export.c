#include "results/inf-results-private.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-job-folder.h"
#include "common/inf-sparse.h"
#include "grid/job/inf-output-filter.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Copies a result to a directory that the user chose. The names and content come from an
 * untrusted host, so no change to an existing directory may cause the host's code to run without
 * the user's consent. decide() implements the rules. */

/* An output to export. output.path is its path in the destination directory. The paths belong
 * to the manifest. */
typedef struct
{
  InfResultManifestOutput output;
  const char *result_path;
  gboolean is_selected;                   /* the user named it or its directory */
  gboolean is_requested;                  /* the user named this very file */
  struct stat existing;                   /* file at the destination; st_mode is 0 if none */
  const InfResultManifestInput *replaced; /* input file that this output replaces, or NULL */
  gboolean loses_execute;
  gboolean needs_time; /* the content is identical, so only the mtime is updated */
} Item;

typedef struct
{
  const InfResultManifest *manifest;
  int from_fd;
  int to_fd;
  gboolean is_new; /* this export created the destination directory */
  gboolean force;
  InfCopy *copy;
  InfExportReport *report;
} Export;

/* Held while outputs are renamed into the destination. Otherwise two concurrent exports could
 * both find the same name unused, and one would overwrite the other. */
G_LOCK_DEFINE_STATIC (moving);

static void
note (Export *export, const Item *item, InfExportNote kind)
{
  g_ptr_array_add (export->report->paths[kind], g_strdup (item->output.path));
}

static gboolean
has_content (Export *export, const Item *item, const guint8 *sha256, guint64 size_bytes)
{
  guint8 found[INF_SHA256_SIZE_BYTES];
  guint64 found_bytes;

  if (!S_ISREG (item->existing.st_mode) || (guint64)item->existing.st_size != size_bytes)
    return FALSE;
  int fd = inf_result_file_open (export->to_fd, item->output.path, NULL);
  if (fd < 0)
    return FALSE;
  inf_copy_expect (export->copy, size_bytes);
  gboolean is_read = inf_sparse_copy (fd, -1, size_bytes, export->copy, found, &found_bytes, NULL);
  close (fd);
  return is_read && found_bytes == size_bytes && memcmp (found, sha256, sizeof found) == 0;
}

static gboolean
is_identical (Export *export, const Item *item)
{
  const InfResultManifestOutput *output = &item->output;

  return output->kind == INF_LISTED_FILE
             ? has_content (export, item, output->sha256, output->size_bytes)
             : inf_result_file_check_special (output, export->to_fd) == INF_RESULT_VERIFIED;
}

/* Recognizes a script by its file name, because a script that is passed to an interpreter needs
 * neither "#!" nor execute permission. */
static gboolean
has_script_name (const char *path)
{
  return g_regex_match_simple ("(\\.(awk|bash|csh|jl|js|ksh|lua|m|mk|php|pl|pm|py|r|rb|sbatch|sh|"
                               "slurm|tcl|zsh)|(^|/)(gnu)?makefile)$",
                               path, G_REGEX_CASELESS, 0);
}

/* Whether the job was a command such as "bash PATH" or "python3 -u PATH". */
static gboolean
is_interpreted (const InfResultManifest *manifest, const char *path)
{
  char **argument = manifest->args;

  while (*argument && **argument == '-')
    argument++;
  if (!*argument || !strstr (*argument, path)
      || !g_regex_match_simple ("(^|/)((ba|da|k|t?c|tcl|z)?sh|gnuplot|julia|lua|node|octave|perl|"
                                "php|python|Rscript|ruby)[\\d.]*$",
                                manifest->program, 0, 0))
    return FALSE;
  /* The argument may be absolute, and the manifest has only job paths. */
  g_autofree char *script = g_canonicalize_filename (*argument, "/");
  g_autofree char *suffix = g_strconcat ("/", path, NULL);
  return **argument == '/' || g_str_has_prefix (*argument, "../")
             ? g_str_has_suffix (script, suffix)
             : g_str_equal (script, suffix);
}

static gboolean
is_program (Export *export, const Item *item)
{
  const char *path = item->output.path;
  char magic[4] = { 0 };

  if (g_strcmp0 (path, export->manifest->program_path) == 0 || has_script_name (path)
      || is_interpreted (export->manifest, path))
    return TRUE;
  if (!S_ISREG (item->existing.st_mode))
    return FALSE;
  if (item->existing.st_mode & 0111)
    return TRUE;
  int fd = inf_result_file_open (export->to_fd, path, NULL);
  if (fd < 0)
    return FALSE;
  gboolean is_read = read (fd, magic, sizeof magic) > 0;
  close (fd);
  return is_read && (memcmp (magic, "#!", 2) == 0 || memcmp (magic, "\177ELF", 4) == 0);
}

/* Returns: whether the output @item may overwrite the file or link at its destination, whose
 *   content is different */
static gboolean
may_overwrite (Export *export, Item *item, gboolean is_named)
{
  const InfResultManifestInput *input
      = inf_result_manifest_find_input (export->manifest, item->output.path);
  gboolean is_forced_by_name = export->force && is_named;

  /* Keep an existing .pyc file without reporting a conflict, because Python recreates stale
   * bytecode. */
  if (g_str_has_suffix (item->output.path, ".pyc") && !is_forced_by_name)
    return FALSE;
  if (is_program (export, item) && !is_forced_by_name)
    {
      note (export, item, INF_EXPORT_PROTECTED);
      return FALSE;
    }
  if (input && has_content (export, item, input->sha256, input->size_bytes))
    item->replaced = input;
  else if (!export->force)
    note (export, item, INF_EXPORT_CONFLICT);
  return item->replaced || export->force;
}

/* Returns: whether to write @item. If not, adds a note to the report where one is needed. */
static gboolean
decide (Export *export, Item *item)
{
  InfResultManifestOutput *output = &item->output;
  char **patterns = export->manifest->output_patterns;
  const char *job_path = inf_result_path_get_job_path (item->result_path);
  gboolean is_directory = output->kind == INF_LISTED_DIRECTORY;
  gboolean is_named = item->is_requested || inf_output_filter_names_exactly (patterns, job_path);
  gboolean is_trusted = export->is_new || is_named;

  if (inf_job_path_is_outside (job_path) && !item->is_selected)
    {
      if (!is_directory)
        note (export, item, INF_EXPORT_OUTSIDE);
      return FALSE;
    }
  gboolean is_reachable = inf_result_file_stat (export->to_fd, output->path, &item->existing);
  mode_t mode = item->existing.st_mode;

  if (mode != 0 && is_identical (export, item))
    {
      item->needs_time = S_ISREG (mode) && !is_program (export, item)
                         && (is_trusted || inf_output_filter_names_risky (patterns, job_path));
      return is_trusted && output->is_executable && !(mode & S_IXUSR);
    }
  if (!is_trusted
      && (output->kind == INF_LISTED_LINK || !inf_output_filter_names_risky (patterns, job_path)))
    {
      /* Don't warn about a withheld directory: many programs create an empty ~/.config/NAME. */
      if (!is_directory)
        note (export, item, INF_EXPORT_WITHHELD);
      return FALSE;
    }
  if (!is_reachable || (mode != 0 && (is_directory || !(S_ISREG (mode) || S_ISLNK (mode)))))
    {
      note (export, item, INF_EXPORT_BLOCKED);
      return FALSE;
    }
  item->loses_execute = output->is_executable && !is_trusted;
  output->is_executable = output->is_executable && is_trusted;
  return mode == 0 || may_overwrite (export, item, is_named);
}

static gboolean
copy_file (const InfResultManifestOutput *output, int from_dir_fd, const char *from_path,
           int to_dir_fd, InfCopy *copy, GError **error)
{
  if (output->kind != INF_LISTED_FILE)
    return inf_result_file_put (output, -1, to_dir_fd, copy, error);
  inf_autofd int fd = inf_result_file_open (from_dir_fd, from_path, error);
  if (fd < 0)
    return FALSE;
  return inf_result_file_put (output, fd, to_dir_fd, copy, error);
}

static gboolean
copy_to_staging (Export *export, GPtrArray *items, int staging_fd, GError **error)
{
  for (guint i = 0; i < items->len; i++)
    {
      const Item *item = items->pdata[i];
      if (!copy_file (&item->output, export->from_fd, item->result_path, staging_fd, export->copy,
                      error))
        return FALSE;
    }
  return inf_result_file_sync (staging_fd, items, error);
}

/* Before outputs overwrite the user's input files, copies those inputs into the result's folder
 * as a backup. */
static gboolean
back_up_inputs (Export *export, GPtrArray *items, GError **error)
{
  g_autoptr (GPtrArray) paths = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) backups = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i < items->len; i++)
    {
      const Item *item = items->pdata[i];

      if (!item->replaced)
        continue;
      InfResultManifestOutput *backup = g_new0 (InfResultManifestOutput, 1);
      backup->path = g_build_filename (INF_RESULTS_BACKUP, item->output.path, NULL);
      backup->size_bytes = item->replaced->size_bytes;
      backup->mtime_unix_ns = inf_file_time_from_timespec (&item->existing.st_mtim);
      memcpy (backup->sha256, item->replaced->sha256, sizeof backup->sha256);
      g_ptr_array_add (paths, backup->path);
      g_ptr_array_add (backups, backup);
      inf_copy_expect (export->copy, backup->size_bytes);
      if (!copy_file (backup, export->to_fd, item->output.path, export->from_fd, export->copy,
                      error))
        {
          g_prefix_error (error, "cannot save the old version of an input: ");
          return FALSE;
        }
    }
  return inf_result_file_sync (export->from_fd, backups, error);
}

/* Returns whether the destination file has changed since decide() examined it. Copying may have
 * taken minutes, during which the user or another job may have written the file. */
static gboolean
has_changed (Export *export, const Item *item)
{
  const struct stat *before = &item->existing;
  struct stat now;

  inf_result_file_stat (export->to_fd, item->output.path, &now);
  return now.st_mode != before->st_mode || now.st_ino != before->st_ino
         || now.st_size != before->st_size || now.st_mtim.tv_sec != before->st_mtim.tv_sec
         || now.st_mtim.tv_nsec != before->st_mtim.tv_nsec;
}

static void
move_into_place (Export *export, Item *item, int staging_fd)
{
  const InfResultManifestOutput *output = &item->output;
  gboolean is_directory = output->kind == INF_LISTED_DIRECTORY;
  g_autoptr (GError) error = NULL;

  if (!is_directory && !export->force && has_changed (export, item))
    {
      inf_result_file_stat (export->to_fd, output->path, &item->existing);
      if (!is_identical (export, item))
        note (export, item, INF_EXPORT_CONFLICT);
    }
  else if (is_directory ? inf_result_file_put (output, -1, export->to_fd, NULL, &error)
                        : inf_result_file_move (staging_fd, export->to_fd, output->path, &error))
    {
      if (item->replaced)
        note (export, item, INF_EXPORT_REPLACED);
      if (item->loses_execute)
        note (export, item, INF_EXPORT_NOT_EXECUTABLE);
    }
  else
    {
      note (export, item, INF_EXPORT_FAILED);
      if (!export->report->error)
        export->report->error = g_steal_pointer (&error);
    }
}

/* Returns: (transfer full): the set of directories that writing @items will create */
static GHashTable *
list_new_directories (Export *export, GPtrArray *items)
{
  GHashTable *directories = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  struct stat info;

  for (guint i = 0; i < items->len; i++)
    {
      const char *path = ((const Item *)items->pdata[i])->output.path;

      for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
        {
          g_autofree char *parent = g_strndup (path, (gsize)(slash - path));
          if (!g_hash_table_contains (directories, parent)
              && fstatat (export->to_fd, parent, &info, AT_SYMLINK_NOFOLLOW) != 0)
            g_hash_table_add (directories, g_steal_pointer (&parent));
        }
    }
  return directories;
}

/* Sets the modification times of the files that were skipped as identical, and of the
 * directories that the export created. */
static void
set_remaining_times (Export *export, GPtrArray *items, GHashTable *new_directories)
{
  GHashTableIter iter;
  gpointer path;
  struct stat info;

  for (guint i = 0; i < items->len; i++)
    {
      const Item *item = items->pdata[i];
      if (item->needs_time && !has_changed (export, item))
        inf_file_time_set (export->to_fd, item->output.path, item->output.mtime_unix_ns);
    }
  g_hash_table_iter_init (&iter, new_directories);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    if (fstatat (export->from_fd, path, &info, AT_SYMLINK_NOFOLLOW) == 0)
      inf_result_file_set_directory_time (export->to_fd, path,
                                          inf_file_time_from_timespec (&info.st_mtim));
}

/* Copies the outputs into a temporary directory inside the destination, and then renames them
 * into place. No file appears before all are verified and on disk. */
static gboolean
write_items (Export *export, GPtrArray *items, GError **error)
{
  static gint counter = 0;
  g_autofree char *staging
      = g_strdup_printf (".infinity-%d-%d", (int)getpid (), g_atomic_int_add (&counter, 1));
  int staging_fd
      = mkdirat (export->to_fd, staging, 0700) == 0
            ? openat (export->to_fd, staging, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
            : -1;

  if (staging_fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write to '%s'",
                                export->report->directory);
  gboolean ok
      = copy_to_staging (export, items, staging_fd, error) && back_up_inputs (export, items, error);
  G_LOCK (moving);
  for (guint i = 0; ok && i < items->len; i++)
    move_into_place (export, items->pdata[i], staging_fd);
  G_UNLOCK (moving);
  close (staging_fd);
  inf_result_file_remove_tree (export->to_fd, staging, NULL);
  return ok;
}

static void
item_free (gpointer data)
{
  g_autofree Item *item = data;

  g_free (item->output.target);
}

/* Returns: (transfer full) (element-type Item): one for each output */
static GPtrArray *
list_items (const InfResultManifest *manifest)
{
  GPtrArray *items = g_ptr_array_new_with_free_func (item_free);

  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfResultManifestOutput *output = manifest->outputs->pdata[i];
      Item item = { .output = *output, .result_path = output->path };

      item.output.target = g_strdup (output->target);
      g_ptr_array_add (items, g_memdup2 (&item, sizeof item));
    }
  inf_result_path_restore (manifest, items);
  return items;
}

/* Selects the outputs in @directory for export. They are not trusted like files that the user
 * named individually, because the host chose their names.
 *
 * Returns: whether @directory has any outputs */
static gboolean
select_directory (GPtrArray *items, const char *directory)
{
  g_autofree char *prefix = g_strconcat (directory, "/", NULL);
  gboolean is_found = FALSE;

  for (guint i = 0; i < items->len; i++)
    {
      Item *item = items->pdata[i];

      if (g_str_has_prefix (item->output.path, prefix)
          || g_str_has_prefix (item->result_path, prefix))
        is_found = item->is_selected = TRUE;
    }
  return is_found;
}

/* Returns: (transfer full): @name without the "./" and "/" that a shell's completion adds */
static char *
trim_name (const char *name)
{
  while (g_str_has_prefix (name, "./"))
    name += 2;
  return g_strndup (name, strlen (name) - (g_str_has_suffix (name, "/") ? 1 : 0));
}

static gboolean
mark_requested (GPtrArray *items, const char *result, const char *const *names, GError **error)
{
  g_autoptr (GHashTable) by_path = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < items->len; i++)
    {
      Item *item = items->pdata[i];
      g_hash_table_insert (by_path, item->output.path, item);
      /* One output's path in the result can be another's destination, which takes precedence. */
      if (!g_hash_table_contains (by_path, item->result_path))
        g_hash_table_insert (by_path, (char *)item->result_path, item);
    }
  for (; *names; names++)
    {
      g_autofree char *name = trim_name (*names);
      Item *item = g_hash_table_lookup (by_path, name);

      if (item)
        item->is_selected = item->is_requested = TRUE;
      else if (!select_directory (items, name))
        return inf_error_set (error, INF_ERROR_NOT_FOUND, "result '%s' has no output '%s'", result,
                              *names);
    }
  return TRUE;
}

static gboolean
open_destination (Export *export, const char *to_dir, GError **error)
{
  g_autofree char *path = g_canonicalize_filename (to_dir, NULL);
  g_autofree char *parent = g_path_get_dirname (path);

  if (g_mkdir_with_parents (parent, 0777) == 0)
    {
      export->is_new = g_mkdir (path, 0777) == 0;
      if (export->is_new || errno == EEXIST)
        export->to_fd = open (path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
  if (export->to_fd >= 0)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot use directory '%s'", to_dir);
}

static gboolean
run_export (Export *export, const char *const *outputs, GError **error)
{
  InfExportReport *report = export->report;
  g_autoptr (GPtrArray) items = list_items (export->manifest);
  g_autoptr (GPtrArray) to_write = g_ptr_array_new ();

  report->is_partial = outputs && outputs[0];
  if ((report->is_partial && !mark_requested (items, report->name, outputs, error))
      || !open_destination (export, report->directory, error))
    return FALSE;
  for (guint i = 0; i < items->len; i++)
    {
      Item *item = items->pdata[i];
      if ((report->is_partial && !item->is_selected) || !decide (export, item))
        continue;
      g_ptr_array_add (to_write, item);
      inf_copy_expect (export->copy, item->output.size_bytes);
    }
  g_autoptr (GHashTable) new_directories = list_new_directories (export, to_write);
  /* Check for cancellation first. If decide() was cancelled while it compared two files, it has
   * wrongly recorded a conflict. */
  gboolean ok = inf_copy_advance (export->copy, 0, error)
                && (to_write->len == 0 || write_items (export, to_write, error));
  if (ok)
    set_remaining_times (export, items, new_directories);
  close (export->to_fd);
  if (!ok && export->is_new)
    g_rmdir (report->directory);
  return ok;
}

static InfExportReport *
export_result (InfResults *results, const char *name, const InfResultManifest *manifest,
               const char *const *outputs, const char *to_dir, gboolean force, InfCopy *copy,
               GError **error)
{
  int from_fd = inf_results_open_folder (results, name, error);

  if (from_fd < 0)
    return NULL;
  g_autofree char *folder = inf_results_get_path (results, name);
  g_autofree char *backup = g_build_filename (folder, INF_RESULTS_BACKUP, NULL);
  g_autoptr (InfExportReport) report = inf_export_report_new (name, to_dir, backup);
  Export export = { .manifest = manifest,
                    .from_fd = from_fd,
                    .to_fd = -1,
                    .force = force,
                    .copy = copy,
                    .report = report };
  gboolean ok = run_export (&export, outputs, error);

  close (from_fd);
  return ok ? g_steal_pointer (&report) : NULL;
}

/**
 * inf_results_export:
 * @name: a job's name
 * @outputs: (nullable) (array zero-terminated=1): the relative paths to copy; %NULL or empty for
 *   all. An output that is named here may be hidden, a symbolic link or executable. Naming a
 *   directory selects its files without allowing that.
 * @to_dir: the destination directory, created if it does not exist
 * @force: whether to overwrite files that differ. A program or script is overwritten only if it is
 *   also named explicitly.
 * @copy: (nullable): receives the progress
 * @error: #INF_ERROR_NOT_FOUND for an unknown output; #INF_ERROR_CORRUPT if an output has changed
 *   since the job; #INF_ERROR_CANCELLED by @copy; #INF_ERROR_FAILED; or as for inf_results_load()
 *
 * Copies and verifies all outputs that don't conflict with existing files. Follows no symbolic link
 * below @to_dir. Blocks. On error, no output was written.
 *
 * Returns: (transfer full) (nullable): a report of what was replaced or left out
 */
InfExportReport *
inf_results_export (InfResults *results, const char *name, const char *const *outputs,
                    const char *to_dir, gboolean force, InfCopy *copy, GError **error)
{
  g_autoptr (InfResultManifest) manifest = inf_results_load (results, name, error);

  return manifest ? export_result (results, name, manifest, outputs, to_dir, force, copy, error)
                  : NULL;
}

/**
 * inf_results_export_new:
 * @manifest: the one that was just passed to inf_results_finish()
 *
 * Like inf_results_export() for all outputs, but hashes only those that have changed since
 * inf_results_add() wrote them.
 */
InfExportReport *
inf_results_export_new (InfResults *results, const InfResultManifest *manifest, const char *to_dir,
                        gboolean force, GError **error)
{
  return export_result (results, manifest->job_name, manifest, NULL, to_dir, force, NULL, error);
}
