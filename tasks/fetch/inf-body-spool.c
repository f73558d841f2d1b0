#include "tasks/fetch/inf-body-spool.h"

#include "tasks/inf-builtin-memory.h"
#include "tasks/inf-output-file.h"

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

/* Creates the temporary file for a long body. The file goes in the working directory, which has
 * the job's disk space. */
static bool
open_file (InfBodySpool *spool, InfBuiltinError *error)
{
  char name[] = ".fetch-body.XXXXXX";

  spool->fd = open (".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (spool->fd < 0)
    {
      spool->fd = mkostemp (name, O_CLOEXEC);
      if (spool->fd >= 0)
        unlink (name);
    }
  if (spool->fd < 0)
    return inf_builtin_error_set (error, INF_BUILTIN_IO,
                                  "cannot create a temporary file for a response body: %s",
                                  strerror (errno));
  return true;
}

static bool
write_file (InfBodySpool *spool, const char *data, size_t size_bytes, InfBuiltinError *error)
{
  if (!inf_write_all (spool->fd, data, size_bytes))
    return inf_builtin_error_set (error, INF_BUILTIN_IO,
                                  "cannot write a response body to a temporary file: %s",
                                  strerror (errno));
  return true;
}

/* Appends to the body. Sets INF_BUILTIN_IO on failure, such as a full disk. */
bool
inf_body_spool_append (InfBodySpool *spool, const char *data, size_t size_bytes,
                       InfBuiltinError *error)
{
  size_t needed = (size_t)spool->size_bytes + size_bytes;

  if (spool->fd < 0 && needed <= MAX_MEMORY_BYTES)
    {
      if (needed > spool->capacity_bytes)
        {
          spool->capacity_bytes = 2 * needed < MAX_MEMORY_BYTES ? 2 * needed : MAX_MEMORY_BYTES;
          spool->memory = inf_builtin_realloc (spool->memory, spool->capacity_bytes, 1);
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

/* Reads exactly @size_bytes at @offset. The range must lie within the body. */
bool
inf_body_spool_read (const InfBodySpool *spool, uint64_t offset, char *ret_data, size_t size_bytes,
                     InfBuiltinError *error)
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
        return inf_builtin_error_set (error, INF_BUILTIN_IO,
                                      "cannot read a response body from its temporary file: %s",
                                      n < 0 ? strerror (errno) : "the file was truncated");
      ret_data += n;
      offset += (uint64_t)n;
      size_bytes -= (size_t)n;
    }
  return true;
}

/* Empties the buffer but keeps its memory for reuse. */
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
