#include "grid/runtime/step/inf-step-mpirun.h"

#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-input.h"
#include "grid/runtime/step/inf-step-slots.h"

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

static bool
is_option (const char *word, const char *names)
{
  char name[32];

  return *word == '-'
         && snprintf (name, sizeof name, " %.*s ", (int)strcspn (word + strspn (word, "-"), "="),
                      word + strspn (word, "-"))
                < (int)sizeof name
         && strstr (names, name);
}

/* Returns whether @word follows an option, or the name of a parameter, and is no program here. */
static bool
may_be_value (char **args, char **word)
{
  bool follows_option = (word - args > 0 && *word[-1] == '-' && !strchr (word[-1], '=')
                         && !is_option (word[-1], WITHOUT_VALUE))
                        || (word - args > 1 && is_option (word[-2], WITH_TWO_VALUES));
  struct stat info;

  return follows_option
         && !(strchr (*word, '/') && stat (*word, &info) == 0 && S_ISREG (info.st_mode)
              && (info.st_mode & S_IXUSR) && !is_option (word[-1], PLACEMENTS));
}

/* Returns the first of @names among the options before the program, or NULL. */
static char **
find_option (char **args, const char *names)
{
  for (char **word = args; *word && (**word == '-' || may_be_value (args, word)); word++)
    if (is_option (*word, names))
      return word;
  return NULL;
}

/* Each job sees all cores of a host, so two jobs would bind their ranks to the same ones. */
static void
remove_bindings (char **args)
{
  for (char **word; (word = find_option (args, BINDINGS));)
    {
      int n_words = is_option (*word, " bind-to ") && !strchr (*word, '=') && word[1] ? 2 : 1;

      while ((*word = word[n_words]))
        word++;
    }
}

/* Hydra has no setting for a wrapper, so this inserts infinity-tee before each program. */
static void
add_hydra_args (char **argv, char **args)
{
  bool is_in_program = false;

  for (int n_values = 0; *args; *argv++ = *args++)
    if (n_values > 0)
      n_values--;
    else if (strcmp (*args, ":") == 0)
      is_in_program = false;
    else if (is_in_program)
      continue;
    else if (is_option (*args, HYDRA_WITH_TWO_VALUES))
      n_values = (args[1] && strchr (args[1], '=') ? 1 : 2) - (strchr (*args, '=') != NULL);
    else if (**args == '-')
      n_values = is_option (*args, HYDRA_WITH_ONE_VALUE) && !strchr (*args, '=');
    else
      {
        *argv++ = (char *)INF_TEE_PATH;
        is_in_program = true;
      }
}

/* Runs @launcher with @args and what it needs in a job. Returns the exit status. */
int
inf_step_mpirun_launch (const InfStepLaunch *launch, const char *launcher, char **args)
{
  size_t n_args = (size_t)inf_step_count_strings (args), n = 0;
  char **argv = inf_step_need (calloc (2 * n_args + 4, sizeof *argv));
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
  if (getenv (INF_STEP_SCHIZO_VARIABLE))
    setenv ("OMPI_MCA_schizo", getenv (INF_STEP_SCHIZO_VARIABLE), 0);
  /* With a path in argv[0], Open MPI 4 would put its own directory first in each rank's PATH, ahead
   * of the user's environment. */
  argv[n++] = (char *)"mpiexec";
  memcpy (argv + n, args, n_args * sizeof *args);
  return inf_step_launcher_run (launch, launcher, argv);
}

/* Likewise for a job's own command, which uses all of its hosts. */
int
inf_step_mpirun_job (const char *launcher, char **args)
{
  static InfStepHosts hosts;
  InfStepLaunch launch;

  if (!inf_step_launch_begin (&launch)
      || (inf_step_uses_hydra ()
          && !(inf_step_hosts_read (&hosts)
               && inf_step_hosts_select (&hosts, NULL, false, launch.dir))))
    return inf_step_fail ("cannot create files in %s", INF_STEP_DIR);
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
  return count && count[1] && !find_option (args, PLACEMENTS)
             ? (unsigned)strtoul (count[1], NULL, 10)
             : 0;
}

/* Every launcher starts at the first host. Offering each only the free slots spreads the calls that
 * run side by side. */
static bool
select_free_slots (const InfStepLaunch *launch, unsigned n_ranks)
{
  static InfStepHosts hosts;
  unsigned n_free[INF_STEP_MAX_HOSTS], n_all_free = 0, n_left = n_ranks, n_job_ranks = 0;
  int fd = inf_step_slots_open (INF_STEP_SLOTS_MPIRUN);

  if (fd < 0 || !inf_step_hosts_read (&hosts))
    return false;
  for (unsigned i = 0; i < hosts.n; i++)
    n_job_ranks += hosts.items[i].n_ranks;
  for (unsigned i = 0; i < hosts.n; i++)
    n_all_free += n_free[i] = inf_step_slots_count_free (
        fd, i, inf_step_hosts_count_slots (&hosts.items[i], n_ranks > n_job_ranks));
  for (unsigned i = 0; n_ranks <= n_all_free && i < hosts.n; i++)
    {
      unsigned n_taken = n_left < n_free[i] ? n_left : n_free[i];

      inf_step_slots_take (fd, i, n_taken);
      n_left -= n_taken;
    }
  inf_step_slots_commit (fd);
  return n_ranks > n_all_free
         || inf_step_hosts_select (&hosts, n_free, n_ranks < n_all_free, launch->dir);
}

/* @args: (array zero-terminated=1): the arguments, without argv[0] */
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
      args[-1] = (char *)"mpiexec";
      execv (launcher, args - 1);
      return inf_step_fail ("cannot run '%s'", launcher);
    }
  if (!inf_step_launch_begin (&launch) || (n_ranks > 0 && !select_free_slots (&launch, n_ranks))
      || (!find_option (args, " stdin ") && !inf_step_input_serve (false)))
    return inf_step_fail ("cannot prepare the launch");
  return inf_step_mpirun_launch (&launch, launcher, args);
}
