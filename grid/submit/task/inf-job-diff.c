#include "grid/submit/task/inf-job-diff.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "common/inf-sanitize.h"
#include "grid/submit/job/inf-kept-files.h"
#include "grid/submit/task/inf-job-parameters.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/views/inf-difference-view.h"

#include <gio/gio.h>
#include <string.h>
#include <sys/mman.h>

#define FIRST_FD 3
#define SECOND_FD 4

/* The two versions of a file that differs. One may be NULL. */
typedef struct
{
  InfKeptFile *versions[2];
} Pair;

struct _InfJobDiff
{
  const InfJobSpec *specs[2];
  char *names[2];
  GPtrArray *files[2]; /* NULL for a job whose code was not kept */
  GArray *pairs;
  GPtrArray *differences;
};

static InfKeptFile *
get_file (const GPtrArray *files, guint index)
{
  return index < files->len ? files->pdata[index] : NULL;
}

static void
find_pairs (InfJobDiff *self, InfDb *db)
{
  guint next[2] = { 0, 0 };

  while (next[0] < self->files[0]->len || next[1] < self->files[1]->len)
    {
      InfKeptFile *one = get_file (self->files[0], next[0]);
      InfKeptFile *other = get_file (self->files[1], next[1]);
      int order = one && other ? strcmp (one->path, other->path) : (one ? -1 : 1);
      Pair pair = { { order <= 0 ? one : NULL, order >= 0 ? other : NULL } };

      next[0] += order <= 0;
      next[1] += order >= 0;
      if (one && other && order == 0 && inf_object_id_equal (&one->id, &other->id))
        continue;
      for (guint i = 0; i < 2; i++)
        if (pair.versions[i])
          inf_kept_files_load (db, pair.versions[i]);
      g_array_append_val (self->pairs, pair);
    }
}

/* Copies all that inf_job_diff_run() needs. */
InfJobDiff *
inf_job_diff_new (InfJobStore *store, const InfJob *one, const InfJob *other)
{
  InfJobDiff *self = g_new0 (InfJobDiff, 1);
  InfDb *db = inf_job_store_get_db (store);
  const InfJob *jobs[] = { one, other };

  for (guint i = 0; i < 2; i++)
    {
      self->specs[i] = inf_job_spec_ref (jobs[i]->spec);
      self->names[i] = g_strdup (jobs[i]->name);
      if (!inf_job_may_have_other_code (jobs[i]))
        self->files[i] = inf_kept_files_list (db, jobs[i]->id_text);
    }
  self->pairs = g_array_new (FALSE, FALSE, sizeof (Pair));
  self->differences = inf_record_list_new ();
  if (self->files[0] && self->files[1])
    find_pairs (self, db);
  return self;
}

void
inf_job_diff_free (InfJobDiff *self)
{
  for (guint i = 0; i < 2; i++)
    {
      inf_job_spec_unref (self->specs[i]);
      g_free (self->names[i]);
      g_clear_pointer (&self->files[i], g_ptr_array_unref);
    }
  g_array_unref (self->pairs);
  g_ptr_array_unref (self->differences);
  g_free (self);
}

/* @path and @text: untrusted */
static void
add_difference (InfJobDiff *self, InfDifferenceKind kind, const char *path, const char *text)
{
  g_autofree char *shown = inf_sanitize_path (path);
  g_autofree char *valid = g_utf8_make_valid (text, -1);
  const InfDifferenceView view = { kind, shown, valid };

  inf_record_list_add (self->differences, &inf_difference_view_type, &view);
}

/* Returns: (transfer full): @line for the user, which may hide a secret in it */
typedef char *(*ShowFunc) (const char *line);

