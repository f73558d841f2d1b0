#include "grid/chat/inf-chat-guest-pairs.h"

#include "common/inf-error.h"
#include "grid/chat/inf-chat-descriptor.h"
#include "grid/chat/inf-chat-pair-message.h"
#include "grid/chat/inf-chat-rank.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <string.h>
#include <unistd.h>

#define MAX_PAIRS 64
#define MAX_PAIRS_EACH 4
/* The time that a guest has to start mpiexec's daemon on this node after requesting an MPI
 * connection. */
#define LAUNCH_TIMEOUT_S 60

struct _InfChatGuestPairs
{
  InfJobContext *context;
  GPtrArray *halves; /* of Half */
  InfChatGuestFunc func;
  gpointer user_data;
};

typedef struct
{
  InfChatGuestPairs *pairs;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  guint8 room[INF_CHAT_ROOM_ID_SIZE_BYTES];
  InfPeerId guest;
  InfChatRank *rank;
  InfLinkChannel *channel; /* carries the I/O of mpiexec's daemon; NULL until it starts */
  guint timer;
} Half;

static void
half_free (gpointer data)
{
  Half *half = data;

  g_clear_handle_id (&half->timer, g_source_remove);
  if (half->channel)
    {
      g_signal_handlers_disconnect_by_data (half->channel, half);
      inf_link_channel_close (half->channel);
      g_object_unref (half->channel);
    }
  inf_chat_rank_free (half->rank);
  g_free (half);
}

static gboolean
drop (gpointer user_data)
{
  Half *half = user_data;

  half->timer = 0;
  g_ptr_array_remove_fast (half->pairs->halves, half);
  return G_SOURCE_REMOVE;
}

static void
drop_soon (Half *half)
{
  g_clear_handle_id (&half->timer, g_source_remove);
  half->timer = g_idle_add (drop, half);
}

static void
on_rank (InfChatRank *rank, int fd, gpointer user_data)
{
  Half *half = user_data;

  if (fd < 0 || !half->pairs->func (half->room, &half->guest, fd, half->pairs->user_data))
    drop_soon (half);
}

static Half *
find_half (InfChatGuestPairs *pairs, const guint8 *job_id)
{
  for (guint i = 0; i < pairs->halves->len; i++)
    if (memcmp (((Half *)pairs->halves->pdata[i])->job_id, job_id, INF_JOB_ID_SIZE_BYTES) == 0)
      return pairs->halves->pdata[i];
  return NULL;
}

static gboolean
check_capacity (InfChatGuestPairs *pairs, const InfPeerId *guest, GError **error)
{
  guint n = 0;

  for (guint i = 0; i < pairs->halves->len; i++)
    n += inf_peer_id_equal (&((Half *)pairs->halves->pdata[i])->guest, guest);
  if (pairs->context->blocked_reason)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_UNSUPPORTED, pairs->context->blocked_reason);
  else if (n >= MAX_PAIRS_EACH || pairs->halves->len >= MAX_PAIRS)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                         "too many MPI chat connections on this node; use the link instead");
  else
    return TRUE;
  return FALSE;
}

static void
on_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfRpcCall *call = user_data;
  g_autoptr (GError) error = NULL;

  if (inf_chat_rank_start_finish (result, &error))
    inf_rpc_return (call, NULL);
  else
    inf_rpc_return_error (call, error);
}

static Half *
half_new (InfChatGuestPairs *pairs, const InfPeerId *guest, const InfChatPairRequest *request,
          GError **error)
{
  const InfPeerId *own = inf_keypair_get_peer_id (pairs->context->keypair);
  g_autofree Half *half = g_new0 (Half, 1);

  half->pairs = pairs;
  half->guest = *guest;
  memcpy (half->job_id, request->job_id, sizeof half->job_id);
  memcpy (half->room, request->room, sizeof half->room);
  if (!pairs->func (half->room, &half->guest, -1, pairs->user_data)
      || find_half (pairs, half->job_id))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                           "the room is not open on this node");
      return NULL;
    }
  g_autoptr (GPtrArray) participants
      = check_capacity (pairs, &half->guest, error)
            ? inf_chat_rank_list_participants (pairs->context, own, &half->guest, error)
            : NULL;
  if (participants)
    half->rank = inf_chat_rank_new (pairs->context, half->job_id, INF_CHAT_ROOM_INDEX, participants,
                                    on_rank, half, error);
  return half->rank ? g_steal_pointer (&half) : NULL;
}

