#include "discovery/link/session/inf-link-handshake.h"

#include "common/inf-error.h"
#include "discovery/link/session/inf-ssh-channel.h"
#include "discovery/link/session/inf-ssh-key.h"

#include <errno.h>
#include <fcntl.h>
#include <libssh/callbacks.h>
#include <libssh/server.h>
#include <string.h>
#include <unistd.h>

/* The handshake turns a connected socket into a mutually authenticated session:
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

#define ENROLL_USER "enroll"
#define MAX_USER_BYTES 4096
#define MIN_PACKET_BYTES 1024
#define MAX_AUTH_REQUESTS 3
#define CIPHERS "aes128-gcm@openssh.com,aes256-gcm@openssh.com,chacha20-poly1305@openssh.com"
#define MACS "hmac-sha2-256-etm@openssh.com,hmac-sha2-256"
#define KEY_EXCHANGES "curve25519-sha256,curve25519-sha256@libssh.org"
#define KEY_TYPES "ssh-ed25519"
#define SOFTWARE "Infinity"

typedef struct
{
  const InfLinkHandshakeOptions *options;
  InfLinkLogin login;
  InfLinkSsh ssh;
  int socket_fd; /* -1 once libssh owns it */
  struct ssh_server_callbacks_struct server_callbacks;
  gboolean is_authenticated;
  gboolean is_refused;
  guint n_auth_requests;
} Handshake;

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
fail_ssh (Handshake *self, const char *prefix, GError **error)
{
  return inf_error_set (error, INF_ERROR_UNREACHABLE, "%s: %s", prefix,
                        ssh_get_error (self->ssh.session));
}

static void
set_session_options (Handshake *self)
{
  const gboolean no = FALSE;

  /* Ignore the user's and the system's SSH configuration. */
  ssh_options_set (self->ssh.session, SSH_OPTIONS_PROCESS_CONFIG, &no);
  ssh_options_set (self->ssh.session, SSH_OPTIONS_SSH_DIR, "/nonexistent");
  ssh_options_set (self->ssh.session, SSH_OPTIONS_KNOWNHOSTS, "/dev/null");
  ssh_options_set (self->ssh.session, SSH_OPTIONS_GLOBAL_KNOWNHOSTS, "/dev/null");
  /* The event loop limits its work by the number of bytes that it reads from the socket. */
  ssh_options_set (self->ssh.session, SSH_OPTIONS_COMPRESSION, "none");
  if (self->options->rekey_bytes > 0)
    ssh_options_set (self->ssh.session, SSH_OPTIONS_REKEY_DATA, &self->options->rekey_bytes);
}

/* Rejects a very small maximum packet size. libssh subtracts 10 bytes from the peer's limit to
 * get the payload size, so a limit of exactly 10 (0 since libssh 0.11) makes a single write send
 * empty packets forever. No limit on the size of our own writes prevents that. */
static gboolean
open_out_channel (Handshake *self, GError **error)
{
  guint max_packet_bytes;

  self->ssh.out_channel = ssh_channel_new (self->ssh.session);
  if (!self->ssh.out_channel)
    return fail_ssh (self, "cannot open an SSH channel", error);
  if (!inf_ssh_channel_open (self->ssh.out_channel, &max_packet_bytes, error))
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
  Handshake *self = user_data;
  int type = ssh_message_type (message);

  if (type == SSH_REQUEST_SERVICE && !self->is_authenticated)
    {
      ssh_message_service_reply_success (message);
      return 0;
    }
  if (type == SSH_REQUEST_AUTH && ++self->n_auth_requests >= MAX_AUTH_REQUESTS)
    self->is_refused = TRUE;
  /* libssh blocks channel requests before authentication. Do not test is_authenticated here: the
   * server's request can arrive before the client's authentication call has returned. */
  if (type == SSH_REQUEST_CHANNEL_OPEN && !self->ssh.in_channel
      && ssh_message_subtype (message) == SSH_CHANNEL_SESSION)
    {
      self->ssh.in_channel = ssh_message_channel_request_open_reply_accept (message);
      return 0;
    }
  return 1;
}

static gboolean
open_channels (Handshake *self, GError **error)
{
  if (!open_out_channel (self, error))
    return FALSE;
  while (!self->ssh.in_channel && ssh_is_connected (self->ssh.session))
    if (ssh_event_dopoll (self->ssh.event, INF_LINK_HANDSHAKE_MS) == SSH_ERROR)
      break;
  if (!self->ssh.in_channel)
    return fail_ssh (self, "the peer did not open an SSH channel", error);
  return TRUE;
}

static gboolean
store_remote_key (Handshake *self, ssh_key key)
{
  return inf_ssh_key_get_public (key, &self->login.remote_key);
}

/* Authenticates a client by its public key. An SSH client may first ask, without a signature,
 * whether a key would be accepted. Every key gets a yes, so that the reply does not reveal which
 * keys belong to the grid. */
