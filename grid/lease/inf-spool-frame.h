#pragma once

#include <glib.h>

/* A frame starts with its type in one byte and its data's size in two, most significant first. */
#define INF_SPOOL_HEADER_BYTES 3
#define INF_SPOOL_MAX_DATA_BYTES G_MAXUINT16

/**
 * InfSpoolFrameType:
 * @INF_SPOOL_TRUNCATED: the spool is full, so only the end of the later output follows
 * @INF_SPOOL_PAID_TIME_OVER: the host is ending the program, because its paid time is used up.
 *   Eight bytes, big-endian: that time in microseconds
 * @INF_SPOOL_EXIT: one byte, the program's exit status. It is missing if the host ended the job
 * @INF_SPOOL_TIME: eight bytes, big-endian: when the next output or the exit happened, in
 *   microseconds of running time
 * @INF_SPOOL_LAST_FILE: such a time, and the path of the file that a failed program wrote last
 */
typedef enum
{
  INF_SPOOL_STDOUT = 1,
  INF_SPOOL_STDERR,
  INF_SPOOL_TRUNCATED,
  INF_SPOOL_PAID_TIME_OVER,
  INF_SPOOL_EXIT,
  INF_SPOOL_TIME,
  INF_SPOOL_LAST_FILE,
} InfSpoolFrameType;

/* One record in a spool, the file in which a host saves what a job prints. */
typedef struct
{
  guint8 type;
  const guint8 *data;
  gsize size_bytes;
} InfSpoolFrame;

void inf_spool_frame_write_header (guint8 *header, InfSpoolFrameType type, gsize size_bytes);
gsize inf_spool_frame_parse (const guint8 *bytes, gsize size_bytes, InfSpoolFrame *ret_frame);
