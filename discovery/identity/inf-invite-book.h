#pragma once

#include "discovery/identity/inf-invite.h"
#include "discovery/identity/inf-peer-id.h"

#include <glib.h>

#define INF_INVITE_BOOK_MAX_ENTRIES 4096

/**
 * InfInviteTerms:
 * @lifetime_us: how long the invite holds
 * @n_uses: how many nodes may join by it, at least 1
 * @gives_grant: whether they get the grid's welcome grant
 * @inviter: who asked for the invite
 *
 * What an invite is good for. A plain value.
 */
typedef struct
{
  gint64 lifetime_us;
  guint n_uses;
  gboolean gives_grant;
  InfPeerId inviter;
} InfInviteTerms;

/**
 * InfInviteBook:
 *
 * The issuer's side of invites: which secrets were given out, until when they hold, and who spent
 * them. Holds only hashes of the secrets. Pure: the time and randomness come from the caller.
 */
typedef struct _InfInviteBook InfInviteBook;

InfInviteBook *inf_invite_book_new (void);
InfInviteBook *inf_invite_book_from_bytes (GBytes *bytes, GError **error);
InfInviteBook *inf_invite_book_load (const char *state_dir, GError **error);
void inf_invite_book_free (InfInviteBook *book);

GBytes *inf_invite_book_to_bytes (const InfInviteBook *book);
gboolean inf_invite_book_save (const InfInviteBook *book, const char *state_dir, GError **error);

gboolean inf_invite_book_create (InfInviteBook *book,
                                 const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                                 gint64 now_unix_us, const InfInviteTerms *terms, GError **error);
gboolean inf_invite_book_check (InfInviteBook *book,
                                const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                                const InfPeerId *subject, gint64 now_unix_us, GError **error);
gboolean inf_invite_book_check_text (InfInviteBook *book, const char *secret_text,
                                     gint64 now_unix_us, GError **error);
GBytes *inf_invite_book_get_certificate (InfInviteBook *book,
                                         const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                                         const InfPeerId *subject);
gboolean inf_invite_book_gives_grant (InfInviteBook *book,
                                      const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES]);
void inf_invite_book_spend (InfInviteBook *book, const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                            const InfPeerId *subject, GBytes *certificate);
guint inf_invite_book_withdraw (InfInviteBook *book, const InfPeerId *inviter, gint64 now_unix_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInviteBook, inf_invite_book_free)
