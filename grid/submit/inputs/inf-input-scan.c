#include "grid/submit/inputs/inf-input-scan.h"

#include "common/inf-dir.h"
#include "common/inf-disabled-link.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-hint.h"
#include "common/inf-sanitize.h"
#include "grid/detect/inf-file-tree.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/submit/inputs/inf-job-layout.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-ignore-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

/* Lists a job's inputs. A link stays a link if the job gets its target, and is skipped otherwise.
 * A disabled link becomes a working one. Sockets, pipes and devices are left out.
 *
 * A @source is a path on this machine, and a @place is an absolute path in the sandbox. */

#define MAX_SKIPPED_PATH_BYTES 256
/* Every task of an array gets all matches, unless they are larger than this. */
#define MAX_UNDIVIDED_BYTES (100 * 1024 * 1024)

typedef enum
{
  SKIPPED_DIRECTORY = 1 << 0,
  SKIPPED_NAMED = 1 << 1,
} SkipFlags;

typedef struct
{
  InfInputScan *scan;
  const InfScanRequest *request;
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  const InfInputNames *names;
  InfCopy *copy;
  const char *working_dir;
  InfJobLayout *layout;
  GHashTable *entries;    /* a place → InfTreeEntry */
  GHashTable *skipped;    /* a place → SkipFlags */
  GHashTable *aliases;    /* the places of the links that mirror_links() has made */
  const char *top;        /* the input that is being scanned */
  gboolean is_counting;   /* see inf_input_scan_count() */
  GHashTable *matches;    /* the sources that an array's pattern matches */
  GPtrArray *companions;  /* the sources that add_companions() has found */
  GPtrArray *unprintable; /* the sources in input directories whose names cannot be sent */
} Walk;

void
inf_input_scan_free (InfInputScan *scan)
{
  g_hash_table_unref (scan->sources);
  g_hash_table_unref (scan->versions);
  g_ptr_array_unref (scan->program_paths);
  g_strfreev (scan->shared_paths);
  g_ptr_array_unref (scan->skipped);
  g_ptr_array_unref (scan->skipped_folders);
  g_ptr_array_unref (scan->private_files);
  g_clear_pointer (&scan->task_values, g_ptr_array_unref);
  g_strfreev (scan->task_paths);
  g_free (scan->refused_match);
  inf_file_list_unref (scan->files);
  g_free (scan);
}

char **
inf_input_scan_dup_skipped (const InfInputScan *scan, guint max_paths)
{
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();

  for (guint i = 0; i < MIN (scan->skipped->len, max_paths); i++)
    g_strv_builder_add (paths, scan->skipped->pdata[i]);
  return g_strv_builder_end (paths);
}

static char *
to_job_path (const Walk *walk, const char *place)
{
  return inf_job_path_from_absolute (inf_job_spec_get_project_dir (walk->spec), place);
}

static gboolean
is_valid_place (const Walk *walk, const char *place)
{
  g_autofree char *job_path = to_job_path (walk, place);

  return !*job_path || inf_job_path_is_safe (job_path);
}

/* Returns: (transfer none): the list entry for @place, which is created if needed. If two inputs
 *   have the same path, the later input replaces the earlier one. */
static InfTreeEntry *
put_entry (Walk *walk, const char *place, InfEntryKind kind, const struct stat *info)
{
  InfTreeEntry *file = g_hash_table_lookup (walk->entries, place);

  if (!file)
    {
      g_autofree char *job_path = to_job_path (walk, place);

      file = inf_file_list_add (walk->scan->files, job_path, kind);
      g_hash_table_insert (walk->entries, g_strdup (place), file);
    }
  inf_job_layout_set_link (walk->layout, place, NULL);
  inf_tree_entry_assign (file, &(InfTreeEntry){ .kind = kind });
  file->mtime_unix_ns = info ? inf_file_time_from_timespec (&info->st_mtim) : 0;
  return file;
}

/* Like put_link(), but the scan does not resolve any path through the link. */
static gboolean
put_opaque_link (Walk *walk, const char *place, const char *target, const struct stat *info)
{
  char *listed
      = is_valid_place (walk, place)
            ? inf_link_target_to_list (inf_job_spec_get_project_dir (walk->spec), place, target)
            : NULL;

  if (!listed)
    return FALSE;
  put_entry (walk, place, INF_ENTRY_LINK, info)->target = listed;
  return TRUE;
}

/* Returns: whether a file list can describe the link */
static gboolean
put_link (Walk *walk, const char *place, const char *target, const struct stat *info)
{
  if (!put_opaque_link (walk, place, target, info))
    return FALSE;
  g_autofree char *destination = inf_link_get_destination (place, target);
  inf_job_layout_set_link (walk->layout, place, destination);
  return TRUE;
}

static void
add_skipped_folder (Walk *walk, const char *place)
{
  if (is_valid_place (walk, place))
    g_ptr_array_add (walk->scan->skipped_folders, to_job_path (walk, place));
}

/* Returns: whether @dir is a conda environment that detection will send as software */
static gboolean
is_environment (const InfJobSpec *spec, const char *dir)
{
  const char *active = inf_activation_get_prefix ((const char *const *)spec->software_env);

  if (!inf_activation_is_used (spec)
      || (g_strcmp0 (active, dir) != 0 && !inf_path_is_within (spec->program, dir)))
    return FALSE;
  return inf_dir_has_marker (dir, "conda-meta/");
}

static gboolean add_path (Walk *walk, const char *source, const char *place, const char *below,
                          const struct stat *info, GError **error);

