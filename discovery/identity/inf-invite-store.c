#include "discovery/identity/inf-invite-store.h"

#include "common/inf-base32.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-sha256.h"
#include "discovery/identity/inf-secret-file.h"

#include <sodium.h>
#include <string.h>

/* The states of an entry:
 *
 *   create → open ──redeemed before the expiry──→ redeemed
 *              └────the expiry time passes──────→ expired
 *
 * An invite has one entry for each allowed use. A secret with no entry is treated as forged.
 * Entries remain for 30 days after they expire, so that a late joiner gets an accurate error. */
#define RETENTION_US (G_GINT64_CONSTANT (30) * 24 * 3600 * G_USEC_PER_SEC)
#define FILE_NAME "invites"

typedef struct
{
  guint8 digest[INF_SHA256_SIZE_BYTES]; /* of the secret */
  gint64 expires_unix_us;
  gboolean gives_grant;
  gboolean is_redeemed;
  InfPeerId subject;   /* the node that joined */
  GBytes *certificate; /* that node's certificate */
  guint8 code_tag[INF_INVITE_TAG_SIZE_BYTES];
  GBytes *code_reply; /* only in the last entry of an invite, until that is redeemed */
} Entry;

struct _InfInviteStore
{
  GPtrArray *entries;
};

static const InfField entry_fields[] = {
  { "digest", INF_FIXED_BYTES (Entry, digest) },
  { "expires", INF_INT64 (Entry, expires_unix_us) },
  { "gives-grant", INF_BOOLEAN (Entry, gives_grant) },
  { "redeemed", INF_BOOLEAN (Entry, is_redeemed) },
  { "subject", INF_FIXED_BYTES (Entry, subject) },
  { "certificate", INF_BYTES (Entry, certificate) },
  { "code-tag", INF_FIXED_BYTES (Entry, code_tag), .flags = INF_FIELD_OPTIONAL },
  { "code-reply", INF_BYTES (Entry, code_reply), .flags = INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE },
};
static const InfRecordType entry_type = { "invite entry", INF_FIELDS (Entry, entry_fields) };

static const InfField store_fields[]
    = { { "entries", INF_LIST (InfInviteStore, entries, entry_type) } };
const InfRecordType inf_invite_store_type
    = { "invite store", INF_FIELDS (InfInviteStore, store_fields), .max_size_bytes = 4 << 20 };

/**
 * inf_invite_store_load:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the node's invite store, which is empty if the file is
 *   missing or damaged
 */
InfInviteStore *
inf_invite_store_load (const char *state_dir, GError **error)
{
  return inf_secret_file_load_record (state_dir, FILE_NAME, &inf_invite_store_type, error);
}

/**
 * inf_invite_store_save:
 * @error: #INF_ERROR_FAILED
 *
 * Saves the store atomically.
 */
gboolean
inf_invite_store_save (const InfInviteStore *store, const char *state_dir, GError **error)
{
  return inf_secret_file_save_record (state_dir, FILE_NAME, &inf_invite_store_type, store, error);
}

/* Removes expired entries that are no longer needed. An invite has one entry per allowed use,
 * but one unused entry is enough to report that the invite has expired. If all entries were
 * retained, accidentally creating an invite with a huge number of uses could fill the store for
 * a month. */
static void
prune_entries (InfInviteStore *store, gint64 now_unix_us)
{
  for (guint i = store->entries->len; i-- > 0;)
    {
      const Entry *entry = g_ptr_array_index (store->entries, i);
      const Entry *previous = i > 0 ? g_ptr_array_index (store->entries, i - 1) : NULL;
      gboolean is_redundant
          = !entry->is_redeemed && previous && !previous->is_redeemed
            && memcmp (previous->digest, entry->digest, sizeof entry->digest) == 0;

      if (now_unix_us >= entry->expires_unix_us
          && (is_redundant || now_unix_us - entry->expires_unix_us > RETENTION_US))
        g_ptr_array_remove_index (store->entries, i);
    }
}

