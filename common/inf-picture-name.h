#pragma once

#include <stdbool.h>
#include <string.h>
#include <strings.h>

/* Returns whether @path names a picture that the apps can show. This is inline because the task
 * runner links only the C library. */
static inline bool
inf_is_picture_name (const char *path)
{
  static const char *const suffixes[]
      = { ".png", ".jpg", ".jpeg", ".gif", ".pbm", ".pgm", ".ppm", ".pnm", NULL };
  const char *suffix = strrchr (path, '.');

  for (int i = 0; suffix && suffixes[i]; i++)
    if (strcasecmp (suffix, suffixes[i]) == 0)
      return true;
  return false;
}
