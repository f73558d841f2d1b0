#include "grid/runtime/array/inf-task-runner.h"

#include "grid/runtime/array/inf-placeholders.h"
#include "grid/runtime/array/inf-task-agent.h"
#include "grid/runtime/array/inf-task-report.h"
#include "grid/runtime/array/inf-task-writes.h"
#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "grid/runtime/mpi/inf-step-exec.h"
#include "grid/runtime/slurm/inf-script-runner.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-mpirun.h"
#include "grid/runtime/step/inf-step-processes.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <signal.h>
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
/* The time between two checkpoints is a multiple of their cost. It is also at least the batch's
 * age, up to a few seconds. */
#define SAVE_INTERVAL_PER_COST 20
#define SAVE_INTERVAL_US 3000000
#define SAVE_POLL_US 2000
/* Temporary files count toward the memory limit, which is about the size of their file systems. */
#define MAX_SCRATCH_PART 8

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
  char **words;
  char **command;
  size_t command_length;
  enum
  {
    KIND_LONE,
    KIND_SCRIPT,
    KIND_LAUNCHER,
  } kind;
  int signals_fd, controls_fd;
  size_t n_tasks;
  uint32_t n_ended;
  long long next_save_us;
  long long n_oom_kills;
  long long slice_over_until_us;
  long long flush_us;
  InfTaskAgentState hosts; /* whether any host is stopping or lost */
} batch;

typedef struct
{
  size_t place;
  pid_t pid;
  int fds[2]; /* its output and error; -1 after their end */
  int status; /* -1 until it has exited */
  long long start_us, exit_us;
  bool is_timed_out;
  bool may_lack_memory;
} Task;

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