static void
skip (Walk *walk, const char *place, const struct stat *info, gboolean is_named)
{
  SkipFlags flags
      = (S_ISDIR (info->st_mode) ? SKIPPED_DIRECTORY : 0) | (is_named ? SKIPPED_NAMED : 0);

  g_hash_table_insert (walk->skipped, g_strdup (place), GINT_TO_POINTER (flags));
}

static gboolean
decide_link (const Walk *walk, const char *link, const char *real, InfLinkUse use)
{
  return walk->request->decide_link (link, real, use, walk->request->user_data);
}

/* @own: the status of the link @source itself */
static gboolean
add_link (Walk *walk, const char *source, const char *place, const char *below,
          const struct stat *own, gboolean *ret_is_added, GError **error)
{
  g_autofree char *target = g_file_read_link (source, NULL);
  g_autofree char *clean = target ? inf_link_target_clean (target) : NULL;
  gboolean stays_inside = clean && inf_link_target_is_safe (below, clean);
  g_autofree char *real = realpath (source, NULL);
  struct stat info = *own;

  if (real && stat (real, &info) != 0)
    return inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot read input '%s'",
                                source);
  if (real && !S_ISDIR (info.st_mode) && !S_ISREG (info.st_mode))
    return TRUE;
  /* The job cannot have inputs in /usr, so it gets a copy. Links in that copy must not lead upward,
   * because its parent is another directory. */
  if (real && !stays_inside && inf_path_is_in_system (real) && (info.st_mode & S_IROTH))
    {
      *ret_is_added = TRUE;
      return add_path (walk, source, place, "", &info, error);
    }

  /* The job may create the target of a dangling link. */
  gboolean is_kept = real ? decide_link (walk, source, real, INF_LINK_KEPT) : stays_inside;
  if (is_kept && put_link (walk, place, stays_inside ? clean : real, own))
    *ret_is_added = TRUE;
  else
    skip (walk, place, &info, inf_input_names_is_mentioned (walk->names, source));
  return TRUE;
}

/* A host chose @target, so it is neither looked up nor sent. The link leads to whatever the job has
 * there anyway. */
static void
add_disabled_link (Walk *walk, const char *source, const char *place, const char *target,
                   const struct stat *own, gboolean *ret_is_added)
{
  if (put_opaque_link (walk, place, target, own))
    *ret_is_added = TRUE;
  else
    skip (walk, place, own, inf_input_names_is_mentioned (walk->names, source));
}

/* Returns: whether the user should hear that @source is skipped */
static gboolean
may_be_missed (const Walk *walk, const char *source, const struct stat *info)
{
  if (inf_input_names_is_mentioned (walk->names, source))
    return TRUE;
  return !S_ISDIR (info->st_mode) && inf_input_names_is_in_mentioned_folder (walk->names, source);
}

/* No job misses an empty file, such as the "Icon\r" of macOS. */
static void
note_unprintable (Walk *walk, const char *source, const char *place, const struct stat *info)
{
  if (S_ISDIR (info->st_mode) || info->st_size > 0)
    g_ptr_array_add (walk->unprintable, g_strdup (source));
  else
    skip (walk, place, info, FALSE);
}

/* Skipping these would make `cat data/…` omit them silently. */
static gboolean
refuse_unprintable (const Walk *walk, GError **error)
{
  guint n_paths = walk->unprintable->len;

  if (n_paths == 0)
    return TRUE;
  const char *first = walk->unprintable->pdata[0];
  g_autofree char *path = inf_display_path (first);
  g_autofree char *shown = g_strescape (path, NULL);
  g_autofree char *pattern = inf_ignore_file_make_pattern (strrchr (first, '/') + 1);
  if (n_paths == 1)
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "cannot send input '%s', whose name is not printable UTF-8; rename it, or "
        "add this line to " INF_IGNORE_FILE_NAME ": %s",
        shown, pattern);
  return inf_error_set (error, INF_ERROR_INVALID,
                        "cannot send %u inputs whose names are not printable UTF-8, such as '%s'; "
                        "rename them, or skip that name with this line in " INF_IGNORE_FILE_NAME
                        ": %s",
                        n_paths, shown, pattern);
}

/* Adds one entry of an input directory. @below is the path of @source relative to the top of that
 * directory. */
static gboolean
add_child (Walk *walk, int dir_fd, const char *source, const char *place, const char *below,
           gboolean *ret_is_added, GError **error)
{
  struct stat own, info;

  if (inf_job_layout_is_mount_point (walk->layout, place)
      || (walk->is_counting && is_environment (walk->spec, source)))
    {
      add_skipped_folder (walk, place);
      return TRUE;
    }
  /* A job's outputs may be arriving in a temporary folder. */
  if (g_hash_table_contains (walk->aliases, place)
      || g_str_has_prefix (strrchr (place, '/') + 1, INF_JOB_PATH_OWN_PREFIX))
    return TRUE;
  /* add_matches() adds it, even if it is ignored. */
  if (g_str_equal (source, place) && g_hash_table_contains (walk->matches, source))
    return TRUE;
  if (fstatat (dir_fd, strrchr (source, '/') + 1, &own, AT_SYMLINK_NOFOLLOW) != 0)
    {
      if (errno != ENOENT)
        return inf_error_set_errno (error, inf_error_code_for_read (errno),
                                    "cannot read input '%s'", source);
      return TRUE;
    }
  if (!S_ISLNK (own.st_mode) || stat (source, &info) != 0 || !S_ISDIR (info.st_mode))
    info = own;

  g_autofree char *disabled
      = S_ISLNK (own.st_mode) ? inf_disabled_link_read (AT_FDCWD, source) : NULL;
  InfVerdict verdict = inf_place_filter_check (walk->request->filter, walk->top,
                                               INF_PLACE_KIND_DATA, source, own.st_mode, NULL);
  if (verdict == INF_VERDICT_PRIVATE || verdict == INF_VERDICT_DECLINED)
    g_ptr_array_add (walk->scan->private_files, inf_path_resolve (source));
  /* Scripts name the ignored folders that they write to. */
  if (verdict == INF_VERDICT_IGNORED)
    skip (walk, place, &info, FALSE);
  else if (verdict != INF_VERDICT_SENT)
    skip (walk, place, &info, may_be_missed (walk, source, &info));
  else if (g_strcmp0 (source, walk->spec->image) == 0)
    skip (walk, place, &info, FALSE);
  else if (!inf_file_name_is_printable (strrchr (source, '/') + 1))
    note_unprintable (walk, source, place, &info);
  else if (disabled)
    add_disabled_link (walk, source, place, disabled, &own, ret_is_added);
  else if (S_ISLNK (own.st_mode))
    return add_link (walk, source, place, below, &own, ret_is_added, error);
  else if (S_ISDIR (info.st_mode) || S_ISREG (info.st_mode))
    {
      *ret_is_added = TRUE;
      return add_path (walk, source, place, below, &info, error);
    }
  return TRUE;
}

