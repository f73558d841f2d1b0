#include "discovery/link/session/inf-link-session-private.h"

#include "common/inf-error.h"
#include "discovery/link/session/inf-ssh-channel.h"
#include "discovery/link/session/inf-ssh-key.h"

#include <fcntl.h>
#include <libssh/server.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The handshake turns a TCP connection into a mutually authenticated session:
 *
 *   key exchange     The server proves its identity key, which is the SSH host key.
 *   authentication   A member proves its identity key. Its user name is CERTIFICATE.ID.GENERATION
 *                    (see InfLinkName). A joining node uses user "enroll" and the invite secret as
 *                    password.
 *                    One failed attempt closes the connection without giving a reason.
 *   channels         Each side opens one SSH session channel and sends only on that channel.
 *
 * There are two channels because libssh reveals the peer's maximum packet size only for a
 * channel that this side opened (see open_out_channel()). The libssh calls block during the
 * handshake, so the main context enforces the timeout by shutting down the socket. */

#define ADDRESS_TIMEOUT_MS 3000
#define ENROLL_USER "enroll"
#define MAX_USER_BYTES 4096
#define MIN_PACKET_BYTES 1024
#define MAX_AUTH_REQUESTS 3
#define CIPHERS "aes128-gcm@openssh.com,aes256-gcm@openssh.com,chacha20-poly1305@openssh.com"
#define MACS "hmac-sha2-256-etm@openssh.com,hmac-sha2-256"
#define KEY_EXCHANGES "curve25519-sha256,curve25519-sha256@libssh.org"
#define KEY_TYPES "ssh-ed25519"
#define SOFTWARE "Infinity"

/* Encodes @bytes as base64url, because '+' and '/' are unsuitable for a user name. */
static char *
to_text (GBytes *bytes)
{
  gsize size = 0;
  const guint8 *data = bytes ? g_bytes_get_data (bytes, &size) : NULL;
  char *text = g_base64_encode (data, size);

  g_strdelimit (text, "+", '-');
  g_strdelimit (text, "/", '_');
  return text;
}

static GBytes *
from_text (const char *text)
{
  g_autofree char *standard = g_strdup (text);
  gsize size;

  g_strdelimit (standard, "-", '+');
  g_strdelimit (standard, "_", '/');
  guint8 *data = g_base64_decode (standard, &size);
  return g_bytes_new_take (data, size);
}

/* Returns: (transfer full) (nullable): the certificate, or %NULL if @user is malformed */
static GBytes *
parse_user (const char *user, InfLinkName *ret_name)
{
  g_auto (GStrv) parts = g_strsplit (user, ".", 3);
  guint n_parts = g_strv_length (parts);
  guint64 id = 0, generation = 0;

  if (n_parts > 1
      && (n_parts != 3 || !g_ascii_string_to_unsigned (parts[1], 16, 1, G_MAXUINT64, &id, NULL)
          || !g_ascii_string_to_unsigned (parts[2], 16, 0, G_MAXINT32, &generation, NULL)))
    return NULL;
  *ret_name = (InfLinkName){ id, generation };
  return from_text (n_parts > 0 ? parts[0] : "");
}

static gboolean
fail_ssh (InfLinkSession *session, const char *prefix, GError **error)
{
  return inf_error_set (error, INF_ERROR_UNREACHABLE, "%s: %s", prefix,
                        ssh_get_error (session->ssh));
}

static void
set_session_options (InfLinkSession *session)
{
  const gboolean no = FALSE;

  /* Ignore the user's and the system's SSH configuration. */
  ssh_options_set (session->ssh, SSH_OPTIONS_PROCESS_CONFIG, &no);
  ssh_options_set (session->ssh, SSH_OPTIONS_SSH_DIR, "/nonexistent");
  ssh_options_set (session->ssh, SSH_OPTIONS_KNOWNHOSTS, "/dev/null");
  ssh_options_set (session->ssh, SSH_OPTIONS_GLOBAL_KNOWNHOSTS, "/dev/null");
  /* The event loop limits its work by the number of bytes that it reads from the socket. */
  ssh_options_set (session->ssh, SSH_OPTIONS_COMPRESSION, "none");
  if (session->rekey_bytes > 0)
    ssh_options_set (session->ssh, SSH_OPTIONS_REKEY_DATA, &session->rekey_bytes);
}

/* Rejects a very small maximum packet size. libssh subtracts 10 bytes from the peer's limit to
 * get the payload size, so a limit of exactly 10 (0 since libssh 0.11) makes a single write send
 * empty packets forever. No limit on the size of our own writes prevents that. */
