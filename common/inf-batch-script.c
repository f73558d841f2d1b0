#include "common/inf-batch-script.h"

#include "common/inf-error.h"
#include "common/inf-job-folder.h"
#include "common/inf-shell-lexer.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Recognizes jobs that were written for a batch system. Infinity runs a job's program directly
 * as the ranks, so batch directives would be ignored, and a call to mpirun would fail while the
 * script continues. Calls that are not detected here fail the job at run time
 * (grid/mpi/infinity-tee.c). */

#define MAX_SCRIPT_BYTES (1 << 20)
#define MAX_SCRIPTS 32
#define MAX_LEFT_OUT_BYTES 1000

const char *const inf_mpi_launchers[]
    = { "mpirun", "mpiexec", "srun", "sbatch", "salloc", "ibrun", "aprun", NULL };

static const char *const shells[]
    = { "sh", "bash", "dash", "ksh", "zsh", "csh", "tcsh", "source", ".", NULL };
/* Words that can come before the name of a command. */
static const char *const prefixes[]
    = { "if",   "then", "elif", "else",  "while", "until",   "do",     "!",       "{",       "exec",
        "eval", "env",  "time", "nohup", "nice",  "timeout", "stdbuf", "taskset", "numactl", NULL };

/* Launchers grouped by option syntax: the same letter can mean something else to each launcher. */
typedef enum
{
  DIALECT_MPIRUN, /* mpirun, mpiexec and ibrun */
  DIALECT_SLURM,
  DIALECT_APRUN,
  N_DIALECTS,
} Dialect;

static const struct
{
  const char *ours; /* `infinity run` option; NULL if none, "" if unneeded */
  guint n_values;
  const char *names[N_DIALECTS];
} options[] = {
  { "--name", 1, { "", "J job-name", "" } },
  { "-N", 1, { "", "N nodes", "" } },
  { "-n", 1, { "n np c", "n ntasks", "n pes" } },
  { "--slots", 1, { "N npernode ppn", "ntasks-per-node", "N pes-per-node" } },
  { "--time", 1, { "", "t time", "" } },
  { "--mem", 1, { "", "mem", "" } },
  { "--host", 1, { "H host", "w nodelist", "" } },
  { "--hostfile", 1, { "hostfile machinefile f", "", "" } },
  { "--exclude", 1, { "", "x exclude", "" } },
  { "-x", 1, { "x", "", "e" } },
  { "--mca", 2, { "mca gmca", "", "" } },
  { "",
    0,
    { "allow-run-as-root nooversubscribe q quiet v verbose",
      "parsable Q quiet u unbuffered v verbose W wait", "q" } },
  { "", 1, { "prefix", "mpi p partition A account q qos", "" } },
  { NULL,
    0,
    { "oversubscribe use-hwthread-cpus report-bindings display-map tag-output timestamp-output "
      "bynode byslot pernode nolocal",
      "exclusive l label O overcommit overlap pty requeue", "B ss" } },
  { NULL,
    1,
    { "map-by rank-by bind-to wdir wd timeout stdin output-filename rankfile npersocket "
      "cpus-per-proc o",
      "a array c cpus-per-task mem-per-cpu gres G gpus d dependency o output e error i input m "
      "distribution cpu-bind D chdir export C constraint mail-type mail-user wrap",
      "d cc j S m t L" } },
};

typedef struct
{
  const GPtrArray *inputs; /* the job's InfJobInput */
  const char *working_dir;
  const char *local_dir;
  const char *file; /* script being scanned; NULL for the command line */
  guint n_scripts;

  char *settings[G_N_ELEMENTS (options)]; /* translated options, shell-quoted */
  char *directive;                        /* prefix of the first directive, such as "#SBATCH" */
  char *directive_file;
  char *launcher; /* the first launcher that is called */
  char *launcher_file;
  char *command;      /* the command that the launcher runs */
  gboolean runs_once; /* the launcher (sbatch, salloc) starts no ranks */
  gboolean in_sbatch; /* sbatch was called; its options override #SBATCH */
  GString *left_out;  /* options that `infinity run` has no equivalent for */
  char *unknown;      /* unknown option, which may or may not take a value */
} Scan;

