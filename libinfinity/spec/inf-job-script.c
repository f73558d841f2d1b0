#include "libinfinity/spec/inf-job-script.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-slurm-options.h"
#include "common/inf-slurm-words.h"
#include "libinfinity/spec/inf-container-script.h"
#include "libinfinity/spec/inf-directives.h"
#include "libinfinity/spec/inf-launcher-options.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-shell-lexer.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Recognizes job scripts: files with #SBATCH or #INFINITY lines, and shell scripts that call an MPI
 * launcher or Apptainer. Such a script runs once. Any other program runs as the ranks, where a call
 * to mpirun would fail. Calls that are not detected here fail the job at run time
 * (grid/runtime/tee/infinity-tee.c). */

#define MAX_SCRIPTS 32

/* An option or variable that lets ranks share slots. */
#define OVERSUBSCRIBES "(?i)(?<!no)oversubscribe|overcommit"
#define SRUN_OVERSUBSCRIBES "^-[Os]$"
/* An option that tells mpirun its slots, so that those of the job don't count. */
#define MPIRUN_NAMES_SLOTS "^--?(H|hosts?|hostfile|machinefile|use-hwthread-cpus)(=|$)"
/* The names of the options for the numbers of ranks and CPUs. */
#define SRUN_RANKS "-n|--ntasks"
#define MPIRUN_RANKS "--?(n|np|c)"
#define SRUN_NODES "-N|--nodes"
#define SRUN_RANKS_PER_NODE "--ntasks-per-node"
#define SRUN_CPUS "-c|--cpus-per-task"

#define ASSIGNMENT "^\\w+="
/* Gives srun another default for --cpus-per-task than the job's. */
#define CPUS_ASSIGNMENT "^(SRUN|SLURM)_CPUS_PER_TASK=(?!\\$\\{?SLURM_CPUS_PER_TASK)"
/* A word that means the same to a shell without quotes. */
#define PLAIN_WORD "\\A[-\\w./=:,+^@%]+\\z"
/* The variables for which the job or its shell has its own value, and invalid names. */
#define OWN_VARIABLE                                                                               \
  "^(HOME|HOSTNAME|LOGNAME|(OLD)?PWD|SHELL|SHLVL|TMPDIR|USER|_|OMP_NUM_THREADS|\\w+_CPU_COUNT|"    \
  "\\w*PATH|(SLURM|INFINITY)\\w*)$|\\W"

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
  const GPtrArray *inputs;     /* the job's InfJobInput */
  const char *working_dir;     /* where the names of inputs start */
  const char *script_dir;      /* nullable; where the names in scripts start, if that differs */
  const char *local_dir;       /* nullable; see inf_job_script_check_job() */
  const char *file;            /* script being scanned; NULL for the command line */
  guint depth;                 /* 1 in the first script */
  guint n_scripts;             /* that were scanned; the limit also ends recursion */
  GStrvBuilder *shell_scripts; /* nullable; receives the names of the files that shells read */

  Use directive;         /* only in the first script, as in Slurm */
  Use foreign_directive; /* of PBS or LSF */
  Use launcher;
  Use foreign_launcher;
  Use sbatch;
  Use gpu_option;   /* of an srun that requests GPUs */
  Use srun_problem; /* the message with which an srun would fail */

  gboolean has_group;      /* whether a "{" has come, as that of a function */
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
  Use *uses[]
      = { &scan->directive, &scan->foreign_directive, &scan->launcher,    &scan->foreign_launcher,
          &scan->sbatch,    &scan->gpu_option,        &scan->srun_problem };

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
  const char *slash = strrchr (path, '/');

  return slash ? slash + 1 : path;
}

static gboolean
matches (const char *pattern, const char *word)
{
  return g_regex_match_simple (pattern, word, G_REGEX_RAW, 0);
}

/* Records the first @length bytes of @name in @use, unless that has an earlier one. */
static void
note_use (const Scan *scan, Use *use, const char *name, gsize length)
{
  if (use->name)
    return;
  use->name = g_strndup (name, length);
  if (scan->file)
    use->file = g_utf8_make_valid (scan->file, -1);
}

static void
scan_comment (const char *line, gpointer user_data)
{
  Scan *scan = user_data;
  gsize marker_length = strcspn (line, " \t");

  if (scan->depth != 1 || !matches ("^#(SBATCH|INFINITY|PBS|BSUB)[ \\t]+-", line))
    return;
  if (g_str_has_prefix (line, "#SBATCH") || g_str_has_prefix (line, "#INFINITY"))
    note_use (scan, &scan->directive, line, marker_length);
  else
    note_use (scan, &scan->foreign_directive, line, marker_length);
}

