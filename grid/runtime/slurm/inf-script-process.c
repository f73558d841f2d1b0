#include "grid/runtime/slurm/inf-script-process.h"

#include "grid/runtime/mpi/inf-step-exec.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-text.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Turns this process into a job script or a workflow's step, with the variables that Slurm would
 * give it. */

#define DEFAULT_PATH "/usr/bin:/bin"
/* The interpreter, its option, "-c" and a command. */
#define MAX_INTERPRETER_WORDS 4

/* The program that runs a script, from its "#!" line. */
typedef struct
{
  char *path;
  char *option; /* NULL if there is none */
} Interpreter;

static InfStepHosts hosts;

static void
set_slurm_variables (void)
{
  unsigned ranks[INF_STEP_MAX_HOSTS] = { 0 };
  unsigned cpus[INF_STEP_MAX_HOSTS] = { 0 };

  for (unsigned i = 0; i < hosts.n; i++)
    {
      ranks[i] = inf_step_hosts_count_slots (&hosts.items[i], false);
      cpus[i] = hosts.items[i].n_cpus;
    }
  inf_step_set_number ("SLURM_NNODES", hosts.n);
  inf_step_set_number ("SLURM_JOB_NUM_NODES", hosts.n);
  inf_step_set_number ("SLURM_CPUS_ON_NODE", cpus[0]);
  inf_step_set_cpu_count (getenv ("SLURM_CPUS_ON_NODE"));
  setenv ("SLURM_JOB_NODELIST", inf_step_hosts_format_names (&hosts, cpus), 1);
  setenv ("SLURM_NODELIST", inf_step_hosts_format_names (&hosts, cpus), 1);
  setenv ("SLURM_TASKS_PER_NODE", inf_step_hosts_format_counts (&hosts, ranks), 1);
  setenv ("SLURM_JOB_CPUS_PER_NODE", inf_step_hosts_format_counts (&hosts, cpus), 1);
  inf_step_set_number ("SLURM_JOB_UID", getuid ());
  inf_step_set_number ("SLURM_JOB_GID", getgid ());
  setenv ("SLURM_GTIDS", "0", 1);
  inf_srun_rank_set_place (0, 0, 0, hosts.items[0].name);
}

static void
set_open_mpi_variables (void)
{
  const char *components = getenv ("OMPI_MCA_schizo");

  /* If SLURM_NODELIST is set, an Open MPI 4 program without a launcher needs the Slurm component,
   * which this parameter excludes. Infinity's mpirun restores the parameter. */
  if (components)
    setenv (INF_STEP_SCHIZO_VARIABLE, components, 1);
  unsetenv ("OMPI_MCA_schizo");
  setenv ("OMPI_MCA_ess_singleton_isolated", "1", 0);
  /* This makes Open MPI 5's mpirun run Infinity's, even if the script calls it by its path. */
  if (getenv ("PRTE_MCA_prte_default_hostfile"))
    setenv ("OMPI_PRTERUN", INF_STEP_COMMAND_DIR "/mpirun", 1);
}

/* Stores the path of the real launcher, if only its name is known. */
static void
find_launcher (const char *search_path)
{
  const char *launcher = getenv (INF_STEP_LAUNCHER_VARIABLE);
  const char *dir = search_path;

  if (!launcher || *launcher == '/')
    return;
  while (*dir)
    {
      int length = (int)strcspn (dir, ":");
      char path[PATH_MAX];

      snprintf (path, sizeof path, "%.*s/%s", length, dir, launcher);
      if (access (path, X_OK) == 0)
        {
          setenv (INF_STEP_LAUNCHER_VARIABLE, path, 1);
          return;
        }
      dir += length;
      if (*dir == ':')
        dir++;
    }
}