static void scan_command (const InfShellWord *words, guint n_words, gpointer user_data);
static void scan_comment (const char *line, gpointer user_data);
static void scan_input (Scan *scan, const char *name);

static const InfShellFuncs scan_funcs = { scan_command, scan_comment };

static void
scan_clear (Scan *scan)
{
  for (guint i = 0; i < G_N_ELEMENTS (options); i++)
    g_free (scan->settings[i]);
  g_free (scan->directive);
  g_free (scan->directive_file);
  g_free (scan->launcher);
  g_free (scan->launcher_file);
  g_free (scan->command);
  g_string_free (scan->left_out, TRUE);
  g_free (scan->unknown);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Scan, scan_clear)

static const char *
get_base_name (const char *path)
{
  return strrchr (path, '/') ? strrchr (path, '/') + 1 : path;
}

/* Returns: the index in options[], or -1 */
static int
find_option (const char *name, Dialect dialect)
{
  for (guint i = 0; i < G_N_ELEMENTS (options); i++)
    {
      g_auto (GStrv) names = g_strsplit (options[i].names[dialect], " ", -1);
      if (g_strv_contains ((const char *const *)names, name))
        return (int)i;
    }
  return -1;
}

static void
set_option (Scan *scan, int index, const char *value, const char *second)
{
  const char *ours = options[index].ours;
  g_autofree char *old = scan->settings[index];
  gboolean repeats = old && (options[index].n_values == 2 || g_str_equal (ours, "-x"));

  /* Ignore values such as $SLURM_NTASKS. They only repeat the directives, and Infinity does not
   * set these variables. */
  if (strstr (value, "SLURM_") || strstr (value, "PBS_"))
    g_steal_pointer (&old);
  else
    scan->settings[index] = g_strconcat (repeats ? old : "", " ", ours, " ", value,
                                         second ? " " : NULL, second, NULL);
}

/* @value: (nullable): the option's value
 *
 * Adds an option to the list of those that `infinity run` has no equivalent for. */
static void
leave_out (Scan *scan, const char *option, const char *value)
{
  GString *list = scan->left_out;

  if (list->len < MAX_LEFT_OUT_BYTES)
    g_string_append_printf (list, "%s%s%s%s", list->len > 0 ? ", " : "", option, value ? " " : "",
                            value ? value : "");
  else if (!g_str_has_suffix (list->str, " and more"))
    g_string_append (list, " and more");
}

/* Returns: how many of @words are options and their values */
static guint
read_options (Scan *scan, const InfShellWord *words, guint n_words, Dialect dialect,
              gboolean is_directive)
{
  guint i = 0;

  while (i < n_words && words[i].source[0] == '-')
    {
      const char *word = words[i++].source, *start = word + strspn (word, "-");

      if (!*start)
        break;
      /* The value may be attached to the option, as in -n4 or -Jname. */
      gboolean is_attached = start == word + 1 && start[1]
                             && (dialect == DIALECT_SLURM || g_ascii_isdigit (start[1]));
      g_autofree char *name = g_strndup (start, is_attached ? 1 : strcspn (start, "="));
      const char *value = is_attached           ? start + 1
                          : strchr (start, '=') ? strchr (start, '=') + 1
                                                : NULL;
      int index = find_option (name, dialect);
      const char *ours = index >= 0 ? options[index].ours : NULL;
      gboolean takes_next
          = !value && i < n_words
            && (index >= 0 ? options[index].n_values > 0 : words[i].source[0] != '-');

      if (takes_next && index < 0 && !is_directive)
        {
          if (!scan->unknown)
            scan->unknown = g_strdup (word);
          return n_words;
        }
      if (takes_next)
        value = words[i++].source;
      const char *second
          = ours && options[index].n_values == 2 && i < n_words ? words[i++].source : NULL;
      if (!ours)
        leave_out (scan, word, takes_next ? value : NULL);
      else if (*ours && value && !(is_directive && scan->in_sbatch && scan->settings[index]))
        set_option (scan, index, value, second);
    }
  return i;
}

static void
read_directive (const InfShellWord *words, guint n_words, gpointer user_data)
{
  read_options (user_data, words, n_words, DIALECT_SLURM, TRUE);
}

