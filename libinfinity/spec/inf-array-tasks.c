#include "libinfinity/spec/inf-array-tasks.h"

#include "common/inf-error.h"
#include "common/inf-text-file.h"
#include "libinfinity/spec/inf-array-parameters.h"
#include "libinfinity/spec/inf-array-range.h"
#include "libinfinity/spec/inf-decimal-range.h"
#include "libinfinity/spec/inf-row-file.h"
#include "libinfinity/spec/inf-shell-lexer.h"
#include "libinfinity/spec/inf-sweep.h"
#include "libinfinity/spec/inf-tools.h"

#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <string.h>
#include <sys/stat.h>

/* Each task of an array has a value: its index, file, line or decimal. The value replaces the
 * placeholders in the arguments, which are those of GNU parallel. The submitter expands them only
 * to find the files that a task names; the hosts use inf-placeholders.c, which cannot link GLib. */

#define MAX_TABLE_MIB 16
/* Such as {1}, {2/.}, {%} and {//}. */
#define OTHER_PLACEHOLDER "^\\{([1-9]\\d*[/.]*|%|//)\\}$"

typedef struct
{
  const char *text;
  gboolean drops_directory;
  gboolean drops_extension;
  gboolean is_number;
} Placeholder;

static const Placeholder placeholders[] = {
  { "{}" },
  { "{.}", .drops_extension = TRUE },
  { "{/}", .drops_directory = TRUE },
  { "{/.}", .drops_directory = TRUE, .drops_extension = TRUE },
  { "{#}", .is_number = TRUE },
};

/* Returns: (nullable): the placeholder that @text starts with */
static const Placeholder *
match_placeholder (const char *text)
{
  for (gsize i = 0; i < G_N_ELEMENTS (placeholders); i++)
    if (g_str_has_prefix (text, placeholders[i].text))
      return &placeholders[i];
  return NULL;
}

/* Returns: (nullable): the first {}, {.}, {/}, {/.} or {#} in @arg */
const char *
inf_array_find_placeholder (const char *arg)
{
  for (const char *at = strchr (arg, '{'); at; at = strchr (at + 1, '{'))
    {
      const Placeholder *placeholder = match_placeholder (at);

      if (!placeholder)
        continue;
      /* ${#} is a shell's number of arguments. */
      if (placeholder->is_number && at > arg && at[-1] == '$')
        continue;
      return at;
    }
  return NULL;
}

static void
append_value (GString *text, const Placeholder *placeholder, const char *value, guint number)
{
  const char *slash = strrchr (value, '/');
  const char *name = slash ? slash + 1 : value;
  const char *start = placeholder->drops_directory ? name : value;
  const char *extension = strrchr (name, '.');

  if (placeholder->is_number && number > 0)
    g_string_append_printf (text, "%u", number);
  else if (placeholder->drops_extension && extension)
    g_string_append_len (text, start, extension - start);
  else
    g_string_append (text, start);
}

/* Returns: (transfer full): @arg with @value for each placeholder. A "/" in the placeholder removes
 *   the directory, and a "." the extension. {#} is @number, or @value if that is 0 */
char *
inf_array_expand (const char *arg, const char *value, guint number)
{
  GString *text = g_string_new (NULL);
  const char *at;

  while ((at = inf_array_find_placeholder (arg)))
    {
      const Placeholder *placeholder = match_placeholder (at);

      g_string_append_len (text, arg, at - arg);
      append_value (text, placeholder, value, number);
      arg = at + strlen (placeholder->text);
    }
  g_string_append (text, arg);
  return g_string_free (text, FALSE);
}

/* Like inf_array_expand(), with the placeholders that the tasks of @spec have. */
char *
inf_array_expand_task (const InfJobSpec *spec, const char *arg, const char *value, guint number)
{
  if (inf_job_spec_has_parameters (spec))
    return inf_array_parameters_expand (arg, value, number);
  return inf_array_expand (arg, value, number);
}

/* Returns: (transfer full) (nullable): "out" for an @arg such as "out/{}.txt" or "--to=out/{}" */
char *
inf_array_dup_folder (const InfJobSpec *spec, const char *arg)
{
  gsize length;
  const char *named
      = inf_job_spec_has_parameters (spec) ? inf_parameter_find_braces (arg, arg, &length) : NULL;
  const char *at = inf_array_find_placeholder (arg);

  if (named && (!at || named < at))
    at = named;
  if (!at)
    return NULL;
  const char *slash = memrchr (arg, '/', (gsize)(at - arg));
  if (!slash)
    return NULL;
  const char *equals = strchr (arg, '=');
  const char *start = equals && equals < slash ? equals + 1 : arg;
  return g_strndup (start, (gsize)(slash - start));
}

static void
add_command_words (const InfShellWord *words, guint n_words, gpointer list)
{
  /* Such a name is looked up in PATH, so it names no file of the job. */
  gboolean starts_with_bare_name = !strpbrk (words[0].text, "/=<>");

  for (guint i = starts_with_bare_name ? 1 : 0; i < n_words; i++)
    {
      g_auto (GStrv) parts = g_strsplit_set (words[i].text, "<>", -1);

      g_strv_builder_addv (list, (const char **)parts);
    }
}