/* Finds an entry for the invite with @secret, which has one entry per allowed use. Prefers the
 * entry that the node @subject has used, then an unused entry, then any other. */
static Entry *
find (InfInviteStore *store, const guint8 *secret, const InfPeerId *subject)
{
  guint8 digest[INF_SHA256_SIZE_BYTES];
  Entry *found = NULL;

  inf_sha256_of_data (secret, INF_INVITE_SECRET_SIZE_BYTES, digest);
  for (guint i = 0; i < store->entries->len; i++)
    {
      Entry *entry = g_ptr_array_index (store->entries, i);
      if (memcmp (entry->digest, digest, sizeof digest) != 0)
        continue;
      if (entry->is_redeemed && subject && inf_peer_id_equal (&entry->subject, subject))
        return entry;
      if (!found || (found->is_redeemed && !entry->is_redeemed))
        found = entry;
    }
  return found;
}

/**
 * inf_invite_store_add:
 * @secret: new random bytes
 * @error: #INF_ERROR_TOO_LARGE if the store would exceed %INF_INVITE_STORE_MAX_ENTRIES
 *
 * Adds an invite. Save the store before showing the invite to the user.
 */
gboolean
inf_invite_store_add (InfInviteStore *store, const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                      gint64 now_unix_us, const InfInviteTerms *terms, GError **error)
{
  g_return_val_if_fail (terms->n_uses > 0, FALSE);
  prune_entries (store, now_unix_us);
  if (store->entries->len + (guint64)terms->n_uses > INF_INVITE_STORE_MAX_ENTRIES)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "too many open invites: %u more nodes can be invited, not %u" INF_HINT
                          "run 'infinity grid invite --revoke' to cancel the open invites",
                          INF_INVITE_STORE_MAX_ENTRIES
                              - MIN (store->entries->len, INF_INVITE_STORE_MAX_ENTRIES),
                          terms->n_uses);

  for (guint i = 0; i < terms->n_uses; i++)
    {
      Entry *entry = inf_record_new (&entry_type);
      inf_sha256_of_data (secret, INF_INVITE_SECRET_SIZE_BYTES, entry->digest);
      entry->expires_unix_us = now_unix_us + terms->lifetime_us;
      entry->gives_grant = terms->gives_grant;
      g_ptr_array_add (store->entries, entry);
    }
  return TRUE;
}

/* Adds the @code of a new @invite to its last entry, which find() uses last. */
void
inf_invite_store_add_code (InfInviteStore *store, const InfInvite *invite,
                           const InfInviteCode *code)
{
  guint8 digest[INF_SHA256_SIZE_BYTES];

  inf_sha256_of_data (invite->secret, sizeof invite->secret, digest);
  for (guint i = store->entries->len; i-- > 0;)
    {
      Entry *entry = store->entries->pdata[i];
      if (memcmp (entry->digest, digest, sizeof digest) != 0)
        continue;
      memcpy (entry->code_tag, code->tag, sizeof entry->code_tag);
      entry->code_reply = inf_invite_code_seal_reply (code, invite);
      return;
    }
}

/* Returns: (transfer none) (nullable): the reply to the untrusted @tag, if its invite is open */
GBytes *
inf_invite_store_get_code_reply (InfInviteStore *store, const guint8 *tag, gint64 now_unix_us)
{
  for (guint i = 0; i < store->entries->len; i++)
    {
      const Entry *entry = store->entries->pdata[i];
      if (entry->code_reply && now_unix_us < entry->expires_unix_us
          && crypto_verify_16 (entry->code_tag, tag) == 0)
        return entry->code_reply;
    }
  return NULL;
}

/**
 * inf_invite_store_check:
 * @secret: an untrusted secret
 * @subject: (nullable): the joining node; a node that already redeemed @secret may retry, because
 *   the reply may have been lost
 * @error: #INF_ERROR_DENIED for an unknown secret, #INF_ERROR_REFUSED for a used one, or
 *   #INF_ERROR_EXPIRED
 *
 * Returns: whether @subject may join with @secret
 */
