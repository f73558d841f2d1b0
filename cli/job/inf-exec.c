#include "cli/job/inf-exec.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-exit.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-step-channel.h"
#include "common/inf-fd.h"
#include "common/inf-interrupt.h"
#include "common/inf-log-sanitizer.h"

#include <signal.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

/* Undoes what an interrupted editor leaves on: the alternate screen, mouse reports, bracketed
 * paste, a hidden cursor and colors. */
#define RESET_SCREEN "\033[?1047l\033[?1000;1002;1003;2004l\033[?25h\033[m\r\n"
#define CHECK_INTERVAL_US (3 * G_TIME_SPAN_SECOND)

static InfDBusJobs1 *jobs;
static const char *job_name;
static gint64 next_check_us;
static gboolean has_terminal;
static struct termios saved_mode;

/* Also discards unread input, so that the host cannot make the terminal type into the user's shell
 * with its replies to queries. */
static void
restore_terminal (gboolean is_interrupted)
{
  if (is_interrupted)
    inf_fd_write_all (STDOUT_FILENO, RESET_SCREEN, strlen (RESET_SCREEN));
  tcsetattr (STDIN_FILENO, TCSAFLUSH, &saved_mode);
}

static void
on_fatal_signal (int number)
{
  restore_terminal (TRUE);
  inf_interrupt_note (number);
  inf_interrupt_finish ();
}

static void
enter_raw_mode (void)
{
  static const int fatal[] = { SIGHUP, SIGINT, SIGQUIT, SIGTERM };
  struct termios raw = saved_mode;

  for (guint i = 0; i < G_N_ELEMENTS (fatal); i++)
    signal (fatal[i], on_fatal_signal);
  cfmakeraw (&raw);
  tcsetattr (STDIN_FILENO, TCSADRAIN, &raw);
}

/* The command is frozen with its job, and would otherwise seem to hang. */
static void
report_suspension (void)
{
  static gboolean was_suspended;

  if (g_get_monotonic_time () < next_check_us)
    return;
  g_autoptr (InfJobView) job = inf_client_fetch_job (jobs, job_name, NULL);
  gboolean is_suspended = job && inf_cause_is_suspension (job->cause);
  if (is_suspended && !was_suspended)
    {
      inf_terminal_message ("Job %s is %s.", job->name, job->reason);
      if (has_terminal)
        inf_fd_write_all (STDERR_FILENO, "\r", 1);
    }
  was_suspended = is_suspended;
  next_check_us = g_get_monotonic_time () + CHECK_INTERVAL_US;
}

static void
on_poll (InfJobChannel *channel)
{
  static char sent[16];
  struct winsize window;

  /* Signals from infinityd would pile up. */
  g_main_context_iteration (NULL, FALSE);
  report_suspension ();
  if (!has_terminal || ioctl (STDIN_FILENO, TIOCGWINSZ, &window) != 0)
    return;
  g_autofree char *size = g_strdup_printf ("%d %d", window.ws_row ?: 24, window.ws_col ?: 80);
  if (!g_str_equal (size, sent))
    inf_job_channel_queue (channel, INF_STEP_WINDOW, size, g_strlcpy (sent, size, sizeof sent));
}

static gboolean
on_output (InfJobChannel *channel, gboolean is_error, const guint8 *data, gsize size_bytes)
{
  static InfLogSanitizer sanitizers[]
      = { { .is_for_terminal = TRUE }, { .is_for_terminal = TRUE } };
  int fd = is_error ? STDERR_FILENO : STDOUT_FILENO;

  if (has_terminal || !isatty (fd))
    return inf_fd_write_all (fd, data, size_bytes);
  g_autoptr (GString) safe = g_string_new (NULL);
  inf_log_sanitizer_feed (&sanitizers[is_error], data, size_bytes, safe, NULL);
  return inf_fd_write_all (fd, safe->str, safe->len);
}

static void
queue_command (InfJobChannel *channel, char **words)
{
  g_autofree char *variable = g_strconcat ("TERM=", g_getenv ("TERM") ?: "dumb", NULL);
  g_autoptr (GString) line = g_string_new (NULL);

  /* The backslashes of g_shell_quote() would need a shell in the job. */
  for (; *words; words++)
    {
      g_autoptr (GString) word = g_string_new (*words);

      g_string_replace (word, "'", "'\"'\"'", 0);
      g_string_append_printf (line, "'%s' ", word->str);
    }
  inf_job_channel_queue (channel, INF_STEP_ENV, variable, has_terminal ? strlen (variable) : 0);
  on_poll (channel);
  inf_job_channel_queue (channel, INF_STEP_COMMAND, line->str, line->len);
}

/* Runs `infinity job exec`. */
int
inf_job_exec_run (char **arguments, GError **error)
{
  InfJobChannel channel = { STDIN_FILENO, on_output, on_poll };

  arguments += g_str_equal (arguments[0], "--");
  char **command = arguments + 1 + (g_strcmp0 (arguments[1], "--") == 0);
  if (!*command)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, "missing command after '--'");
      return INF_EXIT_USAGE;
    }
  job_name = arguments[0];
  next_check_us = g_get_monotonic_time () + CHECK_INTERVAL_US;
  jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  if (!jobs || !inf_job_channel_open (&channel, jobs, arguments[0], error))
    return INF_EXIT_FAILURE;
  has_terminal = isatty (STDOUT_FILENO) && isatty (STDERR_FILENO)
                 && tcgetattr (STDIN_FILENO, &saved_mode) == 0;
  queue_command (&channel, command);
  signal (SIGPIPE, SIG_DFL);
  if (has_terminal)
    enter_raw_mode ();
  int status = inf_job_channel_run (&channel, error);
  if (has_terminal)
    restore_terminal (status < 0 || status > 128);
  /* In raw mode, Ctrl+C goes to the job's terminal. The command may have handled it there. */
  if (has_terminal && status == 128 + SIGINT && channel.last_input == saved_mode.c_cc[VINTR])
    inf_interrupt_note_key (STDIN_FILENO);
  return status;
}
