#include "grid/runtime/slurm/inf-srun.h"

#include "grid/runtime/slurm/inf-rank-placement.h"
#include "grid/runtime/slurm/inf-script-runner.h"
#include "grid/runtime/slurm/inf-srun-output.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/slurm/inf-step-gpus.h"
#include "grid/runtime/slurm/inf-step-request.h"
#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-input.h"
#include "grid/runtime/step/inf-step-mpirun.h"
#include "grid/runtime/step/inf-step-ranks.h"
#include "grid/runtime/step/inf-step-slots.h"
#include "grid/runtime/step/inf-step-text.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

/* The srun of a job script. It places the ranks on free slots. A single rank then starts through
 * the remote shell, and several start through the job's MPI launcher. */

#define RETRY_US 20000
#define WAIT_NOTICE_US 10000000

/* The positions in the command that starts a rank. */
enum
{
  STARTER_WORD, /* two words that differ between one rank and several */
  SECOND_STARTER_WORD,
  STEP_PROGRAM_WORD,
  STEP_MODE_WORD,
  FIRST_RANK_WORD, /* followed by the other values of InfSrunRankArgument */
};

static InfStepHosts hosts;
/* The host of a single rank while that runs, and otherwise NULL. */
static const InfStepHost *volatile single_rank_host;

/* Has the host of a single rank pass the signal on. Several ranks get it from their launcher. */
static void
on_user_signal (int number)
{
  const InfStepHost *host = single_rank_host;
  int saved_errno = errno;

  if (!host)
    return;
  pid_t pid = fork ();
  if (pid == 0)
    {
      /* The remote shell must not take the rank's input. */
      close (STDIN_FILENO);
      open ("/dev/null", O_RDONLY);
      execl (INF_STEP_PATH, INF_STEP_PATH, host->address, INF_STEP_PATH, "--signal-launch",
             number == SIGUSR1 ? "USR1" : "USR2", (char *)NULL);
      _exit (EXIT_FAILURE);
    }
  errno = saved_errno;
}

/* As in Slurm, SIGUSR1 and SIGUSR2 are meant for the ranks. They must end neither srun nor its
 * helper processes, which get them too from "kill -USR1 0". */
static void
forward_user_signals (void)
{
  struct sigaction action = { .sa_handler = on_user_signal, .sa_flags = SA_RESTART };

  sigemptyset (&action.sa_mask);
  sigaddset (&action.sa_mask, SIGUSR1);
  sigaddset (&action.sa_mask, SIGUSR2);
  sigaction (SIGUSR1, &action, NULL);
  sigaction (SIGUSR2, &action, NULL);
}

/* Returns false after printing an error. @args: without argv[0] */
static bool
read_options (char **args, InfSlurmOptions *ret_options)
{
  InfSlurmReader reader = { .context = INF_SLURM_IN_SRUN };
  const char *kills = getenv ("SLURM_KILL_BAD_EXIT");

  reader.options.kills_on_failure = kills && strcmp (kills, "0") != 0;
  reader.options.is_unbuffered = getenv (INF_STEP_UNBUFFERED_VARIABLE) != NULL;
  reader.options.has_labels = getenv ("SLURM_LABELIO") != NULL;
  reader.options.exported = getenv ("SLURM_EXPORT_ENV");
  if (inf_srun_rank_appends_by_default ())
    reader.options.appends = INF_SLURM_YES;
  errno = 0;
  if (!inf_slurm_read_arguments (&reader, args))
    {
      errno = 0;
      inf_step_fail ("%s", reader.problem);
      return false;
    }
  if (!reader.options.command[0])
    {
      inf_step_fail ("no program was given");
      return false;
    }
  *ret_options = reader.options;
  return true;
}

/* Returns the value of @variable if it is a positive number, and otherwise @fallback. */
static unsigned
get_number (const char *variable, unsigned fallback)
{
  const char *text = getenv (variable);
  int number = text ? atoi (text) : 0;

  return number > 0 ? (unsigned)number : fallback;
}

/* If neither the job nor srun has a number of tasks, srun's own --cpus-per-task fills the host. */
static unsigned
count_default_ranks (const InfSlurmOptions *options, const InfStepHost *host)
{
  if (options->ranks_per_node > 0)
    return options->ranks_per_node;
  if (options->has_cpus && !getenv ("SLURM_NTASKS"))
    return MAX (host->n_cpus / options->cpus_per_rank, 1);
  return host->n_ranks;
}

/* By default, srun uses all the hosts that its options allow, with the ranks that the job has
 * there. */
