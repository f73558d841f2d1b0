#include "grid/runtime/array/inf-task-runner.h"

#include "grid/runtime/array/inf-placeholders.h"
#include "grid/runtime/array/inf-task-agent.h"
#include "grid/runtime/array/inf-task-report.h"
#include "grid/runtime/array/inf-task-writes.h"
#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "grid/runtime/mpi/inf-step-exec.h"
#include "grid/runtime/preload/inf-lookups.h"
#include "grid/runtime/slurm/inf-script-runner.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-mpirun.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-text.h"

#include <assert.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/vfs.h>
#include <sys/wait.h>

/* The task runner of a batch. It takes the place of the infinity-tee around a lone process or a job
 * script. See "Batches" in docs/internals/launch.md. */

#define FLUSH_US 100000
/* The submitter repeats the controls every second while it is online. */
#define SLICE_END_VALID_US 3000000
/* How long output is still copied after a task has exited, if it left processes behind. */
#define DRAIN_US 500000
/* The OOM killer may kill only the task. The sandbox then needs up to its MAX_WATCH_MS to notice,
 * and to end itself while that task is still the current one. */
#define OOM_NOTICE_US 1500000
/* A shorter task cannot fill its memory, and the check would slow it down. */
#define MIN_OOM_US 10000
/* For the time between the start of the lease and that of the runner. */
#define START_MARGIN_US 1000000
/* Tasks start during this part of the lease, even if the host allows it only one task's limit. */
#define MIN_START_PART 16
/* The time between two savepoints is a multiple of their cost. It is also at least the batch's
 * age, up to a few seconds. */
#define SAVE_INTERVAL_PER_COST 20
#define SAVE_INTERVAL_US 3000000
#define SAVE_POLL_US 2000
/* Temporary files count toward the memory limit, which is about the size of their file systems. */
#define MAX_SCRATCH_PART 8
/* Slurm's job ids stay below this. */
#define N_JOB_IDS (1 << 26)

/* The positions in the commands of add_lone_process() and add_script() in inf-launch.c. */
enum
{
  LONE_PROGRAM = 3,
  SCRIPT_OUTPUT = 5,
  SCRIPT_ERROR,
  SCRIPT_PROGRAM,
};

/* The values in #InfBatchState.fates. */
enum
{
  FATE_RUN,
  FATE_SKIPPED,
  FATE_KILLED,
};

static struct
{
  InfBatchState *state;
  char **words;   /* indexed by #InfBatchWord */
  char **command; /* a path and its argv, with placeholders */
  size_t command_length;
  enum
  {
    KIND_LONE,
    KIND_SCRIPT,
    KIND_LAUNCHER,
  } kind;
  int signals_fd;
  int controls_fd;
  size_t n_tasks;
  uint32_t n_ended;
  long long next_save_us;        /* the earliest time for the next savepoint */
  long long n_oom_kills;         /* the kernel's count when it was last read */
  long long slice_over_until_us; /* until then, the submitter's end of the slice is valid */
  long long flush_us;            /* when the report is next written */
  InfTaskAgentState hosts;       /* whether any host is stopping or lost */
} batch;

enum
{
  OUTPUT,
  ERRORS,
  N_STREAMS
};

typedef struct
{
  size_t place;
  pid_t pid;
  int fds[N_STREAMS]; /* -1 after their end */
  int status;         /* -1 until it has exited */
  long long start_us;
  long long exit_us;
  bool is_timed_out;    /* whether its grace period has begun */
  bool may_lack_memory; /* whether the OOM killer may have hit one of its processes */
  uint32_t n_earlier_mapping_conflicts;
} Task;

static bool
has_exited (const Task *task)
{
  return task->status >= 0;
}

static bool
must_stop (void)
{
  return batch.hosts != 0;
}

static long long
get_setting (InfBatchWord index)
{
  return atoll (batch.words[index]);
}

static bool
is_skipped (size_t place)
{
  return batch.state->fates[place] == FATE_SKIPPED;
}

/* @line: see %INF_BATCH_CONTROLS_PATH */
static void
apply_controls (char *line)
{
  size_t n_allowed = strtoul (line, &line, 10);
  bool is_slice_over = strtoul (line, &line, 10) != 0;

  batch.state->n_allowed = MIN (n_allowed, batch.n_tasks);
  batch.slice_over_until_us = is_slice_over ? inf_step_now_us () + SLICE_END_VALID_US : 0;
  while (*line == ' ')
    {
      size_t place = strtoul (line + 1, &line, 10);

      if (place < batch.n_tasks)
        batch.state->fates[place] = FATE_SKIPPED;
    }
}

