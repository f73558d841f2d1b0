#include "tests/lab/inf-lab-process-private.h"

#include "common/inf-error.h"
#include "tests/lab/inf-lab-message.h"
#include "tests/lab/inf-lab-text-fd.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#define REPLY_TIMEOUT_MS 10000

struct _InfLabProcess
{
  int fd;
  GPid pid;
  gboolean exited;
  int status;
};

/* Connects to a host's init process. */
static int
connect_host (const char *host_dir, GError **error)
{
  g_autofree char *path = g_build_filename (host_dir, "exec", NULL);
  g_autofree char *host = g_path_get_basename (host_dir);
  g_autoptr (GError) local = NULL;
  int fd = inf_lab_message_connect (path, &local);

  if (fd < 0)
    g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                 "%s is down; start it with 'infinity lab boot %s'", host, host);
  return fd;
}

static gboolean
await_start (InfLabProcess *process, const char *host_dir, const char *program, GError **error)
{
  g_autofree char *host = g_path_get_basename (host_dir);
  g_autoptr (InfLabReply) reply
      = inf_lab_message_receive (process->fd, &inf_lab_reply_type, REPLY_TIMEOUT_MS, error);

  if (!reply)
    return FALSE;
  if (reply->problem)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "%s cannot run '%s': %s", host, program,
                          reply->problem);
  process->pid = reply->value;
  return TRUE;
}

/**
 * inf_lab_process_start:
 * @host_dir: the directory of the host to run @command in, from inf_lab_dirs_host()
 *
 * Returns: (transfer full) (nullable): the running process
 */
InfLabProcess *
inf_lab_process_start (const char *host_dir, const InfLabCommand *command, GError **error)
{
  g_autoptr (InfLabProcess) process = g_new0 (InfLabProcess, 1);
  g_auto (GStrv) env = g_get_environ ();
  const InfLabExec request
      = { (char **)command->argv, env, (char **)command->env, command->cwd, command->terminal };
  const int streams[] = { command->in_fd, command->out_fd, command->err_fd };

  g_return_val_if_fail (command->argv && command->argv[0], NULL);

  process->fd = connect_host (host_dir, error);
  if (process->fd < 0
      || !inf_lab_message_send (process->fd, &inf_lab_exec_type, &request, streams, error)
      || !await_start (process, host_dir, command->argv[0], error))
    return NULL;
  return g_steal_pointer (&process);
}

/**
 * inf_lab_process_get_fd:
 *
 * Returns: a descriptor that becomes readable when the command exits; use it only for polling
 */
int
inf_lab_process_get_fd (InfLabProcess *process)
{
  return process->fd;
}

static gboolean
send_signal (InfLabProcess *process, int signal_number, gboolean group, GError **error)
{
  if (process->exited)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "process %d has already exited",
                          process->pid);
  return inf_lab_message_send (process->fd, &inf_lab_signal_type,
                               &(InfLabSignal){ signal_number, group }, NULL, error);
}

/**
 * inf_lab_process_signal:
 *
 * Sends a signal to the command's process only.
 */
gboolean
inf_lab_process_signal (InfLabProcess *process, int signal_number, GError **error)
{
  return send_signal (process, signal_number, FALSE, error);
}

/**
 * inf_lab_process_signal_group:
 *
 * Sends a signal to the command's process group, as Ctrl+C on a terminal does.
 */
gboolean
inf_lab_process_signal_group (InfLabProcess *process, int signal_number, GError **error)
{
  return send_signal (process, signal_number, TRUE, error);
}

/**
 * inf_lab_process_wait:
 * @timeout_ms: 0 to return immediately, negative to wait forever
 * @ret_status: (out) (nullable): the wait status
 *
 * Returns: %TRUE if the command has exited, or %FALSE with %INF_ERROR_TIMED_OUT if it is still
 *   running, or %INF_ERROR_UNREACHABLE if its host was killed
 */
gboolean
inf_lab_process_wait (InfLabProcess *process, int timeout_ms, int *ret_status, GError **error)
{
  if (!process->exited)
    {
      g_autoptr (InfLabReply) reply
          = inf_lab_message_receive (process->fd, &inf_lab_reply_type, timeout_ms, error);

      if (!reply)
        return FALSE;
      process->status = reply->value;
      process->exited = TRUE;
    }
  if (ret_status)
    *ret_status = process->status;
  return TRUE;
}

/**
 * inf_lab_process_free:
 * @process: (nullable) (transfer full)
 *
 * Frees @process, and kills its process group if it is still running.
 */
void
inf_lab_process_free (InfLabProcess *process)
{
  if (!process)
    return;
  if (process->fd > 0 && process->pid > 0 && !process->exited)
    send_signal (process, SIGKILL, TRUE, NULL);
  if (process->fd > 0)
    close (process->fd);
  g_free (process);
}

/**
 * inf_lab_process_run:
 * @input: (nullable): text for stdin
 * @ret_out: (out) (nullable): the command's stdout
 * @ret_err: (out) (nullable): the command's stderr
 * @ret_status: (out) (nullable): the wait status. If %NULL, a nonzero status is an error that
 *   quotes stderr.
 *
 * Runs a command and waits for it. The command is killed on timeout.
 */
gboolean
inf_lab_process_run (const char *host_dir, const char *const *argv, const char *input,
                     guint timeout_ms, char **ret_out, char **ret_err, int *ret_status,
                     GError **error)
{
  InfLabCommand command = { .argv = argv, .in_fd = input ? inf_lab_text_fd_new (input) : -1 };
  g_autoptr (InfLabProcess) process = NULL;
  g_autofree char *out = NULL, *err = NULL;
  gboolean ended;
  int status = 0;

  command.out_fd = inf_lab_text_fd_new ("");
  command.err_fd = inf_lab_text_fd_new ("");
  process = inf_lab_process_start (host_dir, &command, error);
  ended = process && inf_lab_process_wait (process, (int)timeout_ms, &status, error);
  out = inf_lab_text_fd_take (command.out_fd);
  err = inf_lab_text_fd_take (command.err_fd);
  if (command.in_fd >= 0)
    close (command.in_fd);
  if (ended && !ret_status && status != 0)
    {
      g_autofree char *host = g_path_get_basename (host_dir);
      return inf_error_set (
          error, INF_ERROR_FAILED, "'%s' on %s exited with status %d: %s", argv[0], host,
          WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status), g_strchomp (err));
    }
  if (!ended)
    return FALSE;
  if (ret_status)
    *ret_status = status;
  if (ret_out)
    *ret_out = g_steal_pointer (&out);
  if (ret_err)
    *ret_err = g_steal_pointer (&err);
  return TRUE;
}
