#pragma once

#include <stdbool.h>

void inf_seeks_watch (int fd, bool is_at_end);
void inf_seeks_forget (int fd);
void inf_seeks_note_truncation (int fd);
