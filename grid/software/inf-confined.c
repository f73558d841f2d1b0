#include "grid/software/inf-confined.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-paths.h"

#include <errno.h>
#include <fcntl.h>
#include <gio/gunixinputstream.h>
#include <poll.h>
#include <seccomp.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#define MAX_OUTPUT_BYTES (16 << 20)
#define MAX_MESSAGE_BYTES 400
#define CANCEL_CHECK_MS 100

/* Bubblewrap's descriptors. */
enum
{
  OPTIONS_FD = 3,
  FILTER_FD,
  STATUS_FD,
  FIRST_ROOT_FD,
};

struct _InfConfined
{
  GSubprocess *process;
  int status_fd;
  struct pollfd pipes[2]; /* standard output and error; a descriptor is -1 after its end */
  GString *messages;      /* the end of standard error */
};

/* clang-format off */
static const char *const isolation[] = {
  "--unshare-all", "--unshare-user", "--die-with-parent", "--new-session", "--cap-drop", "ALL",
  "--seccomp", "4", "--json-status-fd", "5",
  "--proc", "/proc", "--remount-ro", "/proc",
  "--dev", "/dev",
  "--size", "67108864", "--tmpfs", INF_CONFINED_TMPDIR,
  "--clearenv", NULL,
};
/* clang-format on */

/* The environment is not bubblewrap's own, which LD_PRELOAD would affect. */
static void
add_variables (GStrvBuilder *options, const char *const *environment)
{
  g_auto (GStrv) variables
      = g_environ_setenv (g_strdupv ((char **)environment), "TMPDIR", INF_CONFINED_TMPDIR, TRUE);

  for (char **variable = variables; *variable; variable++)
    {
      char *equals = strchr (*variable, '=');

      if (!equals || equals == *variable)
        continue;
      *equals = '\0';
      g_strv_builder_add_many (options, "--setenv", *variable, equals + 1, NULL);
    }
}

/* The options are not on the command line, which other users can read. */
static gboolean
write_options (int fd, GStrvBuilder *options)
{
  g_auto (GStrv) words = g_strv_builder_end (options);
  g_autoptr (GString) text = g_string_new (NULL);

  for (char **word = words; *word; word++)
    g_string_append_len (text, *word, strlen (*word) + 1);
  return inf_fd_pwrite_all (fd, text->str, text->len, 0);
}

/* A read-only mount does not prevent connecting to a Unix socket on it. A pair of datagram sockets
 * can send to one too, and io_uring can create sockets. */
static gboolean
write_filter (int fd)
{
  const guint32 deny = SCMP_ACT_ERRNO (EACCES);
  scmp_filter_ctx filter = seccomp_init (SCMP_ACT_ALLOW);
  gboolean is_written = filter && seccomp_rule_add (filter, deny, SCMP_SYS (socket), 0) == 0
                        && seccomp_rule_add (filter, deny, SCMP_SYS (io_uring_setup), 0) == 0
                        && seccomp_rule_add (filter, deny, SCMP_SYS (keyctl), 0) == 0
                        /* This bit is also set in SOCK_RAW, which means the same here. */
                        && seccomp_rule_add (filter, deny, SCMP_SYS (socketpair), 1,
                                             SCMP_A1 (SCMP_CMP_MASKED_EQ, SOCK_DGRAM, SOCK_DGRAM))
                               == 0
                        && seccomp_export_bpf (filter, fd) == 0 && lseek (fd, 0, SEEK_SET) == 0;

  seccomp_release (filter);
  return is_written;
}