/* Several times faster than g_build_filename(). */
static char *
join (const char *dir, const char *name)
{
  return g_strconcat (dir, !*dir || g_str_has_suffix (dir, "/") ? "" : "/", name, NULL);
}

static gboolean
add_directory (Walk *walk, const char *source, const char *place, const char *below,
               const struct stat *info, GError **error)
{
  g_autoptr (GDir) dir = g_dir_open (source, 0, error);
  g_autofree char *job_path = to_job_path (walk, place);
  gboolean has_children = FALSE;
  const char *name;

  if (!dir || !inf_place_filter_read_folder (walk->request->filter, source, error))
    return FALSE;
  /* Looking up each name from here is faster than resolving its whole path. */
  inf_autofd int dir_fd = open (source, O_PATH | O_CLOEXEC);
  while ((name = g_dir_read_name (dir)))
    {
      g_autofree char *child = join (source, name);
      g_autofree char *child_place = join (place, name);
      g_autofree char *child_below = join (below, name);

      if (!add_child (walk, dir_fd, child, child_place, child_below, &has_children, error))
        return FALSE;
    }
  if (*job_path && has_children)
    inf_file_list_set_parent_time (walk->scan->files, job_path,
                                   inf_file_time_from_timespec (&info->st_mtim));
  else if (!inf_path_get_below (inf_job_spec_get_project_dir (walk->spec), place))
    put_entry (walk, place, INF_ENTRY_DIRECTORY, info);
  return TRUE;
}

/* Adds @source, which is a directory or a regular file with the status @info. */
static gboolean
add_path (Walk *walk, const char *source, const char *place, const char *below,
          const struct stat *info, GError **error)
{
  if (!inf_copy_advance (walk->copy, 0, error))
    return FALSE;
  if (walk->is_counting && inf_project_folder_is_large (g_hash_table_size (walk->scan->sources), 0))
    return FALSE;
  if (!is_valid_place (walk, place))
    {
      g_autofree char *shown = g_filename_display_name (source);
      return inf_error_set (error, INF_ERROR_INVALID,
                            "cannot send input '%s': its name is reserved or not printable UTF-8, "
                            "or its path has more than %d names or %d bytes; rename it, or add it "
                            "to .infinityignore",
                            shown, INF_JOB_PATH_MAX_DEPTH, INF_JOB_PATH_MAX_BYTES);
    }
  if (walk->scan->files->files->len >= INF_FILE_LIST_MAX_FILES
      || g_hash_table_size (walk->scan->files->parent_times) >= INF_FILE_LIST_MAX_FILES)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "more than %d input files; pack some of them into an archive",
                          INF_FILE_LIST_MAX_FILES);
  if (S_ISDIR (info->st_mode))
    return add_directory (walk, source, place, below, info, error);
  if (inf_path_get_below (walk->working_dir, place))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "cannot send input '%s': the file would replace the working directory",
                          source);

  InfTreeEntry *file = put_entry (walk, place, INF_ENTRY_FILE, info);
  file->mode = info->st_mode & 0777;
  file->object.size_bytes = (guint64)info->st_size;
  g_hash_table_insert (walk->scan->sources, g_strdup (file->path), g_strdup (source));
  const InfFileVersion version = inf_file_version_from_stat (info);
  if (!walk->is_counting)
    g_hash_table_insert (walk->scan->versions, file, g_memdup2 (&version, sizeof version));
  return TRUE;
}

/* Returns whether the software already provides the local file or directory at @place. An image
 * never does, because its files are not this machine's. */
static gboolean
is_sent_as_software (const Walk *walk, const char *place)
{
  const InfTreeEntry *entry = inf_job_layout_find_software (walk->layout, place);

  return entry && !walk->spec->image
         && (entry->kind == INF_ENTRY_FILE
             || inf_job_layout_is_mounted_software (walk->layout, place));
}

/* Adds a file or directory that the user named. It is never filtered out, but the contents of a
 * directory are. */
static gboolean
add_named (Walk *walk, const char *source, const char *place, GError **error)
{
  struct stat info;

  if (!inf_disabled_link_check_path (source, error))
    return FALSE;
  if (stat (source, &info) != 0)
    return inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot read input '%s'",
                                source);
  if (!S_ISDIR (info.st_mode) && !S_ISREG (info.st_mode))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "cannot read input '%s': not a regular file or directory", source);
  if (S_ISDIR (info.st_mode) || !inf_job_layout_share_parent (walk->layout, place))
    inf_job_layout_share (walk->layout, place);
  walk->top = source;
  return add_path (walk, source, place, "", &info, error);
}

