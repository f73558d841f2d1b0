#pragma once

#include "discovery/link/session/inf-link-login.h"

#include <libssh/libssh.h>

#define INF_LINK_HANDSHAKE_MS 10000

/**
 * InfLinkHandshakeOptions:
 * @rekey_bytes: the rekeying interval, or 0 for the cipher's default
 * @peer_id: (nullable): the node that was dialed; %NULL for an incoming connection
 * @peer_name: its name, for error messages
 * @credential: (nullable): the certificate or invite secret to present to it
 * @authorize: decides whether to admit the client of an incoming connection; may block
 */
typedef struct
{
  InfKeypair *keypair;
  guint64 rekey_bytes;
  const InfPeerId *peer_id;
  const char *peer_name;
  GBytes *credential;
  gboolean (*authorize) (const InfLinkLogin *login, GBytes *credential, gpointer user_data);
  gpointer user_data;
} InfLinkHandshakeOptions;

/* The libssh objects of one connection. */
typedef struct
{
  ssh_session session;
  ssh_event event;
  ssh_channel out_channel;
  ssh_channel in_channel;
} InfLinkSsh;

gboolean inf_link_handshake (int fd, const InfLinkHandshakeOptions *options, InfLinkLogin *login,
                             InfLinkSsh *ret_ssh, GError **error);
void inf_link_ssh_clear (InfLinkSsh *ssh);
