#include "grid/runtime/step/inf-step-frame.h"

#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Reads and writes the frames of inf-step-wire.h. */

InfStepFrameHeader
inf_step_frame_make_header (InfStepFrameType type, size_t size_bytes)
{
  return (InfStepFrameHeader){ .type = htonl (type), .size_bytes = htonl ((uint32_t)size_bytes) };
}

/* Blocks until a whole frame has arrived. Fails at the end of the stream and on an oversized
 * frame. */
bool
inf_step_frame_read (int fd, InfStepFrame *frame)
{
  static char data[INF_STEP_MAX_FRAME_BYTES + 1];
  InfStepFrameHeader header;

  if (!inf_step_read_all (fd, &header, sizeof header))
    return false;
  size_t size_bytes = ntohl (header.size_bytes);
  if (size_bytes > INF_STEP_MAX_FRAME_BYTES)
    return false;
  if (!inf_step_read_all (fd, data, size_bytes))
    return false;
  data[size_bytes] = '\0';
  *frame = (InfStepFrame){ .type = ntohl (header.type), .size_bytes = size_bytes, .data = data };
  return true;
}

bool
inf_step_frame_write (int fd, InfStepFrameType type, const void *data, size_t size_bytes)
{
  InfStepFrameHeader header = inf_step_frame_make_header (type, size_bytes);

  if (!inf_step_write_all (fd, &header, sizeof header))
    return false;
  return inf_step_write_all (fd, data, size_bytes);
}

/* Returns a NULL-terminated copy of the frame's strings, in one allocation. */
char **
inf_step_frame_split (const InfStepFrame *frame)
{
  size_t n_strings = 0;

  for (size_t at = 0; at < frame->size_bytes; at += strlen (frame->data + at) + 1)
    n_strings++;

  /* The text follows the pointers. The extra byte ends a last string that has no NUL. */
  size_t pointer_bytes = (n_strings + 1) * sizeof (char *);
  char **strings = inf_step_need (calloc (1, pointer_bytes + frame->size_bytes + 1));
  char *text = (char *)strings + pointer_bytes;

  memcpy (text, frame->data, frame->size_bytes);
  for (size_t i = 0; i < n_strings; i++)
    {
      strings[i] = text;
      text += strlen (text) + 1;
    }
  return strings;
}

/* Writes the NULL-terminated @strings as one frame, each with its NUL. */
bool
inf_step_frame_write_strings (int fd, InfStepFrameType type, char **strings)
{
  char *data = NULL;
  size_t size_bytes = 0;
  FILE *stream = inf_step_need (open_memstream (&data, &size_bytes));
  bool is_sent = false;

  for (char **string = strings; *string; string++)
    fwrite (*string, 1, strlen (*string) + 1, stream);
  if (fclose (stream) == 0)
    is_sent = inf_step_frame_write (fd, type, data, size_bytes);
  free (data);
  return is_sent;
}
