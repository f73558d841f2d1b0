/* infinity-step
 *   The first process of a job on each host. It reads an INF_STEP_SETUP frame from standard input,
 *   and then runs the job's command (on the first host) or the step server (on the others).
 *
 * infinity-step HOST COMMAND…
 *   The remote shell that mpiexec uses to reach the step servers.
 *
 * It is linked statically, because the sandbox may contain any C library, or none. */

#include "grid/mpi/step/inf-step-client.h"
#include "grid/mpi/step/inf-step-frame.h"
#include "grid/mpi/step/inf-step-server.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define EXIT_NOT_FOUND 127

/* The same names as the launchers in common/inf-batch-script.c, which needs GLib. */
static const char *const launchers[]
    = { "mpirun", "mpiexec", "srun", "sbatch", "salloc", "ibrun", "aprun", NULL };

/* Returns a NULL-terminated copy of the frame's strings, or NULL. */
static char **
split_strings (const InfStepFrame *frame)
{
  char *copy = malloc (frame->size_bytes + 1);
  char **strings = calloc (frame->size_bytes + 1, sizeof *strings);

  if (!copy || !strings)
    {
      free (copy);
      free (strings);
      return NULL;
    }
  memcpy (copy, frame->data, frame->size_bytes + 1);
  for (size_t i = 0, offset = 0; offset < frame->size_bytes; offset += strlen (copy + offset) + 1)
    strings[i++] = copy + offset;
  return strings;
}

static bool
make_dir (const char *path)
{
  return mkdir (path, 0700) == 0 || errno == EEXIST;
}

static bool
create_files (const char *host_file)
{
  if (!make_dir (INF_STEP_DIR) || !make_dir (INF_STEP_SESSION_DIR) || !make_dir (INF_STEP_STUB_DIR))
    return false;
  for (const char *const *name = launchers; *name; name++)
    {
      char path[sizeof INF_STEP_STUB_DIR + 16];

      snprintf (path, sizeof path, INF_STEP_STUB_DIR "/%s", *name);
      if (symlink (INF_TEE_PATH, path) != 0 && errno != EEXIST)
        return false;
    }
  int fd = open (INF_STEP_HOST_FILE, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  return fd >= 0 && inf_step_write_all (fd, host_file, strlen (host_file)) && close (fd) == 0;
}

static int
start_job (void)
{
  InfStepFrame frame;
  char **strings = inf_step_frame_read (STDIN_FILENO, &frame) && frame.type == INF_STEP_SETUP
                       ? split_strings (&frame)
                       : NULL;

  errno = 0;
  if (!strings || !strings[0] || !strings[1])
    return inf_step_fail ("did not receive the job's command");
  const char *host_file = strings[0], *working_dir = strings[1];
  for (strings += 2; *strings && **strings; strings++)
    putenv (*strings);
  if (!freopen ("/dev/null", "r", stdin) || !create_files (host_file))
    return inf_step_fail ("cannot create files in %s", INF_STEP_DIR);
  if (chdir (working_dir) != 0 || setenv ("PWD", working_dir, 1) != 0)
    return inf_step_fail ("cannot change to the working directory '%s'", working_dir);
  if (!strings[0] || !strings[1])
    return inf_step_server_run (host_file);
  if (strstr (host_file, INF_STEP_FIRST_HOST_ALIAS) && fork () == 0)
    _exit (inf_step_server_run (host_file));
  execvp (strings[1], strings + 2);
  inf_step_fail ("cannot run '%s'", strings[1]);
  return EXIT_NOT_FOUND;
}

int
main (int argc, char **argv)
{
  if (argc == 1)
    return start_job ();
  if (argc > 2)
    return inf_step_client_run (argv[1], argv + 2);
  fprintf (stderr, "usage: infinity-step HOST COMMAND…\n");
  return INF_STEP_EXIT_FAILED;
}
