#pragma once

#include <glib.h>

/* A user's file, which the user's own programs may be writing during an export. */

typedef enum
{
  INF_WRITER_NONE,      /* or the file system cannot tell */
  INF_WRITER_APPENDING, /* all writers have opened the file with O_APPEND */
  INF_WRITER_OTHER,
} InfWriter;

InfWriter inf_local_file_find_writer (int fd);
gboolean inf_local_file_append (int fd, GBytes *lines, const char *path, GError **error);
gsize inf_local_file_count_appended (int fd, guint64 start, guint64 end, GBytes *lines);