static int
on_public_key (ssh_session ssh, const char *user, struct ssh_key_struct *key, char signature_state,
               void *user_data)
{
  Handshake *self = user_data;

  if (self->is_refused || self->is_authenticated || strlen (user) > MAX_USER_BYTES)
    return SSH_AUTH_DENIED;
  if (signature_state == SSH_PUBLICKEY_STATE_NONE && ++self->n_auth_requests < MAX_AUTH_REQUESTS)
    return SSH_AUTH_SUCCESS;
  self->is_refused = TRUE;
  if (signature_state != SSH_PUBLICKEY_STATE_VALID || !store_remote_key (self, key))
    return SSH_AUTH_DENIED;
  g_autoptr (GBytes) certificate = parse_user (user, &self->login.name);
  self->login.mode = INF_LINK_SESSION_MEMBER;
  if (!certificate
      || !self->options->authorize (&self->login, certificate, self->options->user_data))
    return SSH_AUTH_DENIED;
  self->is_refused = FALSE;
  self->is_authenticated = TRUE;
  return SSH_AUTH_SUCCESS;
}

static int
on_password (ssh_session ssh, const char *user, const char *password, void *user_data)
{
  Handshake *self = user_data;

  if (self->is_refused || self->is_authenticated)
    return SSH_AUTH_DENIED;
  self->is_refused = TRUE;
  if (strcmp (user, ENROLL_USER) != 0 || strlen (password) > MAX_USER_BYTES)
    return SSH_AUTH_DENIED;
  g_autoptr (GBytes) secret = from_text (password);
  self->login.mode = INF_LINK_SESSION_ENROLLMENT;
  if (!self->options->authorize (&self->login, secret, self->options->user_data))
    return SSH_AUTH_DENIED;
  self->is_refused = FALSE;
  self->is_authenticated = TRUE;
  return SSH_AUTH_SUCCESS;
}

static gboolean
accept_connection (Handshake *self, GError **error)
{
  const gboolean no = FALSE;
  ssh_bind bind = ssh_bind_new ();
  ssh_key key = inf_ssh_key_from_keypair (self->options->keypair);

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
  int status = ssh_bind_accept_fd (bind, self->ssh.session, self->socket_fd);
  if (status == SSH_OK)
    self->socket_fd = -1;
  else
    g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s", ssh_get_error (bind));
  ssh_bind_free (bind);
  return status == SSH_OK;
}

static gboolean
authenticate_client (Handshake *self, GError **error)
{
  while (!self->is_authenticated && !self->is_refused && ssh_is_connected (self->ssh.session))
    if (ssh_event_dopoll (self->ssh.event, INF_LINK_HANDSHAKE_MS) == SSH_ERROR)
      break;
  if (self->is_authenticated)
    return TRUE;
  ssh_blocking_flush (self->ssh.session, 100);
  return inf_error_set (error, INF_ERROR_DENIED, "the peer is not a member of this grid");
}

static gboolean
run_server_handshake (Handshake *self, GError **error)
{
  if (!accept_connection (self, error))
    return FALSE;
  self->server_callbacks.userdata = self;
  self->server_callbacks.auth_pubkey_function = on_public_key;
  self->server_callbacks.auth_password_function = on_password;
  ssh_callbacks_init (&self->server_callbacks);
  ssh_set_server_callbacks (self->ssh.session, &self->server_callbacks);
  ssh_set_message_callback (self->ssh.session, on_message, self);
  ssh_set_auth_methods (self->ssh.session, SSH_AUTH_METHOD_PUBLICKEY | SSH_AUTH_METHOD_PASSWORD);
  if (ssh_handle_key_exchange (self->ssh.session) != SSH_OK)
    return fail_ssh (self, "SSH handshake failed", error);
  ssh_event_add_session (self->ssh.event, self->ssh.session);
  return authenticate_client (self, error) && open_channels (self, error);
}

/* Checks that the server's SSH host key belongs to the peer that this node meant to connect to. */
static gboolean
verify_host (Handshake *self, GError **error)
{
  const InfPeerId *expected = self->options->peer_id;
  ssh_key key = NULL;
  InfPeerId actual = { 0 };

  if (ssh_get_server_publickey (self->ssh.session, &key) != SSH_OK)
    return fail_ssh (self, "cannot get the SSH host key", error);
  gboolean has_key = store_remote_key (self, key);
  ssh_key_free (key);
  if (has_key)
    inf_peer_id_of_key (&self->login.remote_key, &actual);
  if (has_key && inf_peer_id_equal (&actual, expected))
    return TRUE;
  return inf_error_set (error, INF_ERROR_UNREACHABLE, "the address belongs to a node other than %s",
                        self->options->peer_name);
}

