#include "discovery/link/session/inf-ssh-channel.h"

#include "common/inf-error.h"

#include <libssh/callbacks.h>
#include <string.h>

#define LIMIT_WORDS "maxpacket : "

typedef struct
{
  gboolean is_told;
  guint max_packet_bytes;
} PacketLimit;

static void
read_limit (int priority, const char *function, const char *message, void *user_data)
{
  PacketLimit *limit = user_data;
  const char *found = strstr (message, LIMIT_WORDS);

  if (!found || strcmp (function, "ssh_packet_channel_open_conf") != 0)
    return;
  limit->is_told = TRUE;
  limit->max_packet_bytes = (guint)g_ascii_strtoull (found + strlen (LIMIT_WORDS), NULL, 10);
}

/**
 * inf_ssh_channel_open:
 * @channel: a new channel of an authenticated session
 * @ret_max_packet_bytes: (out): the largest packet that the other side takes on it
 * @error: #INF_ERROR_UNREACHABLE when the other side opens no channel, #INF_ERROR_FAILED when
 *   libssh keeps the limit to itself
 *
 * Opens @channel as a session channel; blocks until the other side has answered.
 *
 * libssh has no call that tells the limit, but logs it when a channel is confirmed. At which level
 * depends on its version (up to 0.10 SSH_LOG_PROTOCOL, then SSH_LOG_DEBUG), so this one listens to
 * both. Callback, its data and the level are the thread's own.
 */
gboolean
inf_ssh_channel_open (ssh_channel channel, guint *ret_max_packet_bytes, GError **error)
{
  PacketLimit limit = { 0 };

  ssh_set_log_userdata (&limit);
  ssh_set_log_callback (read_limit);
  ssh_set_log_level (SSH_LOG_PACKET);
  int status = ssh_channel_open_session (channel);
  ssh_set_log_level (SSH_LOG_NOLOG);
  ssh_set_log_userdata (NULL);
  if (status != SSH_OK)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE, "can't open a channel: %s",
                   ssh_get_error (ssh_channel_get_session (channel)));
      return FALSE;
    }
  if (!limit.is_told)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_FAILED,
                   "this libssh (%s) does not tell which packets the peer takes", ssh_version (0));
      return FALSE;
    }
  *ret_max_packet_bytes = limit.max_packet_bytes;
  return TRUE;
}