static gboolean
add_input (Walk *walk, const InfJobInput *input, GError **error)
{
  g_autofree char *wanted = g_canonicalize_filename (input->name, walk->working_dir);

  if (g_str_equal (wanted, input->path))
    {
      g_autofree char *place = inf_job_layout_resolve (walk->layout, wanted);
      return is_sent_as_software (walk, place) || add_named (walk, input->path, place, error);
    }
  /* A renamed input replaces a link of that name instead of following it. */
  g_autofree char *parent = g_path_get_dirname (wanted), *name = g_path_get_basename (wanted);
  g_autofree char *real_parent = inf_job_layout_resolve (walk->layout, parent);
  g_autofree char *place = g_build_filename (real_parent, name, NULL);
  return add_named (walk, input->path, place, error);
}

/* Where the local @path leads through symbolic links, adds a link that takes the job from @path to
 * the same real path.
 *
 * Returns: (transfer full): the place that the job reaches through @path */
static char *
mirror_links (Walk *walk, const char *path)
{
  g_autofree char *place = inf_job_layout_resolve (walk->layout, path);
  g_autofree char *real = realpath (path, NULL);

  if (real && !g_str_equal (real, place) && inf_job_folder_can_hold (real)
      && !inf_path_get_below (walk->working_dir, place)
      && inf_job_layout_share_parent (walk->layout, place) && put_link (walk, place, real, NULL))
    {
      g_hash_table_add (walk->aliases, g_steal_pointer (&place));
      return inf_job_layout_resolve (walk->layout, real);
    }
  return g_steal_pointer (&place);
}

/* Shares the working and home directories, and /scratch. The shell's name for the first two may be
 * a symbolic link. */
static void
add_directories (Walk *walk)
{
  const char *shell_dir = g_environ_getenv (walk->spec->env, "PWD");
  g_autofree char *real_shell_dir = shell_dir ? realpath (shell_dir, NULL) : NULL;

  inf_job_layout_share (walk->layout, inf_job_spec_get_project_dir (walk->spec));
  if (walk->spec->home_dir)
    {
      g_autofree char *home = mirror_links (walk, walk->spec->home_dir);

      inf_job_layout_share (walk->layout, home);
      /* Hosts create only the directory that HOME names. */
      if (!g_str_equal (home, walk->spec->home_dir)
          && !inf_path_get_below (walk->working_dir, home))
        put_entry (walk, home, INF_ENTRY_DIRECTORY, NULL);
    }
  if (g_strcmp0 (real_shell_dir, walk->working_dir) == 0 && inf_job_folder_can_hold (shell_dir))
    g_free (mirror_links (walk, shell_dir));
  inf_job_layout_share_scratch (walk->layout, walk->working_dir);
}

static gboolean
is_same_file (const char *one, const char *other)
{
  struct stat a, b;

  return stat (one, &a) == 0 && stat (other, &b) == 0 && a.st_dev == b.st_dev
         && a.st_ino == b.st_ino;
}

static gboolean
is_software_file (const Walk *walk, const char *place)
{
  const InfTreeEntry *entry = inf_job_layout_find_software (walk->layout, place);

  return entry && entry->kind == INF_ENTRY_FILE;
}

/* Adds a program at its real path, where `$ORIGIN` finds its libraries.
 *
 * Returns: (transfer full) (nullable): its job path, or "" if it is not in the job folder */
static char *
add_program (Walk *walk, const char *program, GError **error)
{
  if (!inf_job_spec_is_local_program (walk->spec, program))
    return g_strdup ("");
  g_autofree char *started = inf_job_spec_dup_sandbox_path (walk->spec, program);
  g_autofree char *place = inf_job_layout_resolve (walk->layout, started);
  /* The job has its own conda. */
  if (g_str_has_prefix (place, INF_STEP_ACTIVATION_DIR "/"))
    return g_strdup ("");
  if (!is_software_file (walk, place) && g_str_equal (started, program))
    inf_set_string (&place, mirror_links (walk, program));
  if (is_software_file (walk, place))
    return g_strdup ("");

  const InfTreeEntry *listed = g_hash_table_lookup (walk->entries, place);
  const char *source = listed ? g_hash_table_lookup (walk->scan->sources, listed->path) : NULL;
  if (listed && !(source && is_same_file (source, program)))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "'%s' and another file would both be copied to '%s'; rename one of them",
                   program, place);
      return NULL;
    }
  if (g_file_test (program, G_FILE_TEST_IS_DIR))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "program '%s' is not a regular file",
                   program);
      return NULL;
    }
  return add_named (walk, program, place, error) ? to_job_path (walk, place) : NULL;
}

/* Returns: (transfer full): the place that the job reaches through the argument @path */
static char *
find_place (const Walk *walk, const char *path)
{
  g_autofree char *absolute = g_canonicalize_filename (path, walk->working_dir);

  return inf_job_layout_resolve (walk->layout, absolute);
}

/* A pattern is no consent to send a private file. */
static InfVerdict
check_match (const Walk *walk, const char *source)
{
  struct stat info;

  if (inf_job_spec_has_input (walk->spec, source) || lstat (source, &info) != 0)
    return INF_VERDICT_SENT;
  return inf_place_filter_check_private (walk->request->filter, source, info.st_mode);
}

