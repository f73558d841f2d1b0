#pragma once

#include "grid/runtime/mpi/inf-step-protocol.h"

#include <stdbool.h>
#include <stddef.h>

/* @type: an #InfStepFrameType, or any other number that the peer has sent
 * @data: has a NUL after its @size_bytes; valid until the next frame is read */
typedef struct
{
  uint32_t type;
  size_t size_bytes;
  char *data;
} InfStepFrame;

InfStepFrameHeader inf_step_frame_make_header (InfStepFrameType type, size_t size_bytes);
bool inf_step_frame_read (int fd, InfStepFrame *frame);
bool inf_step_frame_write (int fd, InfStepFrameType type, const void *data, size_t size_bytes);
char **inf_step_frame_split (const InfStepFrame *frame);
bool inf_step_frame_write_strings (int fd, InfStepFrameType type, char **strings);
