#include "libinfinity/spec/inf-array-tasks.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-array-range.h"
#include "libinfinity/spec/inf-shell-lexer.h"

#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <string.h>
#include <sys/stat.h>

/* Each task of an array has a value: its index, file or line. The value replaces the placeholders
 * in the arguments, which are those of GNU parallel. The submitter expands them only to find the
 * files that a task names; the hosts use inf-placeholders.c, which cannot link GLib. */

#define MAX_LINE_BYTES 8192
#define MAX_LIST_MIB 64

/* Returns: (nullable): the first {}, {.}, {/}, {/.} or {#} in @arg */
const char *
inf_array_find_placeholder (const char *arg)
{
  for (const char *start = arg; (arg = strchr (arg, '{')); arg++)
    {
      const char *end = arg + 1 + (arg[1] == '/');

      if (end[*end == '.'] == '}'
          || (g_str_has_prefix (arg, "{#}") && (arg == start || arg[-1] != '$')))
        return arg;
    }
  return NULL;
}

/* Returns: (transfer full): @arg with @value for each placeholder. A "/" in the placeholder removes
 *   the directory, and a "." the extension. {#} is @number, or @value if that is 0 */
char *
inf_array_expand (const char *arg, const char *value, guint number)
{
  const char *name = strchr (value, '/') ? strrchr (value, '/') + 1 : value;
  GString *text = g_string_new (NULL);

  for (const char *at; (at = inf_array_find_placeholder (arg)); arg = strchr (at, '}') + 1)
    {
      const char *start = at[1] == '/' ? name : value;
      const char *end = strchr (at, '}')[-1] == '.' ? strrchr (name, '.') : NULL;

      g_string_append_len (text, arg, at - arg);
      if (at[1] == '#' && number > 0)
        g_string_append_printf (text, "%u", number);
      else
        g_string_append_len (text, start, end ? end - start : -1);
    }
  return g_string_free (g_string_append (text, arg), FALSE);
}

/* Returns: (transfer full) (nullable): "out" for an @arg such as "out/{}.txt" or "--to=out/{}" */
char *
inf_array_dup_folder (const char *arg)
{
  const char *at = inf_array_find_placeholder (arg), *equals = strchr (arg, '=');
  const char *slash = at ? memrchr (arg, '/', (gsize)(at - arg)) : NULL;

  if (slash && equals && equals < slash)
    arg = equals + 1;
  return slash ? g_strndup (arg, (gsize)(slash - arg)) : NULL;
}

static void
add_command_words (const InfShellWord *words, guint n_words, gpointer list)
{
  /* A bare command name is looked up in PATH. */
  for (guint i = strpbrk (words[0].text, "/=<>") ? 0 : 1; i < n_words; i++)
    {
      g_auto (GStrv) parts = g_strsplit_set (words[i].text, "<>", -1);

      g_strv_builder_addv (list, (const char **)parts);
    }
}

static void
skip_comment (const char *line, gpointer list)
{
}

/**
 * inf_array_list_words:
 * @command: as for inf_job_spec_get_args()
 * @line: (nullable): the line that `sh -c {}` runs
 *
 * Returns: (transfer full): the arguments, and the words and redirection targets of `sh -c`
 */
char **
inf_array_list_words (const InfJobSpec *spec, guint command, const char *line)
{
  static const char *const shells[] = { "sh", "bash", "dash", "ash", "ksh", "zsh", NULL };
  static const InfShellFuncs funcs = { add_command_words, skip_comment };
  g_autoptr (GStrvBuilder) list = g_strv_builder_new ();
  const char *previous = inf_job_spec_get_program (spec, command);
  gboolean has_shell = FALSE;

  for (char **arg = inf_job_spec_get_args (spec, command); *arg; previous = *arg++)
    {
      has_shell |= g_strv_contains (shells, basename (previous));
      if (has_shell && previous[0] == '-' && previous[1] != '-' && strchr (previous, 'c'))
        inf_shell_lex (line && g_str_equal (*arg, "{}") ? line : *arg, &funcs, list);
      g_strv_builder_add (list, *arg);
    }
  return g_strv_builder_end (list);
}

static gboolean
has_placeholder (const InfJobSpec *spec)
{
  for (guint i = 0; i <= spec->commands->len; i++)
    for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
      if (inf_array_find_placeholder (*arg))
        return TRUE;
  return FALSE;
}

/* Returns: (nullable): an argument with one of GNU parallel's other placeholders and nothing
 *   else. Within a longer argument, it may be code such as A{3} */