static void
apply_controls (char *line)
{
  size_t n_allowed = strtoul (line, &line, 10);

  batch.state->n_allowed = MIN (n_allowed, batch.n_tasks);
  batch.slice_over_until_us
      = strtoul (line, &line, 10) ? inf_step_now_us () + SLICE_END_VALID_US : 0;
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

/* The host is outside the namespace, so its signals have no sender. Those of tasks are ignored. */
static void
read_signals (void)
{
  for (struct signalfd_siginfo info; read (batch.signals_fd, &info, sizeof info) > 0;)
    if (info.ssi_pid == 0 && (info.ssi_signo == SIGURG || info.ssi_signo == SIGTERM))
      batch.hosts |= INF_TASK_AGENT_STOPPING;
}

/* Returns whether a process is still handling the SIGTERM of its time limit. */
static bool
call_hosts (InfTaskAgentRequest request)
{
  InfTaskAgentState state = inf_task_agents_call (request);

  batch.hosts |= state & ~INF_TASK_AGENT_SAVING;
  return state & INF_TASK_AGENT_SAVING;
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
  /* infinity-tee fails likewise, and explains why. */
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

/* Unlike setenv(), this leaks nothing. */
static void
set_variables (long long index)
{
  static char entries[3][64];
  long long job_id = (get_setting (INF_BATCH_WORD_ARRAY_ID) + index) % (1 << 26); /* as in Slurm */

  sprintf (entries[0], "SLURM_ARRAY_TASK_ID=%lld", index);
  sprintf (entries[1], "SLURM_JOB_ID=%lld", job_id);
  sprintf (entries[2], "SLURM_JOBID=%lld", job_id);
  for (int i = 0; i < (batch.kind == KIND_SCRIPT ? 3 : 1); i++)
    putenv (entries[i]);
}

static bool
is_program (size_t index)
{
  if (batch.kind == KIND_LAUNCHER)
    return *batch.command[index] == '=' && *batch.command[index - 1] != '=';
  return index == (batch.kind == KIND_LONE ? LONE_PROGRAM : SCRIPT_PROGRAM);
}

static bool
start_task (Task *task)
{
  char **item = batch.words + INF_BATCH_WORD_LIST + 2 * task->place;
  int out[2], err[2];

  if (pipe (out) != 0 || pipe (err) != 0)
    return false;
  char **argv = inf_step_need (calloc (batch.command_length + 1, sizeof *argv));
  memcpy (argv, batch.command, batch.command_length * sizeof *argv);
  for (size_t i = 1; argv[i]; i++)
    if (is_program (i))
      inf_placeholders_expand (batch.command + i, batch.kind == KIND_LAUNCHER ? "=" : "", item[0],
                               item[1], get_setting (INF_BATCH_WORD_HAS_LINES), argv + i);
  set_variables (atoll (item[0]));
  task->start_us = inf_step_now_us ();
  task->pid = spawn (argv, out[1], err[1]);
  task->fds[0] = out[0];
  task->fds[1] = err[0];
  close (out[1]);
  close (err[1]);
  for (size_t i = 0; argv[i]; i++)
    if (argv[i] != batch.command[i])
      free (argv[i]);
  free (argv);
  return task->pid > 0;
}

static void
read_output (Task *task, int stream)
{
  if (inf_task_report_read_output (task->fds[stream], stream))
    return;
  close (task->fds[stream]);
  task->fds[stream] = -1;
}

/* Returns whether the OOM killer has acted anywhere on this machine since the last call. A script
 * may succeed although one of its commands was killed. */
static bool
has_new_oom_kill (void)
{
  char text[16384] = "";
  int fd = open ("/proc/vmstat", O_RDONLY);
  const char *line = read (fd, text, sizeof text - 1) > 0 ? strstr (text, "\noom_kill ") : NULL;
  long long n_before = batch.n_oom_kills;

  close (fd);
  batch.n_oom_kills = line ? atoll (strchr (line, ' ')) : 0;
  return batch.n_oom_kills != n_before;
}

static void
handle_events (Task *task, long long timeout_us)
{
  struct pollfd fds[] = { { task->fds[0], POLLIN },
                          { task->fds[1], POLLIN },
                          { batch.controls_fd, POLLIN },
                          { batch.signals_fd, POLLIN } };
  int wait_status;

  poll (fds, 4, (int)(timeout_us / 1000) + 1);
  for (int i = 0; i < 2; i++)
    if (fds[i].revents)
      read_output (task, i);
  if (fds[2].revents)
    read_controls ();
  if (!fds[3].revents)
    return;
  read_signals ();
  for (pid_t pid; (pid = waitpid (-1, &wait_status, WNOHANG)) > 0;)
    if (pid == task->pid && task->status < 0)
      {
        task->status = inf_step_exit_status (wait_status);
        task->exit_us = inf_step_now_us ();
        task->may_lack_memory = (task->exit_us - task->start_us > MIN_OOM_US && has_new_oom_kill ())
                                || task->status == 128 + SIGKILL;
      }
}

/* Returns when the task's remaining processes are to be killed. */
static void
supervise (Task *task)
{
  long long kill_us = task->start_us + get_setting (INF_BATCH_WORD_TASK_LIMIT_US);
  long long terminate_us = kill_us - get_setting (INF_BATCH_WORD_GRACE_US);

  while (!batch.hosts && !(is_skipped (task->place) && task->status < 0))
    {
      long long now_us = inf_step_now_us ();

      if (task->status >= 0 && !task->is_timed_out
          && (!task->may_lack_memory || now_us >= task->exit_us + OOM_NOTICE_US)
          && ((task->fds[0] < 0 && task->fds[1] < 0) || now_us >= task->exit_us + DRAIN_US))
        return;
      if (now_us >= batch.flush_us)
        {
          inf_task_report_flush ();
          batch.flush_us = now_us + FLUSH_US;
          if (task->is_timed_out && (now_us >= kill_us || !call_hosts (INF_TASK_AGENT_POLL)))
            return;
        }
      handle_events (task, batch.flush_us - now_us);
      if (task->status < 0 && !task->is_timed_out && inf_step_now_us () >= terminate_us)
        {
          task->is_timed_out = true;
          call_hosts (INF_TASK_AGENT_TERMINATE);
        }
    }
}

/* Kills what is left of the task, and reports its end. Returns false if it was interrupted. */
static bool
end_task (Task *task)
{
  long long run_us = (task->status < 0 ? inf_step_now_us () : task->exit_us) - task->start_us;
  int status = task->status < 0 ? 128 + SIGKILL : task->status;

  inf_step_kill_descendants ();
  if (batch.kind != KIND_LONE)
    call_hosts (INF_TASK_AGENT_RESET);
  for (int i = 0; i < 2; i++)
    while (task->fds[i] >= 0)
      read_output (task, i);
  if (!inf_task_report_end_output () && status == 0)
    status = 1;
  if (unlink (INF_STEP_MARKER_FILE) == 0 && status == 0)
    {
      inf_task_report_add_message (INF_STEP_LAUNCHER_CALLED_TEXT);
      status = INF_STEP_EXIT_LAUNCHER_CALLED;
    }
  /* A host's SIGURG precedes its SIGTERM, so it is pending by now if the task got the latter. */
  read_signals ();
  bool has_ended
      = !batch.hosts && !is_skipped (task->place) && (task->status >= 0 || task->is_timed_out);
  if (has_ended)
    inf_task_writes_report (task->is_timed_out || status != 0);
  if (has_ended)
    inf_task_report_add ("%s %d %lld", task->is_timed_out ? "timeout" : "end", status, run_us);
  else
    inf_task_report_add ("undone %lld", run_us);
  batch.state->phase = has_ended || batch.hosts ? INF_BATCH_PHASE_IDLE : INF_BATCH_PHASE_SKIPPED;
  return has_ended;
}

static bool
is_filling_up (const char *dir)
{
  struct statfs info;

  return dir && statfs (dir, &info) == 0 && info.f_type == TMPFS_MAGIC
         && info.f_blocks - info.f_bfree > info.f_blocks / MAX_SCRATCH_PART;
}

static bool
may_start_another (void)
{
  long long now_us = inf_step_now_us ();
  long long limit_us = get_setting (INF_BATCH_WORD_LIMIT_US) - START_MARGIN_US;
  long long max_age_us
      = MAX (limit_us - get_setting (INF_BATCH_WORD_TASK_LIMIT_US), limit_us / MIN_START_PART);

  return now_us >= batch.slice_over_until_us && now_us - batch.state->start_us <= max_age_us
         && !inf_task_report_is_full () && !is_filling_up (getenv ("TMPDIR"))
         && !is_filling_up (INF_STEP_DIR);
}

/* Has the host take a checkpoint, if one is due. Returns whether the batch may continue. */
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
  for (; state->phase == INF_BATCH_PHASE_SAVING && !batch.hosts; read_signals ())
    usleep (SAVE_POLL_US);

  long long now_us = inf_step_now_us ();
  batch.next_save_us = now_us
                       + MAX (SAVE_INTERVAL_PER_COST * (now_us - began_us),
                              MIN (now_us - state->start_us, SAVE_INTERVAL_US));
  return state->phase == INF_BATCH_PHASE_IDLE && !batch.hosts;
}

/* Continues at the last checkpoint, to which the host has returned the folder. */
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

static int
run_tasks (void)
{
  InfBatchState *state = batch.state;

  /* An agent notices that its host is stopping only once it runs. */
  call_hosts (INF_TASK_AGENT_POLL);
  has_new_oom_kill ();
  for (; !batch.hosts; state->place++)
    {
      Task task = { state->place, .status = -1 };

      read_controls ();
      if (task.place >= state->n_allowed)
        break;
      if (is_skipped (task.place))
        continue;
      if (state->fates[task.place] == FATE_KILLED)
        {
          inf_task_report_add ("start %zu", task.place);
          inf_task_report_add_data ("killed", state->reason, strlen (state->reason));
          batch.n_ended++;
          batch.next_save_us = 0;
          continue;
        }
      if (batch.n_ended > 0 && !(may_start_another () && save_if_due ()))
        break;
      state->phase = INF_BATCH_PHASE_IN_TASK;
      if (!start_task (&task))
        {
          inf_step_fail ("cannot start a task");
          if (batch.n_ended == 0)
            return 1;
          break;
        }
      inf_task_report_add ("start %zu", task.place);
      supervise (&task);
      if (!end_task (&task))
        {
          inf_task_report_flush ();
          return !!(batch.hosts & INF_TASK_AGENT_LOST);
        }
      batch.n_ended++;
    }
  inf_task_report_add ("done");
  inf_task_report_flush ();
  state->phase = INF_BATCH_PHASE_DONE;
  return 0;
}

/* Maps @fd if it is an #InfBatchState. Without one, a batch has no checkpoints. */
void
inf_task_runner_map_state (int fd)
{
  static InfBatchState unshared;

  batch.state = &unshared;
  if (lseek (fd, 0, SEEK_END) == sizeof unshared)
    batch.state = mmap (NULL, sizeof unshared, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (batch.state == MAP_FAILED)
    _exit (inf_step_fail ("cannot start the task runner"));
}

/* @words: (array zero-terminated=1): the strings after the environment in the setup
 * Returns the job's command, which is @words itself unless they start with a batch. */
char **
inf_task_runner_find_command (char **words)
{
  size_t n_words = (size_t)inf_step_count_strings (words);

  if (n_words < INF_BATCH_WORD_LIST || strcmp (words[INF_BATCH_WORD_MARK], INF_BATCH_MARK) != 0)
    return words;
  return words
         + MIN (INF_BATCH_WORD_LIST + 2 * strtoul (words[INF_BATCH_WORD_N_TASKS], NULL, 10),
                n_words);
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
  int wait_status;

  batch.words = words;
  batch.command = inf_task_runner_find_command (words);
  batch.command_length = (size_t)inf_step_count_strings (batch.command);
  batch.kind = strcmp (batch.command[0], INF_TEE_PATH) != 0 ? KIND_LAUNCHER
               : strcmp (batch.command[2], "--script") == 0 ? KIND_SCRIPT
                                                            : KIND_LONE;
  batch.n_tasks = (size_t)get_setting (INF_BATCH_WORD_N_TASKS);
  if (!inf_task_agents_start (server))
    return inf_step_fail ("cannot reach the other hosts");

  /* During its grace period, the sandbox waits only for processes below a wrapper. */
  sigfillset (&all);
  sigprocmask (SIG_BLOCK, &all, NULL);
  prctl (PR_SET_NAME, INF_STEP_WRAPPER_NAME);
  pid_t runner = fork ();
  if (runner > 0)
    {
      if (waitpid (runner, &wait_status, 0) != runner)
        return 1;
      if (server > 0)
        inf_step_collect_cpu_time ();
      return inf_step_exit_status (wait_status);
    }
  if (runner < 0 || (batch.signals_fd = signalfd (-1, &all, SFD_NONBLOCK)) < 0)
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
      apply_controls (words[INF_BATCH_WORD_CONTROLS]);
    }
  inf_task_writes_watch (batch.n_ended > 0);
  return run_tasks ();
}
