#include "common/inf-dir.h"
#include "common/inf-hint.h"
#include "grid/detect/inf-prefix.h"
#include "grid/detect/inf-script-scan-private.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <glob.h>
#include <string.h>
#include <sys/stat.h>

/* The limits and the findings of a scan, which the scanners of all languages share. */

#define MAX_NOTICES 100
#define MAX_STEPS 200000
#define MAX_LISTED_FILES 50000
#define MAX_READ_BYTES (256 * 1024 * 1024)
/* Matches the packages with modules for Python and Perl, but not those for developers. */
#define MODULE_PACKAGES "^(python3-|lib.*-perl$)(?!(.*-)?(dev|doc|dbg)$)"
/* Matches the paths of conda's own programs and scripts. */
#define CONDA_FILES "/(conda|mamba|micromamba|(de)?activate)(\\.sh)?$"

/* Scans the command @argv, whichever scanner it belongs to. */
void
inf_scan_command (InfScan *scan, const InfScanContext *context, const char *const *argv)
{
  scan->dispatcher->scan_command (scan, context, argv);
}

/* Scans @code like `sh -c`, but does not add a shell to the result. */
void
inf_scan_shell_command (InfScan *scan, const InfScanContext *context, const char *code)
{
  const char *const args[] = { "-c", code, NULL };

  scan->dispatcher->scan_shell (scan, context, "/bin/sh", args);
}

/* Like inf_scan_shell_command(), for the script at @path. */
void
inf_scan_shell_file (InfScan *scan, const InfScanContext *context, const char *path)
{
  const char *const args[] = { path, NULL };

  scan->dispatcher->scan_shell (scan, context, "/bin/sh", args);
}

/* Scans the command made of @words, which is split like a shell would, followed by @args. */
void
inf_scan_split_command (InfScan *scan, const InfScanContext *context, const char *words,
                        const char *script, const char *const *args)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_auto (GStrv) first = NULL;

  if (!g_shell_parse_argv (words, NULL, &first, NULL))
    return;
  g_strv_builder_addv (builder, (const char **)first);
  if (script)
    g_strv_builder_add (builder, script);
  g_strv_builder_addv (builder, (const char **)args);

  g_auto (GStrv) argv = g_strv_builder_end (builder);
  inf_scan_command (scan, context, (const char *const *)argv);
}

/* Returns: %FALSE if the scan must stop, because it is cancelled or has reached a limit */
gboolean
inf_scan_step (InfScan *scan)
{
  if (scan->n_steps >= MAX_STEPS || scan->read_bytes > MAX_READ_BYTES)
    return FALSE;
  scan->n_steps++;
  return inf_copy_advance (scan->copy, 0, NULL);
}

/* Returns: whether @key is new in @scope, and the scan may continue */
gboolean
inf_scan_visit (InfScan *scan, const char *scope, const char *key)
{
  gboolean is_new = g_hash_table_add (scan->visited, g_strconcat (scope, "\n", key, NULL));

  if (!is_new)
    return FALSE;
  return inf_scan_step (scan);
}

/* Adds @path to the result if it exists, and #InfTrust admits it. */
void
inf_scan_add (InfScan *scan, const char *path)
{
  gboolean is_note = scan->is_optional && scan->notes;

  if (!inf_scan_visit (scan, is_note ? "optional" : "result", path)
      || !g_file_test (path, G_FILE_TEST_EXISTS))
    return;
  if (inf_trust_admit (scan->trust, path) || scan->lists_unapproved)
    g_ptr_array_add (is_note ? scan->notes->optional : scan->paths, g_strdup (path));
}

/* Adds a package by way of one of its data files. */
static void
add_package (InfScan *scan, const InfPackage *package)
{
  g_autofree char *list = inf_package_db_read_file_list (scan->package_db, package);
  char *rest = list;
  const char *path;

  while ((path = strsep (&rest, "\n")))
    {
      struct stat info;

      if (inf_scan_is_below (path, "/etc") || lstat (path, &info) != 0)
        continue;
      if (S_ISREG (info.st_mode) && !(info.st_mode & 0111))
        {
          inf_scan_add (scan, path);
          return;
        }
    }
}

/* Adds the installed modules that the package of the module @path recommends or suggests. It may
 * also suggest compilers, editors and TeX, which are left out. */