static void
read_controls (void)
{
  char line[INF_BATCH_MAX_CONTROLS_BYTES];
  ssize_t n = read (batch.controls_fd, line, sizeof line);

  if (n == 0)
    batch.controls_fd = -1;
  if (n <= 0 || line[n - 1] != '\n')
    return;
  line[n - 1] = '\0';
  apply_controls (line);
}

/* Reads the pending signals, and notes whether the host has asked the batch to stop. The host is
 * outside the namespace, so its signals have no sender. Those of tasks are ignored. */
static void
read_signals (void)
{
  struct signalfd_siginfo info;

  while (read (batch.signals_fd, &info, sizeof info) > 0)
    {
      bool is_from_host = info.ssi_pid == 0;

      if (is_from_host && (info.ssi_signo == SIGURG || info.ssi_signo == SIGTERM))
        batch.hosts |= INF_TASK_AGENT_STOPPING;
    }
}

/* Returns whether a process is still handling the SIGTERM of its time limit. */
static bool
call_hosts (InfTaskAgentRequest request)
{
  InfTaskAgentState state = inf_task_agents_call (request);

  batch.hosts |= state & ~INF_TASK_AGENT_SAVING;
  return (state & INF_TASK_AGENT_SAVING) != 0;
}

static _Noreturn void
exec_task (char **argv, int out_fd, int error_fd)
{
  sigset_t none;

  setpgid (0, 0);
  dup2 (out_fd, STDOUT_FILENO);
  dup2 (error_fd, STDERR_FILENO);
  closefrom (STDERR_FILENO + 1);
  sigemptyset (&none);
  sigprocmask (SIG_SETMASK, &none, NULL);
  if (batch.kind == KIND_SCRIPT)
    _exit (inf_script_runner_run (argv[SCRIPT_OUTPUT], argv[SCRIPT_ERROR], argv + SCRIPT_PROGRAM));
  if (batch.kind == KIND_LAUNCHER)
    _exit (inf_step_mpirun_job (argv[0], argv + 2));
  inf_step_exec (argv + LONE_PROGRAM);
  /* The program cannot run. infinity-tee tries it again, and prints the reason. */
  execv (argv[0], argv + 1);
  _exit (INF_STEP_EXIT_FAILED);
}

/* vfork() is faster, which matters for short tasks. */
static __attribute__ ((noinline)) pid_t
spawn (char **argv, int out_fd, int error_fd)
{
  pid_t pid = batch.kind == KIND_LONE ? vfork () : fork ();

  if (pid == 0)
    exec_task (argv, out_fd, error_fd);
  return pid;
}

/* Reuses its buffers for each task, because setenv() would leak the old values. */
static void
set_variables (long long index)
{
  static char task_id_entry[64];
  static char job_id_entry[64];
  static char old_job_id_entry[64];

  sprintf (task_id_entry, "SLURM_ARRAY_TASK_ID=%lld", index);
  putenv (task_id_entry);
  if (batch.kind != KIND_SCRIPT)
    return;

  long long job_id = (get_setting (INF_BATCH_WORD_ARRAY_ID) + index) % N_JOB_IDS;
  sprintf (job_id_entry, "SLURM_JOB_ID=%lld", job_id);
  putenv (job_id_entry);
  sprintf (old_job_id_entry, "SLURM_JOBID=%lld", job_id);
  putenv (old_job_id_entry);
}

/* Returns whether the word at @index of the command names one of the user's programs. */
static bool
is_program (size_t index)
{
  assert (index > 0);
  if (batch.kind == KIND_LONE)
    return index == LONE_PROGRAM;
  if (batch.kind == KIND_SCRIPT)
    return index == SCRIPT_PROGRAM;
  /* For `infinity-tee --select`, each program and its arguments start with "=". */
  return *batch.command[index] == '=' && *batch.command[index - 1] != '=';
}