static GSubprocess *
spawn (const InfConfinedRoot *root, const char *const *argv, const char *const *environment,
       const char *working_dir, int status_fd, GError **error)
{
  g_autoptr (GSubprocessLauncher) launcher
      = g_subprocess_launcher_new (G_SUBPROCESS_FLAGS_STDOUT_PIPE | G_SUBPROCESS_FLAGS_STDERR_PIPE);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  inf_autofd int options_fd = memfd_create ("options", MFD_CLOEXEC);
  inf_autofd int filter_fd = memfd_create ("filter", MFD_CLOEXEC);
  inf_autofd int status_copy = fcntl (status_fd, F_DUPFD_CLOEXEC, 0);
  g_autoptr (GStrvBuilder) options = g_strv_builder_new ();

  g_strv_builder_addv (options, (const char **)isolation);
  if (!inf_confined_root_list_options (root, options, launcher, FIRST_ROOT_FD, error))
    return NULL;
  g_strv_builder_add_many (options, "--remount-ro", "/dev", "--remount-ro", "/", NULL);
  g_strv_builder_add_many (options, "--chdir", working_dir, NULL);
  add_variables (options, environment);
  if (status_copy < 0 || !write_options (options_fd, options) || !write_filter (filter_fd))
    {
      inf_error_set_from_errno (error, INF_ERROR_FAILED, "cannot prepare the sandbox");
      return NULL;
    }
  g_subprocess_launcher_take_fd (launcher, g_steal_fd (&options_fd), OPTIONS_FD);
  g_subprocess_launcher_take_fd (launcher, g_steal_fd (&filter_fd), FILTER_FD);
  g_subprocess_launcher_take_fd (launcher, g_steal_fd (&status_copy), STATUS_FD);
  /* The program can read bubblewrap's variables in /proc, so that gets only the one it needs. */
  g_subprocess_launcher_set_environ (launcher, (char *[]){ NULL });
  g_subprocess_launcher_setenv (launcher, "PATH", g_getenv ("PATH") ?: "/usr/bin:/bin", TRUE);
  g_autofree char *helper = inf_paths_helper ("infinity-sandbox");
  g_strv_builder_add_many (builder, helper, "--bubblewrap", "--args", "3", "--", NULL);
  g_strv_builder_addv (builder, (const char **)argv);
  g_auto (GStrv) command = g_strv_builder_end (builder);
  return g_subprocess_launcher_spawnv (launcher, (const char *const *)command, error);
}

static struct pollfd
poll_entry (GInputStream *stream)
{
  return (struct pollfd){ g_unix_input_stream_get_fd (G_UNIX_INPUT_STREAM (stream)), POLLIN, 0 };
}

/* Bubblewrap reports an exit code only for a program that it has started. */
static gboolean
has_started (int status_fd)
{
  char status[1024] = "";

  return pread (status_fd, status, sizeof status - 1, 0) > 0 && strstr (status, "\"exit-code\"");
}

static void
set_failure (GError **error, InfError code, const char *reason)
{
  g_autofree char *line = g_utf8_make_valid (reason, -1);

  for (char *c = line; *c; c++)
    if (g_ascii_iscntrl (*c))
      *c = ' ';
  g_set_error (error, INF_ERROR, code, "%s%s",
               code == INF_ERROR_UNSUPPORTED ? "cannot start it in a sandbox: " : "",
               *g_strstrip (line) ? line : "it failed without a message");
}

/* Like inf_confined_run(), for output of any size. Read it with inf_confined_read(). */
InfConfined *
inf_confined_start (const InfConfinedRoot *root, const char *const *argv,
                    const char *const *environment, const char *working_dir, GError **error)
{
  inf_autofd int status_fd = memfd_create ("status", MFD_CLOEXEC);
  g_autoptr (GError) spawn_error = NULL;
  GSubprocess *process = spawn (root, argv, environment, working_dir, status_fd, &spawn_error);

  if (!process)
    {
      set_failure (error, INF_ERROR_UNSUPPORTED, spawn_error->message);
      return NULL;
    }
  InfConfined *self = g_new (InfConfined, 1);
  self->process = process;
  self->status_fd = g_steal_fd (&status_fd);
  self->pipes[0] = poll_entry (g_subprocess_get_stdout_pipe (process));
  self->pipes[1] = poll_entry (g_subprocess_get_stderr_pipe (process));
  self->messages = g_string_new (NULL);
  return self;
}

/* Kills the program if it is still running. */
void
inf_confined_free (InfConfined *self)
{
  g_subprocess_force_exit (self->process);
  g_object_unref (self->process);
  close (self->status_fd);
  g_string_free (self->messages, TRUE);
  g_free (self);
}