/* Returns whether the job may have the content that @source leads to. */
static gboolean
may_follow (const Walk *walk, const char *source)
{
  g_autofree char *real = inf_path_resolve (source);

  return g_str_equal (real, source) || inf_path_is_in_system (real)
         || decide_link (walk, source, real, INF_LINK_COPIED);
}

static gboolean
list_matches (Walk *walk, GError **error)
{
  const InfJobSpec *spec = walk->spec;
  const GPtrArray *values = walk->scan->task_values;

  for (guint i = 0; spec->each && !inf_array_matches_inputs (spec) && i < values->len; i++)
    {
      char *source = g_canonicalize_filename (values->pdata[i], walk->working_dir);

      g_hash_table_add (walk->matches, source);
      if (inf_path_is_within (g_get_home_dir (), source))
        return inf_error_set (
            error, INF_ERROR_INVALID,
            "cannot send '%s': it contains your whole home directory; change the pattern", source);
      InfVerdict verdict = check_match (walk, source);
      if (verdict == INF_VERDICT_PRIVATE)
        g_ptr_array_add (walk->scan->private_files, inf_path_resolve (source));
      else if (verdict != INF_VERDICT_SENT)
        return inf_error_set (error, INF_ERROR_INVALID,
                              "cannot send '%s': it is private; change the pattern" INF_HINT
                              "to send it anyway, name it with --input",
                              source);
      if (is_valid_place (walk, source))
        continue;
      g_autofree char *shown = g_strescape (values->pdata[i], NULL);
      return inf_error_set (error, INF_ERROR_INVALID,
                            "cannot send '%s': its name is reserved or not printable UTF-8; rename "
                            "it, or change the pattern",
                            shown);
    }
  return TRUE;
}

/* Adds the index files that programs expect beside @source, such as a.bam.bai or a.bai. */
static gboolean
add_companions (Walk *walk, const char *source, GError **error)
{
  g_auto (GStrv) indexes = inf_array_list_indexes (source);

  for (char **path = indexes; *path; path++)
    {
      if (g_hash_table_contains (walk->skipped, *path)
          || check_match (walk, *path) != INF_VERDICT_SENT || !may_follow (walk, *path))
        continue;
      if (!add_input (walk, &(InfJobInput){ *path, *path }, error))
        return FALSE;
      g_ptr_array_add (walk->companions, g_strdup (*path));
    }
  return TRUE;
}

static gboolean
add_matches (Walk *walk, GError **error)
{
  const char *list = inf_job_spec_get_list_file (walk->spec);

  /* The hosts get its lines. */
  if (list && !may_follow (walk, list))
    inf_set_string (&walk->scan->refused_match, g_strdup (list));
  for (guint i = 0; g_hash_table_size (walk->matches) > 0 && i < walk->scan->task_values->len; i++)
    {
      g_autofree char *source
          = g_canonicalize_filename (walk->scan->task_values->pdata[i], walk->working_dir);

      /* Before a retry, tasks such as gzip may have removed their files. */
      if (walk->request->has_old_matches && !g_file_test (source, G_FILE_TEST_EXISTS))
        continue;
      if (!may_follow (walk, source))
        {
          inf_set_string (&walk->scan->refused_match, g_steal_pointer (&source));
          continue;
        }
      if (!add_input (walk, &(InfJobInput){ source, source }, error)
          || !add_companions (walk, source, error))
        return FALSE;
    }
  return TRUE;
}

/* The tasks of "cp {} out/{/}" need out/, even if its contents are not sent. */
static void
add_task_folders (Walk *walk)
{
  g_auto (GStrv) words = inf_array_list_words (walk->spec, 0, NULL);

  for (char **arg = words; *arg; arg++)
    {
      g_autofree char *folder = inf_array_dup_folder (walk->spec, *arg);
      g_autofree char *place = find_place (walk, folder ?: ".");

      if (*(inf_path_get_below (place, walk->working_dir) ?: "") && is_valid_place (walk, place)
          && inf_job_layout_is_shared (walk->layout, place)
          && !g_hash_table_contains (walk->entries, place)
          && g_file_test (place, G_FILE_TEST_IS_DIR))
        put_entry (walk, place, INF_ENTRY_DIRECTORY, NULL);
    }
}

/* Sends the matches that are or contain @path to all tasks, unless they also contain @link.
 *
 * @owners: the place of a match → its entry in the task paths */
static void
share_match (const Walk *walk, GHashTable *owners, const char *path, const char *link)
{
  g_autofree char *place = find_place (walk, path);

  for (; *place; *strrchr (place, '/') = '\0')
    {
      char *task_path = g_hash_table_lookup (owners, place);

      if (task_path && !(link && inf_path_is_within (link, place)))
        *task_path = '\0';
    }
}

/* An argument that names a folder also needs the matches in it. "." is the exception, because it
 * usually names the output directory. */
static void
share_argument (const Walk *walk, GHashTable *owners, const char *arg)
{
  g_autofree char *place = find_place (walk, arg);
  GHashTableIter iter;
  gpointer match, task_path;

  share_match (walk, owners, arg, NULL);
  if (inf_path_is_within (walk->working_dir, place) || !g_file_test (place, G_FILE_TEST_IS_DIR))
    return;
  for (g_hash_table_iter_init (&iter, owners); g_hash_table_iter_next (&iter, &match, &task_path);)
    if (inf_path_is_within (match, place))
      *(char *)task_path = '\0';
}