/* Returns the command for one task. The words without placeholders are not copied. */
static char **
expand_command (const char *index, const char *value)
{
  char **argv = inf_step_need (calloc (batch.command_length + 1, sizeof *argv));
  const char *prefix = batch.kind == KIND_LAUNCHER ? "=" : "";
  InfBatchValues kind = (InfBatchValues)get_setting (INF_BATCH_WORD_VALUES);

  memcpy (argv, batch.command, batch.command_length * sizeof *argv);
  for (size_t i = 1; i < batch.command_length; i++)
    if (is_program (i))
      inf_placeholders_expand (batch.command + i, prefix, index, value, kind, argv + i);
  return argv;
}

static void
free_command (char **argv)
{
  for (size_t i = 0; i < batch.command_length; i++)
    if (argv[i] != batch.command[i])
      free (argv[i]);
  free (argv);
}

static bool
start_task (Task *task)
{
  /* The list has two words for each task. */
  char **item = batch.words + INF_BATCH_WORD_LIST + 2 * task->place;
  const char *index = item[0];
  const char *value = item[1];
  int output[2];
  int errors[2];

  assert (task->pid == 0);
  if (pipe (output) != 0 || pipe (errors) != 0)
    return false;

  char **argv = expand_command (index, value);
  set_variables (atoll (index));
  inf_task_writes_start_task ();
  task->n_earlier_mapping_conflicts = inf_step_count_mapping_conflicts ();
  task->start_us = inf_step_now_us ();
  task->pid = spawn (argv, output[1], errors[1]);
  task->fds[OUTPUT] = output[0];
  task->fds[ERRORS] = errors[0];
  close (output[1]);
  close (errors[1]);
  free_command (argv);
  return task->pid > 0;
}

static void
read_output (Task *task, int stream)
{
  assert (task->fds[stream] >= 0);
  if (inf_task_report_read_output (task->fds[stream], stream == ERRORS))
    return;
  close (task->fds[stream]);
  task->fds[stream] = -1;
}

/* Returns how often the OOM killer has acted anywhere on this machine, or 0 if that is unknown. */
static long long
count_oom_kills (void)
{
  static const char label[] = "\noom_kill ";
  char text[16384] = "";
  int fd = open ("/proc/vmstat", O_RDONLY);
  ssize_t n = read (fd, text, sizeof text - 1);

  close (fd);
  if (n <= 0)
    return 0;
  const char *line = strstr (text, label);
  return line ? atoll (line + strlen (label)) : 0;
}

static void
note_exit (Task *task, int wait_status)
{
  assert (!has_exited (task));
  task->status = inf_step_exit_status (wait_status);
  task->exit_us = inf_step_now_us ();
  task->may_lack_memory = task->status == INF_STEP_EXIT_SIGNAL_BASE + SIGKILL;

  /* A script may succeed although one of its commands was killed. */
  if (task->exit_us - task->start_us > MIN_OOM_US)
    {
      long long n_oom_kills = count_oom_kills ();

      if (n_oom_kills != batch.n_oom_kills)
        task->may_lack_memory = true;
      batch.n_oom_kills = n_oom_kills;
    }
}

static void
reap_children (Task *task)
{
  int wait_status;
  pid_t pid;

  while ((pid = waitpid (-1, &wait_status, WNOHANG)) > 0)
    if (pid == task->pid && !has_exited (task))
      note_exit (task, wait_status);
}

static void
handle_events (Task *task, long long timeout_us)
{
  enum
  {
    CONTROLS = N_STREAMS,
    SIGNALS,
    N_FDS
  };
  struct pollfd fds[N_FDS] = {
    [OUTPUT] = { .fd = task->fds[OUTPUT], .events = POLLIN },
    [ERRORS] = { .fd = task->fds[ERRORS], .events = POLLIN },
    [CONTROLS] = { .fd = batch.controls_fd, .events = POLLIN },
    [SIGNALS] = { .fd = batch.signals_fd, .events = POLLIN },
  };

  assert (timeout_us > 0);
  poll (fds, N_FDS, (int)(timeout_us / 1000) + 1);
  for (int stream = 0; stream < N_STREAMS; stream++)
    if (fds[stream].revents)
      read_output (task, stream);
  if (fds[CONTROLS].revents)
    read_controls ();
  if (fds[SIGNALS].revents)
    {
      read_signals ();
      reap_children (task);
    }
}

/* Returns whether the task has exited within its time limit, and nothing remains to wait for. */
static bool
is_finished (const Task *task, long long now_us)
{
  bool has_open_stream = task->fds[OUTPUT] >= 0 || task->fds[ERRORS] >= 0;

  if (!has_exited (task) || task->is_timed_out)
    return false;
  if (task->may_lack_memory && now_us < task->exit_us + OOM_NOTICE_US)
    return false;
  return !has_open_stream || now_us >= task->exit_us + DRAIN_US;
}

