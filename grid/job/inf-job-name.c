#include "grid/job/inf-job-name.h"

#include <string.h>

#define FILE_NAME_MAX_BYTES 255
#define OWN_PREFIX ".infinity-"

static gboolean
is_printable (const char *name, gsize length)
{
  if (!g_utf8_validate (name, (gssize)length, NULL))
    return FALSE;
  for (const char *c = name; c < name + length; c = g_utf8_next_char (c))
    if (*c == '/' || !g_unichar_isprint (g_utf8_get_char (c)))
      return FALSE;
  return TRUE;
}

/* One component: it will be joined to /job on other people's machines and to a folder on the
 * submitter's, and printed on terminals. A leading '.' would hide the file, a leading '-' would be
 * an option to whatever is run on it. */
static gboolean
is_safe_component (const char *name, gsize length)
{
  return length > 0 && length <= INF_JOB_NAME_MAX_BYTES && name[0] != '.' && name[0] != '-'
         && is_printable (name, length) && !memchr (name, '\\', length);
}

/* Programs hide files of their own, which belong to what they leave. What begins with OWN_PREFIX is
 * being copied. Where an archive of a result is unpacked on Windows, "..\" leaves the directory. */
static gboolean
is_file_name (const char *name, gsize length)
{
  gboolean is_dots = length > 0 && length <= 2 && strncmp (name, "..", length) == 0;

  return length > 0 && length <= FILE_NAME_MAX_BYTES && !is_dots
         && !g_str_has_prefix (name, OWN_PREFIX) && !g_strstr_len (name, (gssize)length, "..\\")
         && is_printable (name, length);
}

/**
 * inf_job_name_is_safe:
 * @name: a name from anyone
 *
 * Returns: whether @name can be a file's name in /job or a result's folder: one component, at most
 *   %INF_JOB_NAME_MAX_BYTES, printable UTF-8, beginning with neither '.' nor '-'
 */
gboolean
inf_job_name_is_safe (const char *name)
{
  return is_safe_component (name, strlen (name));
}

/**
 * inf_job_path_is_safe:
 * @path: a path from anyone
 *
 * Returns: whether @path can be that of a file in /job or in a result's folder: relative, at most
 *   %INF_JOB_PATH_MAX_BYTES long and %INF_JOB_PATH_MAX_DEPTH deep, and made of printable names.
 *   They may be hidden or begin with '-'
 */
gboolean
inf_job_path_is_safe (const char *path)
{
  if (strlen (path) > INF_JOB_PATH_MAX_BYTES)
    return FALSE;
  for (guint depth = 0; depth < INF_JOB_PATH_MAX_DEPTH; depth++)
    {
      gsize length = strcspn (path, "/");
      if (!is_file_name (path, length))
        return FALSE;
      if (path[length] == '\0')
        return TRUE;
      path += length + 1;
    }
  return FALSE;
}