static void
apply_defaults (InfSlurmOptions *options)
{
  unsigned n_nodes = 0;
  unsigned n_ranks = 0;

  if (options->cpus_per_rank == 0)
    options->cpus_per_rank
        = get_number ("SRUN_CPUS_PER_TASK", get_number ("SLURM_CPUS_PER_TASK", 1));
  if (options->min_nodes == 0)
    {
      options->min_nodes = inf_step_count_items (options->node_list);
      options->max_nodes = options->min_nodes;
    }
  for (unsigned i = 0; i < hosts.n; i++)
    {
      if (options->max_nodes > 0 && n_nodes == options->max_nodes)
        break;
      if (!inf_rank_placement_allows (options, &hosts.items[i]))
        continue;
      n_nodes++;
      n_ranks += count_default_ranks (options, &hosts.items[i]);
    }

  bool uses_whole_job = options->ranks_per_node == 0 && n_nodes == hosts.n;
  if (options->n_ranks == 0)
    options->n_ranks = uses_whole_job ? get_number ("SLURM_NTASKS", n_ranks) : n_ranks;
  if (options->max_nodes == 0)
    options->max_nodes = n_nodes;
  options->max_nodes = MIN (options->max_nodes, options->n_ranks);
  options->min_nodes = MIN (options->min_nodes, options->n_ranks);
  /* The ranks inherit how the job's script has asked to share its cards. */
  if (!options->gpus.option && get_number ("SLURM_GPUS_PER_TASK", 0) > 0)
    options->gpus = (InfSlurmGpus){ .option = "gpus-per-task",
                                    .count = get_number ("SLURM_GPUS_PER_TASK", 0),
                                    .is_per_rank = true };
}

static bool
place_on_free_slots (const InfSlurmOptions *options, int slots_fd, unsigned *counts)
{
  unsigned n_free[INF_STEP_MAX_HOSTS];

  for (unsigned i = 0; i < hosts.n; i++)
    n_free[i] = inf_step_slots_count_free (slots_fd, i, hosts.items[i].n_cpus);
  return inf_rank_placement_spread (&hosts, options, n_free, counts);
}

/* Waits until the ranks fit, and keeps their slots and cards until this process exits. Returns
 * false after printing an error. */
static bool
reserve_slots (const InfSlurmOptions *options, unsigned *counts, unsigned *ret_cards)
{
  unsigned own_cards = inf_step_gpus_get_own ();
  unsigned n_cards = inf_step_gpus_count_wanted (options);

  if (!inf_step_gpus_check (options, own_cards))
    return false;
  errno = 0;
  if (!inf_rank_placement_spread (&hosts, options, NULL, counts))
    {
      inf_step_fail ("cannot place %u task%s of %u CPU%s as requested; the job has %s CPUs on %s",
                     options->n_ranks, options->n_ranks == 1 ? "" : "s", options->cpus_per_rank,
                     options->cpus_per_rank == 1 ? "" : "s", getenv ("SLURM_JOB_CPUS_PER_NODE"),
                     getenv ("SLURM_JOB_NODELIST"));
      return false;
    }
  if (options->overlaps || options->overcommits)
    return inf_step_gpus_choose (-1, own_cards, n_cards, ret_cards);

  int fd = inf_step_slots_open (INF_STEP_SLOTS_SRUN);
  if (fd < 0)
    {
      inf_step_fail ("cannot reserve slots");
      return false;
    }
  unsigned long waited_us = 0;
  while (!place_on_free_slots (options, fd, counts)
         || !inf_step_gpus_choose (fd, own_cards, n_cards, ret_cards))
    {
      if (waited_us == WAIT_NOTICE_US && inf_step_is_first_time (INF_STEP_DIR "/waited"))
        fprintf (stderr, "srun: waiting for slots that other steps use; --overlap shares them\n");
      usleep (RETRY_US);
      waited_us += RETRY_US;
    }
  for (unsigned i = 0; i < hosts.n; i++)
    inf_step_slots_take (fd, i, counts[i] * options->cpus_per_rank);
  inf_step_gpus_take (fd, *ret_cards);
  inf_step_slots_commit (fd);
  return true;
}