/* Returns whether the grace period of a task that has timed out is over. */
static bool
is_grace_over (long long now_us, long long kill_us)
{
  if (now_us >= kill_us)
    return true;
  bool is_saving = call_hosts (INF_TASK_AGENT_POLL);
  return !is_saving;
}

/* Returns when the task's remaining processes are to be killed. */
static void
supervise (Task *task)
{
  long long kill_us = task->start_us + get_setting (INF_BATCH_WORD_TASK_LIMIT_US);
  long long terminate_us = kill_us - get_setting (INF_BATCH_WORD_GRACE_US);

  assert (task->pid > 0);
  while (!must_stop ())
    {
      long long now_us = inf_step_now_us ();
      bool is_unwanted = is_skipped (task->place) && !has_exited (task);

      if (is_unwanted || is_finished (task, now_us))
        return;
      if (now_us >= batch.flush_us)
        {
          inf_task_report_flush ();
          batch.flush_us = now_us + FLUSH_US;
          if (task->is_timed_out && is_grace_over (now_us, kill_us))
            return;
        }
      handle_events (task, batch.flush_us - now_us);
      if (!has_exited (task) && !task->is_timed_out && inf_step_now_us () >= terminate_us)
        {
          task->is_timed_out = true;
          call_hosts (INF_TASK_AGENT_TERMINATE);
        }
    }
}

/* Reports the rest of the task's output. Returns the exit status to report, which is a failure if
 * output was lost, or if the task has called a launcher. */
static int
finish_output (Task *task)
{
  int status = has_exited (task) ? task->status : INF_STEP_EXIT_SIGNAL_BASE + SIGKILL;

  for (int stream = 0; stream < N_STREAMS; stream++)
    while (task->fds[stream] >= 0)
      read_output (task, stream);

  bool is_output_whole = inf_task_report_end_output ();
  const char *stub_error = inf_step_explain_marker (INF_STEP_MARKER_FILE);
  unlink (INF_STEP_MARKER_FILE);
  if (status != 0)
    return status;
  if (!is_output_whole)
    return EXIT_FAILURE;
  if (inf_step_count_mapping_conflicts () != task->n_earlier_mapping_conflicts)
    {
      inf_task_report_add_message (INF_STEP_MAPPING_CONFLICT_TEXT);
      return EXIT_FAILURE;
    }
  if (stub_error)
    {
      inf_task_report_add_message (stub_error);
      return INF_STEP_EXIT_LAUNCHER_CALLED;
    }
  return EXIT_SUCCESS;
}

/* Kills what is left of the task, and reports its end. Returns false if it was interrupted. */
static bool
end_task (Task *task)
{
  long long end_us = has_exited (task) ? task->exit_us : inf_step_now_us ();
  long long run_us = end_us - task->start_us;

  assert (run_us >= 0);
  inf_step_kill_descendants ();
  if (batch.kind != KIND_LONE)
    call_hosts (INF_TASK_AGENT_RESET);
  int status = finish_output (task);

  /* A host's SIGURG precedes its SIGTERM, so it is pending by now if the task got the latter. */
  read_signals ();
  bool has_result = has_exited (task) || task->is_timed_out;
  if (must_stop () || is_skipped (task->place) || !has_result)
    {
      inf_task_report_add ("undone %lld", run_us);
      batch.state->phase = must_stop () ? INF_BATCH_PHASE_IDLE : INF_BATCH_PHASE_SKIPPED;
      return false;
    }

  bool has_failed = task->is_timed_out || status != 0;
  batch.state->has_failed_task |= has_failed;
  inf_task_writes_report (has_failed);
  if (!has_failed)
    inf_lookups_note_successful_task ();
  inf_task_report_add ("%s %d %lld", task->is_timed_out ? "timeout" : "end", status, run_us);
  batch.state->phase = INF_BATCH_PHASE_IDLE;
  return true;
}

/* Returns whether tasks have left many files in @dir (nullable), and these take memory. */
static bool
is_filling_up (const char *dir)
{
  struct statfs info;

  if (!dir || statfs (dir, &info) != 0 || info.f_type != TMPFS_MAGIC)
    return false;
  return info.f_blocks - info.f_bfree > info.f_blocks / MAX_SCRATCH_PART;
}