static gboolean
open_out_channel (InfLinkSession *session, GError **error)
{
  guint max_packet_bytes;

  session->out_channel = ssh_channel_new (session->ssh);
  if (!session->out_channel)
    return fail_ssh (session, "cannot open an SSH channel", error);
  if (!inf_ssh_channel_open (session->out_channel, &max_packet_bytes, error))
    return FALSE;
  if (max_packet_bytes < MIN_PACKET_BYTES)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the peer's maximum SSH packet size is too small (%u bytes)",
                          max_packet_bytes);
  return TRUE;
}

/* Handles the few SSH requests that a link needs, and has libssh reject all others. */
static int
on_message (ssh_session ssh, ssh_message message, void *user_data)
{
  InfLinkSession *session = user_data;
  int type = ssh_message_type (message);

  if (type == SSH_REQUEST_SERVICE && !session->is_authenticated)
    {
      ssh_message_service_reply_success (message);
      return 0;
    }
  if (type == SSH_REQUEST_AUTH && ++session->n_auth_requests >= MAX_AUTH_REQUESTS)
    session->is_refused = TRUE;
  /* libssh blocks channel requests before authentication. Do not test is_authenticated here: the
   * server's request can arrive before the client's authentication call has returned. */
  if (type == SSH_REQUEST_CHANNEL_OPEN && !session->in_channel
      && ssh_message_subtype (message) == SSH_CHANNEL_SESSION)
    {
      session->in_channel = ssh_message_channel_request_open_reply_accept (message);
      return 0;
    }
  return 1;
}

static gboolean
open_channels (InfLinkSession *session, GError **error)
{
  if (!open_out_channel (session, error))
    return FALSE;
  while (!session->in_channel && ssh_is_connected (session->ssh)
         && !inf_link_session_is_closing (session))
    if (ssh_event_dopoll (session->event, INF_LINK_HANDSHAKE_MS) == SSH_ERROR)
      break;
  return session->in_channel || fail_ssh (session, "the peer did not open an SSH channel", error);
}

static gboolean
store_remote_key (InfLinkSession *session, ssh_key key)
{
  return inf_ssh_key_get_public (key, &session->remote_key);
}

/* Authenticates a client by its public key. An SSH client may first ask, without a signature,
 * whether a key would be accepted. Every key gets a yes, so that the reply does not reveal which
 * keys belong to the grid. */
static int
on_public_key (ssh_session ssh, const char *user, struct ssh_key_struct *key, char signature_state,
               void *user_data)
{
  InfLinkSession *session = user_data;

  if (session->is_refused || session->is_authenticated || strlen (user) > MAX_USER_BYTES)
    return SSH_AUTH_DENIED;
  if (signature_state == SSH_PUBLICKEY_STATE_NONE && ++session->n_auth_requests < MAX_AUTH_REQUESTS)
    return SSH_AUTH_SUCCESS;
  session->is_refused = TRUE;
  if (signature_state != SSH_PUBLICKEY_STATE_VALID || !store_remote_key (session, key))
    return SSH_AUTH_DENIED;
  g_autoptr (GBytes) certificate = parse_user (user, &session->name);
  if (!certificate
      || !inf_link_session_authorize_member (session, &session->remote_key, certificate))
    return SSH_AUTH_DENIED;
  session->is_refused = FALSE;
  session->is_authenticated = TRUE;
  session->mode = INF_LINK_SESSION_MEMBER;
  return SSH_AUTH_SUCCESS;
}

static int
on_password (ssh_session ssh, const char *user, const char *password, void *user_data)
{
  InfLinkSession *session = user_data;

  if (session->is_refused || session->is_authenticated)
    return SSH_AUTH_DENIED;
  session->is_refused = TRUE;
  if (strcmp (user, ENROLL_USER) != 0 || strlen (password) > MAX_USER_BYTES)
    return SSH_AUTH_DENIED;
  g_autoptr (GBytes) secret = from_text (password);
  if (!inf_link_session_authorize_enrollment (session, secret))
    return SSH_AUTH_DENIED;
  session->is_refused = FALSE;
  session->is_authenticated = TRUE;
  session->mode = INF_LINK_SESSION_ENROLLMENT;
  return SSH_AUTH_SUCCESS;
}

