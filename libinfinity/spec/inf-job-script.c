#include "libinfinity/spec/inf-job-script.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-directives.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-shell-lexer.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Recognizes job scripts: files with #SBATCH or #INFINITY lines, and shell scripts that call an MPI
 * launcher. Such a script runs once. Any other program runs as the ranks, where a call to mpirun
 * would fail. Calls that are not detected here fail the job at run time
 * (grid/runtime/tee/infinity-tee.c). */

#define MAX_SCRIPTS 32

/* Patterns for the options of srun and mpirun. */
#define OVERSUBSCRIBES "(?i)(?<!no)oversubscribe|overcommit"
#define NAMES_SLOTS "^--?(H|hosts?|hostfile|machinefile|use-hwthread-cpus)(=|$)"
#define HAS_TWO_VALUES "^--?([go]?mca|pmixmca|prtemca|g?env)$"
#define HAS_VALUE                                                                                  \
  HAS_TWO_VALUES "|^-[ADJNceimopwx]$|^--?(bind-to|map-by|rank-by|wdir|chdir|cpu.bind|"             \
                 "cpus-per-task|distribution|error|export|hint|job-name|mem|mpi|nodes|output)$"

static const char *const launchers[] = { "mpirun", "mpiexec", "srun", NULL };
/* These work in no job. */
static const char *const foreign_launchers[] = { "salloc", "ibrun", "aprun", NULL };

static const char *const shells[]
    = { "sh", "bash", "dash", "ksh", "zsh", "csh", "tcsh", "source", ".", NULL };
/* Words that can come before the name of a command. */
static const char *const prefixes[]
    = { "if",   "then", "elif", "else",  "while", "until",   "do",     "!",       "{",       "exec",
        "eval", "env",  "time", "nohup", "nice",  "timeout", "stdbuf", "taskset", "numactl", NULL };

/* The first use of something. */
typedef struct
{
  char *name;
  char *file; /* NULL for the command line */
} Use;

typedef struct
{
  const GPtrArray *inputs; /* the job's InfJobInput */
  const char *working_dir;
  const char *local_dir;
  const char *file; /* script being scanned; NULL for the command line */
  guint depth;      /* 1 in the first script */
  guint n_scripts;
  GStrvBuilder *shell_scripts; /* nullable; receives the names of the files that shells read */

  Use directive; /* only in the first script, as in Slurm */
  Use foreign_directive;
  Use launcher;
  Use foreign_launcher;
  Use sbatch;

  guint cpus_per_rank;     /* of a launcher call that names none */
  guint64 step_slots;      /* that the largest call needs */
  gboolean oversubscribes; /* whether a variable may permit oversubscription */
} Scan;

static void scan_command (const InfShellWord *words, guint n_words, gpointer user_data);
static void scan_comment (const char *line, gpointer user_data);

static const InfShellFuncs scan_funcs = { scan_command, scan_comment };

static void
scan_clear (Scan *scan)
{
  Use *uses[] = { &scan->directive, &scan->foreign_directive, &scan->launcher,
                  &scan->foreign_launcher, &scan->sbatch };

  for (guint i = 0; i < G_N_ELEMENTS (uses); i++)
    {
      g_free (uses[i]->name);
      g_free (uses[i]->file);
    }
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Scan, scan_clear)

static const char *
get_base_name (const char *path)
{
  return strrchr (path, '/') ? strrchr (path, '/') + 1 : path;
}

static void
note (const Scan *scan, Use *use, const char *name, gsize length)
{
  if (!use->name)
    *use
        = (Use){ g_strndup (name, length), scan->file ? g_utf8_make_valid (scan->file, -1) : NULL };
}

static void
scan_comment (const char *line, gpointer user_data)
{
  Scan *scan = user_data;

  if (scan->depth != 1
      || !g_regex_match_simple ("^#(SBATCH|INFINITY|PBS|BSUB)[ \\t]+-", line, G_REGEX_RAW, 0))
    return;
  note (scan, line[1] == 'S' || line[1] == 'I' ? &scan->directive : &scan->foreign_directive, line,
        strcspn (line, " \t"));
}