/* Returns the size of the files that only one task would get. */
static guint64
count_divided_bytes (const Walk *walk, GHashTable *owners)
{
  guint64 size_bytes = 0;
  GHashTableIter iter;
  gpointer key, entry;

  for (g_hash_table_iter_init (&iter, walk->entries); g_hash_table_iter_next (&iter, &key, &entry);)
    {
      g_autofree char *place = g_strdup (key);
      const char *task_path;

      while (!(task_path = g_hash_table_lookup (owners, place)) && *place)
        *strrchr (place, '/') = '\0';
      if (task_path && *task_path)
        size_bytes += ((InfTreeEntry *)entry)->object.size_bytes;
    }
  return size_bytes;
}

static void
list_task_paths (Walk *walk)
{
  const InfJobSpec *spec = walk->spec;
  const GPtrArray *values = walk->scan->task_values;
  g_autoptr (GHashTable) owners = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  char **paths = walk->scan->task_paths = g_new0 (char *, values->len + 1);
  GHashTableIter iter;
  gpointer link, entry;

  for (guint i = 0; i < values->len; i++)
    {
      char *place = find_place (walk, values->pdata[i]);
      char *same = g_hash_table_lookup (owners, place);

      paths[i] = to_job_path (walk, place);
      if (same)
        {
          *same = '\0';
          *paths[i] = '\0';
        }
      g_hash_table_insert (owners, place, paths[i]);
    }
  share_match (walk, owners, ".", NULL);
  for (guint i = 0; !inf_array_matches_inputs (spec) && i < spec->inputs->len; i++)
    share_argument (walk, owners, ((InfJobInput *)spec->inputs->pdata[i])->name);
  for (guint i = 0; i < walk->companions->len; i++)
    share_match (walk, owners, walk->companions->pdata[i], NULL);
  for (g_hash_table_iter_init (&iter, walk->entries);
       g_hash_table_iter_next (&iter, &link, &entry);)
    if (((InfTreeEntry *)entry)->kind == INF_ENTRY_LINK)
      share_match (walk, owners, link, link);
  for (guint i = 0; i <= spec->commands->len; i++)
    {
      share_match (walk, owners, inf_job_spec_get_program (spec, i), NULL);
      for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
        {
          g_auto (GStrv) words = g_strsplit_set (*arg, " =:,;<|", -1);

          share_argument (walk, owners, *arg);
          for (char **word = words; *word; word++)
            share_argument (walk, owners, *word);
        }
    }
  guint64 size_bytes = count_divided_bytes (walk, owners);
  if (size_bytes > MAX_UNDIVIDED_BYTES)
    walk->scan->divided_bytes = size_bytes;
  else
    g_clear_pointer (&walk->scan->task_paths, g_strfreev);
}

/* Adds the chosen inputs from index *@next on. Their links may choose further ones. */
static gboolean
add_chosen (Walk *walk, guint *next, GError **error)
{
  for (; walk->findings->chosen_inputs[*next]; (*next)++)
    {
      char *path = walk->findings->chosen_inputs[*next];

      if (!add_input (walk, &(InfJobInput){ path, path }, error))
        return FALSE;
    }
  return TRUE;
}

static void
add_aliases (Walk *walk)
{
  GPtrArray *aliases = walk->request->aliases;

  /* A link makes those for the paths below it needless. */
  g_ptr_array_sort (aliases, inf_compare_strings);
  for (guint i = 0; i < aliases->len; i++)
    {
      g_autofree char *place = inf_job_layout_resolve (walk->layout, aliases->pdata[i]);
      g_autofree char *job_path = to_job_path (walk, place);
      gboolean is_taken = g_hash_table_contains (walk->entries, place)
                          || g_hash_table_contains (walk->scan->files->parent_times, job_path);

      if (!is_taken && inf_job_folder_can_cover (place) && !inf_path_is_in_system (place))
        g_free (mirror_links (walk, aliases->pdata[i]));
    }
}

static gboolean
add_all (Walk *walk, GError **error)
{
  const InfJobSpec *spec = walk->spec;
  guint n_chosen = 0;

  add_directories (walk);
  /* The user's own inputs come later, because they may replace files. */
  if (!list_matches (walk, error) || !add_chosen (walk, &n_chosen, error))
    return FALSE;
  for (guint i = 0; i < spec->inputs->len; i++)
    if (!add_input (walk, spec->inputs->pdata[i], error))
      return FALSE;
  if (!add_chosen (walk, &n_chosen, error))
    return FALSE;
  if (!walk->is_counting && !(add_matches (walk, error) && add_chosen (walk, &n_chosen, error)))
    return FALSE;
  add_aliases (walk);
  if (walk->request->task_values)
    add_task_folders (walk);
  for (guint i = 0; i <= spec->commands->len; i++)
    {
      const char *program = inf_job_spec_get_program (spec, i);

      /* Only detection can tell whether a program from another directory is software. */
      if (walk->is_counting && strchr (inf_path_get_below (program, walk->working_dir) ?: "/", '/'))
        continue;
      char *job_path = add_program (walk, program, error);
      if (!job_path)
        return FALSE;
      g_ptr_array_add (walk->scan->program_paths, job_path);
    }
  return TRUE;
}

/* The first program is sent apart from the file list. */
static void
remove_first_program (Walk *walk)
{
  const char *job_path = walk->scan->program_paths->pdata[0];
  g_autofree char *place
      = inf_job_path_to_absolute (inf_job_spec_get_project_dir (walk->spec), job_path);

  if (*job_path)
    g_ptr_array_remove (walk->scan->files->files, g_hash_table_lookup (walk->entries, place));
  g_hash_table_remove (walk->entries, place);
}