void
inf_scan_add_optional_packages (InfScan *scan, const char *path)
{
  if (scan->is_optional)
    return;

  g_autofree char *real_path = inf_path_resolve (path);
  const InfPackage *owner = inf_package_db_find_owner (scan->package_db, real_path);
  if (!owner || !inf_scan_matches (MODULE_PACKAGES, owner->name))
    return;
  if (!inf_scan_visit (scan, "optional packages", owner->name))
    return;

  g_autofree char *relations = g_strconcat (owner->recommends, ",", owner->suggests, NULL);
  g_autoptr (GPtrArray) others = inf_package_db_list_related (scan->package_db, owner, relations);
  scan->is_optional = TRUE;
  for (guint i = 0; i < others->len; i++)
    {
      const InfPackage *other = others->pdata[i];

      if (inf_scan_matches (MODULE_PACKAGES, other->name))
        add_package (scan, other);
    }
  scan->is_optional = FALSE;
}

void
inf_scan_warn (InfScan *scan, const InfCause *notice)
{
  if (scan->notes && scan->notes->notices->len < MAX_NOTICES)
    inf_notices_add (scan->notes->notices, notice);
}

/* The job fails for @cause if it reaches @command. It is refused only if that is certain. */
void
inf_scan_refuse (InfScan *scan, const char *command, const InfCause *cause)
{
  /* Users cannot change an installed script. */
  if (scan->is_in_installed_script)
    return;
  if (scan->is_conditional || strpbrk (command, "$`"))
    {
      inf_scan_warn (scan, &(InfCause){ INF_CAUSE_COMMAND_WILL_FAIL, .program = command,
                                        .because = (InfCause *)cause });
      return;
    }
  g_autoptr (InfCause) copy = inf_cause_copy (cause);
  g_autofree char *text = inf_cause_explain (copy, INF_CAUSE_STYLE_MESSAGE);
  g_autofree char *remedy = inf_cause_format_shell_remedy (copy);
  g_autofree char *shown = g_strdelimit (g_utf8_make_valid (command, -1), "\n\r\033", '?');
  g_autofree char *reason = g_strconcat (text, remedy, NULL);
  inf_script_problems_add (scan->replay->problems, "cannot send the software for '%s': %s", shown,
                           reason);
}

/* Records a script, module, file or folder of the user's that the job may need as an input. */
void
inf_scan_add_own_file (InfScan *scan, const char *path)
{
  if (scan->notes && g_file_test (path, G_FILE_TEST_IS_REGULAR | G_FILE_TEST_IS_DIR)
      && inf_scan_visit (scan, "own file", path))
    g_ptr_array_add (scan->notes->own_files, g_strdup (path));
}

/* Returns: (transfer full): the absolute path of a script that an interpreter runs. The user's own
 *   scripts are inputs, so it is added to the result only if it is part of a package. */
char *
inf_scan_add_script (InfScan *scan, const InfScanContext *context, const char *name)
{
  char *path = g_canonicalize_filename (name, context->dir);

  if (inf_path_is_in_system (path) && g_file_test (path, G_FILE_TEST_IS_REGULAR))
    inf_scan_add (scan, path);
  else
    inf_scan_add_own_file (scan, path);
  return path;
}

/* Returns: whether @word, or its part after "=", names a file of an environment, which is then
 * sent. The job has its own conda, so conda's files don't select the base environment */
gboolean
inf_scan_select_environment (InfScan *scan, const InfScanContext *context, const char *word)
{
  const char *equals = strchr (word, '=');
  const char *name = equals ? equals + 1 : word;

  if (scan->is_in_installed_script || !strchr (name, '/') || inf_scan_matches (CONDA_FILES, name))
    return FALSE;
  g_autofree char *path = g_canonicalize_filename (name, context->dir);
  g_autofree char *prefix = inf_prefix_dup_environment (path);
  if (!prefix)
    return FALSE;
  if (inf_scan_visit (scan, "environment file", path))
    g_ptr_array_add (scan->replay->paths, g_steal_pointer (&path));
  return TRUE;
}

/* Returns: (transfer full) (nullable): the text of a script, unless #InfTrust withholds it */
char *
inf_scan_read (InfScan *scan, const char *path)
{
  if (!inf_trust_may_read (scan->trust, path))
    return NULL;
  g_autofree char *text = inf_source_read (path, INF_SOURCE_MAX_SIZE_BYTES);
  if (!text)
    return NULL;
  scan->read_bytes += strlen (text);
  return g_steal_pointer (&text);
}