static gboolean
accept_connection (InfLinkSession *session, GError **error)
{
  const gboolean no = FALSE;
  ssh_bind bind = ssh_bind_new ();
  ssh_key key = inf_ssh_key_from_keypair (session->keypair);

  ssh_bind_options_set (bind, SSH_BIND_OPTIONS_PROCESS_CONFIG, &no);
  ssh_bind_options_set (bind, SSH_BIND_OPTIONS_BANNER, SOFTWARE);
  ssh_bind_options_set (bind, SSH_BIND_OPTIONS_KEY_EXCHANGE, KEY_EXCHANGES);
  ssh_bind_options_set (bind, SSH_BIND_OPTIONS_HOSTKEY_ALGORITHMS, KEY_TYPES);
  ssh_bind_options_set (bind, SSH_BIND_OPTIONS_PUBKEY_ACCEPTED_KEY_TYPES, KEY_TYPES);
  ssh_bind_options_set (bind, SSH_BIND_OPTIONS_CIPHERS_C_S, CIPHERS);
  ssh_bind_options_set (bind, SSH_BIND_OPTIONS_CIPHERS_S_C, CIPHERS);
  ssh_bind_options_set (bind, SSH_BIND_OPTIONS_HMAC_C_S, MACS);
  ssh_bind_options_set (bind, SSH_BIND_OPTIONS_HMAC_S_C, MACS);
  ssh_bind_options_set (bind, SSH_BIND_OPTIONS_IMPORT_KEY, key); /* bind now owns the key */
  int status = ssh_bind_accept_fd (bind, session->ssh, session->socket_fd);
  if (status == SSH_OK)
    session->socket_fd = -1;
  else
    g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s", ssh_get_error (bind));
  ssh_bind_free (bind);
  return status == SSH_OK;
}

static gboolean
authenticate_client (InfLinkSession *session, GError **error)
{
  while (!session->is_authenticated && !session->is_refused && ssh_is_connected (session->ssh)
         && !inf_link_session_is_closing (session))
    if (ssh_event_dopoll (session->event, INF_LINK_HANDSHAKE_MS) == SSH_ERROR)
      break;
  if (session->is_authenticated)
    return TRUE;
  ssh_blocking_flush (session->ssh, 100);
  return inf_error_set (error, INF_ERROR_DENIED, "the peer is not a member of this grid");
}

static gboolean
handshake_accepted (InfLinkSession *session, GError **error)
{
  if (!inf_link_session_set_connection (session, session->socket_fd)
      || !accept_connection (session, error))
    return FALSE;
  session->server_callbacks.userdata = session;
  session->server_callbacks.auth_pubkey_function = on_public_key;
  session->server_callbacks.auth_password_function = on_password;
  ssh_callbacks_init (&session->server_callbacks);
  ssh_set_server_callbacks (session->ssh, &session->server_callbacks);
  ssh_set_message_callback (session->ssh, on_message, session);
  ssh_set_auth_methods (session->ssh, SSH_AUTH_METHOD_PUBLICKEY | SSH_AUTH_METHOD_PASSWORD);
  if (ssh_handle_key_exchange (session->ssh) != SSH_OK)
    return fail_ssh (session, "SSH handshake failed", error);
  ssh_event_add_session (session->event, session->ssh);
  return authenticate_client (session, error) && open_channels (session, error);
}

/* Checks that the server's SSH host key belongs to the peer that this node meant to connect to. */
static gboolean
verify_host (InfLinkSession *session, GError **error)
{
  const InfPeerId *expected = inf_endpoint_get_peer_id (session->endpoint);
  ssh_key key = NULL;
  InfPeerId actual = { 0 };

  if (ssh_get_server_publickey (session->ssh, &key) != SSH_OK)
    return fail_ssh (session, "cannot get the SSH host key", error);
  gboolean has_key = store_remote_key (session, key);
  ssh_key_free (key);
  if (has_key)
    inf_peer_id_of_key (&session->remote_key, &actual);
  if (has_key && inf_peer_id_equal (&actual, expected))
    return TRUE;
  return inf_error_set (error, INF_ERROR_UNREACHABLE, "the address belongs to a node other than %s",
                        session->peer_name);
}

static gboolean
authenticate_to_server (InfLinkSession *session, GError **error)
{
  g_autofree char *credential = to_text (session->credential);
  int status;

  if (session->mode == INF_LINK_SESSION_ENROLLMENT)
    status = ssh_userauth_password (session->ssh, ENROLL_USER, credential);
  else
    {
      ssh_key key = inf_ssh_key_from_keypair (session->keypair);
      g_autofree char *user = g_strdup_printf ("%s.%" G_GINT64_MODIFIER "x.%x", credential,
                                               session->name.id, session->name.generation);
      status = ssh_userauth_publickey (session->ssh, user, key);
      ssh_key_free (key);
    }
  if (status == SSH_AUTH_SUCCESS)
    {
      session->is_authenticated = TRUE;
      return TRUE;
    }
  if (status != SSH_AUTH_DENIED)
    return fail_ssh (session, "SSH handshake failed", error);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                       session->mode == INF_LINK_SESSION_ENROLLMENT
                           ? "the invite is unknown, already used or expired; ask for a new one"
                           : "this node is not recognized as a member of its grid");
  return FALSE;
}

