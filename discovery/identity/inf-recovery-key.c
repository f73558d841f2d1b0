#include "discovery/identity/inf-recovery-key.h"

#include "common/inf-base32.h"
#include "common/inf-error.h"

#include <sodium.h>
#include <string.h>

#define GROUP_LENGTH 4

/* Returns: (transfer full): the secret seed of @key, in groups that are easy to copy by hand */
char *
inf_recovery_key_to_text (const InfKeypair *key)
{
  g_autofree char *digits = inf_base32_encode (inf_keypair_get_seed (key), INF_SEED_SIZE_BYTES);
  gsize length = strlen (digits);
  GString *text = g_string_sized_new (2 * length);

  for (gsize i = 0; i < length; i++)
    {
      if (i > 0 && i % GROUP_LENGTH == 0)
        g_string_append_c (text, '-');
      g_string_append_c (text, digits[i]);
    }
  sodium_memzero (digits, length);
  return g_string_free (text, FALSE);
}

/**
 * inf_recovery_key_from_text:
 * @text: untrusted; case, spaces and dashes are ignored
 * @error: #INF_ERROR_DENIED; the message never contains @text
 *
 * Returns: (transfer full) (nullable): the key pair, if it is the recovery key of @grid
 */
InfKeypair *
inf_recovery_key_from_text (const char *text, const InfGrid *grid, GError **error)
{
  g_autofree char *digits = g_strdelimit (g_ascii_strdown (text, -1), " \t\r\n", '-');
  gsize size_bytes = 0;
  g_autofree guint8 *seed = inf_base32_decode (digits, &size_bytes);
  g_autoptr (InfKeypair) key
      = size_bytes == INF_SEED_SIZE_BYTES ? inf_keypair_from_seed (seed) : NULL;

  sodium_memzero (digits, strlen (digits));
  if (seed)
    sodium_memzero (seed, size_bytes);
  if (key && inf_public_key_equal (inf_keypair_get_public_key (key), &grid->recovery))
    return g_steal_pointer (&key);
  inf_error_set (error, INF_ERROR_DENIED,
                 "this is not the recovery key of grid '%s'; check it for typing errors",
                 grid->name);
  return NULL;
}