static void
set_variables (const InfSlurmOptions *options, const InfStepLaunch *launch, const unsigned *counts)
{
  unsigned n_nodes = 0;

  for (unsigned i = 0; i < hosts.n; i++)
    if (counts[i] > 0)
      n_nodes++;
  inf_step_set_number ("SLURM_STEP_ID", launch->step_id);
  inf_step_set_number ("SLURM_STEPID", launch->step_id);
  inf_step_set_number ("SLURM_NTASKS", options->n_ranks);
  inf_step_set_number ("SLURM_NPROCS", options->n_ranks);
  inf_step_set_number ("SLURM_STEP_NUM_TASKS", options->n_ranks);
  inf_step_set_number ("SLURM_NNODES", n_nodes);
  inf_step_set_number ("SLURM_STEP_NUM_NODES", n_nodes);
  if (options->has_cpus || options->cpus_per_rank > 1 || getenv ("SLURM_CPUS_PER_TASK"))
    inf_step_set_number ("SLURM_CPUS_PER_TASK", options->cpus_per_rank);
  if (options->is_unbuffered)
    setenv (INF_STEP_UNBUFFERED_VARIABLE, "1", 1);
  setenv ("SLURM_LAUNCH_NODE_IPADDR", inf_step_hosts_get_first_address (), 1);
  setenv ("SLURM_STEP_NODELIST", inf_step_hosts_format_names (&hosts, counts), 1);
  setenv ("SLURM_STEP_TASKS_PER_NODE", inf_step_hosts_format_counts (&hosts, counts), 1);
  setenv ("SLURM_TASKS_PER_NODE", inf_step_hosts_format_counts (&hosts, counts), 1);
}

/* Returns @word with a "=" in front, so that mpiexec never takes it for an option or a ":". */
static char *
hide_word (const char *word)
{
  char *hidden;

  if (asprintf (&hidden, "=%s", word) < 0)
    exit (inf_step_fail ("cannot build the command"));
  return hidden;
}

/* Returns the command that starts a rank. The caller fills in the two starter words. */
static char **
build_command (const InfSlurmOptions *options, const char *dir, const unsigned *counts)
{
  char count_list[INF_STEP_MAX_HOSTS * sizeof "4294967295,"] = "";
  size_t n_program_words = (size_t)inf_step_count_strings (options->command);
  size_t n_words = FIRST_RANK_WORD + INF_SRUN_RANK_PROGRAM + n_program_words;
  char **words = inf_step_need (calloc (n_words + 1, sizeof *words));
  char **args = words + FIRST_RANK_WORD;

  for (unsigned i = 0; i < hosts.n; i++)
    if (counts[i] > 0)
      sprintf (count_list + strlen (count_list), "%u,", counts[i]);
  words[STEP_PROGRAM_WORD] = (char *)INF_STEP_PATH;
  words[STEP_MODE_WORD] = (char *)"--task";
  args[INF_SRUN_RANK_DIR] = hide_word (dir);
  args[INF_SRUN_RANK_COUNTS] = hide_word (count_list);
  for (size_t i = 0; i < n_program_words; i++)
    args[INF_SRUN_RANK_PROGRAM + i] = hide_word (options->command[i]);
  return words;
}

/* Scripts run many single ranks at once, and a launcher for each would fill the first host. */
static int
run_one_rank (char **words, const unsigned *counts)
{
  const InfStepHost *host = &hosts.items[inf_rank_placement_find_first_host (&hosts, counts)];

  words[STARTER_WORD] = (char *)INF_TEE_PATH;
  words[SECOND_STARTER_WORD] = (char *)"--alone";
  /* Open MPI 4 would start a daemon for an MPI program that has no launcher. */
  setenv ("OMPI_MCA_ess_singleton_isolated", "1", 1);
  /* If Open MPI 4 finds SLURM_NODELIST, it insists on Slurm's process manager. Programs can still
   * read SLURM_JOB_NODELIST. */
  if (getenv (INF_STEP_SCHIZO_VARIABLE))
    unsetenv ("SLURM_NODELIST");

  single_rank_host = host;
  int status = inf_step_client_run (host->address, words, true);
  single_rank_host = NULL;
  /* If the host was lost, the script must not see a failed rank. This query blocks until the host
   * is back or the job is stopped. */
  if (status == INF_STEP_EXIT_FAILED)
    {
      InfStepRanks unused = { 0 };

      inf_step_ranks_read (0, INF_STEP_RANKS_COUNT, &unused);
    }
  return status;
}

/* Runs the launcher, and then prints its messages without Open MPI's harmless warning. The script
 * may have sent them to the file that has the ranks' output. */