/* Returns whether @path has one of the @names, with or without a suffix as in "mpirun.openmpi". */
static gboolean
is_launcher (const char *path, const char *const *names)
{
  static const char *const suffixes[] = { "openmpi", "mpich", "hydra", NULL };
  g_auto (GStrv) parts = g_strsplit (get_base_name (path), ".", 2);

  if (!parts[0] || !g_strv_contains (names, parts[0]))
    return FALSE;
  return !parts[1] || g_strv_contains (suffixes, parts[1]);
}

/* Returns the number that follows an option whose name matches @names, or 0 if @words does not
 * start with both. */
static guint64
read_number (const char *names, const InfShellWord *words, guint n_words)
{
  const char *second_word = n_words > 1 ? words[1].text : NULL;
  g_autofree char *pattern = g_strdup_printf ("^(%s)[= ]?[0-9]{1,9}( |$)", names);
  g_autofree char *text = g_strjoin (" ", words[0].text, second_word, NULL);

  if (!matches (pattern, text))
    return 0;
  return g_ascii_strtoull (strpbrk (text, G_CSET_DIGITS), NULL, 10);
}

/* Returns the slots that a launcher call needs at least, going by its literal numbers. Any word
 * that may be the program ends the options, because the program can have a -n too. */
static guint64
count_step_slots (const Scan *scan, const InfShellWord *words, guint n_words)
{
  gboolean is_srun = g_str_equal (get_base_name (words[0].text), "srun");
  const char *lifts_limit = is_srun ? SRUN_OVERSUBSCRIBES : MPIRUN_NAMES_SLOTS;
  const char *rank_options = is_srun ? SRUN_RANKS : MPIRUN_RANKS;
  gboolean is_in_options = TRUE;
  bool names_ranks = false; /* perhaps with a variable */
  guint64 n_ranks = 0;
  guint64 n_nodes = 0;
  guint64 n_per_node = 0;
  guint64 n_given_cpus = 0;
  guint64 n_cpus = scan->cpus_per_rank;

  for (guint i = 1; i < n_words; i++)
    {
      const char *word = words[i].text;

      if (matches (OVERSUBSCRIBES, word) || matches (lifts_limit, word))
        return 0;
      /* A ":" starts the options of another program. */
      if (g_str_equal (word, ":"))
        is_in_options = TRUE;
      else if (is_in_options)
        is_in_options = inf_launcher_options_include (i > 1 ? words[i - 2].text : "",
                                                      words[i - 1].text, word);
      if (is_in_options)
        n_ranks += read_number (rank_options, words + i, n_words - i);
      if (is_in_options && is_srun)
        {
          names_ranks |= matches ("^(-n|--ntasks(=|$))", word);
          n_nodes = read_number (SRUN_NODES, words + i, n_words - i) ?: n_nodes;
          n_per_node = read_number (SRUN_RANKS_PER_NODE, words + i, n_words - i) ?: n_per_node;
        }

      /* Even after the options, a -c may be srun's. One CPU is the safe guess then. */
      if (!is_srun || !matches ("^(" SRUN_CPUS ")", word))
        continue;
      n_given_cpus = is_in_options ? read_number (SRUN_CPUS, words + i, n_words - i) : 0;
      n_cpus = MAX (n_given_cpus, 1);
    }
  /* The script may test the job's size first. */
  if (n_ranks == 0 && !words[0].is_conditional && (n_per_node > 0 || n_given_cpus > 0))
    n_ranks = names_ranks ? 1 : MAX (n_nodes, 1) * MAX (n_per_node, 1);
  return MIN (n_ranks, INF_JOB_SPEC_MAX_RANKS) * n_cpus;
}

static gboolean
names_own_script (const InfShellWord *words, guint n_words)
{
  for (guint i = 1; i < n_words; i++)
    if (g_str_equal (words[i].text, "$0") || g_str_equal (words[i].text, "${0}"))
      return TRUE;
  return FALSE;
}

/* Records whether a call of srun requests GPUs, going by its words up to the first expansion. A
 * conditional call does not count, because the script may test for GPUs first. */