static bool
may_start_another (void)
{
  long long now_us = inf_step_now_us ();
  long long limit_us = get_setting (INF_BATCH_WORD_LIMIT_US) - START_MARGIN_US;
  long long max_age_us
      = MAX (limit_us - get_setting (INF_BATCH_WORD_TASK_LIMIT_US), limit_us / MIN_START_PART);

  bool is_slice_over = batch.state->is_slice_ended || now_us < batch.slice_over_until_us;
  bool is_lease_ending = now_us - batch.state->start_us > max_age_us;

  if (is_slice_over || is_lease_ending || inf_task_report_is_full ())
    return false;
  return !is_filling_up (getenv ("TMPDIR")) && !is_filling_up (INF_STEP_DIR);
}

/* Has the host take a savepoint, if one is due. Returns whether the batch may continue. */
static bool
save_if_due (void)
{
  InfBatchState *state = batch.state;
  long long began_us = inf_step_now_us ();

  if (!state->can_save || batch.n_ended == state->n_saved || began_us < batch.next_save_us)
    return true;
  /* The host syncs the report as soon as it sees the phase, so that must come last. */
  inf_task_report_add ("save");
  inf_task_report_flush ();
  state->n_saved = batch.n_ended;
  state->saved_place = state->place;
  state->phase = INF_BATCH_PHASE_SAVING;
  inf_task_report_add ("~"); /* padding, which wakes the host */
  inf_task_report_flush ();
  while (state->phase == INF_BATCH_PHASE_SAVING && !must_stop ())
    {
      usleep (SAVE_POLL_US);
      read_signals ();
    }

  long long now_us = inf_step_now_us ();
  long long cost_us = now_us - began_us;
  long long min_interval_us = MIN (now_us - state->start_us, SAVE_INTERVAL_US);
  batch.next_save_us = now_us + MAX (SAVE_INTERVAL_PER_COST * cost_us, min_interval_us);
  return state->phase == INF_BATCH_PHASE_IDLE && !must_stop ();
}

/* Continues at the last savepoint, to which the host has returned the folder. */
static void
resume (void)
{
  InfBatchState *state = batch.state;

  if (state->phase == INF_BATCH_PHASE_IN_TASK)
    state->fates[state->place] = FATE_KILLED;
  state->phase = INF_BATCH_PHASE_IDLE;
  state->place = state->saved_place;
  batch.n_ended = state->n_saved;
  inf_task_report_add ("reset");
}

/* Reports the task that the host killed, together with the previous runner. */
static void
report_killed (size_t place)
{
  const char *reason = batch.state->reason;

  inf_task_report_add ("start %zu", place);
  if (batch.state->exceeded_memory_mib > 0)
    inf_task_report_add ("oom %u", batch.state->exceeded_memory_mib);
  else
    inf_task_report_add_data ("killed", reason, strnlen (reason, INF_BATCH_MAX_REASON_BYTES));
  batch.n_ended++;
  /* Saving at once keeps the next limit from undoing this result. */
  batch.next_save_us = 0;
}

/* Returns the runner's exit status. */
static int
run_tasks (void)
{
  InfBatchState *state = batch.state;

  /* An agent notices that its host is stopping only once it runs. */
  call_hosts (INF_TASK_AGENT_POLL);
  batch.n_oom_kills = count_oom_kills ();
  for (; !must_stop (); state->place++)
    {
      Task task = { .place = state->place, .status = -1 };

      read_controls ();
      if (task.place >= state->n_allowed)
        break;
      if (is_skipped (task.place))
        continue;
      if (state->fates[task.place] == FATE_KILLED)
        {
          report_killed (task.place);
          continue;
        }
      /* The first task always starts, so that each batch makes progress. */
      if (batch.n_ended > 0)
        {
          if (!may_start_another () || !save_if_due ())
            break;
          /* A savepoint can take long. */
          if (state->is_slice_ended)
            break;
        }

      state->phase = INF_BATCH_PHASE_IN_TASK;
      if (!start_task (&task))
        {
          inf_step_fail ("cannot start a task");
          if (batch.n_ended == 0)
            return EXIT_FAILURE;
          break;
        }
      inf_task_report_add ("start %zu %lld", task.place, task.start_us);
      supervise (&task);
      if (!end_task (&task))
        {
          inf_task_report_flush ();
          return (batch.hosts & INF_TASK_AGENT_LOST) ? EXIT_FAILURE : EXIT_SUCCESS;
        }
      batch.n_ended++;
    }
  inf_task_report_add ("done");
  inf_task_report_flush ();
  state->phase = INF_BATCH_PHASE_DONE;
  return EXIT_SUCCESS;
}