static gboolean
is_launcher (const char *path, const char *const *names)
{
  /* Also accept suffixed names such as "mpirun.openmpi". */
  g_auto (GStrv) parts = g_strsplit (get_base_name (path), ".", 2);

  return parts[0] && g_strv_contains (names, parts[0])
         && (!parts[1]
             || g_strv_contains ((const char *[]){ "openmpi", "mpich", "hydra", NULL }, parts[1]));
}

static gboolean
matches (const char *pattern, const char *word)
{
  return g_regex_match_simple (pattern, word, G_REGEX_RAW, 0);
}

/* Returns the number that follows an option whose name matches @names, or 0 if @words does not
 * start with both. */
static guint64
read_number (const char *names, const InfShellWord *words, guint n_words)
{
  g_autofree char *pattern = g_strdup_printf ("^(%s)[= ]?[0-9]{1,9}( |$)", names);
  g_autofree char *text = g_strjoin (" ", words[0].text, n_words > 1 ? words[1].text : NULL, NULL);

  return matches (pattern, text) ? g_ascii_strtoull (strpbrk (text, G_CSET_DIGITS), NULL, 10) : 0;
}

/* Returns the slots that a launcher call needs at least, going by its literal numbers. Any word
 * that may be the program ends the options, because the program can have a -n too. */
static guint64
count_step_slots (const Scan *scan, const InfShellWord *words, guint n_words)
{
  gboolean is_srun = g_str_equal (get_base_name (words[0].text), "srun"), is_option = TRUE;
  guint64 n_ranks = 0, n_cpus = scan->cpus_per_rank;

  for (guint i = 1; i < n_words; i++)
    {
      const char *word = words[i].text;

      if (matches (OVERSUBSCRIBES, word) || matches (is_srun ? "^-[Os]$" : NAMES_SLOTS, word))
        return 0;
      is_option = g_str_equal (word, ":")
                  || (is_option
                      && (matches ("^(-|[0-9]+$)", word) || matches (HAS_VALUE, words[i - 1].text)
                          || (i > 1 && matches (HAS_TWO_VALUES, words[i - 2].text))));
      if (is_option)
        n_ranks += read_number (is_srun ? "-n|--ntasks" : "--?(n|np|c)", words + i, n_words - i);
      if (is_srun && matches ("^(-c|--cpus-per-task)", word))
        n_cpus
            = is_option ? MAX (read_number ("-c|--cpus-per-task", words + i, n_words - i), 1) : 1;
    }
  return MIN (n_ranks, INF_JOB_SPEC_MAX_RANKS) * n_cpus;
}

static void
scan_launch (Scan *scan, Use *use, const InfShellWord *words, guint n_words)
{
  static const char *const queries[] = { "--version", "-version", "-V", "--help", "-h", NULL };
  const char *name = get_base_name (words[0].text);

  if (n_words > 1 && g_strv_contains (queries, words[1].text))
    return;
  /* A script that relaunches itself with "mpirun $0" skips the call when it runs as a rank. */
  for (guint i = 1; i < n_words && use == &scan->launcher; i++)
    if (g_str_equal (words[i].text, "$0") || g_str_equal (words[i].text, "${0}"))
      return;
  note (scan, use, name, strlen (name));
  guint64 n_slots = count_step_slots (scan, words, n_words);
  scan->step_slots = MAX (scan->step_slots, n_slots);
}

static void
scan_file (Scan *scan, const char *path)
{
  g_autofree char *text = scan->n_scripts++ < MAX_SCRIPTS ? inf_script_text_read (path) : NULL;
  const char *outer = scan->file;

  if (!text)
    return;
  scan->file = get_base_name (path);
  scan->depth++;
  if (inf_script_text_is_shell (text))
    inf_shell_lex (text, &scan_funcs, scan);
  else
    {
      /* In a script that is not a shell script, scan only the comments before the first
       * statement. */
      g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
      for (char **line = lines; *line && (**line == '#' || !**line); line++)
        scan_comment (*line, scan);
    }
  scan->depth--;
  scan->file = outer;
}

