#include "libinfinity/spec/inf-job-name.h"

#include "libinfinity/spec/inf-workflow-files.h"

#include <fnmatch.h>
#include <string.h>

#define FILE_NAME_MAX_BYTES 255
/* A name that escaping makes too long keeps about this much, and ends with a hash. */
#define KEPT_BYTES 200

static gboolean
is_printable (const char *name, gsize length)
{
  /* Lists have many names, and nearly all are ASCII. */
  while (length > 0 && g_ascii_isprint (*name) && *name != '/')
    {
      name++;
      length--;
    }
  if (length > 0 && !g_utf8_validate (name, (gssize)length, NULL))
    return FALSE;
  for (const char *c = name; c < name + length; c = g_utf8_next_char (c))
    if (*c == '/' || !g_unichar_isprint (g_utf8_get_char (c)))
      return FALSE;
  return TRUE;
}

gboolean
inf_file_name_is_printable (const char *name)
{
  return is_printable (name, strlen (name));
}

/* Returns: (transfer full): @name with %XX for "%" and each byte that is not printable UTF-8 */
char *
inf_file_name_escape (const char *name)
{
  GString *escaped = g_string_new (NULL);
  gsize kept_bytes = 0;

  for (const char *c = name; *c;)
    {
      gsize length = strnlen (c, (gsize)(g_utf8_next_char (c) - c));
      bool is_kept = *c != '%' && is_printable (c, length);

      if (is_kept)
        g_string_append_len (escaped, c, (gssize)length);
      else
        g_string_append_printf (escaped, "%%%02X", (guchar)*c);
      c += is_kept ? length : 1;
      if (escaped->len <= KEPT_BYTES)
        kept_bytes = escaped->len;
    }
  if (escaped->len > FILE_NAME_MAX_BYTES)
    {
      g_autofree char *hash = g_compute_checksum_for_string (G_CHECKSUM_SHA256, name, -1);

      g_string_truncate (escaped, kept_bytes);
      g_string_append_printf (escaped, "%%FF%.32s", hash);
    }
  return g_string_free (escaped, FALSE);
}

/* Returns: whether a part of @path looks like an unprintable name after inf_file_name_escape() */
bool
inf_job_path_has_escaped_name (const char *path)
{
  if (!strchr (path, '%'))
    return false;
  g_auto (GStrv) names = g_strsplit (path, "/", -1);
  for (char **name = names; *name; name++)
    {
      g_autofree char *original = g_uri_unescape_string (*name, "/");
      bool may_be_escaped = original && !inf_file_name_is_printable (original);
      g_autofree char *escaped = may_be_escaped ? inf_file_name_escape (original) : NULL;

      /* Other names, such as "5%decay", can be unescaped too. */
      if (g_strcmp0 (escaped, *name) == 0)
        return true;
    }
  return false;
}

/* Returns whether @name is safe to use as a file name on hosts and on the submitter, and to
 * print on terminals. A leading '.' would hide the file, and a leading '-' would look like an
 * option. */
static gboolean
is_safe_component (const char *name, gsize length)
{
  if (length == 0 || length > INF_JOB_NAME_MAX_BYTES)
    return FALSE;
  if (name[0] == '.' || name[0] == '-')
    return FALSE;
  return is_printable (name, length) && !memchr (name, '\\', length);
}

/* Returns whether @name is allowed as one component of an input or output path. Hidden files are
 * allowed because programs create them as outputs. The rest of the path follows @name. */
static gboolean
is_file_name (const char *name, gsize length)
{
  if (length == 0 || length > FILE_NAME_MAX_BYTES)
    return FALSE;

  gboolean is_dots = length <= 2 && strncmp (name, "..", length) == 0;
  /* This would leave the directory when the result is copied to Windows. */
  gboolean has_windows_parent = g_strstr_len (name, (gssize)length, "..\\") != NULL;
  if (is_dots || has_windows_parent)
    return FALSE;

  /* Of Infinity's own files, only a workflow's queue may pass between nodes. */
  if (g_str_has_prefix (name, INF_JOB_PATH_OWN_PREFIX))
    {
      gboolean is_last = name[length] == '\0';

      if (!is_last || !inf_workflow_file_is_queue (name))
        return FALSE;
    }
  return is_printable (name, length);
}

/* Returns whether @text has a wildcard. A job with exactly that name takes precedence. */
gboolean
inf_job_name_is_pattern (const char *text)
{
  return strpbrk (text, "*?[") != NULL;
}

/* Returns whether the whole of @name matches @pattern, as in a shell. */
gboolean
inf_job_name_matches (const char *name, const char *pattern)
{
  return fnmatch (pattern, name, 0) == 0;
}

/**
 * inf_job_name_is_safe:
 * @name: the untrusted name to check
 *
 * Returns: whether @name is a single path component of at most %INF_JOB_NAME_MAX_BYTES of printable
 *   UTF-8 that does not start with '.' or '-'
 */
gboolean
inf_job_name_is_safe (const char *name)
{
  return is_safe_component (name, strlen (name));
}

/**
 * inf_job_path_is_safe:
 * @path: the untrusted path to check
 *
 * Returns: whether @path is safe to use below a job or result folder. It must be relative,
 *   printable, and within %INF_JOB_PATH_MAX_BYTES and %INF_JOB_PATH_MAX_DEPTH. Components may start
 *   with '.' or '-'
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
