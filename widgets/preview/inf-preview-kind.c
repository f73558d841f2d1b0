#include "widgets/preview/inf-preview-kind.h"

#include <string.h>

/* Common output formats for which gdk-pixbuf has its own loaders. */
static const struct
{
  const char *magic;
  gsize length;
  const char *mime_type;
} pictures[] = {
  { "\x89PNG\r\n\x1a\n", 8, "image/png" },
  { "\xff\xd8\xff", 3, "image/jpeg" },
  { "GIF87a", 6, "image/gif" },
  { "GIF89a", 6, "image/gif" },
};

static const char *const netpbm_types[] = {
  "image/x-portable-bitmap",
  "image/x-portable-graymap",
  "image/x-portable-pixmap",
};

/* A Netpbm file starts with "P1" to "P6", white space, and the width or a comment. P1 to P3 are
 * the ASCII variants of P4 to P6. */
static const char *
find_netpbm (const guint8 *head, gsize n_head)
{
  if (n_head < 4 || head[0] != 'P' || head[1] < '1' || head[1] > '6' || !g_ascii_isspace (head[2])
      || !(g_ascii_isdigit (head[3]) || head[3] == '#'))
    return NULL;
  return netpbm_types[(head[1] - '1') % 3];
}

static const char *
find_picture (const guint8 *head, gsize n_head)
{
  for (guint i = 0; i < G_N_ELEMENTS (pictures); i++)
    if (n_head >= pictures[i].length && !memcmp (head, pictures[i].magic, pictures[i].length))
      return pictures[i].mime_type;
  return find_netpbm (head, n_head);
}

/* Returns the length without trailing line breaks. */
static gsize
trim_end (const guint8 *bytes, gsize n_bytes)
{
  while (n_bytes && (bytes[n_bytes - 1] == '\n' || bytes[n_bytes - 1] == '\r'))
    n_bytes--;
  return n_bytes;
}

static gboolean
has_sign (const guint8 *head, gsize n_head)
{
  return n_head && (*head == '-' || *head == '+');
}

static gboolean
are_digits (const guint8 *bytes, gsize n_bytes)
{
  for (gsize i = 0; i < n_bytes; i++)
    if (!g_ascii_isdigit (bytes[i]))
      return FALSE;
  return n_bytes > 0;
}

static gboolean
is_control (guint8 byte)
{
  return byte < 32 && !strchr ("\t\n\r\f\b\x1b", byte);
}

/* Accepts text with up to 10% invalid or control bytes. */
static gboolean
is_text (const guint8 *bytes, gsize n_bytes)
{
  const char *at = (const char *)bytes;
  const char *end = at + n_bytes;
  gsize n_wrong = 0;

  for (gsize i = 0; i < n_bytes; i++)
    {
      if (!bytes[i])
        return FALSE;
      n_wrong += is_control (bytes[i]);
    }
  while (!g_utf8_validate_len (at, (gsize)(end - at), &at))
    {
      /* A character that is cut off at the end of the sample is not an error. */
      if (end - at < 4)
        break;
      n_wrong++;
      at++;
    }
  return n_wrong * 10 <= n_bytes;
}

/**
 * inf_preview_kind_guess:
 * @head: (array length=n_head): the first few thousand bytes, or the whole file
 * @tail: (array length=n_tail): the last few thousand bytes, or the whole file
 * @ret_mime_type: (out) (nullable): the MIME type of an image, otherwise %NULL
 *
 * Detects the kind of a file from its contents, because its name is untrusted.
 */
InfPreviewKind
inf_preview_kind_guess (const guint8 *head, gsize n_head, const guint8 *tail, gsize n_tail,
                        const char **ret_mime_type)
{
  gsize sign = has_sign (head, n_head) ? 1 : 0;
  /* For a short file, @head and @tail hold the same bytes. */
  gsize tail_sign = n_tail == n_head ? sign : 0;
  gsize trimmed_head = trim_end (head, n_head);
  gsize trimmed_tail = trim_end (tail, n_tail);

  *ret_mime_type = NULL;
  if (!n_head)
    return INF_PREVIEW_EMPTY;
  *ret_mime_type = find_picture (head, n_head);
  if (*ret_mime_type)
    return INF_PREVIEW_PICTURE;
  if (trimmed_head > sign && are_digits (head + sign, trimmed_head - sign)
      && trimmed_tail > tail_sign && are_digits (tail + tail_sign, trimmed_tail - tail_sign))
    return INF_PREVIEW_NUMBER;
  return is_text (head, n_head) && is_text (tail, n_tail) ? INF_PREVIEW_TEXT : INF_PREVIEW_BINARY;
}

/**
 * inf_preview_kind_count_digits:
 *
 * Returns the number of digits in an %INF_PREVIEW_NUMBER file, computed from its size. @head and
 * @tail are as for inf_preview_kind_guess().
 */
guint64
inf_preview_kind_count_digits (const guint8 *head, gsize n_head, const guint8 *tail, gsize n_tail,
                               guint64 size_bytes)
{
  return size_bytes - (n_tail - trim_end (tail, n_tail)) - has_sign (head, n_head);
}

/* Reads the next number in a Netpbm header, skipping white space and comments. */
static gboolean
read_netpbm_number (const guint8 *head, gsize n_head, gsize *at, guint *ret_number)
{
  gboolean is_comment = FALSE;
  guint64 number = 0;

  while (*at < n_head && (is_comment || head[*at] == '#' || g_ascii_isspace (head[*at])))
    {
      is_comment = head[*at] != '\n' && (is_comment || head[*at] == '#');
      (*at)++;
    }
  if (*at >= n_head || !g_ascii_isdigit (head[*at]))
    return FALSE;
  for (; *at < n_head && g_ascii_isdigit (head[*at]); (*at)++)
    number = MIN (number * 10 + head[*at] - '0', G_MAXINT);
  *ret_number = (guint)number;
  return TRUE;
}

/**
 * inf_preview_kind_get_netpbm_size:
 *
 * Parses the dimensions in pixels from a Netpbm header, clamped to %G_MAXINT. Returns %FALSE if the
 * header is invalid.
 */
gboolean
inf_preview_kind_get_netpbm_size (const guint8 *head, gsize n_head, guint *ret_width,
                                  guint *ret_height)
{
  gsize at = 2;
  guint width;

  if (n_head < 2 || !read_netpbm_number (head, n_head, &at, &width)
      || !read_netpbm_number (head, n_head, &at, ret_height))
    return FALSE;
  *ret_width = width;
  return TRUE;
}