static void
skip_comment (const char *line, gpointer list)
{
}

/* Returns: whether @word is a shell's -c, alone or with other letters as in -ec */
static gboolean
is_command_option (const char *word)
{
  return word[0] == '-' && word[1] != '-' && strchr (word, 'c');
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

  for (char **arg = inf_job_spec_get_args (spec, command); *arg; arg++)
    {
      if (g_strv_contains (shells, basename (previous)))
        has_shell = TRUE;
      if (has_shell && is_command_option (previous))
        {
          const char *code = line && g_str_equal (*arg, "{}") ? line : *arg;

          inf_shell_lex (code, &funcs, list);
        }
      g_strv_builder_add (list, *arg);
      previous = *arg;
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
      if (g_regex_match_simple (OTHER_PLACEHOLDER, *arg, G_REGEX_RAW, 0))
        return *arg;
  return NULL;
}

/* Returns: whether --array selects tasks, instead of listing them */
static gboolean
has_list (const InfJobSpec *spec)
{
  return spec->each || spec->each_line || inf_job_spec_has_parameters (spec);
}

/* Returns: whether the values of the tasks differ from their indices */
gboolean
inf_array_has_values (const InfJobSpec *spec)
{
  return has_list (spec) || inf_decimal_range_is_meant (spec->array);
}

/* Passes the file, line or decimal as the last argument, if no argument has a placeholder. */
void
inf_array_complete_args (InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) args = g_strv_builder_new ();

  inf_array_parameters_complete (spec);
  if (!inf_array_has_values (spec) || inf_job_spec_has_parameters (spec))
    return;
  if (has_placeholder (spec) || inf_array_find_unsupported (spec))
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

/* Returns: (transfer full): a pattern for glob() that matches only @text */
static char *
escape_pattern (const char *text)
{
  GString *pattern = g_string_new (NULL);

  for (const char *c = text; *c; c++)
    {
      if (strchr ("*?[\\{}", *c))
        g_string_append_c (pattern, '\\');
      g_string_append_c (pattern, *c);
    }
  return g_string_free (pattern, FALSE);
}

/* Returns: (transfer full): the absolute form of @pattern in @dir, for glob() */
char *
inf_array_anchor_pattern (const char *dir, const char *pattern)
{
  if (*pattern == '/')
    return g_strdup (pattern);
  g_autofree char *escaped_dir = escape_pattern (dir);
  return g_strconcat (escaped_dir, "/", pattern, NULL);
}

/* The matches of a relative pattern are relative too. */
static gboolean
add_local_matches (GPtrArray *values, const InfJobSpec *spec, GError **error)
{
  g_autofree char *dir
      = *spec->each == '/' ? g_strdup ("") : g_strconcat (spec->working_dir, "/", NULL);
  g_autofree char *pattern = inf_array_anchor_pattern (spec->working_dir, spec->each);
  glob_t found = { 0 };
  int status = glob (pattern, GLOB_BRACE | GLOB_NOSORT, is_glob_error, &found);

  for (gsize i = 0; status == 0 && i < found.gl_pathc; i++)
    {
      const char *path = found.gl_pathv[i];

      if (g_str_has_prefix (path, dir))
        path += strlen (dir);
      add_match (values, path);
    }
  globfree (&found);
  if (status != 0 && status != GLOB_NOMATCH)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot read all folders that '%s' matches",
                          spec->each);
  return check_matches (spec->each, values, error);
}

static void
add_matching_inputs (GPtrArray *values, const InfJobSpec *spec)
{
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (input->name && fnmatch (spec->each, input->name, FNM_PATHNAME | FNM_PERIOD) == 0)
        add_match (values, input->name);
    }
}

static gboolean
add_matches (GPtrArray *values, const InfJobSpec *spec, GError **error)
{
  g_autoptr (GPtrArray) all = g_ptr_array_new_with_free_func (g_free);
  gboolean matches_inputs = inf_array_matches_inputs (spec);

  if (matches_inputs)
    add_matching_inputs (all, spec);
  else if (!add_local_matches (all, spec, error))
    return FALSE;
  if (all->len == 0)
    {
      const char *advice
          = matches_inputs ? " among the inputs; use an absolute pattern for local files" : "";

      return inf_error_set (error, INF_ERROR_INVALID, "no file matches '%s'%s", spec->each, advice);
    }

  /* The alternatives in braces may match the same file. */
  g_ptr_array_sort (all, inf_compare_strings);
  for (guint i = 0; i < all->len; i++)
    if (i == 0 || !g_str_equal (all->pdata[i], all->pdata[i - 1]))
      g_ptr_array_add (values, g_strdup (all->pdata[i]));
  return TRUE;
}

/* Returns: the length of @line without the spaces at its end, which nobody can see in an editor. A
 *   tab stays, because it may start an empty column. So does a space after a backslash */
static gsize
measure_without_spaces (const char *line, gsize length)
{
  while (length > 1 && line[length - 1] == ' ' && line[length - 2] != '\\')
    length--;
  return length;
}