const char *
inf_array_find_unsupported (const InfJobSpec *spec)
{
  for (guint i = 0; i <= spec->commands->len; i++)
    for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
      if (g_regex_match_simple ("^\\{([1-9]\\d*[/.]*|%|//)\\}$", *arg, G_REGEX_RAW, 0))
        return *arg;
  return NULL;
}

/* Passes the file or line as the last argument, if no argument has a placeholder. */
void
inf_array_complete_args (InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) args = g_strv_builder_new ();

  if ((!spec->each && !spec->each_line) || has_placeholder (spec)
      || inf_array_find_unsupported (spec))
    return;
  g_strv_builder_addv (args, (const char **)spec->args);
  g_strv_builder_add (args, "{}");
  inf_set_strv (&spec->args, g_strv_builder_end (args));
}

/* Returns whether the pattern matches the names of the inputs instead of local files. That is so
 * if it is relative and the job has no local directory, as for an upload. */
gboolean
inf_array_matches_inputs (const InfJobSpec *spec)
{
  return spec->each && !spec->working_dir && *spec->each != '/';
}

/* A program would take a leading dash for an option, and a final slash would leave {/} empty. */
static void
add_match (GPtrArray *values, const char *path)
{
  g_autofree char *name = g_path_get_basename (path);
  int length = (int)strlen (path);

  while (length > 1 && path[length - 1] == '/')
    length--;
  if (!g_str_equal (name, ".") && !g_str_equal (name, ".."))
    g_ptr_array_add (values, g_strdup_printf ("%s%.*s", *path == '-' ? "./" : "", length, path));
}

static int
is_glob_error (const char *path, int number)
{
  return number != ENOENT && number != ENOTDIR;
}

static guint
count_steps_upward (const char *path)
{
  g_auto (GStrv) names = g_strsplit (path, "/", -1);
  guint n = 0;

  for (char **name = names; *name; name++)
    if (g_str_equal (*name, ".."))
      n++;
  return n;
}

/* A shell's loop may put a name that a host chose into the pattern, such as "~" or "{..,a}". So
 * only a plain "/" or ".." may lead out of the working directory. */
static gboolean
check_matches (const char *pattern, const GPtrArray *matches, GError **error)
{
  guint max_steps = count_steps_upward (pattern);

  if (matches->len == 0 && *pattern == '~')
    return inf_error_set (error, INF_ERROR_INVALID,
                          "no file matches '%s'; for your home directory, put ~/ before the quotes",
                          pattern);
  for (guint i = 0; i < matches->len; i++)
    {
      const char *match = matches->pdata[i];

      if (strstr (match, "..") && count_steps_upward (match) > max_steps)
        return inf_error_set (error, INF_ERROR_INVALID,
                              "'%s' matches files in a parent folder; if you expect that, start "
                              "the pattern with ../",
                              pattern);
    }
  return TRUE;
}

static gboolean
add_local_matches (GPtrArray *values, const InfJobSpec *spec, GError **error)
{
  g_autofree char *dir
      = *spec->each == '/' ? g_strdup ("") : g_strconcat (spec->working_dir, "/", NULL);
  g_autoptr (GString) pattern = g_string_new (NULL);
  glob_t found = { 0 };

  for (const char *c = dir; *c; c++)
    g_string_append_printf (pattern, "%s%c", strchr ("*?[\\{}", *c) ? "\\" : "", *c);
  g_string_append (pattern, spec->each);
  int status = glob (pattern->str, GLOB_BRACE | GLOB_NOSORT, is_glob_error, &found);
  for (gsize i = 0; status == 0 && i < found.gl_pathc; i++)
    add_match (values,
               found.gl_pathv[i] + (g_str_has_prefix (found.gl_pathv[i], dir) ? strlen (dir) : 0));
  globfree (&found);
  if (status != 0 && status != GLOB_NOMATCH)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot read all folders that '%s' matches",
                          spec->each);
  return check_matches (spec->each, values, error);
}