/* Returns: (transfer full): the items in a file; none if #InfTrust withholds it */
char **
inf_scan_parse (InfScan *scan, const char *path, InfSourceParser parser)
{
  if (!inf_scan_step (scan) || !inf_trust_may_read (scan->trust, path))
    return g_new0 (char *, 1);
  return inf_source_parse (path, parser, &scan->read_bytes);
}

static void
list_tree (const char *path, const GRegex *wanted, GPtrArray *files, guint *n_listed)
{
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);

  if (!dir && g_regex_match (wanted, path, 0, NULL))
    g_ptr_array_add (files, g_strdup (path));
  if (!dir || inf_scan_is_conda (path) || inf_dir_has_marker (path, "pyvenv.cfg"))
    return;
  const char *name;
  while ((name = g_dir_read_name (dir)))
    {
      (*n_listed)++;
      if (*n_listed >= MAX_LISTED_FILES)
        return;
      g_autofree char *child = g_build_filename (path, name, NULL);

      if (*name != '.'
          && !(g_file_test (child, G_FILE_TEST_IS_SYMLINK)
               && g_file_test (child, G_FILE_TEST_IS_DIR)))
        list_tree (child, wanted, files, n_listed);
    }
}

/* Returns: (transfer full): the paths among the inputs that match the regular expression @pattern,
 *   apart from those in environments */
GPtrArray *
inf_scan_list_sources (InfScan *scan, const char *pattern)
{
  g_autoptr (GRegex) wanted = g_regex_new (pattern, G_REGEX_RAW, 0, NULL);
  GPtrArray *files = g_ptr_array_new_with_free_func (g_free);
  guint n_listed = 0;

  for (guint i = 0; i < scan->spec->inputs->len; i++)
    list_tree (((InfJobInput *)scan->spec->inputs->pdata[i])->path, wanted, files, &n_listed);
  return files;
}

/* Returns: the user's home directory, whatever a script sets HOME to */
const char *
inf_scan_get_home (const InfScan *scan)
{
  return scan->spec->home_dir ?: g_get_home_dir ();
}

/* Returns: whether @path is @dir or inside it */
gboolean
inf_scan_is_below (const char *path, const char *dir)
{
  return dir && inf_path_is_within (path, dir);
}

/* Returns: whether a package owns @path, so that one file is enough to select all that it needs */
gboolean
inf_scan_is_packaged (InfScan *scan, const char *path)
{
  gpointer is_owned;

  if (!g_hash_table_lookup_extended (scan->ownership, path, NULL, &is_owned))
    {
      g_autofree char *real_path = inf_path_resolve (path);

      is_owned = GINT_TO_POINTER (!inf_scan_is_below (real_path, "/usr/local")
                                  && inf_package_db_find_owner (scan->package_db, real_path));
      g_hash_table_insert (scan->ownership, g_strdup (path), is_owned);
    }
  return is_owned != NULL;
}

/* Returns: (transfer full): PREFIX for PREFIX/bin/program */
char *
inf_scan_dup_prefix (const char *program)
{
  return g_canonicalize_filename ("../..", program);
}

gboolean
inf_scan_is_conda (const char *prefix)
{
  g_autofree char *records = g_build_filename (prefix, "conda-meta", NULL);

  return g_file_test (records, G_FILE_TEST_IS_DIR);
}

/* Appends the paths that match the shell pattern, in sorted order. */
void
inf_scan_add_matches (GPtrArray *paths, const char *pattern)
{
  glob_t matches = { 0 };

  if (glob (pattern, 0, NULL, &matches) == 0)
    for (gsize i = 0; i < matches.gl_pathc; i++)
      g_ptr_array_add (paths, g_strdup (matches.gl_pathv[i]));
  globfree (&matches);
}

/* Returns: (transfer full) (nullable): the library in the loader's default directories */
char *
inf_scan_find_system_library (const char *name)
{
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_with_free_func (g_free);

  g_ptr_array_add (dirs, g_strdup ("/usr/lib/" INF_MULTIARCH));
  g_ptr_array_add (dirs, g_strdup ("/usr/lib"));
  g_ptr_array_add (dirs, g_strdup ("/usr/local/lib"));
  for (guint i = 0; i < dirs->len; i++)
    {
      g_autofree char *path = g_build_filename (dirs->pdata[i], name, NULL);

      if (g_file_test (path, G_FILE_TEST_IS_REGULAR))
        return g_steal_pointer (&path);
    }
  return NULL;
}
