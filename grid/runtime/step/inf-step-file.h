#pragma once

#include <stdbool.h>
#include <sys/types.h>

bool inf_step_read_all (int fd, void *data, size_t size_bytes);
bool inf_step_write_all (int fd, const void *data, size_t size_bytes);
int inf_step_wait_for (int fd, short events, int timeout_ms);
bool inf_step_write_file (const char *path, const char *text, mode_t mode);
bool inf_step_is_first_time (const char *marker_path);
const char *inf_step_get_path (const char *name);
