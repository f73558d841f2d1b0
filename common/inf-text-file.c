#include "common/inf-text-file.h"

#include "common/inf-error.h"
#include "common/inf-limited-file.h"
#include "common/inf-plain-text.h"

#include <glib/gi18n.h>

/* Reads the small text files that users write. Callers get lines that end with "\n". */

/**
 * inf_text_file_decode:
 * @data: (array length=size_bytes): untrusted
 * @error: %INF_ERROR_INVALID, which names the first line with a NUL or an invalid byte
 *
 * Returns: (transfer full) (nullable): valid UTF-8, as from inf_plain_text_convert()
 */
char *
inf_text_file_decode (const char *data, gsize size_bytes, GError **error)
{
  g_autofree char *text = inf_plain_text_convert (data, size_bytes, &size_bytes);
  guint line_number = 1;
  const char *invalid;

  if (g_utf8_validate_len (text, size_bytes, &invalid))
    return g_steal_pointer (&text);
  for (const char *at = text; at < invalid; at++)
    line_number += *at == '\n';
  inf_error_set (error, INF_ERROR_INVALID, _ ("line %u is not UTF-8 text; save the file as UTF-8"),
                 line_number);
  return NULL;
}

/* Like inf_text_file_decode(), for a file that inf_limited_file_read() accepts. The error names the
 * file. Blocks. */
char *
inf_text_file_read (const char *path, guint max_mib, GError **error)
{
  gsize size_bytes;
  g_autofree char *data = inf_limited_file_read (path, max_mib, &size_bytes, error);

  if (!data)
    return NULL;
  char *text = inf_text_file_decode (data, size_bytes, error);
  if (!text)
    g_prefix_error (error, "cannot read '%s': ", path);
  return text;
}

/* Like inf_text_file_read(), for a file that may have other bytes than UTF-8, as in a comment.
 *
 * @ret_size_bytes: (out) (optional) */
char *
inf_text_file_read_unchecked (const char *path, gsize *ret_size_bytes, GError **error)
{
  g_autofree char *data = NULL;
  gsize size_bytes;

  if (!g_file_get_contents (path, &data, &size_bytes, error))
    return NULL;
  return inf_plain_text_convert (data, size_bytes, ret_size_bytes);
}
