#include "tasks/fetch/inf-body-spool.h"

#include "tasks/inf-task-memory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MAX_MEMORY_BYTES ((size_t)128 << 10)

void
inf_body_spool_init (InfBodySpool *spool)
{
  *spool = (InfBodySpool){ .fd = -1 };
}

/* In the working directory, where there is room for outputs. */
static bool
open_file (InfBodySpool *spool, InfTaskError *error)
{
  char name[] = ".fetch-body.XXXXXX";

  spool->fd = open (".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (spool->fd < 0)
    {
      spool->fd = mkostemp (name, O_CLOEXEC);
      if (spool->fd >= 0)
        unlink (name);
    }
  return spool->fd >= 0
         || inf_task_error_set (error, INF_TASK_IO, "can't create a file for a body: %s",
                                strerror (errno));
}

static bool
write_file (InfBodySpool *spool, const char *data, size_t size_bytes, InfTaskError *error)
{
  while (size_bytes > 0)
    {
      ssize_t n = write (spool->fd, data, size_bytes);

      if (n < 0 && errno == EINTR)
        continue;
      if (n < 0)
        return inf_task_error_set (error, INF_TASK_IO, "can't keep a body: %s", strerror (errno));
      data += n;
      size_bytes -= (size_t)n;
    }
  return true;
}

/* Appends; sets %INF_TASK_IO where there is no room. */
bool
inf_body_spool_append (InfBodySpool *spool, const char *data, size_t size_bytes,
                       InfTaskError *error)
{
  size_t needed = (size_t)spool->size_bytes + size_bytes;

  if (spool->fd < 0 && needed <= MAX_MEMORY_BYTES)
    {
      if (needed > spool->capacity_bytes)
        {
          spool->capacity_bytes = 2 * needed < MAX_MEMORY_BYTES ? 2 * needed : MAX_MEMORY_BYTES;
          spool->memory = inf_task_realloc (spool->memory, spool->capacity_bytes, 1);
        }
      memcpy (spool->memory + spool->size_bytes, data, size_bytes);
    }
  else if ((spool->fd < 0
            && (!open_file (spool, error)
                || !write_file (spool, spool->memory, (size_t)spool->size_bytes, error)))
           || !write_file (spool, data, size_bytes, error))
    return false;
  spool->size_bytes += size_bytes;
  return true;
}

/* Reads @size_bytes that have to be there. */
bool
inf_body_spool_read (const InfBodySpool *spool, uint64_t offset, char *ret_data, size_t size_bytes,
                     InfTaskError *error)
{
  if (spool->fd < 0)
    {
      if (size_bytes > 0)
        memcpy (ret_data, spool->memory + offset, size_bytes);
      return true;
    }
  while (size_bytes > 0)
    {
      ssize_t n = pread (spool->fd, ret_data, size_bytes, (off_t)offset);

      if (n < 0 && errno == EINTR)
        continue;
      if (n <= 0)
        return inf_task_error_set (error, INF_TASK_IO, "can't read a body again: %s",
                                   n < 0 ? strerror (errno) : "it has become shorter");
      ret_data += n;
      offset += (uint64_t)n;
      size_bytes -= (size_t)n;
    }
  return true;
}

/* Empty again, with its memory kept. */
void
inf_body_spool_reset (InfBodySpool *spool)
{
  if (spool->fd >= 0)
    close (spool->fd);
  spool->fd = -1;
  spool->size_bytes = 0;
}

void
inf_body_spool_clear (InfBodySpool *spool)
{
  inf_body_spool_reset (spool);
  free (spool->memory);
  inf_body_spool_init (spool);
}