static void
scan_gpu_request (Scan *scan, const InfShellWord *words, guint n_words)
{
  g_autofree char **args = g_new0 (char *, n_words);
  InfSlurmReader reader = { .context = INF_SLURM_IN_SRUN };

  if (words[0].is_conditional)
    return;
  for (guint i = 1; i < n_words && !strpbrk (words[i].text, "$`"); i++)
    args[i - 1] = words[i].text;
  inf_slurm_read_arguments (&reader, args);
  const char *option = reader.options.gpus.option;
  if (inf_slurm_gpus_are_requested (&reader.options.gpus))
    note_use (scan, &scan->gpu_option, option, strlen (option));
}

/* Records why srun would refuse these words. Most scripts would go on without that call. After
 * a "{" or in another script, the call may never run. */
static void
scan_srun_problem (Scan *scan, const InfShellWord *words, guint n_words)
{
  g_autofree char **args = g_new0 (char *, n_words);
  InfSlurmReader reader = { .context = INF_SLURM_IN_SRUN, .skips_expansions = true };

  if (words[0].is_conditional || scan->has_group || scan->depth > 1)
    return;
  for (guint i = 1; i < n_words; i++)
    args[i - 1] = words[i].text;
  if (inf_slurm_read_arguments (&reader, args))
    return;
  g_autofree char *problem = g_utf8_make_valid (reader.problem, -1);
  note_use (scan, &scan->srun_problem, problem, strlen (problem));
}

/* Records a call of a launcher or of sbatch in @use. */
static void
scan_launch (Scan *scan, Use *use, const InfShellWord *words, guint n_words)
{
  static const char *const queries[] = { "--version", "-version", "-V", "--help", "-h", NULL };
  const char *name = get_base_name (words[0].text);

  if (n_words > 1 && g_strv_contains (queries, words[1].text))
    return;
  /* A script that relaunches itself with "mpirun $0" skips the call when it runs as a rank. */
  if (use == &scan->launcher && names_own_script (words, n_words))
    return;
  note_use (scan, use, name, strlen (name));
  if (g_str_equal (name, "srun"))
    {
      scan_gpu_request (scan, words, n_words);
      scan_srun_problem (scan, words, n_words);
    }
  guint64 n_slots = count_step_slots (scan, words, n_words);
  scan->step_slots = MAX (scan->step_slots, n_slots);
}

/* Counts one more script. Returns FALSE if there are too many. */
static gboolean
begin_script (Scan *scan)
{
  scan->n_scripts++;
  return scan->n_scripts <= MAX_SCRIPTS;
}

/* A directive with a look-alike character counts, so that inf_job_script_apply() refuses it. */
static void
scan_look_alikes (Scan *scan, const char *text)
{
  InfDirectiveLines lines = { .rest = text };
  InfDirectiveKind kind;

  do
    kind = inf_directive_lines_next (&lines);
  while (kind != INF_DIRECTIVE_END && kind != INF_DIRECTIVE_LOOK_ALIKE);
  if (kind == INF_DIRECTIVE_END)
    return;
  const char *marker = memmem (lines.line, lines.length, "#INF", 4) ? "#INFINITY" : "#SBATCH";
  note_use (scan, &scan->directive, marker, strlen (marker));
}

/* In another language than the shell's, only the comments before the first statement count. */
static void
scan_leading_comments (Scan *scan, const char *text)
{
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);

  for (guint i = 0; lines[i]; i++)
    {
      char first = lines[i][strspn (lines[i], " \t")];

      if (first != '#' && first != '\0')
        return;
      scan_comment (lines[i], scan);
    }
}

static void
scan_file (Scan *scan, const char *path)
{
  const char *outer_file = scan->file;

  if (!begin_script (scan))
    return;
  g_autofree char *text = inf_script_text_read (path);
  if (!text)
    return;
  scan->file = get_base_name (path);
  scan->depth++;
  if (scan->depth == 1)
    scan_look_alikes (scan, text);
  if (inf_script_text_is_shell (text))
    inf_shell_lex (text, &scan_funcs, scan);
  else
    scan_leading_comments (scan, text);
  scan->depth--;
  scan->file = outer_file;
}

/* Returns: (transfer full) (nullable): the existing local file that the job calls @name. A later
 *   input hides an earlier one */
static char *
find_in_inputs (const Scan *scan, const char *name)
{
  const char *start_dir = scan->script_dir ? scan->script_dir : scan->working_dir;
  g_autofree char *in_job = g_canonicalize_filename (name, start_dir);

  for (guint i = scan->inputs->len; i > 0; i--)
    {
      const InfJobInput *input = scan->inputs->pdata[i - 1];
      const char *input_name = input->name ? input->name : INF_JOB_INPUT_TOP;
      g_autofree char *place = g_canonicalize_filename (input_name, scan->working_dir);

      if (!g_str_has_prefix (in_job, place))
        continue;
      const char *rest = in_job + strlen (place);
      if (*rest != '/' && *rest != '\0')
        continue;
      g_autofree char *path = g_strconcat (input->path, rest, NULL);
      if (g_file_test (path, G_FILE_TEST_EXISTS))
        return g_steal_pointer (&path);
    }
  return NULL;
}

