#include "grid/runtime/net/inf-direct-sockets.h"

#include "common/inf-fd.h"
#include "common/inf-paths.h"
#include "grid/runtime/net/inf-socket-tracker.h"
#include "grid/runtime/sandbox/inf-sandbox-message.h"

#include <sodium.h>
#include <string.h>
#include <sys/socket.h>

/* A rank calls connect(), and the sandbox's guard reports that:
 *
 * 1. The links open a TCP connection to the other host, and prove that it has arrived there.
 * 2. This side sends new keys in `net.direct`. The other side queues its end and the keys at the
 *    rank that listens.
 * 3. This side passes its end and the keys to the guard. The ranks encrypt (grid/runtime/seal).
 *
 * After any failure the guard gets no socket, and makes an ordinary connection that inf-job-net.c
 * forwards. A closed port is refused instead: if it opened between the two attempts, the
 * connection would stay on the slow path. */

#define UPDATE_MS 1000
#define MAX_PENDING 256
/* The longest pause between two retransmissions or window probes of TCP. */
#define MAX_TCP_BACKOFF_US (120 * G_TIME_SPAN_SECOND)
#define RECEIVE_BUFFER_BYTES (1024 * 1024)

struct _InfDirectSockets
{
  GObject parent;

  InfLinks *links;
  InfSandbox *sandbox;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  guint own_index;
  GPtrArray *participants;
  gboolean is_unencrypted;
  gint64 grace_us;
  InfSocketTracker *tracker; /* NULL once stopped */
  gboolean *is_forwarded;    /* for each participant's index: whether to try no more */
  guint n_pending;
  guint timer;
  GCancellable *cancellable;
  InfNetworkUse use;
  guint64 traffic_bytes;
};

G_DEFINE_FINAL_TYPE (InfDirectSockets, inf_direct_sockets, G_TYPE_OBJECT)

/* A connection that is being set up. */
typedef struct
{
  InfDirectSockets *self;
  InfRpcCall *call; /* if it is incoming; otherwise the other fields are used */
  InfDirectRequest request;
  int fd;
  int reply_fd;
} Pending;

static void
inf_direct_sockets_finalize (GObject *object)
{
  InfDirectSockets *self = INF_DIRECT_SOCKETS (object);

  inf_direct_sockets_stop (self);
  g_free (self->is_forwarded);
  g_ptr_array_unref (self->participants);
  g_object_unref (self->cancellable);
  g_object_unref (self->sandbox);
  g_object_unref (self->links);
  G_OBJECT_CLASS (inf_direct_sockets_parent_class)->finalize (object);
}

