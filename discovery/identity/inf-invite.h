#pragma once

#include "discovery/identity/inf-grid.h"
#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_INVITE_SECRET_SIZE_BYTES 16
#define INF_INVITE_MAX_ADDRESSES 8
#define INF_INVITE_PREFIX "infinity:"

/**
 * InfInvite:
 * @issuer: the key that the node at @addresses must authenticate with
 * @addresses: "ip:port" or "name:port" addresses, best first
 * @secret: authorizes joining
 * @issuer_name: (nullable): the name that the issuer claims, for display
 *
 * The contents of an invite token. Release it with inf_record_unref().
 */
typedef struct
{
  InfGridId grid_id;
  char *grid_name;
  InfPublicKey issuer;
  char **addresses;
  guint8 secret[INF_INVITE_SECRET_SIZE_BYTES];
  gint64 expires_unix_us;
  char *issuer_name;
} InfInvite;

InfInvite *inf_invite_new (const InfGrid *grid, const InfPublicKey *issuer,
                           const char *const *addresses,
                           const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES],
                           gint64 expires_unix_us);
InfInvite *inf_invite_from_text (const char *text, GError **error);
InfInvite *inf_invite_decode (GBytes *envelope);

void inf_invite_prefer_address (InfInvite *invite, const char *address);
GBytes *inf_invite_encode (const InfInvite *invite);
char *inf_invite_to_text (const InfInvite *invite);
gboolean inf_invite_check_expiry (const InfInvite *invite, gint64 now_unix_us, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInvite, inf_record_unref)
