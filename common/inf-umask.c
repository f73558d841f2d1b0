#include "common/inf-umask.h"

#include <string.h>

#define LABEL "\nUmask:"

/* Reads the umask of this process. Unlike umask(), it is thread-safe. It fails without /proc. */
gboolean
inf_umask_read (guint *ret_umask)
{
  g_autofree char *status = NULL;

  if (!g_file_get_contents ("/proc/self/status", &status, NULL, NULL))
    return FALSE;
  const char *line = strstr (status, LABEL);
  if (!line)
    return FALSE;
  *ret_umask = (guint)g_ascii_strtoull (line + strlen (LABEL), NULL, 8);
  return TRUE;
}
