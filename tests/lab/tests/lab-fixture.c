#include "tests/lab/tests/lab-fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* A script may run several MPI jobs. */
#define SCRIPT_TIMEOUT_MS 60000

/* Checks, in a child process, whether this user can create user namespaces. */
static gboolean
have_user_namespaces (void)
{
  int status = 0;
  pid_t pid = fork ();

  if (pid == 0)
    _exit (unshare (CLONE_NEWUSER) == 0 ? 0 : 1);
  while (waitpid (pid, &status, 0) < 0 && errno == EINTR)
    ;
  return status == 0;
}

static int
skip_all (const char *reason)
{
  g_print ("1..0 # SKIP %s\n", reason);
  return 0;
}

/**
 * lab_fixture_main:
 *
 * Runs the tests that @add_tests registers, or skips them all if labs cannot run here.
 *
 * Returns: the exit status
 */
int
lab_fixture_main (int argc, char **argv, void (*add_tests) (void))
{
  g_test_init (&argc, &argv, NULL);
  if (geteuid () != 0 && !have_user_namespaces ())
    return skip_all ("user namespaces are disabled on this machine");
  add_tests ();
  return g_test_run ();
}

/**
 * lab_fixture_start:
 *
 * Returns: (transfer full): a lab that stops when the test exits
 */
InfLab *
lab_fixture_start (guint n_hosts)
{
  return lab_fixture_start_with_internet (n_hosts, NULL);
}

/**
 * lab_fixture_start_with_internet:
 * @outside: (nullable) (array zero-terminated=1): see #InfLabConfig
 *
 * Returns: (transfer full): a lab that stops when the test exits
 */
InfLab *
lab_fixture_start_with_internet (guint n_hosts, const char *const *outside)
{
  g_autoptr (GError) error = NULL;
  InfLabConfig config = { .n_hosts = n_hosts, .outside = outside };
  InfLab *lab = inf_lab_start (&config, &error);

  g_assert_no_error (error);
  return lab;
}

/**
 * lab_fixture_sh:
 * @ret_out: (out) (nullable): stdout and stderr, without the final newline
 *
 * Runs a shell script in @host.
 *
 * Returns: the script's exit status
 */
int
lab_fixture_sh (InfLab *lab, const char *host, const char *script, char **ret_out)
{
  g_autofree char *redirected = g_strconcat ("exec 2>&1\n", script, NULL);
  const char *argv[] = { "sh", "-c", redirected, NULL };
  g_autoptr (GError) error = NULL;
  g_autofree char *out = NULL;
  int status = -1;

  inf_lab_run (lab, host, argv, SCRIPT_TIMEOUT_MS, &out, NULL, &status, &error);
  g_assert_no_error (error);
  g_strchomp (out);
  if (status != 0)
    g_test_message ("%s: %s: %s", host, script, out);
  if (ret_out)
    *ret_out = g_steal_pointer (&out);
  return WIFEXITED (status) ? WEXITSTATUS (status) : -1;
}

/**
 * lab_fixture_poll:
 * @description: a description of the condition, for the failure message
 *
 * Waits until @condition returns %TRUE. Fails the test on timeout.
 */
void
lab_fixture_poll (gboolean (*condition) (gpointer data), gpointer data, const char *description)
{
  gint64 deadline_us = g_get_monotonic_time () + LAB_FIXTURE_TIMEOUT_MS * 1000;

  while (!condition (data))
    {
      if (g_get_monotonic_time () > deadline_us)
        g_error ("timed out waiting for: %s", description);
      g_usleep (2000);
    }
}

/**
 * lab_fixture_program:
 *
 * Returns: (transfer full): the path of a helper program built from this folder
 */
char *
lab_fixture_program (const char *name)
{
  return g_test_build_filename (G_TEST_BUILT, "lab", "tests", name, NULL);
}

/**
 * lab_fixture_net:
 * @args: (array zero-terminated=1): the arguments
 * @in_fd: stdin, or -1
 * @out_fd: stdout, or -1
 *
 * Returns: (transfer full): a lab-net process running in @host
 */