static gboolean
list_shared_paths (Walk *walk, GError **error)
{
  char **paths = walk->scan->shared_paths = inf_job_layout_list_shared (walk->layout);

  if (g_strv_length (paths) > INF_JOB_FOLDER_MAX_SHARED_PATHS)
    return inf_error_set (
        error, INF_ERROR_TOO_LARGE,
        "the inputs are in more than %d directories; send a directory that contains them",
        INF_JOB_FOLDER_MAX_SHARED_PATHS);
  for (; *paths; paths++)
    if (!inf_job_folder_can_hold (*paths))
      {
        g_autofree char *shown = g_filename_display_name (*paths);
        return inf_error_set (error, INF_ERROR_INVALID,
                              "a job cannot have files in '%s'; move them to another directory",
                              shown);
      }
  return TRUE;
}

/* Checks that no entry has a file or link as its parent. That can happen when one input replaces
 * a directory of another input. */
static gboolean
check_parents (Walk *walk, GError **error)
{
  GHashTableIter iter;
  gpointer place;

  g_autoptr (GHashTable) checked = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_hash_table_iter_init (&iter, walk->entries);
  while (g_hash_table_iter_next (&iter, &place, NULL))
    {
      g_autofree char *parent = g_strdup (place);

      for (char *slash = strrchr (parent, '/'); slash; slash = strrchr (parent, '/'))
        {
          *slash = '\0';
          if (!g_hash_table_add (checked, g_strdup (parent)))
            break;
          const InfTreeEntry *file = g_hash_table_lookup (walk->entries, parent);
          if (!file || file->kind == INF_ENTRY_DIRECTORY)
            continue;
          return inf_error_set (
              error, INF_ERROR_INVALID,
              "'%s' is a directory in one input and a file or link in another; rename one of them",
              file->path);
        }
    }
  return TRUE;
}

static gboolean
leads_through_listed_link (const Walk *walk, const char *place)
{
  g_autofree char *part = g_strdup (place);

  for (; *part; *strrchr (part, '/') = '\0')
    {
      const InfTreeEntry *entry = g_hash_table_lookup (walk->entries, part);

      if (entry && entry->kind == INF_ENTRY_LINK)
        return TRUE;
    }
  return FALSE;
}

/* Refuses an argument that leads through a disabled link which the job does not get. No other check
 * sees such a path, because it does not exist here. */
static gboolean
check_disabled_arguments (const Walk *walk, GError **error)
{
  for (guint i = 0; i <= walk->spec->commands->len; i++)
    for (char **arg = inf_job_spec_get_args (walk->spec, i); *arg; arg++)
      {
        g_autofree char *place = find_place (walk, *arg);

        if (!leads_through_listed_link (walk, place)
            && !inf_disabled_link_check_path (place, error))
          return FALSE;
      }
  return TRUE;
}

static guint
count_parents (const char *path)
{
  guint n = 0;

  for (const char *c = path; *c; c++)
    n += *c == '/' && c[1];
  return n;
}

static int
compare_skipped (gconstpointer a, gconstpointer b)
{
  const char *one = *(const char *const *)a, *other = *(const char *const *)b;
  int order = (int)count_parents (one) - (int)count_parents (other);

  return order != 0 ? order : strcmp (one, other);
}

static gboolean
is_chosen (const Walk *walk, const char *place)
{
  return g_strv_contains ((const char *const *)walk->findings->chosen_inputs, place);
}

/* Returns: whether the job lacks something that is named in the skipped @place */
static gboolean
is_missed (const Walk *walk, const char *place)
{
  for (char **path = walk->findings->chosen_inputs; *path; path++)
    if (inf_path_is_within (*path, place))
      return FALSE;

  GHashTableIter iter;
  gpointer match;
  for (g_hash_table_iter_init (&iter, walk->matches); g_hash_table_iter_next (&iter, &match, NULL);)
    if (inf_path_is_within (match, place))
      return FALSE;
  return !inf_path_is_within (walk->spec->program, place);
}

/* The paths that arguments name in vain are reported like skipped entries, wherever they are. */
static void
skip_unsent (Walk *walk)
{
  const GPtrArray *unsent = walk->request->unsent;

  for (guint i = 0; unsent && i < unsent->len; i++)
    {
      const char *path = unsent->pdata[i];
      SkipFlags flags = GPOINTER_TO_INT (g_hash_table_lookup (walk->skipped, path));

      g_hash_table_insert (walk->skipped, g_strdup (path), GINT_TO_POINTER (flags | SKIPPED_NAMED));
    }
}

/* Builds the list of entries that were filtered out. Entries that the user also named as inputs
 * are not listed, because they are sent after all. */
static void
list_skipped (Walk *walk)
{
  GHashTableIter iter;
  gpointer place, flags;
  GPtrArray *others = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i < walk->spec->inputs->len; i++)
    {
      const InfJobInput *input = walk->spec->inputs->pdata[i];
      g_autofree char *named = g_canonicalize_filename (input->name, walk->working_dir);

      g_hash_table_remove (walk->skipped, named);
    }
  g_hash_table_iter_init (&iter, walk->skipped);
  while (g_hash_table_iter_next (&iter, &place, &flags))
    if (!g_hash_table_contains (walk->entries, place) && !is_chosen (walk, place))
      {
        const char *name = inf_path_get_below (place, walk->working_dir) ?: place;
        g_autofree char *clean = inf_sanitize_line (name, -1, MAX_SKIPPED_PATH_BYTES);
        gboolean is_directory = GPOINTER_TO_INT (flags) & SKIPPED_DIRECTORY;
        gboolean is_named = (GPOINTER_TO_INT (flags) & SKIPPED_NAMED) && is_missed (walk, place);

        g_ptr_array_add (is_named ? walk->scan->skipped : others,
                         g_strconcat (clean, is_directory ? "/" : "", NULL));
        if (is_directory)
          add_skipped_folder (walk, place);
      }
  g_ptr_array_sort (walk->scan->skipped, compare_skipped);
  g_ptr_array_sort (others, compare_skipped);
  walk->scan->n_skipped_named = walk->scan->skipped->len;
  g_ptr_array_extend_and_steal (walk->scan->skipped, others);
}