/* @name: the path of a script, as the job would see it
 *
 * Finds the local file for @name among the job's inputs, and scans it. */
static void
scan_input (Scan *scan, const char *name)
{
  g_autofree char *in_job = g_canonicalize_filename (name, scan->working_dir);

  for (guint i = scan->inputs->len; i-- > 0;)
    {
      const InfJobInput *input = scan->inputs->pdata[i];
      g_autofree char *place = g_canonicalize_filename (input->name ?: ".", scan->working_dir);

      if (!g_str_has_prefix (in_job, place) || !strchr ("/", in_job[strlen (place)]))
        continue;
      g_autofree char *path = g_strconcat (input->path, in_job + strlen (place), NULL);
      if (g_file_test (path, G_FILE_TEST_EXISTS))
        {
          scan_file (scan, path);
          return;
        }
    }
  if (scan->local_dir && !scan->file)
    {
      g_autofree char *path = g_path_is_absolute (name)
                                  ? g_strdup (name)
                                  : g_build_filename (scan->local_dir, name, NULL);
      scan_file (scan, path);
    }
}

/* @words: the arguments of a shell, or of "source" */
static void
scan_shell (Scan *scan, const InfShellWord *words, guint n_words)
{
  gboolean is_inline = FALSE;
  guint i = 0;

  for (; i < n_words && words[i].text[0] == '-'; i++)
    if (words[i].text[1] != '-')
      {
        is_inline |= strchr (words[i].text, 'c') != NULL;
        i += g_str_has_suffix (words[i].text, "o");
      }
  if (i < n_words && !is_inline)
    {
      if (scan->shell_scripts && g_utf8_validate (words[i].text, -1, NULL))
        g_strv_builder_add (scan->shell_scripts, get_base_name (words[i].text));
      scan_input (scan, words[i].text);
    }
  else if (i < n_words && scan->n_scripts++ < MAX_SCRIPTS)
    inf_shell_lex (words[i].text, &scan_funcs, scan);
}

/* Returns: the index of the command name, after any reserved words, assignments, and wrappers
 *   with their options and numbers */
static guint
find_name (const InfShellWord *words, guint n_words)
{
  guint i = 0;

  while (i < n_words
         && (g_strv_contains (prefixes, get_base_name (words[i].text))
             || g_regex_match_simple (i > 0 ? "^(\\w+=|[-\\d])" : "^\\w+=", words[i].text,
                                      G_REGEX_RAW, 0)))
    i++;
  return i;
}

/* @entry: NAME=VALUE */
static void
scan_variable (Scan *scan, const char *entry)
{
  scan->oversubscribes |= matches (OVERSUBSCRIBES, entry);
  if (matches ("^(SRUN|SLURM)_CPUS_PER_TASK=(?!\\$\\{?SLURM_CPUS_PER_TASK)", entry))
    scan->cpus_per_rank = 1;
}

static void
scan_command (const InfShellWord *words, guint n_words, gpointer user_data)
{
  Scan *scan = user_data;
  guint i = find_name (words, n_words);

  for (guint k = 0; k < n_words; k++)
    if (strchr (words[k].text, '=') && matches ("^\\w+=", words[k].text))
      scan_variable (scan, words[k].text);
  if (i == n_words)
    return;
  if (is_launcher (words[i].text, launchers))
    scan_launch (scan, &scan->launcher, words + i, n_words - i);
  else if (g_str_equal (get_base_name (words[i].text), "sbatch"))
    scan_launch (scan, &scan->sbatch, words + i, n_words - i);
  else if (is_launcher (words[i].text, foreign_launchers))
    scan_launch (scan, &scan->foreign_launcher, words + i, n_words - i);
  else if (g_strv_contains (shells, get_base_name (words[i].text)))
    scan_shell (scan, words + i + 1, n_words - i - 1);
  else if (strchr (words[i].text, '/') && !g_path_is_absolute (words[i].text))
    scan_input (scan, words[i].text);
}

