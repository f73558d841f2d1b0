#include "tests/system/lying/lying-plan.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/* The test controls the node through files in $LYING_DIR, so any thread may call these functions.
 *
 *   planned/SITE/LIE   the node tells this lie at the next opportunity, and removes the file
 *   planned/SITE/LIE/  the node tells this lie every time
 *   possible/SITE/LIE  while possible/ exists, the node lists every lie that it could have told
 *   relayed            the bytes that the node has relayed to dialing nodes
 *   stall              stalled messages are held while this file exists
 *   values/NAME        a value that the test has chosen for a lie */

static char *
build_path (const char *name, const char *site, const char *lie)
{
  return g_build_filename (g_getenv ("LYING_DIR"), name, site, lie, NULL);
}

/* Returns: whether to offer lies for the current message at @site. Call this once per message. */
gboolean
lying_plan_covers (const char *site)
{
  g_autofree char *possible = build_path ("possible", site, NULL);
  g_autofree char *planned = build_path ("planned", site, NULL);
  g_autofree char *skip = build_path ("planned", site, "skip");

  mkdir (possible, 0700);
  return access (possible, F_OK) == 0 || (access (planned, F_OK) == 0 && unlink (skip) != 0);
}

/* Offers the lie named by @format. Returns: whether the caller must tell it now */
gboolean
lying_plan_take (const char *site, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  g_autofree char *lie = g_strdup_vprintf (format, arguments);
  va_end (arguments);
  g_autofree char *possible = build_path ("possible", site, lie);
  g_autofree char *planned = build_path ("planned", site, lie);
  int fd = open (possible, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

  if (fd >= 0)
    close (fd);
  if (unlink (planned) != 0 && errno != EISDIR)
    return FALSE;
  g_message ("lie: %s/%s", site, lie);
  return TRUE;
}

/* Returns: (transfer full) (nullable): the value, followed by a NUL that its size does not count */
GBytes *
lying_plan_get_value (const char *name)
{
  g_autofree char *path = build_path ("values", name, NULL);
  char *data;
  gsize size;

  return g_file_get_contents (path, &data, &size, NULL) ? g_bytes_new_take (data, size) : NULL;
}

gboolean
lying_plan_is_stalling (void)
{
  g_autofree char *path = build_path ("stall", NULL, NULL);

  return access (path, F_OK) == 0;
}

/* Offers every error code. Returns: (transfer full) (nullable): the error to send */
GError *
lying_plan_take_error (const char *site)
{
  for (InfError code = 0; code < INF_N_ERRORS; code++)
    if (lying_plan_take (site, "error=%s", inf_error_code_name (code)))
      return g_error_new_literal (INF_ERROR, code, LYING_CONTROL_TEXT);
  return NULL;
}

void
lying_plan_record (const guint8 *data, gsize size)
{
  g_autofree char *path = build_path ("relayed", NULL, NULL);
  int fd = open (path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);

  g_assert_no_errno (write (fd, data, size));
  close (fd);
}