static int
run_launcher (const InfStepLaunch *launch, const char *launcher, char **words)
{
  int error_fd = fcntl (STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
  int messages_fd = open (INF_STEP_DIR, O_TMPFILE | O_RDWR | O_APPEND | O_CLOEXEC, 0600);

  if (messages_fd < 0)
    return inf_step_fail ("cannot prepare the launch");
  dup2 (messages_fd, STDERR_FILENO);
  int status = inf_step_mpirun_launch (launch, launcher, words);
  dup2 (error_fd, STDERR_FILENO);

  /* The submitter recognizes a message of several lines only if it arrives in one piece. */
  size_t size_bytes = (size_t)MAX (lseek (messages_fd, 0, SEEK_END), 0);
  char *messages = inf_step_need (malloc (size_bytes + 1));
  if (pread (messages_fd, messages, size_bytes, 0) == (ssize_t)size_bytes)
    inf_step_write_all (STDERR_FILENO, messages, inf_step_remove_warnings (messages, size_bytes));
  free (messages);
  return status;
}

static int
run_ranks (const InfSlurmOptions *options, const InfStepLaunch *launch, char **words,
           const unsigned *counts)
{
  const char *launcher = getenv (INF_STEP_LAUNCHER_VARIABLE);
  bool is_input_for_first_rank = options->input && strcmp (options->input, "0") == 0;
  char n_ranks[16];

  errno = 0;
  if (!launcher)
    return inf_step_fail ("several tasks need MPI; install openmpi-bin on the submitting node");
  if (!inf_step_hosts_select (&hosts, counts, false, launch->dir)
      || !inf_step_input_serve (!is_input_for_first_rank))
    return inf_step_fail ("cannot prepare the launch");
  if (!options->kills_on_failure)
    setenv (INF_STEP_INDEPENDENT_VARIABLE, "1", 1);
  snprintf (n_ranks, sizeof n_ranks, "%u", options->n_ranks);
  words[STARTER_WORD] = (char *)"-n";
  words[SECOND_STARTER_WORD] = n_ranks;
  return run_launcher (launch, launcher, words);
}

/* @name: the value of --input. "all" and "0" only say which ranks get srun's own input */
static bool
open_input (const char *name)
{
  if (!name || strcmp (name, "all") == 0 || strcmp (name, "0") == 0)
    return true;
  if (strcmp (name, "none") == 0)
    name = "/dev/null";
  return freopen (name, "r", stdin) != NULL;
}

/* With --chdir, Slurm creates a file for each task or node in the new folder, but a common file in
 * the current one. Returns a pattern that names the same files from the new folder. */
static const char *
anchor_pattern (const char *pattern)
{
  char *anchored;
  size_t size_bytes;

  if (!pattern || *pattern == '/' || strcmp (pattern, "none") == 0
      || inf_srun_rank_has_own_file (pattern))
    return pattern;
  char *dir = inf_step_need (get_current_dir_name ());
  FILE *stream = inf_step_need (open_memstream (&anchored, &size_bytes));
  for (const char *at = dir; *at; at++)
    {
      if (*at == '%')
        fputc ('%', stream);
      fputc (*at, stream);
    }
  fprintf (stream, "/%s", pattern);
  fclose (stream);
  free (dir);
  return anchored;
}

static bool
enter_dir (InfSlurmOptions *options)
{
  options->output = anchor_pattern (options->output);
  options->error = anchor_pattern (options->error);
  return chdir (options->dir) == 0;
}

/* Returns the ranks' highest exit status, without those of ranks that the launcher has stopped. */
int
inf_srun_main (int argc, char **argv)
{
  unsigned counts[INF_STEP_MAX_HOSTS] = { 0 };
  InfSlurmOptions options;
  InfStepLaunch launch;
  unsigned cards;

  forward_user_signals ();
  if (!read_options (argv + 1, &options))
    return EXIT_FAILURE;
  if (!inf_step_hosts_read (&hosts) || !inf_step_launch_begin (&launch))
    return inf_step_fail ("cannot prepare the launch");
  if (!open_input (options.input))
    return inf_step_fail ("cannot read '%s'", options.input);
  if (options.dir && !enter_dir (&options))
    return inf_step_fail ("cannot change to '%s'", options.dir);
  char *dir = get_current_dir_name ();
  if (!dir)
    return inf_step_fail ("cannot find the current directory");
  setenv ("PWD", dir, 1);

  apply_defaults (&options);
  if (!reserve_slots (&options, counts, &cards))
    return EXIT_FAILURE;
  if (options.exported)
    inf_step_apply_export (options.exported);
  set_variables (&options, &launch, counts);
  inf_step_gpus_set_for_srun (&options, cards);
  if (!inf_srun_output_collect (&options, &hosts, counts))
    return EXIT_FAILURE;
  /* In the names of output files, "%x" is still the job's name. */
  if (options.name)
    setenv ("SLURM_JOB_NAME", options.name, 1);

  char **words = build_command (&options, dir, counts);
  if (options.n_ranks == 1)
    return run_one_rank (words, counts);
  return run_ranks (&options, &launch, words, counts);
}
