#pragma once

#include "discovery/identity/inf-invite-code.h"
#include "discovery/identity/inf-peer-id.h"

#include <glib.h>

#define INF_INVITE_STORE_MAX_ENTRIES 4096

/**
 * InfInviteTerms:
 * @lifetime_us: how long the invite is valid
 * @n_uses: how many nodes can join with it, at least 1
 * @gives_grant: whether those nodes get the grid's starting credits (the welcome grant)
 *
 * The parameters of a new invite.
 */
typedef struct
{
  gint64 lifetime_us;
  guint n_uses;
  gboolean gives_grant;
} InfInviteTerms;

/**
 * InfInviteStore:
 *
 * The issuer's record of invites: their expiry times and the nodes that redeemed them. It stores
 * secrets only hashed or encrypted. The caller supplies the time and the random secrets.
 */
typedef struct _InfInviteStore InfInviteStore;

extern const InfRecordType inf_invite_store_type;

InfInviteStore *inf_invite_store_load (const char *state_dir, GError **error);
gboolean inf_invite_store_save (const InfInviteStore *store, const char *state_dir, GError **error);

gboolean inf_invite_store_add (InfInviteStore *store,
                               const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                               gint64 now_unix_us, const InfInviteTerms *terms, GError **error);
void inf_invite_store_add_code (InfInviteStore *store, const InfInvite *invite,
                                const InfInviteCode *code);
GBytes *inf_invite_store_get_code_reply (InfInviteStore *store, const guint8 *tag,
                                         gint64 now_unix_us);
gboolean inf_invite_store_check (InfInviteStore *store,
                                 const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                                 const InfPeerId *subject, gint64 now_unix_us, GError **error);
gboolean inf_invite_store_check_text (InfInviteStore *store, const char *secret_text,
                                      gint64 now_unix_us, GError **error);
GBytes *inf_invite_store_get_certificate (InfInviteStore *store,
                                          const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                                          const InfPeerId *subject);
gboolean inf_invite_store_gives_grant (InfInviteStore *store,
                                       const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES]);
void inf_invite_store_redeem (InfInviteStore *store,
                              const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                              const InfPeerId *subject, GBytes *certificate);
guint inf_invite_store_withdraw (InfInviteStore *store, gint64 now_unix_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInviteStore, inf_record_unref)