static void
inf_direct_sockets_class_init (InfDirectSocketsClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_direct_sockets_finalize;
  g_signal_new ("broken", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
}

static void
inf_direct_sockets_init (InfDirectSockets *self)
{
  self->tracker = inf_socket_tracker_new ();
  self->cancellable = g_cancellable_new ();
}

static gboolean
set_option (int fd, int level, int name, int value)
{
  return setsockopt (fd, level, name, &value, sizeof value) == 0;
}

/* A link survives these faults by moving to another address, but a direct socket cannot. */
static gboolean
on_update (gpointer data)
{
  g_autoptr (InfDirectSockets) self = g_object_ref (data);
  g_autoptr (GBytes) closed = inf_socket_tracker_update (self->tracker);
  const InfSocketTotals *totals = inf_socket_tracker_get_totals (self->tracker);

  self->traffic_bytes = totals->traffic_bytes;
  inf_sandbox_report_sockets (self->sandbox, totals->buffer_bytes, closed);
  if (totals->unaddressed_us >= self->grace_us / 2)
    g_signal_emit_by_name (self, "broken", &(InfCause){ INF_CAUSE_ADDRESS_CHANGED });
  else if (totals->stalled_us >= self->grace_us + MAX_TCP_BACKOFF_US)
    g_signal_emit_by_name (self, "broken", &(InfCause){ INF_CAUSE_DIRECT_SOCKET_BROKEN });
  return G_SOURCE_CONTINUE;
}

static void
on_damaged (InfDirectSockets *self)
{
  g_signal_emit_by_name (self, "broken", &(InfCause){ INF_CAUSE_DIRECT_SOCKET_DAMAGED });
}

static void
note_reason (InfDirectSockets *self, InfForwardReason reason)
{
  self->use.reason = MAX (self->use.reason, reason);
}

/* Prepares this side's end of a connection for the job. */
static gboolean
adopt (InfDirectSockets *self, int fd)
{
  /* Two ranks that both send before they read depend on buffers, and must work on every path. A
   * high SO_RCVLOWAT enlarges the receive buffer and leaves autotuning on. */
  if (!set_option (fd, SOL_SOCKET, SO_RCVLOWAT, RECEIVE_BUFFER_BYTES)
      || !set_option (fd, SOL_SOCKET, SO_RCVLOWAT, 1)
      || !inf_socket_tracker_add (self->tracker, fd))
    {
      note_reason (self, INF_FORWARD_DIAL_FAILED);
      return FALSE;
    }
  if (!self->timer)
    self->timer = g_timeout_add (UPDATE_MS, on_update, self);
  return TRUE;
}

static InfSealKeys
pair_keys (InfDirectSockets *self, const guint8 *send_key, const guint8 *receive_key)
{
  InfSealKeys keys = { .are_set = !self->is_unencrypted };

  memcpy (keys.send, send_key, sizeof keys.send);
  memcpy (keys.receive, receive_key, sizeof keys.receive);
  return keys;
}

/* Returns: (transfer full) (nullable): %NULL if the job has too many sockets */
static Pending *
pending_new (InfDirectSockets *self)
{
  guint n_sockets = inf_socket_tracker_get_totals (self->tracker)->n_sockets + self->n_pending;

  if (self->n_pending >= MAX_PENDING || n_sockets >= INF_SANDBOX_MAX_DIRECT_SOCKETS)
    {
      note_reason (self, INF_FORWARD_TOO_MANY);
      return NULL;
    }
  self->n_pending++;
  return g_memdup2 (&(Pending){ g_object_ref (self), .fd = -1, .reply_fd = -1 }, sizeof (Pending));
}

static void
pending_free (Pending *pending)
{
  /* A reset frees the port at once, which matters if a program keeps trying a closed one. */
  if (pending->fd >= 0)
    setsockopt (pending->fd, SOL_SOCKET, SO_LINGER, &(struct linger){ 1 }, sizeof (struct linger));
  inf_fd_clear (&pending->fd);
  inf_fd_clear (&pending->reply_fd);
  pending->self->n_pending--;
  g_object_unref (pending->self);
  sodium_memzero (pending, sizeof *pending);
  g_free (pending);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Pending, pending_free)

static const InfPeerId *
get_peer_id (InfDirectSockets *self, guint index)
{
  return &((InfParticipant *)self->participants->pdata[index - 1])->peer_id;
}

static void
give_up (Pending *pending, InfForwardReason reason)
{
  pending->self->is_forwarded[pending->request.header.destination_index] = TRUE;
  note_reason (pending->self, reason);
}

/* @fd: (transfer full): the direct socket, or -1 if the port is closed */
static gboolean
reply_to_guard (Pending *pending, int fd)
{
  const InfDirectRequest *request = &pending->request;
  const InfSealKeys keys = pair_keys (pending->self, request->source_key, request->destination_key);
  g_autoptr (InfSocketMessage) message = inf_socket_message_new (&inf_sandbox_keys_type, &keys);

  if (fd >= 0)
    inf_socket_message_add_fd (message, fd);
  return inf_socket_message_send (message, pending->reply_fd, NULL);
}

static void
on_queued_there (GObject *source, GAsyncResult *result, gpointer data)
{
  g_autoptr (Pending) pending = data;
  g_autoptr (GError) error = NULL;

  if (inf_rpc_call_finish (result, NULL, &error))
    pending->self->use.has_direct |= reply_to_guard (pending, g_steal_fd (&pending->fd));
  else if (inf_error_is_refused (error))
    reply_to_guard (pending, -1);
  else if (g_error_matches (error, INF_ERROR, INF_ERROR_UNSUPPORTED))
    give_up (pending, INF_FORWARD_NONE); /* That host reports its reason. */
  else if (g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT))
    give_up (pending, INF_FORWARD_DIAL_FAILED);
}

