#include "discovery/link/session/inf-ssh-channel.h"

#include "common/inf-error.h"

#include <libssh/callbacks.h>
#include <string.h>

#define LIMIT_PREFIX "maxpacket : "

typedef struct
{
  gboolean is_found;
  guint max_packet_bytes;
} PacketLimit;

static void
read_limit (int priority, const char *function, const char *message, void *user_data)
{
  PacketLimit *limit = user_data;
  const char *found = strstr (message, LIMIT_PREFIX);

  if (!found || strcmp (function, "ssh_packet_channel_open_conf") != 0)
    return;
  limit->is_found = TRUE;
  limit->max_packet_bytes = (guint)g_ascii_strtoull (found + strlen (LIMIT_PREFIX), NULL, 10);
}

/**
 * inf_ssh_channel_open:
 * @channel: a new channel of an authenticated session
 * @ret_max_packet_bytes: (out): the peer's maximum packet size for @channel, or %G_MAXUINT if
 *   libssh does not log it
 * @error: #INF_ERROR_UNREACHABLE if the peer refuses the channel
 *
 * Opens @channel as a session channel, and blocks until the peer replies.
 *
 * libssh has no API for the maximum packet size, so this function parses it from the log message
 * for the channel confirmation. The level of that message is SSH_LOG_PROTOCOL up to libssh 0.10 and
 * SSH_LOG_DEBUG after that, so both are enabled. The log settings are thread-local.
 */
gboolean
inf_ssh_channel_open (ssh_channel channel, guint *ret_max_packet_bytes, GError **error)
{
  static int has_warned;
  PacketLimit limit = { .max_packet_bytes = G_MAXUINT };

  ssh_set_log_userdata (&limit);
  ssh_set_log_callback (read_limit);
  ssh_set_log_level (SSH_LOG_PACKET);
  int status = ssh_channel_open_session (channel);
  ssh_set_log_level (SSH_LOG_NOLOG);
  ssh_set_log_userdata (NULL);
  if (status != SSH_OK)
    return inf_error_set (error, INF_ERROR_UNREACHABLE, "cannot open an SSH channel: %s",
                          ssh_get_error (ssh_channel_get_session (channel)));
  if (!limit.is_found && g_atomic_int_compare_and_exchange (&has_warned, FALSE, TRUE))
    g_warning ("libssh %s does not report the maximum packet size of peers, so it is not checked",
               ssh_version (0));
  *ret_max_packet_bytes = limit.max_packet_bytes;
  return TRUE;
}