static void
walk_init (Walk *walk, const InfScanRequest *request, gboolean is_counting)
{
  const InfJobSpec *spec = request->spec;
  InfInputScan *scan = g_new0 (InfInputScan, 1);

  scan->files = inf_file_list_new ();
  scan->sources = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  scan->versions = g_hash_table_new_full (NULL, NULL, NULL, g_free);
  scan->program_paths = g_ptr_array_new_with_free_func (g_free);
  scan->skipped = g_ptr_array_new_with_free_func (g_free);
  scan->private_files = g_ptr_array_new_with_free_func (g_free);
  scan->skipped_folders = g_ptr_array_new_null_terminated (0, g_free, TRUE);
  if (request->task_values && inf_array_has_values (spec))
    scan->task_values = g_ptr_array_ref (request->task_values);
  *walk = (Walk){
    .scan = scan,
    .request = request,
    .spec = spec,
    .findings = request->findings,
    .names = request->names,
    .working_dir = inf_job_spec_get_working_dir (spec),
    .layout = inf_job_layout_new (request->manifest),
    .entries = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
    .skipped = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
    .aliases = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
    .is_counting = is_counting,
    .matches = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
    .companions = g_ptr_array_new_with_free_func (g_free),
    .unprintable = g_ptr_array_new_with_free_func (g_free),
  };
}

static void
walk_clear (Walk *walk)
{
  g_clear_pointer (&walk->scan, inf_input_scan_free);
  inf_job_layout_free (walk->layout);
  g_hash_table_unref (walk->entries);
  g_hash_table_unref (walk->skipped);
  g_hash_table_unref (walk->aliases);
  g_hash_table_unref (walk->matches);
  g_ptr_array_unref (walk->companions);
  g_ptr_array_unref (walk->unprintable);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Walk, walk_clear)

/**
 * inf_input_scan_run:
 * @copy: (nullable): cancels the scan
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CANCELLED,
 *   #INF_ERROR_FAILED, or a #GFileError
 *
 * Lists the input files, for inf_file_choice_make(). This function blocks.
 *
 * Returns: (transfer full) (nullable): the inputs and the additional programs of the job
 */
InfInputScan *
inf_input_scan_run (const InfScanRequest *request, InfCopy *copy, GError **error)
{
  g_auto (Walk) walk = { 0 };

  walk_init (&walk, request, FALSE);
  walk.copy = copy;
  if (!add_all (&walk, error) || !check_parents (&walk, error) || !list_shared_paths (&walk, error))
    return NULL;
  if (!refuse_unprintable (&walk, error) || !check_disabled_arguments (&walk, error))
    return NULL;
  skip_unsent (&walk);
  list_skipped (&walk);
  if (request->spec->each)
    list_task_paths (&walk);
  remove_first_program (&walk);
  return g_steal_pointer (&walk.scan);
}

/* Counts the input files, and stops as soon as they are too many for a project without approval.
 * The files of an array's tasks don't count, because the user has named them. @error must not be
 * %NULL. Blocks. */
gboolean
inf_input_scan_count (const InfScanRequest *request, InfInputCheck *check, GError **error)
{
  g_auto (Walk) walk = { 0 };

  walk_init (&walk, request, TRUE);
  if (!add_all (&walk, error) && *error)
    return FALSE;
  check->n_files = g_hash_table_size (walk.scan->sources);
  check->size_bytes = inf_tree_count_bytes (walk.scan->files->files);
  for (guint i = 0; i < walk.scan->private_files->len; i++)
    {
      const char *path = walk.scan->private_files->pdata[i];

      check->n_left_out
          += !g_hash_table_contains (walk.entries, path)
             && inf_place_filter_get_answer (request->filter, path) == INF_VERDICT_DECLINED;
    }
  return TRUE;
}

static gboolean
refuse_link (const char *link, const char *real, InfLinkUse use, gpointer user_data)
{
  return FALSE;
}

/* Like inf_input_scan_count(), for the path of each of @amounts, as one more path of the job. After
 * an error, it counts the files up to there. */
void
inf_input_scan_measure (const InfJobSpec *spec, const InfJobFindings *findings,
                        InfInputAmount *amounts, guint n_amounts)
{
  if (n_amounts == 0)
    return;
  g_autoptr (InfInputNames) names = inf_input_names_new (spec, findings, NULL);
  g_autoptr (InfPlaceFilter) filter = inf_place_filter_new (spec, findings);
  g_autoptr (GPtrArray) values = spec->each ? inf_array_list_values (spec, NULL) : NULL;
  const InfScanRequest request = { .spec = spec,
                                   .findings = findings,
                                   .names = names,
                                   .filter = filter,
                                   .task_values = values,
                                   .decide_link = refuse_link };

  for (InfInputAmount *amount = amounts; amount < amounts + n_amounts; amount++)
    {
      g_auto (Walk) walk = { 0 };

      walk_init (&walk, &request, TRUE);
      if (values && g_str_equal (amount->path, walk.working_dir))
        list_matches (&walk, NULL);
      add_named (&walk, amount->path, amount->path, NULL);
      amount->n_files = g_hash_table_size (walk.scan->sources);
      amount->size_bytes = inf_tree_count_bytes (walk.scan->files->files);
    }
}