/* Adds the lines that only one of the lists has, if there are any. */
static void
compare_lists (InfJobDiff *self, InfDifferenceKind kind, char **lists[2], ShowFunc show)
{
  g_autoptr (GString) text = g_string_new (NULL);

  for (guint i = 0; i < 2; i++)
    {
      g_autoptr (GHashTable) others = g_hash_table_new (g_str_hash, g_str_equal);

      for (char **line = lists[1 - i]; *line; line++)
        g_hash_table_add (others, *line);
      for (char **line = lists[i]; *line; line++)
        {
          if (!g_hash_table_add (others, *line))
            continue;
          g_autofree char *shown = show (*line);
          g_string_append_printf (text, "%c%s\n", "-+"[i], g_strdelimit (shown, "\n", ' '));
        }
    }
  if (text->len > 0)
    add_difference (self, kind, "", text->str);
}

static char *
show_plainly (const char *line)
{
  return g_strdup (line);
}

/* @word: a variable, or an argument
 * @previous: the argument before it, or "" */
static char *
hide_secret (const char *word, const char *previous)
{
  const char *equals = strchr (word, '=');
  g_autofree char *name = equals ? g_strndup (word, (gsize)(equals - word)) : NULL;

  if (name && inf_job_parameters_is_secret (name + strspn (name, "-"), equals + 1))
    return g_strconcat (name, "=" INF_JOB_PARAMETER_HIDDEN, NULL);
  bool is_value = *previous == '-' && !strchr (previous, '=') && !g_str_has_prefix (word, "--");
  if (inf_job_parameters_is_secret (is_value ? previous + strspn (previous, "-") : "arg", word))
    return g_strdup (INF_JOB_PARAMETER_HIDDEN);
  return NULL;
}

static char *
show_variable (const char *entry)
{
  return hide_secret (entry, "") ?: g_strdup (entry);
}

/* Returns: (transfer full) (nullable): the shell @code without its secrets, if it has any */
static char *
hide_secrets_in_code (const char *code)
{
  g_auto (GStrv) words = NULL;
  bool has_secret = false;

  if (!g_shell_parse_argv (code, NULL, &words, NULL) || !words[1])
    return NULL;
  /* From the end, so that each word still has the original before it. */
  for (guint i = g_strv_length (words); i-- > 0;)
    {
      char *hidden = hide_secret (words[i], i > 0 ? words[i - 1] : "");

      if (!hidden)
        continue;
      inf_set_string (&words[i], hidden);
      has_secret = true;
    }
  g_autofree char *joined = g_strjoinv (" ", words);
  return has_secret ? g_shell_quote (joined) : NULL;
}

/* @line: words, each followed by a carriage return. The rest is compared, but not shown */
static char *
show_command (const char *line)
{
  g_auto (GStrv) words = g_strsplit (line, "\r", -1);
  GString *shown = g_string_new (NULL);

  for (guint i = 0; words[i] && words[i + 1]; i++)
    {
      g_autofree char *word
          = hide_secrets_in_code (words[i]) ?: hide_secret (words[i], i > 0 ? words[i - 1] : "");
      bool is_plain = *words[i] && !strpbrk (words[i], " \t\n'\"\\$;&|<>*?");

      if (!word)
        word = is_plain ? g_strdup (words[i]) : g_shell_quote (words[i]);
      g_string_append_printf (shown, "%s%s", i > 0 ? " " : "", word);
    }
  return g_string_free (shown, FALSE);
}

static void
add_option (GStrvBuilder *lines, const char *option, const char *value)
{
  g_autofree char *line = value ? g_strdup_printf ("%s\r%s\r", option, value) : NULL;

  if (line)
    g_strv_builder_add (lines, line);
}

static void
add_count (GStrvBuilder *lines, const char *option, guint count)
{
  g_autofree char *value = count > 0 ? g_strdup_printf ("%u", count) : NULL;

  add_option (lines, option, value);
}

