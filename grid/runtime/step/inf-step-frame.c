#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Returns whether a failed read or write should be repeated. Waits if @fd is non-blocking. */
static bool
wait_to_retry (int fd, short events)
{
  if (errno == EAGAIN)
    return poll (&(struct pollfd){ .fd = fd, .events = events }, 1, -1) >= 0 || errno == EINTR;
  return errno == EINTR;
}

bool
inf_step_write_all (int fd, const void *data, size_t size_bytes)
{
  for (size_t done = 0; done < size_bytes;)
    {
      ssize_t n = write (fd, (const char *)data + done, size_bytes - done);

      if (n >= 0)
        done += (size_t)n;
      else if (!wait_to_retry (fd, POLLOUT))
        return false;
    }
  return true;
}

static bool
read_all (int fd, void *data, size_t size_bytes)
{
  for (size_t done = 0; done < size_bytes;)
    {
      ssize_t n = read (fd, (char *)data + done, size_bytes - done);

      if (n > 0)
        done += (size_t)n;
      else if (n == 0 || !wait_to_retry (fd, POLLIN))
        return false;
    }
  return true;
}

/* Blocks until a whole frame has arrived. Fails at the end of the stream and on an oversized
 * frame. */
bool
inf_step_frame_read (int fd, InfStepFrame *frame)
{
  static char data[INF_STEP_MAX_FRAME_BYTES + 1];
  InfStepFrameHeader header;

  if (!read_all (fd, &header, sizeof header))
    return false;
  size_t size_bytes = ntohl (header.size_bytes);
  if (size_bytes > INF_STEP_MAX_FRAME_BYTES || !read_all (fd, data, size_bytes))
    return false;
  data[size_bytes] = '\0';
  *frame = (InfStepFrame){ ntohl (header.type), size_bytes, data };
  return true;
}

bool
inf_step_frame_write (int fd, InfStepFrameType type, const void *data, size_t size_bytes)
{
  const InfStepFrameHeader header = { htonl (type), htonl ((uint32_t)size_bytes) };

  return inf_step_write_all (fd, &header, sizeof header)
         && inf_step_write_all (fd, data, size_bytes);
}

/* Listens on a free port of the first host, and sets @variable to ADDRESS:PORT. Returns the socket,
 * or -1. */
int
inf_step_listen (const char *variable)
{
  struct sockaddr_in address = { .sin_family = AF_INET };
  socklen_t length = sizeof address;
  int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  char place[32];

  if (fd < 0 || bind (fd, (struct sockaddr *)&address, sizeof address) != 0
      || listen (fd, SOMAXCONN) != 0 || getsockname (fd, (struct sockaddr *)&address, &length) != 0)
    return -1;
  snprintf (place, sizeof place, "%s:%u", inf_step_hosts_get_first_address (),
            ntohs (address.sin_port));
  setenv (variable, place, 1);
  return fd;
}

/* Prints the message and the text of errno, unless that is 0. Returns INF_STEP_EXIT_FAILED. */
int
inf_step_fail (const char *format, ...)
{
  const char *name = program_invocation_short_name;
  int saved = errno;
  char message[1024];
  va_list args;

  va_start (args, format);
  vsnprintf (message, sizeof message, format, args);
  va_end (args);
  fprintf (stderr, "%s: %s%s%s\n", strcmp (name, "step") == 0 ? "infinity-step" : name, message,
           saved ? ": " : "", saved ? strerror (saved) : "");
  return INF_STEP_EXIT_FAILED;
}

/* Returns the exit status that a shell would report. */
int
inf_step_exit_status (int wait_status)
{
  return WIFEXITED (wait_status) ? WEXITSTATUS (wait_status) : 128 + WTERMSIG (wait_status);
}

void
inf_step_set_number (const char *variable, unsigned number)
{
  char text[16];

  snprintf (text, sizeof text, "%u", number);
  setenv (variable, text, 1);
}