static gboolean
add_matches (GPtrArray *values, const InfJobSpec *spec, GError **error)
{
  g_autoptr (GPtrArray) all = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; inf_array_matches_inputs (spec) && i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (input->name && fnmatch (spec->each, input->name, FNM_PATHNAME | FNM_PERIOD) == 0)
        add_match (all, input->name);
    }
  if (!inf_array_matches_inputs (spec) && !add_local_matches (all, spec, error))
    return FALSE;
  g_ptr_array_sort (all, inf_compare_strings);
  for (guint i = 0; i < all->len; i++)
    if (i == 0 || !g_str_equal (all->pdata[i], all->pdata[i - 1]))
      g_ptr_array_add (values, g_strdup (all->pdata[i]));
  return values->len > 0
         || inf_error_set (error, INF_ERROR_INVALID, "no file matches '%s'%s", spec->each,
                           inf_array_matches_inputs (spec)
                               ? " among the inputs; use an absolute pattern for local files"
                               : "");
}

static gboolean
add_lines (GPtrArray *values, const char *path, GError **error)
{
  g_autofree char *text = NULL;
  gsize size_bytes;
  struct stat info;

  if (stat (path, &info) != 0)
    return inf_error_set_errno (error, INF_ERROR_INVALID, "cannot read '%s'", path);
  if (!S_ISREG (info.st_mode) || info.st_size > MAX_LIST_MIB << 20)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "cannot read '%s': expected a regular file of at most %d MiB", path,
                          MAX_LIST_MIB);
  if (!g_file_get_contents (path, &text, &size_bytes, error))
    return FALSE;
  if (!g_utf8_validate_len (text, size_bytes, NULL))
    return inf_error_set (error, INF_ERROR_INVALID, "cannot read '%s': it is not UTF-8 text", path);

  /* Spreadsheets write a byte order mark. */
  const char *line = text + (g_str_has_prefix (text, "\xef\xbb\xbf") ? 3 : 0);
  for (guint number = 1; *line && values->len <= INF_JOB_SPEC_MAX_TASKS; number++)
    {
      gsize length = strcspn (line, "\r\n");

      if (length > MAX_LINE_BYTES)
        return inf_error_set (error, INF_ERROR_INVALID, "%s:%u: the line is longer than %d bytes",
                              path, number, MAX_LINE_BYTES);
      if (strspn (line, " \t") < length)
        g_ptr_array_add (values, g_strndup (line, length));
      line += length + (line[length] == '\r');
      line += *line == '\n';
    }
  return values->len > 0
         || inf_error_set (error, INF_ERROR_INVALID, "'%s' has no lines to run tasks for", path);
}

static gboolean
add_indices (GPtrArray *values, const char *text, GError **error)
{
  g_auto (InfArrayRange) range = { 0 };

  if (!inf_array_range_parse (&range, text, error))
    return FALSE;
  for (guint i = 0; i < range.indices->len; i++)
    g_ptr_array_add (values, g_strdup_printf ("%u", g_array_index (range.indices, guint32, i)));
  return TRUE;
}

/**
 * inf_array_list_values:
 * @spec: an array
 * @error: #INF_ERROR_INVALID, also if there would be no task; or a #GFileError
 *
 * Lists the indices, the sorted matches, or the lines that are not blank. This includes the
 * matches and lines that --array does not select. Blocks.
 *
 * Returns: (transfer full) (nullable) (element-type filename): the value of each task
 */
GPtrArray *
inf_array_list_values (const InfJobSpec *spec, GError **error)
{
  g_autoptr (GPtrArray) values = g_ptr_array_new_with_free_func (g_free);

  if (!(spec->each        ? add_matches (values, spec, error)
        : spec->each_line ? add_lines (values, spec->each_line, error)
                          : add_indices (values, spec->array, error)))
    return NULL;
  if (values->len <= INF_JOB_SPEC_MAX_TASKS)
    return g_steal_pointer (&values);
  inf_error_set (error, INF_ERROR_INVALID, "an array can have at most %d tasks",
                 INF_JOB_SPEC_MAX_TASKS);
  return NULL;
}

/* Sets the number of tasks, given the length of inf_array_list_values(). Fails with
 * #INF_ERROR_INVALID if --array selects a file or line that does not exist. */
gboolean
inf_array_count_tasks (const InfJobSpec *spec, InfJobFindings *findings, guint n_values,
                       GError **error)
{
  g_auto (InfArrayRange) range = { 0 };

  if (!inf_array_range_parse_or_all (&range, spec->array, n_values, error))
    return FALSE;
  const guint32 *indices = (const guint32 *)range.indices->data;
  if ((spec->each || spec->each_line)
      && (indices[0] == 0 || indices[range.indices->len - 1] > n_values))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid array '%s': the %s are numbered from 1 to %u", spec->array,
                          spec->each ? "files" : "lines", n_values);
  findings->n_tasks = range.indices->len;
  return TRUE;
}
