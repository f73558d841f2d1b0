#include "tasks/fetch/inf-warc.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

/* 15 bits of window, and a gzip header around what is packed */
#define GZIP_WINDOW (15 + 16)

static bool
write_packed (InfWarc *warc, InfTaskError *error)
{
  const unsigned char *data = warc->packed;
  size_t size_bytes = sizeof warc->packed - warc->packer.avail_out;

  while (size_bytes > 0)
    {
      ssize_t n = write (warc->fd, data, size_bytes);

      if (n < 0 && errno == EINTR)
        continue;
      if (n < 0)
        return inf_task_error_set (error, INF_TASK_IO, "can't write %s: %s", warc->path,
                                   strerror (errno));
      data += n;
      size_bytes -= (size_t)n;
    }
  warc->packer.next_out = warc->packed;
  warc->packer.avail_out = sizeof warc->packed;
  return true;
}

static bool
pack (InfWarc *warc, const char *data, size_t size_bytes, int flush, InfTaskError *error)
{
  int status;

  warc->packer.next_in = (unsigned char *)data;
  warc->packer.avail_in = (unsigned)size_bytes;
  do
    {
      status = deflate (&warc->packer, flush);
      if (warc->packer.avail_out == 0 && !write_packed (warc, error))
        return false;
    }
  while (warc->packer.avail_in > 0 || (flush == Z_FINISH && status != Z_STREAM_END));
  return true;
}

/* Appends to the record that was begun; at most 1 GiB at once. */
bool
inf_warc_add (InfWarc *warc, const char *data, size_t size_bytes, InfTaskError *error)
{
  return pack (warc, data, size_bytes, Z_NO_FLUSH, error);
}

/* Ends the record, which then is in the file. */
bool
inf_warc_end_record (InfWarc *warc, InfTaskError *error)
{
  if (!pack (warc, "\r\n\r\n", 4, Z_FINISH, error) || !write_packed (warc, error))
    return false;
  warc->whole_bytes = lseek (warc->fd, 0, SEEK_CUR);
  return deflateReset (&warc->packer) == Z_OK;
}

/* The lines that every record has, and whatever @more_headers are. */
static bool
begin_record (InfWarc *warc, const char *type, const struct timespec *date, uint64_t size_bytes,
              const char *more_headers, InfTaskError *error)
{
  unsigned char id[16];
  struct tm utc;
  char text[1024], time_text[32];
  int length;

  if (getrandom (id, sizeof id, 0) != sizeof id)
    return inf_task_error_set (error, INF_TASK_IO, "no random numbers: %s", strerror (errno));
  id[6] = (unsigned char)((id[6] & 0x0f) | 0x40); /* a random UUID, RFC 4122, section 4.4 */
  id[8] = (unsigned char)((id[8] & 0x3f) | 0x80);
  gmtime_r (&date->tv_sec, &utc);
  strftime (time_text, sizeof time_text, "%Y-%m-%dT%H:%M:%S", &utc);
  length = snprintf (
      text, sizeof text,
      "WARC/1.1\r\nWARC-Type: %s\r\nWARC-Record-ID: "
      "<urn:uuid:%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x>"
      "\r\nWARC-Date: %s.%06ldZ\r\nContent-Length: %" PRIu64 "\r\n",
      type, id[0], id[1], id[2], id[3], id[4], id[5], id[6], id[7], id[8], id[9], id[10], id[11],
      id[12], id[13], id[14], id[15], time_text, date->tv_nsec / 1000, size_bytes);
  return inf_warc_add (warc, text, (size_t)length, error)
         && inf_warc_add (warc, more_headers, strlen (more_headers), error)
         && inf_warc_add (warc, "\r\n", 2, error);
}

/**
 * inf_warc_begin_response:
 * @response: all but the body, which inf_warc_add() takes before inf_warc_end_record()
 * @error: set to %INF_TASK_IO on failure
 */
bool
inf_warc_begin_response (InfWarc *warc, const InfWarcResponse *response, InfTaskError *error)
{
  char *headers;
  bool is_begun;

  if (asprintf (&headers,
                "WARC-Target-URI: %s\r\nWARC-Block-Digest: sha256:%s\r\n"
                "WARC-Payload-Digest: sha256:%s\r\n"
                "Content-Type: application/http;msgtype=response\r\n",
                response->url, response->block_sha256, response->payload_sha256)
      < 0)
    return inf_task_error_set (error, INF_TASK_IO, "no memory for a record of %s", warc->path);
  is_begun = begin_record (warc, "response", &response->date,
                           response->head_size_bytes + response->body_size_bytes, headers, error)
             && inf_warc_add (warc, response->head, response->head_size_bytes, error);
  free (headers);
  return is_begun;
}

/* A first record that says whose file it is. */
static bool
write_info (InfWarc *warc, const char *software, InfTaskError *error)
{
  struct timespec now;
  char text[256], name[INF_WARC_PATH_SIZE + 64];
  size_t size_bytes = (size_t)snprintf (
      text, sizeof text, "software: %s\r\nformat: WARC File Format 1.1\r\n", software);

  clock_gettime (CLOCK_REALTIME, &now);
  snprintf (name, sizeof name, "WARC-Filename: %s\r\nContent-Type: application/warc-fields\r\n",
            warc->path);
  return begin_record (warc, "warcinfo", &now, size_bytes, name, error)
         && inf_warc_add (warc, text, size_bytes, error) && inf_warc_end_record (warc, error);
}

/**
 * inf_warc_open:
 * @warc: (out): a file called STEM.warc.gz, or STEM-N.warc.gz where that is there: what
 *   an earlier run brought stays
 * @software: who writes it
 * @error: set to %INF_TASK_IO on failure
 */
bool
inf_warc_open (InfWarc *warc, const char *stem, const char *software, InfTaskError *error)
{
  *warc = (InfWarc){ .fd = -1 };
  snprintf (warc->path, sizeof warc->path, "%s.warc.gz", stem);
  for (int i = 2; warc->fd < 0; i++)
    {
      warc->fd = open (warc->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
      if (warc->fd < 0 && errno != EEXIST)
        return inf_task_error_set (error, INF_TASK_IO, "can't create %s: %s", warc->path,
                                   strerror (errno));
      if (warc->fd < 0)
        snprintf (warc->path, sizeof warc->path, "%s-%d.warc.gz", stem, i);
    }
  warc->packer.next_out = warc->packed;
  warc->packer.avail_out = sizeof warc->packed;
  if (deflateInit2 (&warc->packer, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_WINDOW, 8,
                    Z_DEFAULT_STRATEGY)
      != Z_OK)
    return inf_task_error_set (error, INF_TASK_IO, "no memory for %s", warc->path);
  return write_info (warc, software, error);
}

/* Takes a record back that is not whole. */
void
inf_warc_close (InfWarc *warc)
{
  if (warc->fd < 0)
    return;
  /* where that fails, readers still have all the records before */
  if (ftruncate (warc->fd, warc->whole_bytes) < 0)
    fprintf (stderr, "%s ends with a part of a record: %s\n", warc->path, strerror (errno));
  deflateEnd (&warc->packer);
  close (warc->fd);
  warc->fd = -1;
}