static void
add_parameters (GStrvBuilder *lines, const InfJobSpec *spec)
{
  g_auto (GStrv) secret_names = inf_job_parameters_list_secret_names (spec);

  for (char **sweep = spec->sweep; sweep && *sweep; sweep++)
    {
      g_autofree char *name = g_strndup (*sweep, strcspn (*sweep, "="));
      g_autofree char *hidden
          = g_strdup_printf ("--sweep\r%s=" INF_JOB_PARAMETER_HIDDEN "\r%s", name, *sweep);

      if (g_strv_contains ((const char *const *)secret_names, name))
        g_strv_builder_add (lines, hidden);
      else
        add_option (lines, "--sweep", *sweep);
    }
  if (!spec->each_row || !spec->rows)
    return;
  g_autofree char *rows = g_strjoinv ("\n", spec->rows);
  g_autofree char *hash = g_compute_checksum_for_string (G_CHECKSUM_SHA256, rows, -1);
  g_autofree char *line = g_strdup_printf ("--each-row\r%s\r%s", spec->each_row, hash);
  g_strv_builder_add (lines, line);
}

static void
add_resources (GStrvBuilder *lines, const InfJobSpec *spec)
{
  g_autofree char *memory
      = spec->memory_bytes > 0 ? inf_quantity_format_size (spec->memory_bytes) : NULL;
  g_autofree char *limit = inf_quantity_format_limit (spec->time_limit_us);

  add_count (lines, "--nodes", spec->nodes);
  add_count (lines, "--ranks", spec->ranks);
  add_count (lines, "--cpus-per-rank", spec->cpus_per_rank);
  add_count (lines, "--gpus", spec->gpus);
  add_option (lines, "--memory", memory);
  add_option (lines, "--time-limit", limit);
}

/* Returns: (transfer full): the job's programs with their arguments, and its tasks and size */
static char **
list_command (const InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) lines = g_strv_builder_new ();

  for (guint i = 0; i <= spec->commands->len; i++)
    {
      const char *program = inf_job_spec_get_program (spec, i);
      const char *below = inf_path_get_below (program, inf_job_spec_get_working_dir (spec));
      g_autoptr (GString) line = g_string_new (NULL);

      g_string_append_printf (line, "%s%s\r", below ? "./" : "", below ?: program);
      for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
        g_string_append_printf (line, "%s\r", *arg);
      g_strv_builder_add (lines, line->str);
    }
  add_parameters (lines, spec);
  add_option (lines, "--array", spec->array);
  add_option (lines, "--each", spec->each);
  add_option (lines, "--each-line", spec->each_line);
  add_resources (lines, spec);
  add_option (lines, "cd", spec->working_dir);
  return g_strv_builder_end (lines);
}

static char **
list_variables (const InfJobSpec *spec)
{
  char **env = g_strdupv (spec->software_env);

  for (char **entry = spec->env; *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);

      env = g_environ_setenv (env, pair[0], pair[1] ?: "", TRUE);
    }
  env = env ?: g_new0 (char *, 1);
  qsort (env, g_strv_length (env), sizeof *env, inf_compare_strings);
  return env;
}

static void
compare_specs (InfJobDiff *self, InfDifferenceKind kind, char **(*list) (const InfJobSpec *spec),
               ShowFunc show)
{
  g_auto (GStrv) one = list (self->specs[0]);
  g_auto (GStrv) other = list (self->specs[1]);

  compare_lists (self, kind, (char **[]){ one, other }, show);
}

/* @file: (nullable) */
static char *
dup_text (const InfKeptFile *file)
{
  gsize size_bytes = 0;
  const char *data = file && file->content ? g_bytes_get_data (file->content, &size_bytes) : NULL;

  return g_strndup (data ?: "", size_bytes);
}

static void
compare_software (InfJobDiff *self, const Pair *pair)
{
  g_autofree char *one_text = dup_text (pair->versions[0]);
  g_autofree char *other_text = dup_text (pair->versions[1]);
  g_auto (GStrv) one = g_strsplit (one_text, "\n", -1);
  g_auto (GStrv) other = g_strsplit (other_text, "\n", -1);

  compare_lists (self, INF_DIFFERENCE_SOFTWARE, (char **[]){ one, other }, show_plainly);
}

