#include "tasks/inf-output-file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The number of temporary files that the signal handler can remove. A task writes at most two. */
#define MAX_OPEN 4
static InfOutputFile *volatile open_files[MAX_OPEN];

static bool
fail_with_errno (const InfOutputFile *file, const char *verb, InfBuiltinError *error)
{
  return inf_builtin_error_set (error, INF_BUILTIN_IO, "cannot %s '%.380s': %s", verb, file->path,
                                strerror (errno));
}

static void
replace_open_file (InfOutputFile *file, InfOutputFile *instead_of)
{
  for (int i = 0; i < MAX_OPEN; i++)
    if (open_files[i] == instead_of)
      {
        open_files[i] = file;
        return;
      }
}

/* Opens an O_TMPFILE file, which cannot be left behind. Fails if the file system does not
 * support that, or if there is no /proc to link it through. */
static bool
open_nameless (InfOutputFile *file, const char *directory)
{
  if (access ("/proc/self/fd", X_OK) < 0)
    return false;
  file->fd = open (directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0666);
  file->is_nameless = file->fd >= 0;
  return file->is_nameless;
}

/* Opens a hidden temporary file in the target directory and registers it for removal on signals. */
static bool
open_hidden (InfOutputFile *file)
{
  file->fd = mkostemp (file->temporary, O_CLOEXEC);
  if (file->fd < 0)
    return false;
  replace_open_file (file, NULL);
  return true;
}

/**
 * inf_output_file_open:
 * @file: (out): must not be moved until it is committed or discarded
 * @path: the final name; an existing file is untouched until the commit
 * @error: set to %INF_BUILTIN_IO on failure
 *
 * Opens an output file. Call this before the work starts, so that an unwritable directory is
 * reported early. Data goes to an unnamed file or, if the file system has none, to a hidden file
 * next to @path, which only SIGKILL can leave behind.
 */
bool
inf_output_file_open (InfOutputFile *file, const char *path, InfBuiltinError *error)
{
  char for_directory[INF_OUTPUT_FILE_PATH_SIZE], for_name[INF_OUTPUT_FILE_PATH_SIZE];
  const char *directory;
  int length;

  file->fd = -1;
  file->is_nameless = false;
  if (snprintf (file->path, sizeof file->path, "%s", path) >= (int)sizeof file->path)
    return inf_builtin_error_set (error, INF_BUILTIN_IO,
                                  "cannot create the output file: its name is too long");
  memcpy (for_directory, file->path, sizeof for_directory);
  memcpy (for_name, file->path, sizeof for_name);
  directory = dirname (for_directory);
  length = snprintf (file->temporary, sizeof file->temporary, "%s/.%s.XXXXXX", directory,
                     basename (for_name));
  if (length >= (int)sizeof file->temporary)
    return inf_builtin_error_set (error, INF_BUILTIN_IO,
                                  "cannot create the output file: its name is too long");
  if (open_nameless (file, directory) || open_hidden (file))
    return true;
  return fail_with_errno (file, "create", error);
}

/* Writes all of @data to @fd. Sets errno on failure, after which a part may have been written. */
bool
inf_write_all (int fd, const void *data, size_t size_bytes)
{
  for (size_t done = 0; done < size_bytes;)
    {
      ssize_t n = write (fd, (const char *)data + done, size_bytes - done);

      if (n < 0 && errno != EINTR)
        return false;
      done += n > 0 ? (size_t)n : 0;
    }
  return true;
}

/* Appends to the file. Sets INF_BUILTIN_IO on failure, such as a full disk. */
bool
inf_output_file_write (InfOutputFile *file, const char *data, size_t size_bytes,
                       InfBuiltinError *error)
{
  if (!inf_write_all (file->fd, data, size_bytes))
    return fail_with_errno (file, "write", error);
  return true;
}

static bool
link_nameless (const InfOutputFile *file, const char *path)
{
  char self[64];

  snprintf (self, sizeof self, "/proc/self/fd/%d", file->fd);
  return linkat (AT_FDCWD, self, AT_FDCWD, path, AT_SYMLINK_FOLLOW) == 0;
}

/* Links the file under its temporary name. linkat() cannot replace an existing file, but a
 * following rename() can. */
static bool
link_temporarily (InfOutputFile *file)
{
  int placeholder = mkostemp (file->temporary, O_CLOEXEC);

  if (placeholder < 0)
    return false;
  close (placeholder);
  unlink (file->temporary);
  return link_nameless (file, file->temporary);
}

static bool
give_name (InfOutputFile *file)
{
  mode_t mask = umask (0);

  umask (mask);
  if (file->is_nameless && link_nameless (file, file->path))
    return true;
  if (file->is_nameless && (errno != EEXIST || !link_temporarily (file)))
    return false;
  if (!file->is_nameless && fchmod (file->fd, 0666 & ~mask) < 0)
    return false;
  if (rename (file->temporary, file->path) == 0)
    return true;
  unlink (file->temporary);
  return false;
}

/**
 * inf_output_file_commit:
 * @error: set to %INF_BUILTIN_IO on failure, in which case no file is left
 *
 * Gives the file its final name and the default permissions. The file is closed in either case.
 */
bool
inf_output_file_commit (InfOutputFile *file, InfBuiltinError *error)
{
  bool is_named = give_name (file);

  if (!is_named)
    fail_with_errno (file, "write", error);
  inf_output_file_discard (file);
  return is_named;
}

/* Closes and removes an uncommitted file. Does nothing if it was committed or never opened. */
void
inf_output_file_discard (InfOutputFile *file)
{
  if (file->fd < 0)
    return;
  close (file->fd);
  file->fd = -1;
  if (file->is_nameless)
    return;
  /* After a commit, the temporary name no longer exists. */
  unlink (file->temporary);
  replace_open_file (NULL, file);
}

static void
discard_and_die (int signal_number)
{
  for (int i = 0; i < MAX_OPEN; i++)
    if (open_files[i])
      unlink (open_files[i]->temporary);
  signal (signal_number, SIG_DFL);
  raise (signal_number);
}

/* Installs signal handlers that remove temporary output files. Open MPI sends SIGTERM to the
 * ranks when the job is cancelled or another rank dies. */
void
inf_output_file_discard_all_on_signals (void)
{
  const int signals[] = { SIGTERM, SIGINT, SIGHUP };

  for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++)
    {
      struct sigaction action = { .sa_handler = discard_and_die }, inherited;

      if (sigaction (signals[i], NULL, &inherited) == 0 && inherited.sa_handler != SIG_IGN)
        sigaction (signals[i], &action, NULL);
    }
}
