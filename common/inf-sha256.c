#include "common/inf-sha256.h"

/* OpenSSL uses the processor's SHA instructions, whereas GLib and libsodium do not. Its EVP API
 * hides the intermediate state that chunk lists need, so this file uses the deprecated
 * SHA256_*() functions, which run the same code. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>
#include <string.h>

struct _InfSha256
{
  SHA256_CTX context;
  GByteArray *states; /* receives intermediate hash states, or NULL */
  gsize step_bytes;
  gsize step_left_bytes;
};

InfSha256 *
inf_sha256_new (void)
{
  InfSha256 *hash = g_new0 (InfSha256, 1);

  SHA256_Init (&hash->context);
  return hash;
}

/**
 * inf_sha256_new_recording:
 * @step_bytes: how much data to hash between two recorded states; a multiple of 64
 * @states: (transfer none): receives the intermediate state after each step except the last, and
 *   then the digest
 *
 * Creates a hash that records its intermediate states.
 */
InfSha256 *
inf_sha256_new_recording (gsize step_bytes, GByteArray *states)
{
  InfSha256 *hash = inf_sha256_new ();

  hash->states = states;
  hash->step_bytes = step_bytes;
  hash->step_left_bytes = step_bytes;
  return hash;
}

/**
 * inf_sha256_new_resumed:
 * @state: from inf_sha256_get_state()
 * @offset_bytes: the number of bytes hashed up to that state; a multiple of 64
 */
InfSha256 *
inf_sha256_new_resumed (const guint8 state[INF_SHA256_SIZE_BYTES], guint64 offset_bytes)
{
  InfSha256 *hash = inf_sha256_new ();

  memcpy (hash->context.h, state, INF_SHA256_SIZE_BYTES);
  for (guint i = 0; i < G_N_ELEMENTS (hash->context.h); i++)
    hash->context.h[i] = GUINT32_FROM_BE (hash->context.h[i]);
  hash->context.Nl = (guint32)(offset_bytes << 3);
  hash->context.Nh = (guint32)(offset_bytes >> 29);
  return hash;
}

/**
 * inf_sha256_get_state:
 * @hash: must have consumed a multiple of 64 bytes
 * @ret_state: (out): the intermediate hash value (FIPS 180-4, section 6.2.2), big-endian
 */
void
inf_sha256_get_state (const InfSha256 *hash, guint8 ret_state[INF_SHA256_SIZE_BYTES])
{
  guint32 words[G_N_ELEMENTS (hash->context.h)];

  for (guint i = 0; i < G_N_ELEMENTS (words); i++)
    words[i] = GUINT32_TO_BE (hash->context.h[i]);
  memcpy (ret_state, words, sizeof words);
}

void
inf_sha256_update (InfSha256 *hash, const void *data, gsize size_bytes)
{
  const guint8 *next = data;

  while (hash->states && size_bytes > hash->step_left_bytes)
    {
      guint8 state[INF_SHA256_SIZE_BYTES];

      SHA256_Update (&hash->context, next, hash->step_left_bytes);
      inf_sha256_get_state (hash, state);
      g_byte_array_append (hash->states, state, sizeof state);
      next += hash->step_left_bytes;
      size_bytes -= hash->step_left_bytes;
      hash->step_left_bytes = hash->step_bytes;
    }
  SHA256_Update (&hash->context, next, size_bytes);
  if (hash->states)
    hash->step_left_bytes -= size_bytes;
}

/**
 * inf_sha256_finish:
 *
 * Computes the digest. Only inf_sha256_free() may be called afterwards.
 */
void
inf_sha256_finish (InfSha256 *hash, guint8 ret_digest[INF_SHA256_SIZE_BYTES])
{
  SHA256_Final (ret_digest, &hash->context);
  if (hash->states)
    g_byte_array_append (hash->states, ret_digest, INF_SHA256_SIZE_BYTES);
}

void
inf_sha256_free (InfSha256 *hash)
{
  g_free (hash);
}

void
inf_sha256_of_data (const void *data, gsize size_bytes, guint8 ret_digest[INF_SHA256_SIZE_BYTES])
{
  SHA256_CTX context;

  SHA256_Init (&context);
  SHA256_Update (&context, data, size_bytes);
  SHA256_Final (ret_digest, &context);
}

char *
inf_sha256_to_hex (const guint8 digest[INF_SHA256_SIZE_BYTES])
{
  static const char digits[] = "0123456789abcdef";
  char *text = g_malloc0 (2 * INF_SHA256_SIZE_BYTES + 1);

  for (guint i = 0; i < INF_SHA256_SIZE_BYTES; i++)
    {
      text[2 * i] = digits[digest[i] >> 4];
      text[2 * i + 1] = digits[digest[i] & 15];
    }
  return text;
}

/**
 * inf_sha256_from_hex:
 * @ret_digest: (out): unchanged on failure
 *
 * Returns: whether @text is exactly 64 hexadecimal digits
 */
gboolean
inf_sha256_from_hex (const char *text, guint8 ret_digest[INF_SHA256_SIZE_BYTES])
{
  for (guint i = 0; i < 2 * INF_SHA256_SIZE_BYTES; i++)
    if (!g_ascii_isxdigit (text[i]))
      return FALSE;
  if (text[2 * INF_SHA256_SIZE_BYTES] != '\0')
    return FALSE;
  for (guint i = 0; i < INF_SHA256_SIZE_BYTES; i++)
    ret_digest[i] = (guint8)(g_ascii_xdigit_value (text[2 * i]) << 4
                             | g_ascii_xdigit_value (text[2 * i + 1]));
  return TRUE;
}
