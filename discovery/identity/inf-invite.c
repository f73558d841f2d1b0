#include "discovery/identity/inf-invite.h"

#include "common/inf-base32.h"
#include "common/inf-error.h"
#include "common/inf-sha256.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-identity-kinds.h"
#include "discovery/identity/inf-name.h"

#include <sodium.h>
#include <string.h>

/* An invite token is "infinity:" followed by base32 text. That text encodes the output of
 * inf_wire_encode() and a checksum, the first bytes of that output's SHA-256. The checksum only
 * detects copying mistakes. Forged invites are detected by the node that issues invites. */
#define CHECK_SIZE_BYTES 4
#define MAX_SIZE_BYTES 1024
#define MAX_ADDRESS_LENGTH 96

static gboolean
is_valid_address (const char *address)
{
  gsize length = strspn (address, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS ".:[]%-_");

  return length > 0 && length <= MAX_ADDRESS_LENGTH && !address[length];
}

static void
wipe_secret (gpointer record)
{
  sodium_memzero (((InfInvite *)record)->secret, INF_INVITE_SECRET_SIZE_BYTES);
}

static const InfField invite_fields[] = {
  { "grid", INF_FIXED_BYTES (InfInvite, grid_id) },
  { "grid-name", INF_STRING (InfInvite, grid_name), .is_valid = inf_name_is_valid },
  { "issuer", INF_FIXED_BYTES (InfInvite, issuer) },
  { "addresses", INF_STRV (InfInvite, addresses), .max = INF_INVITE_MAX_ADDRESSES,
    .is_valid = is_valid_address },
  { "secret", INF_FIXED_BYTES (InfInvite, secret) },
  { "expires", INF_INT64 (InfInvite, expires_unix_us) },
  { "issuer-name", INF_STRING (InfInvite, issuer_name), .is_valid = inf_name_is_valid,
    .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE },
};
static const InfRecordType invite_type
    = { "invite", INF_FIELDS (InfInvite, invite_fields), .clear = wipe_secret };

/**
 * inf_invite_new:
 * @issuer: the key of the node that checks the secret and admits the new member
 * @addresses: (array zero-terminated=1): "ip:port" addresses of the issuer and other members, best
 *   first; only the first %INF_INVITE_MAX_ADDRESSES are used
 * @secret: a secret that was added with inf_invite_store_add()
 *
 * Returns: (transfer full): the invite
 */
InfInvite *
inf_invite_new (const InfGrid *grid, const InfPublicKey *issuer, const char *const *addresses,
                const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES], gint64 expires_unix_us)
{
  InfInvite *invite = inf_record_new (&invite_type);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (guint i = 0; i < INF_INVITE_MAX_ADDRESSES && addresses[i]; i++)
    g_strv_builder_add (builder, addresses[i]);
  inf_record_clear (&invite_type, invite);
  invite->grid_id = grid->id;
  invite->grid_name = g_strdup (grid->name);
  invite->issuer = *issuer;
  invite->addresses = g_strv_builder_end (builder);
  memcpy (invite->secret, secret, sizeof invite->secret);
  invite->expires_unix_us = expires_unix_us;
  return invite;
}

/* Makes @address the first address of @invite, unless it doesn't fit into a token. */
void
inf_invite_prefer_address (InfInvite *invite, const char *address)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  if (!is_valid_address (address))
    return;
  g_strv_builder_add (builder, address);
  for (guint i = 0; i < INF_INVITE_MAX_ADDRESSES - 1 && invite->addresses[i]; i++)
    if (!g_str_equal (invite->addresses[i], address))
      g_strv_builder_add (builder, invite->addresses[i]);
  inf_set_strv (&invite->addresses, g_strv_builder_end (builder));
}

/* Returns: (transfer full): the binary form of the token, without its checksum */
GBytes *
inf_invite_encode (const InfInvite *invite)
{
  return inf_wire_encode (INF_KIND_INVITE, inf_record_to_variant (&invite_type, invite));
}

/* Returns: (transfer full) (nullable): the invite in the untrusted @envelope */
InfInvite *
inf_invite_decode (GBytes *envelope)
{
  g_autofree char *signature = inf_record_dup_signature (&invite_type);
  g_autoptr (GVariant) body = inf_wire_decode (envelope, INF_KIND_INVITE,
                                               G_VARIANT_TYPE (signature), MAX_SIZE_BYTES, NULL);

  return body ? inf_record_from_variant (&invite_type, body, NULL) : NULL;
}

/**
 * inf_invite_to_text:
 *
 * Returns: (transfer full): the token, "infinity:…", which contains the secret
 */
char *
inf_invite_to_text (const InfInvite *invite)
{
  g_autoptr (GBytes) envelope = inf_invite_encode (invite);
  guint8 digest[INF_SHA256_SIZE_BYTES];
  gsize size;
  const void *data = g_bytes_get_data (envelope, &size);
  g_autoptr (GByteArray) checked = g_byte_array_new ();

  inf_sha256_of_data (data, size, digest);
  g_byte_array_append (checked, data, (guint)size);
  g_byte_array_append (checked, digest, CHECK_SIZE_BYTES);
  g_autofree char *base32 = inf_base32_encode (checked->data, checked->len);
  return g_strconcat (INF_INVITE_PREFIX, base32, NULL);
}

/* Decodes the token @text into the input for inf_wire_decode(). Returns NULL if the token is
 * malformed or its checksum is wrong. */
static GBytes *
envelope_from_text (const char *text)
{
  g_autofree char *stripped = g_strstrip (g_strdup (text));
  gsize size;

  if (strlen (stripped) > 2 * MAX_SIZE_BYTES || !g_str_has_prefix (stripped, INF_INVITE_PREFIX))
    return NULL;
  g_autofree guint8 *data = inf_base32_decode (stripped + strlen (INF_INVITE_PREFIX), &size);
  if (!data || size <= CHECK_SIZE_BYTES)
    return NULL;
  guint8 digest[INF_SHA256_SIZE_BYTES];
  inf_sha256_of_data (data, size - CHECK_SIZE_BYTES, digest);
  if (memcmp (digest, data + size - CHECK_SIZE_BYTES, CHECK_SIZE_BYTES) != 0)
    return NULL;
  return g_bytes_new (data, size - CHECK_SIZE_BYTES);
}

/**
 * inf_invite_from_text:
 * @text: an untrusted token; surrounding white space is ignored
 * @error: #INF_ERROR_INVALID if @text is malformed or damaged
 *
 * Returns: (transfer full) (nullable): the invite, not yet authenticated
 */
InfInvite *
inf_invite_from_text (const char *text, GError **error)
{
  g_autoptr (GBytes) envelope = envelope_from_text (text);
  InfInvite *invite = envelope ? inf_invite_decode (envelope) : NULL;

  if (!invite)
    g_set_error_literal (
        error, INF_ERROR, INF_ERROR_INVALID,
        "invalid or incomplete invite; copy the whole text, starting with " INF_INVITE_PREFIX);
  return invite;
}

/**
 * inf_invite_check_expiry:
 * @error: #INF_ERROR_EXPIRED
 *
 * Checks the expiry against the local clock. The issuer makes the final decision with its own
 * clock.
 *
 * Returns: whether @invite has not expired
 */
gboolean
inf_invite_check_expiry (const InfInvite *invite, gint64 now_unix_us, GError **error)
{
  if (now_unix_us < invite->expires_unix_us)
    return TRUE;
  return inf_error_set (error, INF_ERROR_EXPIRED,
                        "the invite to grid '%s' has expired; ask for a new one",
                        invite->grid_name);
}