static void
scan_program (Scan *scan, const char *program, char **args)
{
  g_autoptr (GString) line = g_string_new (NULL);
  g_autofree char *name = g_shell_quote (get_base_name (program));

  g_string_append (line, name);
  for (; *args; args++)
    {
      gboolean is_plain = g_regex_match_simple ("\\A[-\\w./=:,+^@%]+\\z", *args, G_REGEX_RAW, 0);
      g_autofree char *word = is_plain ? g_strdup (*args) : g_shell_quote (*args);
      g_string_append_printf (line, " %s", word);
    }
  inf_shell_lex (line->str, &scan_funcs, scan);
  if (g_path_is_absolute (program))
    scan_file (scan, program);
}

/**
 * inf_job_script_recognize:
 * @path: an absolute path, which need not exist
 *
 * Blocks to read the file, and the scripts in its directory that it runs.
 *
 * Returns: whether @path is a job script
 */
gboolean
inf_job_script_recognize (const char *path)
{
  g_autofree char *dir = g_path_get_dirname (path);
  g_autoptr (GPtrArray) inputs = g_ptr_array_new ();
  g_auto (Scan) scan = { .inputs = inputs, .working_dir = dir };
  InfJobInput top = { dir, dir };

  g_ptr_array_add (inputs, &top);
  scan_file (&scan, path);
  return scan.directive.name || scan.launcher.name;
}

static guint
find_step_slots (const InfJobSpec *spec, const char *path)
{
  g_auto (Scan) scan = { .inputs = spec->inputs,
                         .working_dir = inf_job_spec_get_working_dir (spec),
                         .cpus_per_rank = MAX (spec->cpus_per_rank, 1) };

  for (char **entry = spec->env; *entry; entry++)
    scan_variable (&scan, *entry);
  scan_file (&scan, path);
  return scan.oversubscribes ? 0 : (guint)MIN (scan.step_slots, INF_JOB_SPEC_MAX_RANKS);
}

/**
 * inf_job_script_apply:
 * @spec: what the user chose, which overrides the script. Without a working directory, the job
 *   starts in the script's folder, unless the script is one of its inputs
 * @path: the absolute path of a job script
 * @ret_notice: (out) (nullable): one sentence that lists the ignored directives, if there are any
 * @error: %INF_ERROR_INVALID
 *
 * Makes @spec the job that sbatch would make of the script: applies its directives, sends the
 * working directory, and copies the outputs back there. Blocks.
 */
gboolean
inf_job_script_apply (InfJobSpec *spec, const char *path, char **ret_notice, GError **error)
{
  g_autofree char *text = inf_script_text_read (path), *name = g_filename_display_basename (path);
  g_autofree char *notice = NULL;
  gboolean has_inputs = spec->inputs->len > 0;

  if (!text)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot read job script '%s'", name);
  if (!spec->working_dir && !inf_job_spec_has_input (spec, path))
    spec->working_dir = g_path_get_dirname (path);
  if (spec->working_dir && !g_path_is_absolute (spec->working_dir))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "working directory '%s' is not an absolute path", spec->working_dir);
  if (!inf_directives_apply (spec, text, name, &notice, error))
    return FALSE;
  spec->is_script = TRUE;
  if (spec->working_dir && !has_inputs && !inf_project_folder_is_usable (spec->working_dir))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a job script is sent with the current directory, but '%s' is a system "
                          "directory or holds keys; submit it from a directory of its own, or name "
                          "its files with --input",
                          spec->working_dir);
  spec->step_slots = find_step_slots (spec, path);
  *ret_notice = g_steal_pointer (&notice);
  return TRUE;
}

/**
 * inf_job_script_list_unsent_variables:
 * @spec: a job whose program is a job script
 * @env: the user's environment, which sbatch would pass on
 *
 * Blocks to read the script.
 *
 * Returns: (transfer full): the names from @env that the script seems to read, but will not get
 */
