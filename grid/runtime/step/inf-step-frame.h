#pragma once

#include "grid/runtime/mpi/inf-step-protocol.h"

#include <stdbool.h>
#include <stdio.h>
#include <sys/types.h>

/* The exit status for a failure of the remote shell itself, as with ssh. */
#define INF_STEP_EXIT_FAILED 255
#define INF_STEP_EXIT_NOT_FOUND 127

/* @data: has a NUL after its @size_bytes; valid until the next frame is read */
typedef struct
{
  uint32_t type;
  size_t size_bytes;
  char *data;
} InfStepFrame;

bool inf_step_write_all (int fd, const void *data, size_t size_bytes);
bool inf_step_frame_read (int fd, InfStepFrame *frame);
bool inf_step_frame_write (int fd, InfStepFrameType type, const void *data, size_t size_bytes);
int inf_step_listen (const char *variable);
int inf_step_fail (const char *format, ...) __attribute__ ((format (printf, 1, 2)));
int inf_step_exit_status (int wait_status);
void inf_step_set_number (const char *variable, unsigned number);
bool inf_step_is_first_time (const char *marker_path);
void inf_step_put_quoted (const char *word, FILE *stream);
long long inf_step_now_us (void);
void *inf_step_need (void *memory);
bool inf_step_write_file (const char *path, const char *text, mode_t mode);
bool inf_step_has_prefix (const char *text, const char *prefix);
bool inf_step_is_listed (const char *list, const char *name, size_t length);
int inf_step_count_strings (char **strings);
char **inf_step_frame_split (const InfStepFrame *frame);
bool inf_step_frame_write_strings (int fd, InfStepFrameType type, char **strings);
void inf_step_cork (int fd, bool is_corked);
void inf_step_reply (int fd, int status, const char *text);
void inf_step_unset_variables (const char *prefixes);
void inf_step_preload_mpi_fixes (void);
const char *inf_step_get_path (const char *name);
