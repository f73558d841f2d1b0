#include "grid/runtime/step/inf-step-mpirun.h"

#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-input.h"
#include "grid/runtime/step/inf-step-slots.h"
#include "grid/runtime/step/inf-step-text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The mpirun and mpiexec of a job script, which wrap the job's real launcher. */

/* Lists of option names, without dashes and with a space on both sides of each. */
#define QUERIES " h help V version info "
#define RANK_COUNTS " n np c "
#define WITHOUT_VALUE                                                                              \
  " oversubscribe allow-run-as-root use-hwthread-cpus report-bindings display-map tag-output "     \
  "bind-to-core bind-to-socket bynode pernode nolocal q quiet v verbose l "
#define PLACEMENTS                                                                                 \
  " H host hosts hostlist hostfile machinefile machine default-hostfile f rf rankfile map-by N "   \
  "npernode pernode npersocket ppn perhost bynode nolocal app configfile "
#define BINDINGS " bind-to bind-to-core bind-to-socket "
#define WITH_TWO_VALUES " mca gmca omca pmixmca prtemca genv env "
#define HYDRA_WITH_TWO_VALUES " genv env "
#define HYDRA_WITH_ONE_VALUE                                                                       \
  " n np f hostfile machinefile machine host hosts hostlist wdir configfile genvlist envlist ppn " \
  "grr perhost launcher launcher-exec bootstrap bootstrap-exec rmk bind-to binding map-by "        \
  "membind topolib demux iface localhost nameserver usize prepend-pattern outfile-pattern "        \
  "errfile-pattern outfile errfile order-nodes gpus-per-proc g "

/* Returns whether @word is -NAME, --NAME or --NAME=VALUE for one of @names. */
static bool
is_option (const char *word, const char *names)
{
  const char *name = word + strspn (word, "-");
  int name_length = (int)strcspn (name, "=");
  char padded[32];

  if (*word != '-')
    return false;
  int length = snprintf (padded, sizeof padded, " %.*s ", name_length, name);
  if (length >= (int)sizeof padded)
    return false;
  return strstr (names, padded) != NULL;
}

static bool
has_equals_sign (const char *word)
{
  return strchr (word, '=') != NULL;
}

static bool
is_path_of_program (const char *word)
{
  struct stat info;

  if (!strchr (word, '/') || stat (word, &info) != 0)
    return false;
  return S_ISREG (info.st_mode) && (info.st_mode & S_IXUSR) != 0;
}

/* Guesses whether args[@i] is the value of an option, rather than the program. The options differ
 * between launchers, so an unknown one is assumed to have a value. */
static bool
may_be_value (char **args, size_t i)
{
  if (i == 0)
    return false;

  const char *previous = args[i - 1];
  bool is_first_value
      = *previous == '-' && !has_equals_sign (previous) && !is_option (previous, WITHOUT_VALUE);
  bool is_second_value = i >= 2 && is_option (args[i - 2], WITH_TWO_VALUES);
  if (!is_first_value && !is_second_value)
    return false;
  /* A host file is a value even if it is executable. */
  return is_option (previous, PLACEMENTS) || !is_path_of_program (args[i]);
}

/* Returns the first of @names among the options before the program, or NULL. */
static char **
find_option (char **args, const char *names)
{
  for (size_t i = 0; args[i]; i++)
    {
      bool is_program = *args[i] != '-' && !may_be_value (args, i);

      if (is_program)
        break;
      if (is_option (args[i], names))
        return &args[i];
    }
  return NULL;
}

/* Removes the options that bind ranks to cores from @args. Each job sees all cores of a host, so
 * two jobs would bind their ranks to the same ones. */
static void
remove_bindings (char **args)
{
  char **option;

  while ((option = find_option (args, BINDINGS)))
    {
      bool takes_next_word = is_option (*option, " bind-to ") && !has_equals_sign (*option);
      char **rest = takes_next_word && option[1] ? option + 2 : option + 1;
      size_t n_rest = (size_t)inf_step_count_strings (rest);

      memmove (option, rest, (n_rest + 1) * sizeof *rest);
    }
}

/* Returns how many of the words after Hydra's @option are its values. */
static int
count_hydra_values (char **option)
{
  int n_values = 0;

  if (is_option (*option, HYDRA_WITH_TWO_VALUES))
    {
      /* A variable is either "NAME VALUE" or "NAME=VALUE". */
      bool is_one_word = option[1] && has_equals_sign (option[1]);

      n_values = is_one_word ? 1 : 2;
    }
  else if (is_option (*option, HYDRA_WITH_ONE_VALUE))
    n_values = 1;
  if (n_values > 0 && has_equals_sign (*option))
    n_values--;
  return n_values;
}

/* Copies @args to @argv. Hydra has no setting for a wrapper, so this inserts infinity-tee before
 * each program. */
static void
add_hydra_args (char **argv, char **args)
{
  bool is_in_program = false;
  int n_values_left = 0;
  size_t n = 0;

  for (char **word = args; *word; word++)
    {
      if (n_values_left > 0)
        n_values_left--;
      else if (strcmp (*word, ":") == 0)
        is_in_program = false;
      else if (!is_in_program && **word == '-')
        n_values_left = count_hydra_values (word);
      else if (!is_in_program)
        {
          argv[n++] = (char *)INF_TEE_PATH;
          is_in_program = true;
        }
      argv[n++] = *word;
    }
}