InfLabProcess *
lab_fixture_net (InfLab *lab, const char *host, const char *const *args, int in_fd, int out_fd)
{
  g_autofree char *program = lab_fixture_program ("lab-net");
  g_autoptr (GPtrArray) argv = g_ptr_array_new ();
  g_autoptr (GError) error = NULL;
  InfLabCommand command = { .in_fd = in_fd, .out_fd = out_fd, .err_fd = STDERR_FILENO };
  InfLabProcess *process;

  g_ptr_array_add (argv, program);
  for (guint i = 0; args[i]; i++)
    g_ptr_array_add (argv, (char *)args[i]);
  g_ptr_array_add (argv, NULL);
  command.argv = (const char *const *)argv->pdata;
  process = inf_lab_exec (lab, host, &command, &error);
  g_assert_no_error (error);
  return process;
}

/**
 * lab_fixture_receiver:
 * @group: (nullable): a multicast group to join
 *
 * Returns: (transfer full): a receiver that is ready for datagrams
 */
LabReceiver *
lab_fixture_receiver (InfLab *lab, const char *host, const char *group)
{
  LabReceiver *receiver = g_new0 (LabReceiver, 1);
  g_autofree char *tmp = inf_lab_dup_tmp (lab, host);
  const char *args[] = { "receive", LAB_FIXTURE_PORT, group, NULL };
  int out_fd;

  receiver->address = inf_lab_dup_host_address (lab, host);
  receiver->path = g_build_filename (tmp, "received", NULL);
  out_fd = open (receiver->path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  g_assert_cmpint (out_fd, >=, 0);
  receiver->process = lab_fixture_net (lab, host, args, -1, out_fd);
  close (out_fd);
  lab_fixture_await (receiver, "ready");
  return receiver;
}

/**
 * lab_fixture_send:
 *
 * Sends @n datagrams that start with @text from the host @from to @address.
 */
void
lab_fixture_send (InfLab *lab, const char *from, const char *address, const char *text, guint n)
{
  g_autofree char *count = g_strdup_printf ("%u", n);
  const char *args[] = { "send", address, LAB_FIXTURE_PORT, text, count, NULL };
  g_autoptr (InfLabProcess) process = lab_fixture_net (lab, from, args, -1, -1);
  g_autoptr (GError) error = NULL;
  int status = -1;

  inf_lab_process_wait (process, LAB_FIXTURE_TIMEOUT_MS, &status, &error);
  g_assert_no_error (error);
  g_assert_cmpint (status, ==, 0);
}

/**
 * lab_fixture_count:
 *
 * Returns: the number of received datagrams that start with @text
 */
guint
lab_fixture_count (LabReceiver *receiver, const char *text)
{
  g_autofree char *contents = NULL;
  g_auto (GStrv) lines = NULL;
  guint n = 0;

  if (!g_file_get_contents (receiver->path, &contents, NULL, NULL))
    return 0;
  lines = g_strsplit (contents, "\n", -1);
  for (guint i = 0; lines[i]; i++)
    n += strcmp (lines[i], text) == 0;
  return n;
}

typedef struct
{
  LabReceiver *receiver;
  const char *text;
} Expected;

static gboolean
has_arrived (gpointer data)
{
  Expected *expected = data;

  return lab_fixture_count (expected->receiver, expected->text) > 0;
}

/**
 * lab_fixture_await:
 *
 * Waits for a datagram that starts with @text. Datagrams on one path stay in order, so earlier ones
 * have then arrived or been lost.
 */
void
lab_fixture_await (LabReceiver *receiver, const char *text)
{
  Expected expected = { receiver, text };

  lab_fixture_poll (has_arrived, &expected, text);
}

void
lab_fixture_receiver_free (LabReceiver *receiver)
{
  inf_lab_process_free (receiver->process);
  g_free (receiver->path);
  g_free (receiver->address);
  g_free (receiver);
}