/* Scans the script that the job calls @name, if it can be found. */
static void
scan_input (Scan *scan, const char *name)
{
  g_autofree char *path = find_in_inputs (scan, name);
  gboolean is_on_command_line = scan->file == NULL;

  if (!path && scan->local_dir && is_on_command_line)
    path = g_path_is_absolute (name) ? g_strdup (name)
                                     : g_build_filename (scan->local_dir, name, NULL);
  if (path)
    scan_file (scan, path);
}

/* @words: the arguments of a shell, or of "source" */
static void
scan_shell (Scan *scan, const InfShellWord *words, guint n_words)
{
  gboolean is_inline = FALSE;
  guint i = 0;

  for (; i < n_words && words[i].text[0] == '-'; i++)
    {
      const char *letters = words[i].text + 1;

      if (*letters == '-')
        continue;
      if (strchr (letters, 'c'))
        is_inline = TRUE;
      /* Skip the value in "-o pipefail". */
      if (g_str_has_suffix (letters, "o"))
        i++;
    }
  if (i >= n_words)
    return;

  const char *script = words[i].text;
  if (is_inline)
    {
      if (begin_script (scan))
        inf_shell_lex (script, &scan_funcs, scan);
      return;
    }
  if (scan->shell_scripts && g_utf8_validate (script, -1, NULL))
    g_strv_builder_add (scan->shell_scripts, get_base_name (script));
  scan_input (scan, script);
}

static gboolean
is_assignment (const char *word)
{
  /* The first test only saves time. */
  return strchr (word, '=') && matches (ASSIGNMENT, word);
}

/* Returns: the index of the command name, after any reserved words, assignments, and wrappers
 *   with their options and numbers */
static guint
find_name (const InfShellWord *words, guint n_words)
{
  for (guint i = 0; i < n_words; i++)
    {
      const char *word = words[i].text;
      gboolean is_wrapper_argument = i > 0 && (*word == '-' || g_ascii_isdigit (*word));
      gboolean is_prefix = g_strv_contains (prefixes, get_base_name (word));

      if (!is_prefix && !is_wrapper_argument && !is_assignment (word))
        return i;
    }
  return n_words;
}

/* @entry: NAME=VALUE */
static void
scan_variable (Scan *scan, const char *entry)
{
  if (matches (OVERSUBSCRIBES, entry))
    scan->oversubscribes = TRUE;
  if (matches (CPUS_ASSIGNMENT, entry))
    scan->cpus_per_rank = 1;
}

static void
scan_command (const InfShellWord *words, guint n_words, gpointer user_data)
{
  Scan *scan = user_data;
  guint name_index = find_name (words, n_words);

  for (guint i = 0; i < n_words; i++)
    {
      scan->has_group |= g_str_equal (words[i].source, "{");
      if (is_assignment (words[i].text))
        scan_variable (scan, words[i].text);
    }
  if (name_index == n_words)
    return;

  const InfShellWord *command = words + name_index;
  guint n_command_words = n_words - name_index;
  const char *name = command->text;
  if (is_launcher (name, launchers))
    scan_launch (scan, &scan->launcher, command, n_command_words);
  else if (g_str_equal (get_base_name (name), "sbatch"))
    scan_launch (scan, &scan->sbatch, command, n_command_words);
  else if (is_launcher (name, foreign_launchers))
    scan_launch (scan, &scan->foreign_launcher, command, n_command_words);
  else if (g_strv_contains (shells, get_base_name (name)))
    scan_shell (scan, command + 1, n_command_words - 1);
  else if (strchr (name, '/') && !g_path_is_absolute (name))
    scan_input (scan, name);
}

/* Scans a program's command as if it were a line of a script, and then the program itself. */
static void
scan_program (Scan *scan, const char *program, char **args)
{
  g_autofree char *name = g_shell_quote (get_base_name (program));
  g_autoptr (GString) line = g_string_new (name);

  for (; *args; args++)
    {
      g_autofree char *word
          = matches (PLAIN_WORD, *args) ? g_strdup (*args) : g_shell_quote (*args);

      g_string_append_printf (line, " %s", word);
    }
  inf_shell_lex (line->str, &scan_funcs, scan);
  if (g_path_is_absolute (program))
    scan_file (scan, program);
}