/* Runs @launcher with @args and what it needs in a job. Returns the exit status. */
int
inf_step_mpirun_launch (const InfStepLaunch *launch, const char *launcher, char **args)
{
  size_t n_args = (size_t)inf_step_count_strings (args);
  /* Hydra needs the most: three more words, a wrapper for each argument at worst, and NULL. */
  char **argv = inf_step_need (calloc (3 + 2 * n_args + 1, sizeof *argv));
  const char *schizo = getenv (INF_STEP_SCHIZO_VARIABLE);
  size_t n = 0;

  if (inf_step_uses_hydra ())
    {
      /* Hydra finds its proxy through argv[0]. */
      argv[n++] = (char *)launcher;
      argv[n++] = (char *)"-localhost";
      argv[n++] = (char *)inf_step_hosts_get_first_address ();
      add_hydra_args (argv + n, args);
      return inf_step_launcher_run (launch, launcher, argv);
    }
  if (getenv ("PRTE_MCA_prte_default_hostfile"))
    inf_step_preload_mpi_fixes ();
  if (schizo)
    setenv ("OMPI_MCA_schizo", schizo, 0);
  /* With a path in argv[0], Open MPI 4 would put its own directory first in each rank's PATH, ahead
   * of the user's environment. */
  argv[n++] = (char *)"mpiexec";
  memcpy (argv + n, args, n_args * sizeof *args);
  return inf_step_launcher_run (launch, launcher, argv);
}

/* Runs @launcher for a job's own command, which uses all of its hosts. Returns the exit status. */
int
inf_step_mpirun_job (const char *launcher, char **args)
{
  static InfStepHosts hosts;
  InfStepLaunch launch;

  if (!inf_step_launch_begin (&launch))
    return inf_step_fail ("cannot create files in %s", INF_STEP_DIR);
  /* The job's host file has Open MPI's format. */
  if (inf_step_uses_hydra ())
    {
      if (!inf_step_hosts_read (&hosts) || !inf_step_hosts_select (&hosts, NULL, false, launch.dir))
        return inf_step_fail ("cannot create files in %s", INF_STEP_DIR);
    }
  return inf_step_mpirun_launch (&launch, launcher, args);
}

/* Returns the number of ranks if the arguments leave their placement open, otherwise 0. */
static unsigned
find_rank_count (char **args)
{
  char **count = find_option (args, RANK_COUNTS);

  for (char **word = args; *word; word++)
    if (strcmp (*word, ":") == 0)
      return 0;
  if (!count || !count[1] || find_option (args, PLACEMENTS))
    return 0;
  return (unsigned)strtoul (count[1], NULL, 10);
}

/* Takes @n_ranks free slots, and writes a host file that has only the free ones. Every launcher
 * starts at the first host, so calls that run side by side would otherwise share its slots. */
static bool
select_free_slots (const InfStepLaunch *launch, unsigned n_ranks)
{
  static InfStepHosts hosts;
  unsigned n_free[INF_STEP_MAX_HOSTS];
  unsigned n_all_free = 0;
  unsigned n_job_ranks = 0;
  int fd = inf_step_slots_open (INF_STEP_SLOTS_MPIRUN);

  if (fd < 0 || !inf_step_hosts_read (&hosts))
    return false;
  for (unsigned i = 0; i < hosts.n; i++)
    n_job_ranks += hosts.items[i].n_ranks;
  for (unsigned i = 0; i < hosts.n; i++)
    {
      unsigned n_slots = inf_step_hosts_count_slots (&hosts.items[i], n_ranks > n_job_ranks);

      n_free[i] = inf_step_slots_count_free (fd, i, n_slots);
      n_all_free += n_free[i];
    }

  /* If the ranks don't fit, the launcher keeps the whole host file and decides what happens. */
  if (n_ranks > n_all_free)
    {
      inf_step_slots_commit (fd);
      return true;
    }

  unsigned n_left = n_ranks;
  for (unsigned i = 0; i < hosts.n; i++)
    {
      unsigned n_taken = n_left < n_free[i] ? n_left : n_free[i];

      inf_step_slots_take (fd, i, n_taken);
      n_left -= n_taken;
    }
  inf_step_slots_commit (fd);

  bool may_spawn = n_ranks < n_all_free;
  return inf_step_hosts_select (&hosts, n_free, may_spawn, launch->dir);
}

/* Numbers the launch, chooses its slots, and provides its standard input.
 * @n_ranks: from find_rank_count(); with 0, the launcher places the ranks */
static bool
prepare_launch (InfStepLaunch *launch, char **args, unsigned n_ranks)
{
  if (!inf_step_launch_begin (launch))
    return false;
  if (n_ranks > 0 && !select_free_slots (launch, n_ranks))
    return false;
  /* With --stdin, the user wants the launcher to forward the input. */
  if (find_option (args, " stdin "))
    return true;
  return inf_step_input_serve (false);
}

/* Runs a job script's mpirun. @args: (array zero-terminated=1): the words that follow argv[0] */
int
inf_step_mpirun (char **args)
{
  const char *launcher = getenv (INF_STEP_LAUNCHER_VARIABLE);
  unsigned n_ranks = find_rank_count (args);
  InfStepLaunch launch;

  errno = 0;
  if (!launcher)
    {
      inf_step_fail ("the job has no MPI; install openmpi-bin on the submitting node");
      return INF_STEP_EXIT_NOT_FOUND;
    }
  remove_bindings (args);
  if (!args[0] || is_option (args[0], QUERIES))
    {
      char **argv = args - 1;

      argv[0] = (char *)"mpiexec";
      execv (launcher, argv);
      return inf_step_fail ("cannot run '%s'", launcher);
    }
  if (!prepare_launch (&launch, args, n_ranks))
    return inf_step_fail ("cannot prepare the launch");
  return inf_step_mpirun_launch (&launch, launcher, args);
}