/* Creates an empty file. Returns false if it exists or cannot be created. */
bool
inf_step_is_first_time (const char *marker_path)
{
  int fd = open (marker_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

  return fd >= 0 && close (fd) == 0;
}

/* Writes @word quoted for a shell, and a space. */
void
inf_step_put_quoted (const char *word, FILE *stream)
{
  fputc ('\'', stream);
  for (; *word; word++)
    if (*word == '\'')
      fputs ("'\"'\"'", stream);
    else
      fputc (*word, stream);
  fputs ("' ", stream);
}

/* Returns the monotonic time. */
long long
inf_step_now_us (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000LL + now.tv_nsec / 1000;
}

/* Returns the result of an allocation, or exits if that has failed. */
void *
inf_step_need (void *memory)
{
  if (!memory)
    _exit (inf_step_fail ("out of memory"));
  return memory;
}

bool
inf_step_write_file (const char *path, const char *text, mode_t mode)
{
  int fd = open (path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);

  return fd >= 0 && inf_step_write_all (fd, text, strlen (text)) && close (fd) == 0;
}

bool
inf_step_has_prefix (const char *text, const char *prefix)
{
  return strncmp (text, prefix, strlen (prefix)) == 0;
}

/* Returns whether the comma-separated @list has the first @length bytes of @name as an item. */
bool
inf_step_is_listed (const char *list, const char *name, size_t length)
{
  for (; list; list = strchr (list, ',') ? strchr (list, ',') + 1 : NULL)
    if (strcspn (list, ",=") == length && strncmp (list, name, length) == 0)
      return true;
  return false;
}

int
inf_step_count_strings (char **strings)
{
  int n = 0;

  while (strings[n])
    n++;
  return n;
}

/* Returns a NULL-terminated copy of the frame's strings, in one allocation. */
char **
inf_step_frame_split (const InfStepFrame *frame)
{
  size_t n = 1;

  for (size_t at = 0; at < frame->size_bytes; at += strlen (frame->data + at) + 1)
    n++;
  char **strings = inf_step_need (calloc (1, n * sizeof *strings + frame->size_bytes + 1));
  char *copy = memcpy (strings + n, frame->data, frame->size_bytes);
  for (size_t i = 0; i + 1 < n; copy += strlen (copy) + 1)
    strings[i++] = copy;
  return strings;
}

bool
inf_step_frame_write_strings (int fd, InfStepFrameType type, char **strings)
{
  char *data = NULL;
  size_t size_bytes = 0;
  FILE *stream = inf_step_need (open_memstream (&data, &size_bytes));

  for (; *strings; strings++)
    fwrite (*strings, 1, strlen (*strings) + 1, stream);
  bool is_sent = fclose (stream) == 0 && inf_step_frame_write (fd, type, data, size_bytes);
  free (data);
  return is_sent;
}

/* Writes to a corked socket are sent together. */
void
inf_step_cork (int fd, bool is_corked)
{
  setsockopt (fd, IPPROTO_TCP, TCP_CORK, &(int){ is_corked }, sizeof (int));
}

/* Sends a Slurm command its exit status and its output or error, and closes @fd. */
void
inf_step_reply (int fd, int status, const char *text)
{
  dprintf (fd, "%c%s%c", status, text, '\0');
  close (fd);
}

/* @prefixes: of NAME=VALUE entries, separated by spaces */
void
inf_step_unset_variables (const char *prefixes)
{
  for (size_t length; (length = strcspn (prefixes, " ")); prefixes += length + !!prefixes[length])
    {
      char **kept = environ;

      for (char **entry = environ; *entry; entry++)
        if (strncmp (*entry, prefixes, length) != 0)
          *kept++ = *entry;
      *kept = NULL;
    }
}

/* Returns: (transfer none): the path of a private file of the job script or the workflow's step,
 * valid until the next call */
const char *
inf_step_get_path (const char *name)
{
  static char path[128];

  snprintf (path, sizeof path, "%s/%s", getenv (INF_STEP_DIR_VARIABLE) ?: INF_STEP_DIR, name);
  return path;
}

/* Appends infinity-mpi.so to LD_PRELOAD. */
void
inf_step_preload_mpi_fixes (void)
{
  const char *others = getenv ("LD_PRELOAD");
  char *entry;

  /* The user's libraries stay first, as sanitizers require. */
  if (asprintf (&entry, "LD_PRELOAD=%s%s" INF_MPI_LIBRARY_PATH, others ? others : "",
                others ? ":" : "")
      > 0)
    putenv (entry);
}