/* Returns: the number of bytes read, which is 0 if poll() has not reported @pipe */
static gssize
read_pipe (struct pollfd *pipe, char *buffer, gsize size_bytes)
{
  if (!pipe->revents)
    return 0;
  gssize n_read = TEMP_FAILURE_RETRY (read (pipe->fd, buffer, size_bytes));
  if (n_read <= 0)
    pipe->fd = -1;
  return MAX (n_read, 0);
}

/**
 * inf_confined_read:
 * @deadline_us: in monotonic time
 * @error: as for inf_confined_run()
 *
 * Returns: the number of bytes read from standard output, 0 once the program has succeeded, or -1
 */
gssize
inf_confined_read (InfConfined *self, char *buffer, gsize size_bytes, gint64 deadline_us,
                   InfCopy *copy, GError **error)
{
  /* Bubblewrap holds both pipes open until the program has exited. */
  while (self->pipes[0].fd >= 0 || self->pipes[1].fd >= 0)
    {
      gint64 left_ms = (deadline_us - g_get_monotonic_time ()) / G_TIME_SPAN_MILLISECOND;

      if (left_ms <= 0)
        {
          inf_error_set (error, INF_ERROR_TIMED_OUT, "timed out");
          return -1;
        }
      if (!inf_copy_advance (copy, 0, error))
        return -1;
      if (poll (self->pipes, G_N_ELEMENTS (self->pipes), MIN (left_ms, CANCEL_CHECK_MS)) <= 0)
        continue;
      gssize n_read = read_pipe (&self->pipes[1], buffer, size_bytes);
      g_string_append_len (self->messages, buffer, n_read);
      if (self->messages->len > MAX_MESSAGE_BYTES)
        g_string_erase (self->messages, 0, self->messages->len - MAX_MESSAGE_BYTES);
      n_read = read_pipe (&self->pipes[0], buffer, size_bytes);
      if (n_read > 0)
        return n_read;
    }
  if (g_subprocess_wait_check (self->process, NULL, NULL))
    return 0;
  set_failure (error, has_started (self->status_fd) ? INF_ERROR_FAILED : INF_ERROR_UNSUPPORTED,
               self->messages->str);
  return -1;
}

/**
 * inf_confined_run:
 * @root: all files that the program sees
 * @argv: the program, which is looked up in the PATH of @environment, and its arguments
 * @environment: all of its NAME=VALUE entries. TMPDIR and PWD are replaced
 * @working_dir: a directory in @root
 * @copy: (nullable): can cancel the program
 *
 * Runs a program that cannot change a file, use the network or a Unix socket, or see other
 * processes. None of its processes outlive the call. Blocks; any thread may call it.
 *
 * Errors give only the reason, in one line, so add a prefix. %INF_ERROR_FAILED means a nonzero exit
 * status, and has the end of standard error. %INF_ERROR_UNSUPPORTED means that the program did not
 * start, for example because user namespaces are disabled. Never run it unconfined instead.
 *
 * Returns: (transfer full) (nullable): standard output, followed by a NUL that is not counted
 */
GBytes *
inf_confined_run (const InfConfinedRoot *root, const char *const *argv,
                  const char *const *environment, const char *working_dir, guint timeout_ms,
                  InfCopy *copy, GError **error)
{
  gint64 deadline_us = g_get_monotonic_time () + timeout_ms * G_TIME_SPAN_MILLISECOND;
  g_autoptr (InfConfined) program
      = inf_confined_start (root, argv, environment, working_dir, error);
  g_autoptr (GString) output = g_string_new (NULL);

  if (!program)
    return NULL;
  while (output->len <= MAX_OUTPUT_BYTES)
    {
      char buffer[16384];
      gssize n_read = inf_confined_read (program, buffer, sizeof buffer, deadline_us, copy, error);

      if (n_read < 0)
        return NULL;
      if (n_read == 0)
        return g_string_free_to_bytes (g_steal_pointer (&output));
      g_string_append_len (output, buffer, n_read);
    }
  inf_error_set (error, INF_ERROR_TOO_LARGE, "too much output");
  return NULL;
}