static bool
pass_text (GSubprocessLauncher *launcher, const InfKeptFile *file, int target_fd, GError **error)
{
  g_autofree char *text = dup_text (file);
  inf_autofd int fd = memfd_create ("version", MFD_CLOEXEC);

  if (fd < 0 || !inf_fd_pwrite_all (fd, text, strlen (text), 0))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot compare the files");
  g_subprocess_launcher_take_fd (launcher, g_steal_fd (&fd), target_fd);
  return true;
}

/* No name of a job's file reaches diff, and --text keeps it from guessing. */
static bool
compare_texts (InfJobDiff *self, const Pair *pair, const char *path, GError **error)
{
  g_autoptr (GSubprocessLauncher) launcher
      = g_subprocess_launcher_new (G_SUBPROCESS_FLAGS_STDOUT_PIPE);
  g_autoptr (GBytes) output = NULL;

  g_subprocess_launcher_setenv (launcher, "LC_ALL", "C", TRUE);
  if (!pass_text (launcher, pair->versions[0], FIRST_FD, error)
      || !pass_text (launcher, pair->versions[1], SECOND_FD, error))
    return false;
  g_autoptr (GSubprocess) diff = g_subprocess_launcher_spawn (
      launcher, error, "diff", "-a", "-u", "/dev/fd/" G_STRINGIFY (FIRST_FD),
      "/dev/fd/" G_STRINGIFY (SECOND_FD), NULL);
  if (!diff || !g_subprocess_communicate (diff, NULL, NULL, &output, NULL, error))
    return false;
  if (!g_subprocess_get_if_exited (diff) || g_subprocess_get_exit_status (diff) > 1)
    return inf_error_set (error, INF_ERROR_FAILED, "cannot compare '%s': diff has failed", path);

  g_autofree char *text = dup_text (&(InfKeptFile){ .content = output });
  const char *hunks = strstr (text, "\n@@ ");
  InfDifferenceKind kind = !pair->versions[0]   ? INF_DIFFERENCE_ADDED
                           : !pair->versions[1] ? INF_DIFFERENCE_REMOVED
                                                : INF_DIFFERENCE_CHANGED;
  add_difference (self, kind, path, hunks ? hunks + 1 : "");
  return true;
}

static bool
compare_pair (InfJobDiff *self, const Pair *pair, GError **error)
{
  const InfKeptFile *one = pair->versions[0];
  const InfKeptFile *other = pair->versions[1];
  const char *path = (one ?: other)->path;

  if (g_str_equal (path, INF_KEPT_SOFTWARE))
    compare_software (self, pair);
  else if (g_str_equal (path, INF_KEPT_REST))
    add_difference (self, INF_DIFFERENCE_FURTHER_FILES, "", "");
  else if ((!one || one->content) && (!other || other->content))
    return compare_texts (self, pair, path, error);
  else if (one && other)
    add_difference (self, INF_DIFFERENCE_CHANGED, path, "");
  else
    add_difference (self, one ? INF_DIFFERENCE_REMOVED : INF_DIFFERENCE_ADDED, path, "");
  return true;
}

/* Blocks. Returns: (transfer full) (nullable) (element-type InfDifferenceView) */
GPtrArray *
inf_job_diff_run (InfJobDiff *self, GError **error)
{
  compare_specs (self, INF_DIFFERENCE_COMMAND, list_command, show_command);
  compare_specs (self, INF_DIFFERENCE_VARIABLES, list_variables, show_variable);
  for (guint i = 0; i < 2; i++)
    if (!self->files[i])
      add_difference (self, INF_DIFFERENCE_NOT_KEPT, self->names[i], "");
  for (guint i = 0; i < self->pairs->len; i++)
    if (!compare_pair (self, &g_array_index (self->pairs, Pair, i), error))
      return NULL;
  return g_ptr_array_ref (self->differences);
}