static void
ignore_comment (const char *line, gpointer user_data)
{
}

static void
scan_comment (const char *line, gpointer user_data)
{
  static const InfShellFuncs funcs = { read_directive, ignore_comment };
  Scan *scan = user_data;

  if (!scan->file || !g_regex_match_simple ("^#(SBATCH|PBS|BSUB)\\s+-", line, G_REGEX_RAW, 0))
    return;
  if (!scan->directive)
    {
      scan->directive = g_strndup (line, strcspn (line, " \t"));
      scan->directive_file = g_strdup (scan->file);
    }
  if (scan->launcher)
    return;
  if (g_str_has_prefix (line, "#SBATCH"))
    inf_shell_lex (line + strlen ("#SBATCH"), &funcs, scan);
  else
    leave_out (scan, line, NULL);
}

static gboolean
is_launcher (const char *path)
{
  /* Also accept suffixed names such as "mpirun.openmpi". */
  g_auto (GStrv) parts = g_strsplit (get_base_name (path), ".", 2);

  return parts[0] && g_strv_contains (inf_mpi_launchers, parts[0])
         && (!parts[1]
             || g_strv_contains ((const char *[]){ "openmpi", "mpich", "hydra", NULL }, parts[1]));
}

static void
read_launch (Scan *scan, const InfShellWord *words, guint n_words)
{
  static const char *const queries[] = { "--version", "-version", "-V", "--help", "-h", NULL };
  const char *name = get_base_name (words[0].text);

  if (scan->launcher || (n_words > 1 && g_strv_contains (queries, words[1].text)))
    return;
  /* Ignore "mpirun $0". A script that relaunches itself this way skips the call when it already
   * runs as a rank. */
  for (guint i = 1; i < n_words; i++)
    if (g_str_equal (words[i].text, "$0") || g_str_equal (words[i].text, "${0}"))
      return;

  gboolean is_sbatch = g_str_equal (name, "sbatch"), is_salloc = g_str_equal (name, "salloc");
  Dialect dialect = is_sbatch || is_salloc || g_str_equal (name, "srun") ? DIALECT_SLURM
                    : g_str_equal (name, "aprun")                        ? DIALECT_APRUN
                                                                         : DIALECT_MPIRUN;
  guint first = 1 + read_options (scan, words + 1, n_words - 1, dialect, FALSE);

  /* sbatch and salloc start no ranks, but the script or command that they run may. */
  scan->in_sbatch |= is_sbatch;
  if (first < n_words && is_sbatch)
    scan_input (scan, words[first].text);
  else if (first < n_words && is_salloc && scan->n_scripts++ < MAX_SCRIPTS)
    scan_command (words + first, n_words - first, scan);
  if (scan->launcher)
    return;

  GString *command = g_string_new (NULL);
  scan->runs_once = is_sbatch || is_salloc;
  for (guint i = first; i < n_words; i++)
    g_string_append_printf (command, " %s%s",
                            is_sbatch && i == first && !strpbrk (words[i].text, "/$<>") ? "./" : "",
                            words[i].source);
  if (command->len == 0)
    g_string_append (command, " PROGRAM");
  scan->command = g_string_free (command, FALSE);
  scan->launcher = g_strdup (name);
  scan->launcher_file = g_strdup (scan->file);
}

/* Returns: (transfer full) (nullable): the first MAX_SCRIPT_BYTES of a regular file */
static char *
read_start (const char *path)
{
  int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  struct stat info;
  char *text = NULL;

  if (fd < 0)
    return NULL;
  if (fstat (fd, &info) == 0 && S_ISREG (info.st_mode))
    {
      gsize size_bytes = (gsize)MIN (info.st_size, MAX_SCRIPT_BYTES);

      text = g_malloc0 (size_bytes + 1);
      if (read (fd, text, size_bytes) < 0)
        *text = '\0';
    }
  close (fd);
  return text;
}