/* Puts Infinity's commands first in PATH, where they hide the real launcher. */
static bool
add_commands (void)
{
  const char *search_path = getenv ("PATH");
  char *entry;

  if (!search_path)
    search_path = DEFAULT_PATH;
  find_launcher (search_path);
  if (inf_step_has_prefix (search_path, INF_STEP_COMMAND_DIR ":"))
    return true;
  if (asprintf (&entry, "PATH=" INF_STEP_COMMAND_DIR ":%s", search_path) < 0)
    return false;
  return putenv (entry) == 0;
}

/* Sets the variables that describe the hosts, and makes srun and the other commands available. */
bool
inf_script_process_set_variables (void)
{
  if (!inf_step_hosts_read (&hosts) || !add_commands ())
    return false;
  set_slurm_variables ();
  set_open_mpi_variables ();
  return true;
}

/* Returns whether @line sets OMP_NUM_THREADS without using its old value. */
static bool
is_thread_assignment (const char *line)
{
  const char *assignment = strstr (line, "OMP_NUM_THREADS=");
  bool is_comment = line[strspn (line, " \t")] == '#';

  if (!assignment || is_comment)
    return false;
  return strstr (assignment + 1, "OMP_NUM_THREADS") == NULL;
}

static bool
assigns_threads (const char *script)
{
  FILE *file = fopen (script, "re");
  bool is_found = false;
  char line[4096];

  if (!file)
    return false;
  while (!is_found && fgets (line, sizeof line, file))
    is_found = is_thread_assignment (line);
  fclose (file);
  return is_found;
}

/* Lets the programs that @script starts itself use all slots of this host. Ranks that inherit this
 * value go back to their own number of threads. */
static void
set_script_threads (const char *script)
{
  const char *rank_threads = getenv (INF_STEP_THREADS_VARIABLE);
  unsigned n_cpus = hosts.items[0].n_cpus;
  char threads[16];

  if (!rank_threads || (unsigned)atoi (rank_threads) == n_cpus)
    return;
  /* If the script assigns the same number, its ranks must keep that. A trailing space, which OpenMP
   * allows, makes the default differ from any such assignment. */
  snprintf (threads, sizeof threads, "%u%s", n_cpus, assigns_threads (script) ? " " : "");
  setenv ("OMP_NUM_THREADS", threads, 1);
  setenv (INF_STEP_SCRIPT_THREADS_VARIABLE, threads, 1);
}

/* Returns whether OMP_NUM_THREADS is the user's choice, and not a default of Infinity. */
static bool
has_chosen_threads (void)
{
  const char *threads = getenv ("OMP_NUM_THREADS");
  const char *initial = getenv (INF_STEP_SCRIPT_THREADS_VARIABLE);

  if (!initial)
    initial = getenv (INF_STEP_THREADS_VARIABLE);
  if (!threads)
    return false;
  return !initial || strcmp (threads, initial) != 0;
}

/* Sets all variables of the script at @path.
 *
 * @cpus_per_rank: of a workflow's step; 0 for the job's own script */
bool
inf_script_process_prepare (const char *path, unsigned cpus_per_rank)
{
  bool is_step = cpus_per_rank > 0;

  if (!inf_script_process_set_variables ()
      || !inf_step_hosts_select (&hosts, NULL, false, inf_step_get_path (".")))
    return false;
  if (is_step && has_chosen_threads ())
    {
      unsetenv (INF_STEP_THREADS_VARIABLE);
      return true;
    }
  if (is_step)
    {
      inf_step_set_number ("OMP_NUM_THREADS", cpus_per_rank);
      inf_step_set_number (INF_STEP_THREADS_VARIABLE, cpus_per_rank);
      inf_step_set_number (INF_STEP_SCRIPT_THREADS_VARIABLE, cpus_per_rank);
    }
  set_script_threads (path);
  return true;
}

/* Changes to the folder of the job script's --chdir. Returns false after printing an error. */
bool
inf_script_process_enter_dir (void)
{
  const char *dir = getenv (INF_STEP_CHDIR_VARIABLE);

  if (!dir)
    return true;
  if (chdir (dir) != 0)
    {
      inf_step_fail ("cannot change to '%s'", dir);
      return false;
    }
  setenv ("PWD", dir, 1);
  return true;
}