gboolean
inf_invite_store_check (InfInviteStore *store, const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                        const InfPeerId *subject, gint64 now_unix_us, GError **error)
{
  const Entry *entry = find (store, secret, subject);

  if (!entry)
    return inf_error_set (error, INF_ERROR_DENIED,
                          "the issuing node does not know this invite (it is forged, or the node "
                          "lost its state); ask for a new one");
  if (entry->is_redeemed && subject && inf_peer_id_equal (&entry->subject, subject))
    return TRUE;
  if (entry->is_redeemed)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "this invite has already been used; ask for a new one");
  if (now_unix_us >= entry->expires_unix_us)
    return inf_error_set (error, INF_ERROR_EXPIRED,
                          "this invite has expired or was revoked; ask for a new one");
  return TRUE;
}

/**
 * inf_invite_store_check_text:
 * @secret_text: an untrusted secret in base32
 * @error: see inf_invite_store_check()
 *
 * Checks the password that a joining node presents when it connects. On #INF_ERROR_DENIED, close
 * the connection without a reply. A used or expired secret was once valid, so in those cases the
 * connection may be accepted in order to report the error.
 *
 * Returns: whether @secret_text can still be used to join
 */
gboolean
inf_invite_store_check_text (InfInviteStore *store, const char *secret_text, gint64 now_unix_us,
                             GError **error)
{
  gsize size;
  g_autofree guint8 *secret = inf_base32_decode (secret_text, &size);

  if (!secret || size != INF_INVITE_SECRET_SIZE_BYTES)
    return inf_error_set (error, INF_ERROR_DENIED, "malformed invite secret");
  return inf_invite_store_check (store, secret, NULL, now_unix_us, error);
}

/**
 * inf_invite_store_get_certificate:
 *
 * Returns: (transfer full) (nullable): the certificate that the node @subject received when it
 *   joined with @secret, or %NULL if it has not joined with that secret
 */
GBytes *
inf_invite_store_get_certificate (InfInviteStore *store,
                                  const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                                  const InfPeerId *subject)
{
  const Entry *entry = find (store, secret, subject);

  if (!entry || !entry->is_redeemed || !inf_peer_id_equal (&entry->subject, subject))
    return NULL;
  return g_bytes_ref (entry->certificate);
}

/**
 * inf_invite_store_gives_grant:
 * @secret: a secret that has just passed inf_invite_store_check()
 *
 * Returns: whether a node that joins with @secret gets the grid's starting credits (the welcome
 *   grant)
 */
gboolean
inf_invite_store_gives_grant (InfInviteStore *store,
                              const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES])
{
  const Entry *entry = find (store, secret, NULL);

  return entry && entry->gives_grant;
}

/**
 * inf_invite_store_redeem:
 * @secret: a secret that has just passed inf_invite_store_check()
 * @certificate: the certificate issued to @subject
 *
 * Marks one use of @secret as redeemed. Save the store before sending the certificate.
 */
void
inf_invite_store_redeem (InfInviteStore *store, const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                         const InfPeerId *subject, GBytes *certificate)
{
  Entry *entry = find (store, secret, subject);

  g_return_if_fail (entry && !entry->is_redeemed);
  entry->is_redeemed = TRUE;
  entry->subject = *subject;
  g_clear_pointer (&entry->code_reply, g_bytes_unref);
  g_bytes_unref (entry->certificate);
  entry->certificate = g_bytes_ref (certificate);
}

/**
 * inf_invite_store_withdraw:
 *
 * Makes invites expire immediately.
 *
 * Returns: how many more nodes could have joined with those invites
 */
guint
inf_invite_store_withdraw (InfInviteStore *store, gint64 now_unix_us)
{
  guint n_open = 0;

  for (guint i = 0; i < store->entries->len; i++)
    {
      Entry *entry = store->entries->pdata[i];
      if (entry->expires_unix_us <= now_unix_us)
        continue;
      entry->expires_unix_us = now_unix_us;
      n_open += !entry->is_redeemed;
    }
  return n_open;
}