static gboolean
run_client_handshake (InfLinkSession *session, GError **error)
{
  ssh_options_set (session->ssh, SSH_OPTIONS_HOST, "peer");
  ssh_options_set (session->ssh, SSH_OPTIONS_USER, "peer");
  ssh_options_set (session->ssh, SSH_OPTIONS_FD, &session->socket_fd);
  ssh_options_set (session->ssh, SSH_OPTIONS_KEY_EXCHANGE, KEY_EXCHANGES);
  ssh_options_set (session->ssh, SSH_OPTIONS_HOSTKEYS, KEY_TYPES);
  ssh_options_set (session->ssh, SSH_OPTIONS_PUBLICKEY_ACCEPTED_TYPES, KEY_TYPES);
  ssh_options_set (session->ssh, SSH_OPTIONS_CIPHERS_C_S, CIPHERS);
  ssh_options_set (session->ssh, SSH_OPTIONS_CIPHERS_S_C, CIPHERS);
  ssh_options_set (session->ssh, SSH_OPTIONS_HMAC_C_S, MACS);
  ssh_options_set (session->ssh, SSH_OPTIONS_HMAC_S_C, MACS);
  ssh_set_message_callback (session->ssh, on_message, session);
  session->socket_fd = -1; /* now owned by libssh */
  if (ssh_connect (session->ssh) != SSH_OK)
    return fail_ssh (session, "SSH handshake failed", error);
  if (!verify_host (session, error) || !authenticate_to_server (session, error))
    return FALSE;
  ssh_event_add_session (session->event, session->ssh);
  return open_channels (session, error);
}

static void
prepare (InfLinkSession *session)
{
  const long timeout_s = INF_LINK_HANDSHAKE_MS / 1000;

  session->ssh = ssh_new ();
  session->event = ssh_event_new ();
  ssh_set_log_level (SSH_LOG_NOLOG);
  set_session_options (session);
  ssh_options_set (session->ssh, SSH_OPTIONS_TIMEOUT, &timeout_s);
}

static void
reset_ssh (InfLinkSession *session)
{
  ssh_event_free (session->event);
  ssh_free (session->ssh);
  session->ssh = NULL;
  session->event = NULL;
  session->out_channel = session->in_channel = NULL;
}

/* Tries each address in turn, because an address may now belong to a different node. */
static gboolean
handshake_dialed (InfLinkSession *session, GError **error)
{
  g_autoptr (GError) last_error = NULL;
  guint index = 0;

  while (!inf_link_session_is_closing (session))
    {
      int fd = inf_link_dial (session->endpoint, session->wake_fd, ADDRESS_TIMEOUT_MS, &index,
                              last_error ? NULL : &last_error);
      if (fd < 0)
        break;
      g_clear_error (&last_error);
      session->socket_fd = fd;
      if (session->ssh)
        {
          reset_ssh (session);
          prepare (session);
        }
      if (inf_link_session_set_connection (session, fd)
          && run_client_handshake (session, &last_error))
        return TRUE;
      if (last_error && last_error->code == INF_ERROR_DENIED)
        break;
    }
  const char *name = session->peer_name;
  if (last_error && last_error->code == INF_ERROR_DENIED)
    g_set_error (error, INF_ERROR, INF_ERROR_DENIED, "%s rejected the connection: %s", name,
                 last_error->message);
  else
    g_set_error (error, INF_ERROR, last_error ? last_error->code : INF_ERROR_UNREACHABLE,
                 "cannot reach %s: %s", name, last_error ? last_error->message : "cancelled");
  return FALSE;
}

/**
 * inf_link_handshake:
 * @error: #INF_ERROR_UNREACHABLE or #INF_ERROR_DENIED
 *
 * Dials or accepts the connection and authenticates both sides. Runs in the session thread.
 */
gboolean
inf_link_handshake (InfLinkSession *session, GError **error)
{
  prepare (session);
  return session->is_dialed ? handshake_dialed (session, error)
                            : handshake_accepted (session, error);
}