/* Returns: (transfer full) (nullable): the text of a file of lines or rows */
static char *
read_list (const char *path, int max_mib, GError **error)
{
  struct stat info;

  if (stat (path, &info) != 0)
    inf_error_set_errno (error, INF_ERROR_INVALID, "cannot read '%s'", path);
  else if (!S_ISREG (info.st_mode) || info.st_size > max_mib << 20)
    inf_error_set (error, INF_ERROR_INVALID,
                   "cannot read '%s': expected a regular file of at most %d MiB", path, max_mib);
  else
    return inf_text_file_read (path, (guint)max_mib, error);
  return NULL;
}

static gboolean
add_rows (GPtrArray *values, const InfJobSpec *spec, GError **error)
{
  g_autofree char *text = read_list (spec->each_row, MAX_TABLE_MIB, error);

  if (!text)
    return FALSE;
  g_auto (GStrv) args = inf_array_parameters_list_args (spec);
  g_autofree char *name = g_filename_display_basename (spec->each_row);
  GPtrArray *rows = inf_row_file_parse (name, text, (const char *const *)args, error);
  if (!rows)
    return FALSE;
  g_ptr_array_extend_and_steal (values, rows);
  return TRUE;
}

static gboolean
add_lines (GPtrArray *values, const char *path, GError **error)
{
  g_autofree char *text = read_list (path, INF_ARRAY_MAX_LIST_MIB, error);

  if (!text)
    return FALSE;

  const char *line = text;
  for (guint number = 1; *line && values->len <= INF_JOB_SPEC_MAX_TASKS; number++)
    {
      gsize length = strcspn (line, "\n");

      if (length > INF_ARRAY_MAX_VALUE_BYTES)
        return inf_error_set (error, INF_ERROR_INVALID, "%s:%u: the line is longer than %d bytes",
                              path, number, INF_ARRAY_MAX_VALUE_BYTES);
      gboolean is_blank = strspn (line, " \t") >= length;
      if (!is_blank)
        g_ptr_array_add (values, g_strndup (line, measure_without_spaces (line, length)));
      line += length;
      if (*line == '\n')
        line++;
    }
  if (values->len == 0)
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' has no lines to run tasks for", path);
  return TRUE;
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

static gboolean
add_values (GPtrArray *values, const InfJobSpec *spec, GError **error)
{
  if (spec->each)
    return add_matches (values, spec, error);
  if (spec->each_line)
    return add_lines (values, spec->each_line, error);
  if (spec->each_row)
    return add_rows (values, spec, error);
  if (spec->sweep[0])
    return inf_sweep_add_values (spec->sweep, values, error);
  if (inf_decimal_range_is_meant (spec->array))
    return inf_decimal_range_expand (spec->array, values, G_MAXUINT, error) > 0;
  return add_indices (values, spec->array, error);
}

/**
 * inf_array_list_values:
 * @spec: an array
 * @error: #INF_ERROR_INVALID, also if there would be no task; or a #GFileError
 *
 * Lists the indices, the decimals, the sorted matches, the lines that are not blank, or the
 * parameters of each row or combination. This includes those that --array does not select. Blocks.
 *
 * Returns: (transfer full) (nullable) (element-type filename): the value of each task
 */
GPtrArray *
inf_array_list_values (const InfJobSpec *spec, GError **error)
{
  g_autoptr (GPtrArray) values = g_ptr_array_new_with_free_func (g_free);

  if (!add_values (values, spec, error))
    return NULL;
  if (values->len <= INF_JOB_SPEC_MAX_TASKS)
    return g_steal_pointer (&values);
  inf_error_set (error, INF_ERROR_INVALID, "an array can have at most %d tasks",
                 INF_JOB_SPEC_MAX_TASKS);
  return NULL;
}

static const char *
name_items (const InfJobSpec *spec)
{
  if (spec->each)
    return "files";
  if (spec->each_line)
    return "lines";
  return spec->each_row ? "rows" : "combinations";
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
  guint32 first = g_array_index (range.indices, guint32, 0);
  guint32 last = g_array_index (range.indices, guint32, range.indices->len - 1);
  if (has_list (spec) && (first == 0 || last > n_values))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid array '%s': the %s are numbered from 1 to %u", spec->array,
                          name_items (spec), n_values);
  findings->n_tasks = range.indices->len;
  return TRUE;
}

/* Returns: (transfer full): the index files that exist beside the file @match, such as a.bam.bai or
 *   a.bai */
char **
inf_array_list_indexes (const char *match)
{
  const char *const *suffixes = inf_tools_get (INF_TOOL_INDEX_SUFFIXES);
  g_autoptr (GStrvBuilder) indexes = g_strv_builder_new ();
  g_autofree char *stem = inf_array_expand ("{.}", match, 0);

  for (guint i = 0; suffixes[i / 2]; i++)
    {
      g_autofree char *path = g_strconcat (i % 2 ? stem : match, ".", suffixes[i / 2], NULL);

      if (g_file_test (path, G_FILE_TEST_IS_REGULAR) && !g_str_equal (path, match))
        g_strv_builder_add (indexes, path);
    }
  return g_strv_builder_end (indexes);
}