char **
inf_job_script_list_unsent_variables (const InfJobSpec *spec, char **env)
{
  /* The job or its shell has its own values for these. */
  static const char own[] = "^(HOME|HOSTNAME|LOGNAME|(OLD)?PWD|SHELL|SHLVL|TMPDIR|USER|_|"
                            "OMP_NUM_THREADS|\\w+_CPU_COUNT|\\w*PATH|(SLURM|INFINITY)\\w*)$|\\W";
  g_autofree char *text = inf_script_text_read (spec->program);
  g_autoptr (GStrvBuilder) unsent = g_strv_builder_new ();

  for (; text && *env; env++)
    {
      g_autofree char *name = g_strndup (*env, strcspn (*env, "="));

      if (!*name || !strstr (text, name) || g_regex_match_simple (own, name, G_REGEX_RAW, 0)
          || g_environ_getenv (spec->env, name) || g_environ_getenv (spec->software_env, name)
          || g_environ_getenv (spec->tool_env, name))
        continue;
      g_autofree char *use = g_strdup_printf ("^[^#\\n]*\\$\\{?%s\\b", name);
      /* "N=${N:-1}" is not an assignment that hides the user's value. */
      g_autofree char *assignment
          = g_strdup_printf ("^[^#\\n]*\\b(%s=(?!\\S*\\$\\{?%s\\b)|for %s in)", name, name, name);
      if (g_regex_match_simple (use, text, G_REGEX_RAW | G_REGEX_MULTILINE, 0)
          && !g_regex_match_simple (assignment, text, G_REGEX_RAW | G_REGEX_MULTILINE, 0))
        g_strv_builder_add (unsent, name);
    }
  return g_strv_builder_end (unsent);
}

/* Returns: (transfer full): the base names of the files that the job sources or passes to a shell.
 *   They need not exist. Blocks */
char **
inf_job_script_list_shell_scripts (const InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();
  g_auto (Scan) scan = { .working_dir = inf_job_spec_get_working_dir (spec),
                         .inputs = spec->inputs,
                         .shell_scripts = names };

  for (guint i = 0; i <= spec->commands->len; i++)
    scan_program (&scan, inf_job_spec_get_program (spec, i), inf_job_spec_get_args (spec, i));
  return g_strv_builder_end (names);
}

/**
 * inf_job_script_check_job:
 * @local_dir: (nullable): where to find a script that the arguments name but the inputs do not
 *   include
 * @error: %INF_ERROR_INVALID
 *
 * Reads the job's programs and the scripts that they run, so it blocks. Unreadable files pass the
 * check.
 *
 * Returns: whether the job is free of directives and launchers that would not work in it
 */
gboolean
inf_job_script_check_job (const InfJobSpec *spec, const char *local_dir, GError **error)
{
  g_auto (Scan) scan = { .local_dir = local_dir,
                         .working_dir = inf_job_spec_get_working_dir (spec),
                         .inputs = spec->inputs };

  for (guint i = 0; i <= spec->commands->len; i++)
    scan_program (&scan, inf_job_spec_get_program (spec, i), inf_job_spec_get_args (spec, i));
  if (scan.sbatch.name && !spec->is_workflow)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "'%s' calls sbatch, which works only in a workflow; add --workflow, or "
                          "chain jobs with 'infinity submit --after JOB'",
                          scan.sbatch.file ?: get_base_name (spec->program));
  if (scan.foreign_launcher.name && scan.foreign_launcher.file)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "'%s' calls %s, which cannot run inside a job; start ranks with srun or "
                          "mpirun, and further jobs with 'infinity submit'",
                          scan.foreign_launcher.file, scan.foreign_launcher.name);
  if (scan.foreign_directive.name && !scan.directive.name)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "'%s' has %s lines, which Infinity does not read; replace them with "
                          "#SBATCH lines",
                          scan.foreign_directive.file, scan.foreign_directive.name);
  if (spec->is_script || spec->is_workflow)
    return TRUE;
  if (scan.directive.name)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the %s lines of '%s' would be ignored; name the script as the job's "
                          "only program, as in 'infinity submit %s'",
                          scan.directive.name, scan.directive.file, scan.directive.file);
  if (scan.launcher.name || scan.foreign_launcher.name)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "%s cannot run in this job, because Infinity starts its ranks; use "
                          "'infinity run -n RANKS PROGRAM', or submit a script with #SBATCH lines",
                          scan.launcher.name ?: scan.foreign_launcher.name);
  return TRUE;
}
