#include "tasks/fetch/inf-warc.h"

#include "tasks/inf-output-file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

/* A 15-bit window. Adding 16 selects the gzip format. */
#define GZIP_WINDOW (15 + 16)

static bool
write_compressed (InfWarc *warc, InfTaskError *error)
{
  if (!inf_write_all (warc->fd, warc->compressed,
                      sizeof warc->compressed - warc->deflater.avail_out))
    return inf_task_error_set (error, INF_TASK_IO, "cannot write '%s': %s", warc->path,
                               strerror (errno));
  warc->deflater.next_out = warc->compressed;
  warc->deflater.avail_out = sizeof warc->compressed;
  return true;
}

static bool
compress_data (InfWarc *warc, const char *data, size_t size_bytes, int flush, InfTaskError *error)
{
  int status;

  warc->deflater.next_in = (unsigned char *)data;
  warc->deflater.avail_in = (unsigned)size_bytes;
  do
    {
      status = deflate (&warc->deflater, flush);
      if (warc->deflater.avail_out == 0 && !write_compressed (warc, error))
        return false;
    }
  while (warc->deflater.avail_in > 0 || (flush == Z_FINISH && status != Z_STREAM_END));
  return true;
}

/* Appends to the current record. @size_bytes must not exceed 1 GiB. */
bool
inf_warc_add (InfWarc *warc, const char *data, size_t size_bytes, InfTaskError *error)
{
  return compress_data (warc, data, size_bytes, Z_NO_FLUSH, error);
}

/* Ends the current record and writes it out. */
bool
inf_warc_end_record (InfWarc *warc, InfTaskError *error)
{
  if (!compress_data (warc, "\r\n\r\n", 4, Z_FINISH, error) || !write_compressed (warc, error))
    return false;
  warc->whole_bytes = lseek (warc->fd, 0, SEEK_CUR);
  return deflateReset (&warc->deflater) == Z_OK;
}

/* Starts a record with the mandatory headers, followed by @more_headers. */
static bool
begin_record (InfWarc *warc, const char *type, const struct timespec *date, uint64_t size_bytes,
              const char *more_headers, InfTaskError *error)
{
  unsigned char id[16];
  struct tm utc;
  char text[1024], time_text[32];
  int length;

  if (getrandom (id, sizeof id, 0) != sizeof id)
    return inf_task_error_set (error, INF_TASK_IO, "cannot generate a WARC record id: %s",
                               strerror (errno));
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
 * @error: set to %INF_TASK_IO on failure
 *
 * Starts a response record. Add the body with inf_warc_add(), then call inf_warc_end_record().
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
    return inf_task_error_set (error, INF_TASK_IO, "cannot write '%s': out of memory", warc->path);
  is_begun = begin_record (warc, "response", &response->date,
                           response->head_size_bytes + response->body_size_bytes, headers, error)
             && inf_warc_add (warc, response->head, response->head_size_bytes, error);
  free (headers);
  return is_begun;
}

/* Writes the initial warcinfo record, which names the software. */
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
 * @software: the name and version for the warcinfo record
 * @error: set to %INF_TASK_IO on failure
 *
 * Creates STEM.warc.gz, or STEM-N.warc.gz if that exists, so that earlier archives are not
 * overwritten.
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
        return inf_task_error_set (error, INF_TASK_IO, "cannot create '%s': %s", warc->path,
                                   strerror (errno));
      if (warc->fd < 0)
        snprintf (warc->path, sizeof warc->path, "%s-%d.warc.gz", stem, i);
    }
  warc->deflater.next_out = warc->compressed;
  warc->deflater.avail_out = sizeof warc->compressed;
  if (deflateInit2 (&warc->deflater, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_WINDOW, 8,
                    Z_DEFAULT_STRATEGY)
      != Z_OK)
    return inf_task_error_set (error, INF_TASK_IO, "cannot create '%s': out of memory", warc->path);
  return write_info (warc, software, error);
}

/* Closes the archive and removes an incomplete last record. */
void
inf_warc_close (InfWarc *warc)
{
  if (warc->fd < 0)
    return;
  /* If truncating fails, the earlier records are still readable. */
  if (ftruncate (warc->fd, warc->whole_bytes) < 0)
    fprintf (stderr, "cannot remove the incomplete last record of '%s': %s\n", warc->path,
             strerror (errno));
  deflateEnd (&warc->deflater);
  close (warc->fd);
  warc->fd = -1;
}
