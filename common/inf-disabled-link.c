#include "common/inf-disabled-link.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-sanitize.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#define PREFIX "/dev/null/link-to="
#define MAX_SHOWN_TARGET_BYTES 1024

/* Returns: (transfer full): the content of a disabled link to @target. It is up to three times as
 *   long, which a file system may refuse */
char *
inf_disabled_link_encode (const char *target)
{
  GString *encoded = g_string_new (PREFIX);

  for (const char *c = target; *c; c++)
    {
      if (*c == '/' || *c == '%')
        g_string_append_printf (encoded, "%%%02X", *c);
      else
        g_string_append_c (encoded, *c);
    }
  return g_string_free (encoded, FALSE);
}

/* Returns: (transfer full) (nullable): the untrusted target, or %NULL unless @encoded is from
 *   inf_disabled_link_encode() */
char *
inf_disabled_link_decode (const char *encoded)
{
  if (!g_str_has_prefix (encoded, PREFIX))
    return NULL;
  g_autofree char *target = g_uri_unescape_string (encoded + strlen (PREFIX), NULL);
  if (!target || !*target)
    return NULL;

  /* Another spelling could have a slash, and so lead somewhere. */
  g_autofree char *expected = inf_disabled_link_encode (target);
  return g_str_equal (expected, encoded) ? g_steal_pointer (&target) : NULL;
}

/* Returns: (transfer full) (nullable): the untrusted target of the disabled link at @path, or %NULL
 *   if there is no such link */
char *
inf_disabled_link_read (int dir_fd, const char *path)
{
  char encoded[PATH_MAX] = "";

  if (readlinkat (dir_fd, path, encoded, sizeof encoded - 1) < 0)
    return NULL;
  return inf_disabled_link_decode (encoded);
}

/* Fails with #INF_ERROR_INVALID if the absolute @path is a disabled link, or is below one. The
 * system's own message for that is "Not a directory". Blocks. */
gboolean
inf_disabled_link_check_path (const char *path, GError **error)
{
  if (access (path, F_OK) == 0 || errno != ENOTDIR)
    return TRUE;

  g_autofree char *link = g_strdup (path);
  for (char *end = link + strlen (link); end; end = strrchr (link, '/'))
    {
      *end = '\0';
      g_autofree char *target = inf_disabled_link_read (AT_FDCWD, link);
      if (!target)
        continue;
      g_autofree char *shown = inf_sanitize_line (target, -1, MAX_SHOWN_TARGET_BYTES);
      return inf_error_set (
          error, INF_ERROR_INVALID,
          "'%s' is a disabled link from a job, to '%s'; use the real path" INF_HINT
          "to enable the link, run 'infinity results NAME --to DIR LINK'",
          link, shown);
    }
  return TRUE;
}