static void
scan_file (Scan *scan, const char *path)
{
  g_autofree char *text = scan->n_scripts++ < MAX_SCRIPTS ? read_start (path) : NULL;
  const char *outer = scan->file;

  if (!text)
    return;
  scan->file = get_base_name (path);
  if (!g_str_has_prefix (text, "#!")
      || g_regex_match_simple ("\\A#!.*[/ ](ba|da|k|z|t?c)?sh\\s", text, G_REGEX_RAW, 0))
    inf_shell_lex (text, &scan_funcs, scan);
  else
    {
      /* In a script that is not a shell script, scan only the comments before the first
       * statement. */
      g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
      for (char **line = lines; *line && (**line == '#' || !**line); line++)
        scan_comment (*line, scan);
    }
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
    scan_input (scan, words[i].text);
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

static void
scan_command (const InfShellWord *words, guint n_words, gpointer user_data)
{
  Scan *scan = user_data;
  guint i = find_name (words, n_words);

  if (i == n_words)
    return;
  if (is_launcher (words[i].text))
    read_launch (scan, words + i, n_words - i);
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
  if (g_path_is_absolute (program) && !scan->launcher)
    scan_file (scan, program);
}

static char *
explain (const Scan *scan)
{
  GString *text = g_string_new (NULL);

  if (scan->launcher && scan->launcher_file)
    g_string_printf (text, "'%s' calls %s, which", scan->launcher_file, scan->launcher);
  else if (scan->launcher)
    g_string_assign (text, scan->launcher);
  if (scan->launcher)
    g_string_append (text, " cannot run inside a job: Infinity starts the ranks itself.");
  if (scan->directive)
    g_string_append_printf (text, "%s'%s' has %s lines, which Infinity does not read.",
                            scan->launcher ? " " : "", scan->directive_file, scan->directive);
  if (scan->left_out->len > 0)
    g_string_append_printf (text, " These options have no direct equivalent and are left out: %s.",
                            scan->left_out->str);
  if (scan->unknown)
    {
      g_string_append_printf (text,
                              " The option %s is unknown, so there is no equivalent command to "
                              "suggest. See 'infinity run --help' for how to start the program.",
                              scan->unknown);
      return g_string_free (text, FALSE);
    }
  if (scan->launcher_file)
    g_string_append (text,
                     " Run the script's other commands yourself, and replace that call with:");
  else
    g_string_append (text, scan->launcher ? " Use this command instead:"
                                          : " Remove the lines, and use this command:");
  g_string_append (text, " infinity run");
  for (guint i = 0; i < G_N_ELEMENTS (options); i++)
    {
      /* Leave out the node and rank counts unless a launcher starts ranks. Without one, Slurm
       * runs the script once, however many tasks it asks for. */
      gboolean is_count = g_strv_contains ((const char *[]){ "-N", "-n", "--slots", NULL },
                                           options[i].ours ? options[i].ours : "");
      if (scan->settings[i] && ((scan->launcher && !scan->runs_once) || !is_count))
        g_string_append (text, scan->settings[i]);
    }
  /* A batch script expects the directory that it was submitted from. */
  if (scan->launcher_file || scan->directive)
    g_string_append (text, " --input . --to .");
  if (scan->launcher)
    g_string_append (text, scan->command);
  else
    g_string_append_printf (text, " ./%s", scan->directive_file);
  return g_string_free (text, FALSE);
}

/**
 * inf_batch_script_check_job:
 * @local_dir: (nullable): where to find a script that the arguments name but the inputs do not
 *   include
 * @error: %INF_ERROR_INVALID, with the equivalent `infinity run` command
 *
 * Reads the job's programs and the scripts that they run, so it blocks. Unreadable files pass the
 * check.
 *
 * Returns: whether the job has no batch directives and calls no MPI launcher
 */
gboolean
inf_batch_script_check_job (const InfJobSpec *spec, const char *local_dir, GError **error)
{
  g_auto (Scan) scan = { .local_dir = local_dir,
                         .working_dir = inf_job_spec_get_working_dir (spec),
                         .inputs = spec->inputs,
                         .left_out = g_string_new (NULL) };

  for (guint i = 0; i <= spec->commands->len; i++)
    scan_program (&scan, inf_job_spec_get_program (spec, i), inf_job_spec_get_args (spec, i));
  if (!scan.launcher && !scan.directive)
    return TRUE;

  g_autofree char *text = explain (&scan);
  g_autofree char *valid = g_utf8_make_valid (text, -1);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, valid);
  return FALSE;
}
