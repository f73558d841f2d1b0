#include "discovery/identity/inf-invite-code.h"

#include "common/inf-error.h"

#include <sodium.h>
#include <string.h>

/* See "Invite codes" in docs/internals/identity.md. A code's 60 bits must resist offline guessing,
 * so don't shorten it. The cost is the minimum of OWASP's Password Storage Cheat Sheet. */
#define N_DIGITS 12
#define PASSES 2
#define MEMORY_BYTES (19 << 20)
#define CODE_SALT "infinity code v1"
#define KEY_SALT "infinity keys v1"

/* No reply is larger than a request, so a forged source address amplifies nothing. */
#define REQUEST_SIZE_BYTES 1200
#define REQUEST_MAGIC "invite1"

/* Crockford's Base32. Each letter that it omits is read as the digit that it resembles. */
static const char alphabet[] = "0123456789abcdefghjkmnpqrstvwxyz";
static const char look_alikes[] = "oilu", meanings[] = "011v";

/* A key depends on the only message that it encrypts, so the nonce can be constant. */
static const guint8 nonce[crypto_secretbox_NONCEBYTES];

static gboolean
hash (const void *data, gsize size_bytes, const char *salt, guint8 *out, gsize out_size_bytes,
      GError **error)
{
  if (sodium_init () < 0
      || crypto_pwhash (out, out_size_bytes, data, size_bytes, (const guint8 *)salt, PASSES,
                        MEMORY_BYTES, crypto_pwhash_ALG_ARGON2ID13)
             != 0)
    return inf_error_set (error, INF_ERROR_FAILED, "cannot compute the invite code: out of memory");
  return TRUE;
}

static gboolean
stretch (InfInviteCode *code, const char digits[N_DIGITS], GError **error)
{
  guint8 stretched[sizeof code->tag + sizeof code->key];

  if (!hash (digits, N_DIGITS, KEY_SALT, stretched, sizeof stretched, error))
    return FALSE;
  g_snprintf (code->text, sizeof code->text, "%.4s-%.4s-%.4s", digits, digits + 4, digits + 8);
  memcpy (code->tag, stretched, sizeof code->tag);
  memcpy (code->key, stretched + sizeof code->tag, sizeof code->key);
  return TRUE;
}

gboolean
inf_invite_code_derive (InfInviteCode *code, const InfInvite *invite, GError **error)
{
  g_autoptr (GBytes) token = inf_invite_encode (invite);
  guint8 digest[crypto_pwhash_BYTES_MIN];
  char digits[N_DIGITS + 1] = "";

  if (!hash (g_bytes_get_data (token, NULL), g_bytes_get_size (token), CODE_SALT, digest,
             sizeof digest, error))
    return FALSE;
  for (guint i = 0; i < N_DIGITS; i++)
    digits[i] = alphabet[digest[i] & 31];
  return stretch (code, digits, error);
}

/* Reads the untrusted @text, ignoring case, dashes and spaces, or fails with #INF_ERROR_INVALID. */
gboolean
inf_invite_code_parse (InfInviteCode *code, const char *text, GError **error)
{
  g_autoptr (GString) digits = g_string_new (NULL);

  for (; *text; text++)
    {
      char digit = g_ascii_tolower (*text);
      const char *look_alike = strchr (look_alikes, digit);
      if (digit != '-' && !g_ascii_isspace (digit))
        g_string_append_c (digits, look_alike ? meanings[look_alike - look_alikes] : digit);
    }
  if (digits->len != N_DIGITS || strspn (digits->str, alphabet) != N_DIGITS)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid or incomplete invite; a code has %d letters and digits, as in "
                          "%s, and a token starts with '%s'",
                          N_DIGITS, INF_INVITE_CODE_EXAMPLE, INF_INVITE_PREFIX);
  return stretch (code, digits->str, error);
}

GBytes *
inf_invite_code_make_request (const InfInviteCode *code)
{
  guint8 request[REQUEST_SIZE_BYTES] = REQUEST_MAGIC;

  memcpy (request + sizeof REQUEST_MAGIC, code->tag, sizeof code->tag);
  return g_bytes_new (request, sizeof request);
}

/* Returns: (nullable): the tag within the untrusted datagram @data, if that is a request */
const guint8 *
inf_invite_code_read_request (const guint8 *data, gsize size_bytes)
{
  if (size_bytes != REQUEST_SIZE_BYTES || memcmp (data, REQUEST_MAGIC, sizeof REQUEST_MAGIC) != 0)
    return NULL;
  return data + sizeof REQUEST_MAGIC;
}

/* @code must be derived from @invite. */
GBytes *
inf_invite_code_seal_reply (const InfInviteCode *code, const InfInvite *invite)
{
  g_autoptr (GBytes) token = inf_invite_encode (invite);
  gsize size_bytes = g_bytes_get_size (token);
  guint8 *reply = g_malloc (size_bytes + crypto_secretbox_MACBYTES);

  crypto_secretbox_easy (reply, g_bytes_get_data (token, NULL), size_bytes, nonce, code->key);
  return g_bytes_new_take (reply, size_bytes + crypto_secretbox_MACBYTES);
}

/* Returns: (transfer full) (nullable): the invite of @code, if the untrusted @data has it */
InfInvite *
inf_invite_code_open_reply (const InfInviteCode *code, const guint8 *data, gsize size_bytes)
{
  guint8 plain[REQUEST_SIZE_BYTES];
  InfInviteCode actual;

  if (size_bytes <= crypto_secretbox_MACBYTES || size_bytes > sizeof plain
      || crypto_secretbox_open_easy (plain, data, size_bytes, nonce, code->key) != 0)
    return NULL;
  g_autoptr (GBytes) token = g_bytes_new (plain, size_bytes - crypto_secretbox_MACBYTES);
  g_autoptr (InfInvite) invite = inf_invite_decode (token);
  /* Anyone who knows the code can encrypt a reply, but cannot find another token with that hash. */
  if (!invite || !inf_invite_code_derive (&actual, invite, NULL)
      || !g_str_equal (actual.text, code->text))
    return NULL;
  return g_steal_pointer (&invite);
}
