#include "common/inf-base32.h"

#include <string.h>

/* Base32 (RFC 4648, section 6) in lowercase and without padding, because people type ids and
 * invites and read them aloud. */
static const char alphabet[] = "abcdefghijklmnopqrstuvwxyz234567";

/**
 * inf_base32_encode:
 *
 * Returns: (transfer full): the encoded text, eight characters per five bytes
 */
char *
inf_base32_encode (const guint8 *data, gsize size_bytes)
{
  GString *text = g_string_sized_new (size_bytes * 8 / 5 + 2);
  guint32 bits = 0;
  guint n_bits = 0;

  for (gsize i = 0; i < size_bytes; i++)
    {
      bits = (bits << 8) | data[i];
      n_bits += 8;
      while (n_bits >= 5)
        {
          n_bits -= 5;
          g_string_append_c (text, alphabet[(bits >> n_bits) & 31]);
        }
    }
  if (n_bits > 0)
    g_string_append_c (text, alphabet[(bits << (5 - n_bits)) & 31]);
  return g_string_free (text, FALSE);
}

static int
digit_value (char c)
{
  c = g_ascii_tolower (c);
  if (c >= 'a' && c <= 'z')
    return c - 'a';
  if (c >= '2' && c <= '7')
    return c - '2' + 26;
  return -1;
}

/**
 * inf_base32_decode:
 * @text: upper or lower case; '-' is ignored
 * @ret_size_bytes: (out): unchanged on failure
 *
 * Accepts only the canonical encoding, in which the unused trailing bits are zero.
 *
 * Returns: (transfer full) (nullable): the bytes, or %NULL if @text is invalid
 */
guint8 *
inf_base32_decode (const char *text, gsize *ret_size_bytes)
{
  g_autofree guint8 *data = g_malloc (strlen (text) * 5 / 8 + 1);
  gsize size_bytes = 0;
  guint32 bits = 0;
  guint n_bits = 0;

  for (const char *c = text; *c; c++)
    {
      if (*c == '-')
        continue;
      int value = digit_value (*c);
      if (value < 0)
        return NULL;
      bits = ((bits << 5) | (guint32)value) & 0xfff;
      n_bits += 5;
      if (n_bits >= 8)
        {
          n_bits -= 8;
          data[size_bytes++] = (guint8)(bits >> n_bits);
        }
    }
  if (n_bits >= 5 || (bits & ((1u << n_bits) - 1)) != 0)
    return NULL;
  *ret_size_bytes = size_bytes;
  return g_steal_pointer (&data);
}

/**
 * inf_base32_is_abbreviation:
 * @text: user input, in which case and '-' are ignored
 * @encoded: a result of inf_base32_encode()
 *
 * Returns: whether @text is a prefix of @encoded with at least eight digits. A hash with a shorter
 *   prefix is easy to generate
 */
gboolean
inf_base32_is_abbreviation (const char *text, const char *encoded)
{
  gsize n_digits = 0;

  for (; *text; text++)
    if (*text != '-' && g_ascii_tolower (*text) != encoded[n_digits++])
      return FALSE;
  return n_digits >= 8;
}