static void
on_opened (GObject *source, GAsyncResult *result, gpointer data)
{
  g_autoptr (Pending) pending = data;
  InfDirectSockets *self = pending->self;
  InfDirectRequest *request = &pending->request;
  g_autoptr (GError) error = NULL;

  pending->fd = inf_links_open_socket_finish (self->links, result, &error);
  if (!self->tracker)
    return;
  if (g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
    note_reason (self, INF_FORWARD_TOO_MANY);
  else if (g_error_matches (error, INF_ERROR, INF_ERROR_UNSUPPORTED))
    give_up (pending, INF_FORWARD_OTHER_SUBNET);
  else if (error || !adopt (self, pending->fd))
    give_up (pending, INF_FORWARD_DIAL_FAILED);
  else
    inf_rpc_call_async (self->links, get_peer_id (self, request->header.destination_index),
                        &inf_method_net_direct, request, self->cancellable, on_queued_there,
                        g_steal_pointer (&pending));
}

static void
on_dial (InfDirectSockets *self, InfSocketMessage *message)
{
  const InfSandboxDial *dial = message->record;

  if (dial->peer_index > self->participants->len || self->is_forwarded[dial->peer_index])
    return;
  if (!dial->is_registered && !self->is_unencrypted)
    {
      note_reason (self, INF_FORWARD_OTHER_TRANSPORT);
      return;
    }
  if (dial->is_shared)
    {
      note_reason (self, INF_FORWARD_SHARED_SOCKET);
      return;
    }
  Pending *pending = pending_new (self);
  if (!pending)
    return;
  InfDirectRequest *request = &pending->request;
  request->header = (InfNetHeader){ .source_index = self->own_index,
                                    .source_port = dial->own_port,
                                    .destination_index = dial->peer_index,
                                    .destination_port = dial->peer_port };
  memcpy (request->header.job_id, self->job_id, sizeof request->header.job_id);
  request->is_unencrypted = self->is_unencrypted;
  randombytes_buf (request->source_key, sizeof request->source_key);
  randombytes_buf (request->destination_key, sizeof request->destination_key);
  pending->reply_fd = inf_socket_message_steal_fd (message);
  inf_links_open_socket_async (self->links, get_peer_id (self, dial->peer_index), &request->token,
                               on_opened, pending);
}

static void
on_queued_here (GObject *sandbox, GAsyncResult *result, gpointer data)
{
  g_autoptr (Pending) pending = data;
  g_autoptr (GError) error = NULL;
  inf_autofd int local_fd = inf_sandbox_connect_finish (INF_SANDBOX (sandbox), result, &error);

  pending->self->use.has_direct |= local_fd >= 0;
  if (g_error_matches (error, INF_ERROR, INF_ERROR_DENIED))
    note_reason (pending->self, INF_FORWARD_OTHER_TRANSPORT);
  if (local_fd >= 0)
    inf_rpc_return (pending->call, NULL);
  else
    inf_rpc_return_error (pending->call, error);
}

/**
 * inf_direct_sockets_serve:
 * @call: (transfer full): a `net.direct` from the participant that it names as the source
 * @fd: (transfer full): the connection that its token stands for
 */
void
inf_direct_sockets_serve (InfDirectSockets *self, InfRpcCall *call, int fd)
{
  const InfDirectRequest *request = inf_rpc_get_request (call);
  const InfNetHeader *header = &request->header;
  g_autoptr (Pending) pending = pending_new (self);
  inf_autofd int owned_fd = fd;

  if (!pending)
    inf_rpc_return_new_error (call, INF_ERROR_TOO_LARGE, "the job has too many direct sockets");
  else if (request->is_unencrypted != self->is_unencrypted
           || header->source_index == INF_SANDBOX_SUBMITTER_INDEX || !adopt (self, fd))
    inf_rpc_return_new_error (call, INF_ERROR_UNSUPPORTED, "cannot use the direct socket");
  else
    {
      const InfDirectEnd end = { g_steal_fd (&owned_fd),
                                 pair_keys (self, request->destination_key, request->source_key) };

      pending->call = call;
      inf_sandbox_connect_async (self->sandbox, header->source_index, header->source_port,
                                 header->destination_port, &end, on_queued_here,
                                 g_steal_pointer (&pending));
    }
}

/* Returns whether the ranks on this machine can encrypt direct sockets. */
gboolean
inf_direct_sockets_can_encrypt (void)
{
#ifdef __x86_64__
  g_autofree char *cipher = inf_paths_helper ("infinity-cipher.so");

  /* Without these instructions, AES is slow, and its timing can reveal the key. */
  return __builtin_cpu_supports ("aes") && g_file_test (cipher, G_FILE_TEST_EXISTS);
#else
  return FALSE;
#endif
}

/* Prepares a sandbox for inf_direct_sockets_new(). */
void
inf_direct_sockets_configure_sandbox (InfSandboxConfig *config, gboolean is_unencrypted)
{
  g_autofree char *seal = inf_paths_helper ("infinity-seal.so");
  g_autofree char *cipher = inf_paths_helper ("infinity-cipher.so");

  config->guards_sockets = TRUE;
  if (is_unencrypted)
    return;
  inf_sandbox_config_add_bind (config, seal, INF_SEAL_LIBRARY_PATH);
  inf_sandbox_config_add_bind (config, cipher, INF_SEAL_CIPHER_PATH);
}

/**
 * inf_direct_sockets_new:
 * @sandbox: must guard its sockets
 * @participants: (element-type InfParticipant): sorted by index, starting at 1
 * @grace_us: the longest outage that the job's links survive
 */
InfDirectSockets *
inf_direct_sockets_new (InfLinks *links, InfSandbox *sandbox,
                        const guint8 job_id[INF_JOB_ID_SIZE_BYTES], guint own_index,
                        GPtrArray *participants, gboolean is_unencrypted, gint64 grace_us)
{
  InfDirectSockets *self = g_object_new (INF_TYPE_DIRECT_SOCKETS, NULL);

  self->links = g_object_ref (links);
  self->sandbox = g_object_ref (sandbox);
  memcpy (self->job_id, job_id, sizeof self->job_id);
  self->own_index = own_index;
  self->participants = g_ptr_array_ref (participants);
  self->is_unencrypted = is_unencrypted;
  self->grace_us = grace_us;
  self->is_forwarded = g_new0 (gboolean, participants->len + 1);
  g_signal_connect_swapped (sandbox, "dial", G_CALLBACK (on_dial), self);
  g_signal_connect_swapped (sandbox, "damaged", G_CALLBACK (on_damaged), self);
  return self;
}

/* Hands out no more sockets. The existing ones close with the sandbox, which alone holds them. */
void
inf_direct_sockets_stop (InfDirectSockets *self)
{
  g_signal_handlers_disconnect_by_data (self->sandbox, self);
  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_pointer (&self->tracker, inf_socket_tracker_free);
  g_cancellable_cancel (self->cancellable);
}

InfNetworkUse
inf_direct_sockets_get_use (InfDirectSockets *self)
{
  return self->use;
}

/* Returns the bytes sent and received, as of at most a second ago. */
guint64
inf_direct_sockets_get_traffic_bytes (InfDirectSockets *self)
{
  return self->traffic_bytes;
}