static void
scan_job (Scan *scan, const InfJobSpec *spec)
{
  g_autofree char *script_dir = inf_job_spec_dup_script_dir (spec);

  scan->inputs = spec->inputs;
  scan->working_dir = inf_job_spec_get_working_dir (spec);
  scan->script_dir = script_dir;
  for (guint i = 0; i <= spec->commands->len; i++)
    scan_program (scan, inf_job_spec_get_program (spec, i), inf_job_spec_get_args (spec, i));
  scan->script_dir = NULL;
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
  InfJobInput top = { .name = dir, .path = dir };

  g_ptr_array_add (inputs, &top);
  scan_file (&scan, path);
  if (scan.directive.name || scan.launcher.name)
    return TRUE;

  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, path);
  g_auto (InfContainerUse) use = { 0 };
  spec->working_dir = g_strdup (dir);
  inf_container_script_scan (spec, NULL, NULL, NULL, &use);
  return use.is_used;
}

/* Makes the image that the script gives to Apptainer the job's root. */
static gboolean
apply_container (InfJobSpec *spec, GError **error)
{
  g_auto (GStrv) env = g_get_environ ();
  g_auto (InfContainerUse) use = { 0 };

  inf_container_script_scan (spec, env, NULL, NULL, &use);
  if (!use.is_used)
    return TRUE;
  if (use.problem)
    {
      g_propagate_error (error, g_steal_pointer (&use.problem));
      return FALSE;
    }
  if (spec->image)
    return TRUE;
  spec->image = g_steal_pointer (&use.image);
  spec->is_image_from_script = TRUE;
  return TRUE;
}

/* Refuses calls of srun that would fail, or that request GPUs in a job without any. Sets the slots
 * that the largest call needs, or 0 if that is unknown. Blocks. */
gboolean
inf_job_script_apply_launches (InfJobSpec *spec, const char *path, GError **error)
{
  g_autofree char *script_dir = inf_job_spec_dup_script_dir (spec);
  g_auto (Scan) scan = { .inputs = spec->inputs,
                         .working_dir = inf_job_spec_get_working_dir (spec),
                         .script_dir = script_dir,
                         .cpus_per_rank = MAX (spec->cpus_per_rank, 1) };

  for (char **entry = spec->env; *entry; entry++)
    scan_variable (&scan, *entry);
  scan_file (&scan, path);
  if (scan.srun_problem.name)
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' calls srun, which would fail: %s",
                          scan.srun_problem.file, scan.srun_problem.name);
  if (scan.gpu_option.name && spec->gpus == 0 && !spec->ignores_gpus)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "'%s' calls srun with --%s, but the job requests no GPU" INF_HINT
                          "before the script's name, "
                          "give '--gpus 1', or '--gpus 0' to run it on processors",
                          scan.gpu_option.file, scan.gpu_option.name);
  spec->step_slots = scan.oversubscribes ? 0 : (guint)MIN (scan.step_slots, INF_JOB_SPEC_MAX_RANKS);
  return TRUE;
}

/**
 * inf_job_script_apply:
 * @spec: what the user chose, which overrides the script. Without a working directory, the job
 *   starts in the script's folder, unless the script is one of its inputs
 * @path: the absolute path of a job script
 * @notices: (nullable): gets those about ignored directives
 * @error: %INF_ERROR_INVALID
 *
 * Makes @spec the job that sbatch would make of the script: applies its directives, sends the
 * working directory, and copies the outputs back there. Blocks.
 */
gboolean
inf_job_script_apply (InfJobSpec *spec, const char *path, GPtrArray *notices, GError **error)
{
  g_autofree char *text = inf_script_text_read_raw (path);
  g_autofree char *name = g_filename_display_basename (path);
  gboolean has_inputs = spec->inputs->len > 0;

  if (!text)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot read job script '%s'", name);
  if (!spec->working_dir && !inf_job_spec_has_input (spec, path))
    spec->working_dir = g_path_get_dirname (path);
  if (spec->working_dir && !g_path_is_absolute (spec->working_dir))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "working directory '%s' is not an absolute path", spec->working_dir);
  if (!inf_directives_apply (spec, text, name, notices, error))
    return FALSE;
  spec->is_script = TRUE;
  if (spec->working_dir && !has_inputs && !inf_project_folder_is_usable (spec->working_dir))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a job script is sent with the current directory, but '%s' is a system "
                          "directory or holds keys; submit it from a directory of its own" INF_HINT
                          "or name its files with --input",
                          spec->working_dir);
  return inf_job_script_apply_launches (spec, path, error) && apply_container (spec, error);
}