static gboolean
authenticate_to_server (Handshake *self, GError **error)
{
  g_autofree char *credential = to_text (self->options->credential);
  int status;

  if (self->login.mode == INF_LINK_SESSION_ENROLLMENT)
    status = ssh_userauth_password (self->ssh.session, ENROLL_USER, credential);
  else
    {
      ssh_key key = inf_ssh_key_from_keypair (self->options->keypair);
      g_autofree char *user = g_strdup_printf ("%s.%" G_GINT64_MODIFIER "x.%x", credential,
                                               self->login.name.id, self->login.name.generation);
      status = ssh_userauth_publickey (self->ssh.session, user, key);
      ssh_key_free (key);
    }
  if (status == SSH_AUTH_SUCCESS)
    {
      self->is_authenticated = TRUE;
      return TRUE;
    }
  if (status != SSH_AUTH_DENIED)
    return fail_ssh (self, "SSH handshake failed", error);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                       self->login.mode == INF_LINK_SESSION_ENROLLMENT
                           ? "the invite is unknown, already used or expired; ask for a new one"
                           : "this node is not recognized as a member of its grid");
  return FALSE;
}

static gboolean
run_client_handshake (Handshake *self, GError **error)
{
  ssh_options_set (self->ssh.session, SSH_OPTIONS_HOST, "peer");
  ssh_options_set (self->ssh.session, SSH_OPTIONS_USER, "peer");
  ssh_options_set (self->ssh.session, SSH_OPTIONS_FD, &self->socket_fd);
  ssh_options_set (self->ssh.session, SSH_OPTIONS_KEY_EXCHANGE, KEY_EXCHANGES);
  ssh_options_set (self->ssh.session, SSH_OPTIONS_HOSTKEYS, KEY_TYPES);
  ssh_options_set (self->ssh.session, SSH_OPTIONS_PUBLICKEY_ACCEPTED_TYPES, KEY_TYPES);
  ssh_options_set (self->ssh.session, SSH_OPTIONS_CIPHERS_C_S, CIPHERS);
  ssh_options_set (self->ssh.session, SSH_OPTIONS_CIPHERS_S_C, CIPHERS);
  ssh_options_set (self->ssh.session, SSH_OPTIONS_HMAC_C_S, MACS);
  ssh_options_set (self->ssh.session, SSH_OPTIONS_HMAC_S_C, MACS);
  ssh_set_message_callback (self->ssh.session, on_message, self);
  self->socket_fd = -1; /* now owned by libssh */
  if (ssh_connect (self->ssh.session) != SSH_OK)
    return fail_ssh (self, "SSH handshake failed", error);
  if (!verify_host (self, error) || !authenticate_to_server (self, error))
    return FALSE;
  ssh_event_add_session (self->ssh.event, self->ssh.session);
  return open_channels (self, error);
}

static void
prepare (Handshake *self)
{
  const long timeout_s = INF_LINK_HANDSHAKE_MS / 1000;

  self->ssh.session = ssh_new ();
  self->ssh.event = ssh_event_new ();
  ssh_set_log_level (SSH_LOG_NOLOG);
  set_session_options (self);
  ssh_options_set (self->ssh.session, SSH_OPTIONS_TIMEOUT, &timeout_s);
}

static int
reject_message (ssh_session ssh, ssh_message message, void *user_data)
{
  return 1;
}

/* Frees the objects in @ssh, if any, and closes their duplicate of the socket. */
void
inf_link_ssh_clear (InfLinkSsh *ssh)
{
  if (ssh->event)
    {
      ssh_event_remove_session (ssh->event, ssh->session);
      ssh_event_free (ssh->event);
    }
  /* Avoid ssh_disconnect(), which leaks a socket that libssh did not open itself. */
  ssh_free (ssh->session);
  *ssh = (InfLinkSsh){ 0 };
}

/**
 * inf_link_handshake:
 * @fd: (transfer none): a connected socket. libssh gets a duplicate, which it closes on any error.
 * @login: (inout): completed on success
 * @error: #INF_ERROR_DENIED if the client was not admitted
 *
 * Authenticates both sides. Blocks until that is done or @fd is shut down.
 */
gboolean
inf_link_handshake (int fd, const InfLinkHandshakeOptions *options, InfLinkLogin *login,
                    InfLinkSsh *ret_ssh, GError **error)
{
  static struct ssh_server_callbacks_struct no_callbacks = { .size = sizeof no_callbacks };
  Handshake self = { options, *login, .socket_fd = fcntl (fd, F_DUPFD_CLOEXEC, 3) };

  if (self.socket_fd < 0)
    return inf_error_set (error, INF_ERROR_FAILED, "%s", g_strerror (errno));
  prepare (&self);
  if (!(options->peer_id ? run_client_handshake : run_server_handshake) (&self, error))
    {
      inf_link_ssh_clear (&self.ssh);
      if (self.socket_fd >= 0)
        close (self.socket_fd);
      return FALSE;
    }
  /* The handshake's callbacks point to this stack frame. */
  ssh_set_message_callback (self.ssh.session, reject_message, NULL);
  if (!options->peer_id)
    ssh_set_server_callbacks (self.ssh.session, &no_callbacks);
  *login = self.login;
  *ret_ssh = self.ssh;
  return TRUE;
}