static void
reset_process (void)
{
  sigset_t none;

  /* Scripts end their background steps with "kill 0", which must not reach their parent. */
  setpgid (0, 0);
  sigemptyset (&none);
  sigprocmask (SIG_SETMASK, &none, NULL);
  signal (SIGPIPE, SIG_DFL);
}

/* Returns false if @path cannot be opened. */
static bool
read_first_line (const char *path, char *line, int size_bytes)
{
  FILE *file = fopen (path, "re");

  if (!file)
    return false;
  if (!fgets (line, size_bytes, file))
    *line = '\0';
  fclose (file);
  return true;
}

/* The result points into @line, which is changed. */
static Interpreter
parse_interpreter (char *line)
{
  Interpreter interpreter = { .path = (char *)"/bin/bash" };

  if (!inf_step_has_prefix (line, "#!"))
    return interpreter;
  char *end = line + strlen (line);
  while (end[-1] == ' ' || end[-1] == '\t' || end[-1] == '\n')
    end--;
  *end = '\0';

  char *rest = line + strlen ("#!");
  rest += strspn (rest, " \t");
  interpreter.path = strsep (&rest, " \t");
  if (rest)
    interpreter.option = rest + strspn (rest, " \t");
  return interpreter;
}

static bool
is_login_shell (const Interpreter *interpreter)
{
  if (!interpreter->option || !strstr (interpreter->path, "sh"))
    return false;
  return strcmp (interpreter->option, "-l") == 0 || strcmp (interpreter->option, "--login") == 0;
}

/* Returns whether the job has shell functions, such as `conda`, that this shell would not load.
 * Only bash finds them through BASH_ENV. */
static bool
misses_functions (const Interpreter *interpreter)
{
  const char *name = strrchr (interpreter->path, '/');

  if (!name)
    return false;
  bool is_other_shell
      = strcmp (name, "/sh") == 0 || strcmp (name, "/dash") == 0 || strcmp (name, "/zsh") == 0;
  return is_other_shell && access (INF_STEP_FUNCTIONS_FILE, F_OK) == 0;
}

/**
 * inf_script_process_exec:
 * @args: (array zero-terminated=1): the arguments after @path
 * @may_be_program: whether @path may also be a binary, or a name in PATH
 *
 * Calls the interpreter itself, because a job script needs no execute permission or "#!" line.
 *
 * Returns: an exit status, if @path cannot be run
 */
int
inf_script_process_exec (char *path, char **args, bool may_be_program)
{
  size_t n_args = (size_t)inf_step_count_strings (args);
  char **argv = inf_step_need (calloc (MAX_INTERPRETER_WORDS + 1 + n_args + 1, sizeof *argv));
  size_t n_words = 0;
  char line[256] = "";

  reset_process ();
  bool is_name = may_be_program && !strchr (path, '/');
  bool is_readable = !is_name && read_first_line (path, line, sizeof line);
  bool is_program = may_be_program && (!is_readable || inf_step_has_prefix (line, "\177ELF"));
  if (!is_program)
    {
      Interpreter interpreter = parse_interpreter (line);

      argv[n_words++] = interpreter.path;
      /* Clusters provide "module" in login shells. Here, their profile would only reset PATH. */
      if (interpreter.option && !is_login_shell (&interpreter))
        argv[n_words++] = interpreter.option;
      if (misses_functions (&interpreter))
        {
          argv[n_words++] = (char *)"-c";
          argv[n_words++] = (char *)". " INF_STEP_FUNCTIONS_FILE "; . \"$0\"";
        }
    }
  argv[n_words++] = path;
  memcpy (argv + n_words, args, n_args * sizeof *args);

  if (is_program)
    inf_step_exec (argv);
  else
    execv (argv[0], argv);
  inf_step_fail ("cannot run '%s'", argv[0]);
  return INF_STEP_EXIT_NOT_FOUND;
}