static gboolean
gets_variable (const InfJobSpec *spec, const char *name)
{
  return matches (OWN_VARIABLE, name) || g_environ_getenv (spec->env, name)
         || g_environ_getenv (spec->software_env, name) || g_environ_getenv (spec->tool_env, name);
}

/* infinityd looks for these itself, and in all of the job's code. */
static gboolean
is_withheld (const InfJobSpec *spec, const char *name)
{
  return g_environ_getenv (spec->withheld_env, name)
         || g_strv_contains ((const char *const *)spec->withheld_env, name);
}

/* Returns whether @pattern occurs in a line of @text, before any comment. */
static gboolean
has_code (const char *text, const char *pattern)
{
  g_autofree char *outside_comment = g_strconcat ("^[^#\\n]*", pattern, NULL);

  return g_regex_match_simple (outside_comment, text, G_REGEX_RAW | G_REGEX_MULTILINE, 0);
}

/* Returns whether the script @text expands the variable @name, and gives it no value itself. */
static gboolean
needs_variable (const char *text, const char *name)
{
  g_autofree char *expansion = g_strdup_printf ("\\$\\{?%s\\b", name);
  /* An assignment such as "N=${N:-1}" does not count, because it uses the user's value. */
  g_autofree char *assignment
      = g_strdup_printf ("\\b(%s=(?!\\S*%s)|for %s in)", name, expansion, name);

  return has_code (text, expansion) && !has_code (text, assignment);
}

/**
 * inf_job_script_list_unsent_variables:
 * @spec: a job whose program is a job script
 * @env: the user's environment, which sbatch would pass on
 *
 * Blocks to read the script.
 *
 * Returns: (transfer full): the names from @env that the script seems to read, but will not get
 *   because of `export`, or because they describe this machine
 */
char **
inf_job_script_list_unsent_variables (const InfJobSpec *spec, char **env)
{
  g_autofree char *text = inf_script_text_read (spec->program);
  g_autoptr (GStrvBuilder) unsent = g_strv_builder_new ();

  for (; text && *env; env++)
    {
      g_autofree char *name = g_strndup (*env, strcspn (*env, "="));

      if (!*name || !strstr (text, name) || gets_variable (spec, name) || is_withheld (spec, name))
        continue;
      if (needs_variable (text, name))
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
  g_auto (Scan) scan = { .shell_scripts = names };

  scan_job (&scan, spec);
  return g_strv_builder_end (names);
}

/* Returns: whether inf_job_script_check_job() refuses the job for not being a workflow. Blocks */
gboolean
inf_job_script_needs_workflow (const InfJobSpec *spec)
{
  g_auto (Scan) scan = { 0 };

  scan_job (&scan, spec);
  return scan.sbatch.name && !spec->is_workflow;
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
  g_auto (Scan) scan = { .local_dir = local_dir };
  g_auto (InfContainerUse) use = { 0 };

  inf_container_script_scan (spec, spec->software_env, NULL, NULL, &use);
  if (use.is_used && !(spec->is_script && spec->image))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "Apptainer cannot run in this job; make the image the job's own, or "
                          "submit a script that calls Apptainer" INF_HINT
                          "use 'infinity run --image IMAGE COMMAND'");
  scan_job (&scan, spec);
  if (scan.sbatch.name && !spec->is_workflow)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "'%s' calls sbatch, which works only in a workflow" INF_HINT
                          "add --workflow",
                          scan.sbatch.file ?: get_base_name (spec->program));
  if (scan.foreign_launcher.name && scan.foreign_launcher.file)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "'%s' calls %s, which cannot run inside a job; start ranks with srun or "
                          "mpirun" INF_HINT "start further jobs with 'infinity submit'",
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
                          "only program" INF_HINT "run 'infinity submit %s'",
                          scan.directive.name, scan.directive.file, scan.directive.file);
  if (scan.launcher.name || scan.foreign_launcher.name)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "%s cannot run in this job, because Infinity starts its ranks; run the "
                          "program itself, or submit a script with #SBATCH lines" INF_HINT
                          "use 'infinity run -n RANKS PROGRAM'",
                          scan.launcher.name ?: scan.foreign_launcher.name);
  return TRUE;
}
