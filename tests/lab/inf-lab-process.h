#pragma once

#include <glib.h>

typedef struct _InfLabProcess InfLabProcess;

/**
 * InfLabCommand:
 * @argv: the program, looked up in the host's PATH, and its arguments
 * @env: (nullable): `NAME=VALUE` overrides. The default is the caller's environment, with HOME,
 *   INFINITY_HOME, TMPDIR and the XDG directories adjusted for the host.
 * @cwd: (nullable): the working directory; the host's home if %NULL or missing
 * @in_fd: stdin, or -1 for /dev/null; the caller still owns it
 * @out_fd: stdout, or -1 for /dev/null; the caller still owns it
 * @err_fd: stderr, or -1 for /dev/null; the caller still owns it
 * @terminal: whether to make @in_fd the command's controlling terminal
 */
typedef struct
{
  const char *const *argv;
  const char *const *env;
  const char *cwd;
  int in_fd;
  int out_fd;
  int err_fd;
  gboolean terminal;
} InfLabCommand;

int inf_lab_process_get_fd (InfLabProcess *process);
gboolean inf_lab_process_signal (InfLabProcess *process, int signal_number, GError **error);
gboolean inf_lab_process_signal_group (InfLabProcess *process, int signal_number, GError **error);
gboolean inf_lab_process_wait (InfLabProcess *process, int timeout_ms, int *ret_status,
                               GError **error);
void inf_lab_process_free (InfLabProcess *process);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLabProcess, inf_lab_process_free)