/* Maps @fd if it is an #InfBatchState. Without one, a batch has no savepoints. */
void
inf_task_runner_map_state (int fd)
{
  static InfBatchState unshared;

  batch.state = &unshared;
  if (lseek (fd, 0, SEEK_END) == sizeof unshared)
    batch.state = mmap (NULL, sizeof unshared, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (batch.state == MAP_FAILED)
    {
      inf_step_fail ("cannot start the task runner");
      _exit (INF_STEP_EXIT_FAILED);
    }
}

/* @words: (array zero-terminated=1): the strings after the environment in the setup
 * Returns the job's command, which is @words itself unless they start with a batch. */
char **
inf_task_runner_find_command (char **words)
{
  size_t n_words = (size_t)inf_step_count_strings (words);

  if (n_words < INF_BATCH_WORD_LIST || strcmp (words[INF_BATCH_WORD_MARK], INF_BATCH_MARK) != 0)
    return words;
  size_t n_tasks = strtoul (words[INF_BATCH_WORD_N_TASKS], NULL, 10);
  size_t n_batch_words = INF_BATCH_WORD_LIST + 2 * n_tasks;
  return words + MIN (n_batch_words, n_words);
}

/* Runs in the wrapper above the runner, and returns the runner's exit status. */
static int
await_runner (pid_t runner, pid_t server)
{
  int wait_status;

  if (waitpid (runner, &wait_status, 0) != runner)
    return EXIT_FAILURE;
  if (server > 0)
    inf_step_collect_cpu_time ();
  return inf_step_exit_status (wait_status);
}

/* Runs in the runner's own process, which has @blocked all signals. */
static int
run_batch (const sigset_t *blocked)
{
  batch.signals_fd = signalfd (-1, blocked, SFD_NONBLOCK);
  if (batch.signals_fd < 0)
    return inf_step_fail ("cannot start the task runner");
  prctl (PR_SET_CHILD_SUBREAPER, 1);
  batch.controls_fd = open (INF_BATCH_CONTROLS_PATH, O_RDONLY | O_NONBLOCK);
  if (batch.kind == KIND_LONE)
    inf_step_intercept_launchers (INF_STEP_MARKER_FILE);
  inf_task_report_open (batch.state, batch.kind == KIND_LAUNCHER);

  if (batch.state->start_us > 0)
    resume ();
  else
    {
      batch.state->start_us = inf_step_now_us ();
      apply_controls (batch.words[INF_BATCH_WORD_CONTROLS]);
    }
  inf_task_writes_watch (batch.n_ended > 0);
  return run_tasks ();
}

/**
 * inf_task_runner_run:
 * @words: the #InfBatchWord strings, followed by the command
 * @server: this host's step server, or 0
 *
 * Returns: 0 if the report is complete, whatever the tasks did
 */
int
inf_task_runner_run (char **words, pid_t server)
{
  sigset_t all;

  assert (batch.state != NULL);
  batch.words = words;
  batch.command = inf_task_runner_find_command (words);
  batch.command_length = (size_t)inf_step_count_strings (batch.command);
  batch.n_tasks = (size_t)get_setting (INF_BATCH_WORD_N_TASKS);
  if (strcmp (batch.command[0], INF_TEE_PATH) != 0)
    batch.kind = KIND_LAUNCHER;
  else if (strcmp (batch.command[2], "--script") == 0)
    batch.kind = KIND_SCRIPT;
  else
    batch.kind = KIND_LONE;
  if (!inf_task_agents_start (server))
    return inf_step_fail ("cannot reach the other hosts");

  /* During its grace period, the sandbox waits only for processes below a wrapper. So this process
   * becomes one, and its child is the runner. */
  sigfillset (&all);
  sigprocmask (SIG_BLOCK, &all, NULL);
  prctl (PR_SET_NAME, INF_STEP_WRAPPER_NAME);
  pid_t runner = fork ();
  if (runner < 0)
    return inf_step_fail ("cannot start the task runner");
  if (runner > 0)
    return await_runner (runner, server);
  return run_batch (&all);
}
