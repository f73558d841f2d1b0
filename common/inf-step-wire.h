#pragma once

/* The frames of infinity-step, which the CLI sends too. This file must not use GLib. */

#include <stdint.h>

/* The port of the first host's step server for the submitter. */
#define INF_STEP_ACCESS_PORT 7852
/* The most data in a frame of a standard stream. */
#define INF_STEP_CHUNK_BYTES 16384

/**
 * InfStepFrameType:
 * @INF_STEP_SETUP: from the submitter, on infinity-step's standard input. A list of NUL-terminated
 *   strings: the host file, the working directory, NAME=VALUE entries, an empty string, the
 *   program and its argv. Without a program, infinity-step runs the step server
 * @INF_STEP_ENV: to a step server, before the command: NUL-terminated NAME=VALUE entries
 * @INF_STEP_COMMAND: to a step server: a shell command line
 * @INF_STEP_STDIN: to the server; an empty frame is the end of the input
 * @INF_STEP_EXIT: the server's last frame: one byte, the command's exit status
 * @INF_STEP_RANK: to srun, before a task's output: the task's number as text
 * @INF_STEP_WINDOW: to a step server: "ROWS COLUMNS". Before the command, it requests a terminal
 * @INF_STEP_CONNECT: instead of a command: a port as text. Its connection is the standard input and
 *   output, and an empty frame ends each. The exit status is 1 if nothing listens there
 * @INF_STEP_SUBMIT: to a workflow's queue: a part of a submission. Queries are %INF_STEP_COMMAND
 * @INF_STEP_WAIT: to the queue: the id of a submission, whose end the reply waits for
 * @INF_STEP_START: from the queue to a step server; see inf-workflow-step.h
 * @INF_STEP_CANCEL: likewise, without data
 * @INF_STEP_TIME_LEFT: from the queue to a step, after an extension; as in #InfStepStart
 */
typedef enum
{
  INF_STEP_SETUP = 1,
  INF_STEP_COMMAND,
  INF_STEP_STDIN,
  INF_STEP_STDOUT,
  INF_STEP_STDERR,
  INF_STEP_EXIT,
  INF_STEP_ENV,
  INF_STEP_RANK,
  INF_STEP_WINDOW,
  INF_STEP_CONNECT,
  INF_STEP_SUBMIT,
  INF_STEP_WAIT,
  INF_STEP_START,
  INF_STEP_CANCEL,
  INF_STEP_TIME_LEFT,
} InfStepFrameType;

/* Precedes each frame's data. Both fields are in network byte order. */
typedef struct
{
  uint32_t type;
  uint32_t size_bytes;
} InfStepFrameHeader;
