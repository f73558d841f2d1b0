#pragma once

#include <glib.h>

int inf_lab_text_fd_new (const char *text);
char *inf_lab_text_fd_take (int fd);
