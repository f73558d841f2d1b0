#include "tasks/fetch/inf-robots.h"

#include <glib.h>

/* The last line is the requested path, and the rest is robots.txt. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  gsize length = size_bytes;
  g_autofree char *path = NULL;
  InfRobots robots;

  while (length > 0 && data[length - 1] != '\n')
    length--;
  path = g_strndup ((const char *)data + length, size_bytes - length);
  inf_robots_parse ((const char *)data, length, "taskfetch", &robots);
  inf_robots_allow (&robots, path);
  if (length == 0)
    g_assert_true (inf_robots_allow (&robots, path));
  inf_robots_clear (&robots);
  return 0;
}