static void
on_pair (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfChatGuestPairs *pairs = user_data;
  g_autoptr (GError) error = NULL;
  Half *half = half_new (pairs, inf_rpc_get_peer_id (call), request, &error);

  if (!half)
    {
      inf_rpc_return_error (call, error);
      return;
    }
  g_ptr_array_add (pairs->halves, half);
  half->timer = g_timeout_add_seconds (LAUNCH_TIMEOUT_S, drop, half);
  inf_chat_rank_start_async (half->rank, on_started, call);
}

static void
on_orted_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLinkChannel) channel = user_data;
  int status = inf_chat_rank_run_finish (result, NULL);

  if (status >= 0)
    inf_link_channel_set_exit_status (channel, status);
  else
    inf_link_channel_close (channel);
}

static void
on_channel_closed (InfLinkChannel *channel, int exit_status, gpointer user_data)
{
  drop_soon (user_data);
}

static gboolean
make_pipes (int pipes[3][2])
{
  for (guint i = 0; i < 3; i++)
    if (!g_unix_open_pipe (pipes[i], FD_CLOEXEC, NULL))
      {
        while (i-- > 0)
          {
            close (pipes[i][0]);
            close (pipes[i][1]);
          }
        return FALSE;
      }
  return TRUE;
}

static void
on_run (InfLinkIncoming *incoming, gpointer user_data)
{
  InfChatGuestPairs *pairs = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatRunRequest) request = inf_message_decode (
      &inf_chat_run_request_type, inf_link_incoming_get_header (incoming), &error);
  GBytes *command = request ? request->command_line : NULL;
  Half *half = request ? find_half (pairs, request->job_id) : NULL;
  int pipes[3][2];

  if (command
      && (!half || half->channel
          || !inf_peer_id_equal (&half->guest, inf_link_incoming_get_peer_id (incoming))))
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_DENIED,
                         "cannot run the command: no matching MPI pair is waiting");
  else if (command && !make_pipes (pipes))
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_FAILED,
                         "cannot run the command: too many open connections");
  if (error)
    {
      inf_link_incoming_reject (incoming, error);
      return;
    }
  g_autofree char *line = g_strndup (g_bytes_get_data (command, NULL), g_bytes_get_size (command));
  const InfSplice splice = { pipes[1][0], pipes[0][1], pipes[2][0] };
  const int fds[3] = { pipes[0][0], pipes[1][1], pipes[2][1] };
  g_clear_handle_id (&half->timer, g_source_remove);
  half->channel = inf_link_incoming_accept (incoming, &splice);
  g_signal_connect (half->channel, "closed", G_CALLBACK (on_channel_closed), half);
  inf_chat_rank_run_async (half->rank, line, fds, on_orted_ended, g_object_ref (half->channel));
  for (guint i = 0; i < G_N_ELEMENTS (fds); i++)
    close (fds[i]);
}

/**
 * inf_chat_guest_pairs_new:
 *
 * Starts accepting guests' requests to connect over MPI. @func authorizes each guest and receives
 * the stream to that guest.
 */
InfChatGuestPairs *
inf_chat_guest_pairs_new (InfJobContext *context, InfChatGuestFunc func, gpointer user_data)
{
  InfChatGuestPairs *pairs = g_new0 (InfChatGuestPairs, 1);

  pairs->context = inf_job_context_ref (context);
  pairs->halves = g_ptr_array_new_with_free_func (half_free);
  pairs->func = func;
  pairs->user_data = user_data;
  inf_rpc_add_handler (context->links, &inf_chat_pair_method, on_pair, pairs, NULL);
  inf_links_add_service (context->links, INF_SERVICE_CHAT_RUN, on_run, pairs, NULL);
  return pairs;
}

/* Frees @pairs and stops its MPI processes. The node's links (#InfLinks) must already be
 * stopped. */
void
inf_chat_guest_pairs_free (InfChatGuestPairs *pairs)
{
  if (!pairs)
    return;
  g_ptr_array_unref (pairs->halves);
  inf_job_context_unref (pairs->context);
  g_free (pairs);
}
