#include "grid/runtime/net/inf-job-net.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-step-wire.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/runtime/net/inf-stream-limit.h"
#include "grid/runtime/net/inf-unavailable.h"

#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

/* The most TCP connections (streams) that one job may have on this node in each direction. It
 * allows all-to-all connections among 250 hosts of 4 ranks. */
#define MAX_STREAMS 4096
/* The limit on a job's connections per direction is at most RLIMIT_NOFILE divided by this
 * number. A connection uses one descriptor. If both ends are on this node, it uses four and
 * counts in both directions. One job therefore uses at most half of the process's descriptors. */
#define DESCRIPTOR_SHARE 8
/* Each connection of the submitter uses one of the 1,024 processes that a sandbox allows. */
#define MAX_ACCESS_STREAMS 256
/* How long a rank waits for a connection to the DHT, before it gets status 503. */
#define DHT_TIMEOUT_MS 5000

/* Forwards the TCP connections (streams) of each job's virtual network between this node's
 * sandboxes and the links to other nodes.
 *
 * Outgoing: a process of participant S connects from port p to 10.77.0.D:P and waits. Its
 * sandbox reports this, and a channel to D's node is opened with the header (job, S, p, D, P).
 * Once the channel is accepted, the sandbox completes the connection and the socket is spliced
 * to the channel.
 *
 * Incoming: a channel arrives with the header (job, S, p, D, P). The sender must be participant
 * S of that job. D's sandbox connects to port P from S's address and port, and the socket is
 * spliced. If nothing is listening, the channel is refused and connect() fails in S.
 *
 * A stream counts toward its job's limit until its channel closes.
 *
 * The infinity-sandbox process passes the sockets to infinityd and does not forward any job
 * traffic itself. */
struct _InfJobNet
{
  gatomicrefcount ref_count;
  InfLinks *links;
  GHashTable *members; /* set of InfJobNetMember, keyed by job id and index */
  InfStreamLimit *limit, *access_limit;
  GHashTable *guest_channels; /* of inf_job_net_access_async(): InfLinkChannel → InfStreamPermit */
  guint16 access_port;        /* the last source port; TCP cannot reuse one at once */
  InfJobDhtFunc dht_func;     /* connects ranks to the DHT; NULL if it is not offered */
  gpointer dht_data;
};

/* One participant of a job's virtual network on this node: either the submitter or a host. A node
 * can have several: the submitter and a host of the same job, or hosts of different jobs. */
struct _InfJobNetMember
{
  InfJobNet *net;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  guint own_index;
  GHashTable *participants;  /* index in the job's network → InfPeerId */
  InfPeerId *guest;          /* may connect to the access port like the submitter; or NULL */
  InfSandbox *sandbox;       /* this participant's sandbox, or NULL if it runs nothing */
  GHashTable *requests;      /* set of Request: outgoing connections being set up */
  GCancellable *cancellable; /* cancelled before the member is freed */
  int stdin_fd;              /* the job's input until rank 0 connects to read it, or -1 */
  InfDirectSockets *direct;  /* borrowed; NULL if all connections are forwarded */
  GHashTable *channels;      /* open InfLinkChannel → its InfStreamPermit */
  guint64 closed_bytes;      /* the traffic of earlier channels */
  GSourceOnceFunc on_dht;    /* replaces the DHT, or NULL */
  gpointer on_dht_data;
};

static guint
member_hash (gconstpointer key)
{
  const InfJobNetMember *member = key;
  guint hash;

  memcpy (&hash, member->job_id, sizeof hash);
  return hash ^ member->own_index;
}

static gboolean
member_equal (gconstpointer a, gconstpointer b)
{
  const InfJobNetMember *left = a, *right = b;

  return left->own_index == right->own_index
         && memcmp (left->job_id, right->job_id, sizeof left->job_id) == 0;
}

static InfJobNetMember *
find_member (InfJobNet *net, const guint8 *job_id, guint index)
{
  InfJobNetMember key = { .own_index = index };

  memcpy (key.job_id, job_id, sizeof key.job_id);
  return g_hash_table_lookup (net->members, &key);
}

static guint64
count_bytes (InfLinkChannel *channel)
{
  return inf_link_channel_get_sent_bytes (channel) + inf_link_channel_get_received_bytes (channel);
}

static void
on_closed (InfLinkChannel *channel, InfJobNetMember *member)
{
  member->closed_bytes += count_bytes (channel);
  g_hash_table_remove (member->channels, channel);
}

/* The other end of the local socket disappears with the sandbox, and TCP would take 15 minutes to
 * notice. */
static void
abort_channel (gpointer channel, gpointer permit, gpointer member)
{
  g_signal_handlers_disconnect_by_data (channel, member);
  inf_link_channel_close (channel);
}

/* Keeps a connection counted toward its job's limit (@permit) until @channel closes. @member has
 * been freed if its @cancellable is cancelled. */
static void
hold_until_closed (InfStreamPermit *permit, InfLinkChannel *channel, InfJobNetMember *member,
                   GCancellable *cancellable)
{
  if (inf_link_channel_is_closed (channel) || g_cancellable_is_cancelled (cancellable))
    {
      inf_link_channel_close (channel);
      inf_stream_permit_free (permit);
      return;
    }
  g_hash_table_insert (member->channels, g_object_ref (channel), permit);
  g_signal_connect (channel, "closed", G_CALLBACK (on_closed), member);
}

/* An outgoing connection that has not been accepted or refused yet. */

typedef struct
{
  InfTcpSyn syn;
  InfJobNetMember *member;
  InfSandbox *sandbox;
  GHashTable *requests; /* the set that holds this request; a strong reference */
  GCancellable *cancellable;
  InfStreamPermit *permit;
  InfLinkChannel *channel; /* NULL until the remote side accepts */
  GCancellable *timeout;   /* cancels a request for the DHT; NULL for other ports */
  guint timer;
} Request;

static guint
request_hash (gconstpointer key)
{
  const InfTcpSyn *syn = key;

  return (syn->peer_index << 16 | syn->own_port) ^ syn->peer_port << 8;
}

static gboolean
request_equal (gconstpointer a, gconstpointer b)
{
  const InfTcpSyn *left = a, *right = b;

  return left->peer_index == right->peer_index && left->peer_port == right->peer_port
         && left->own_port == right->own_port;
}

static Request *
request_new (InfJobNetMember *member, const InfTcpSyn *syn, InfStreamPermit *permit)
{
  Request *request = g_new0 (Request, 1);

  request->syn = *syn;
  request->member = member;
  request->sandbox = g_object_ref (member->sandbox);
  request->requests = g_hash_table_ref (member->requests);
  request->cancellable = g_object_ref (member->cancellable);
  request->permit = permit;
  g_hash_table_add (member->requests, request);
  return request;
}

static void
request_free (Request *request)
{
  g_hash_table_remove (request->requests, request);
  g_hash_table_unref (request->requests);
  g_object_unref (request->cancellable);
  g_clear_object (&request->channel);
  g_clear_object (&request->timeout);
  g_object_unref (request->sandbox);
  inf_stream_permit_free (request->permit);
  g_free (request);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Request, request_free)

static void
on_connected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Request) request = user_data;
  int fd = inf_sandbox_connect_finish (INF_SANDBOX (source), result, NULL);
  int ends[2];

  /* The local process has stopped waiting, but the remote side is already connected. Give the
   * remote side a clean end of file, because a reset would make Open MPI warn whenever two ranks
   * connect to each other at once. */
  if (fd < 0 && socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0)
    {
      fd = ends[0];
      close (ends[1]);
    }
  if (fd >= 0)
    inf_link_channel_attach (request->channel, &(InfSplice){ fd, fd });
  else
    inf_link_channel_close (request->channel);
}

/* Returns whether @error means that the remote side refused the connection. After other errors,
 * the process's SYN is left unanswered, so that TCP retries. */
static gboolean
is_refusal (const GError *error)
{
  return !inf_error_is_unreachable (error) && !inf_error_is_cancelled (error)
         && !g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT);
}

static void
on_connected_without_dht (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Request) request = user_data;
  int fd = inf_sandbox_connect_finish (INF_SANDBOX (source), result, NULL);

  if (fd >= 0)
    inf_unavailable_serve (fd, g_steal_pointer (&request->permit));
}

static void
on_dht_timeout (gpointer user_data)
{
  Request *request = user_data;

  request->timer = 0;
  g_cancellable_cancel (request->timeout);
}

static void
on_channel_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Request) request = user_data;
  InfSandbox *sandbox = request->sandbox;
  const InfTcpSyn *syn = &request->syn;
  g_autoptr (GError) error = NULL;

  g_clear_handle_id (&request->timer, g_source_remove);
  request->channel = inf_links_open_channel_finish (INF_LINKS (source), result, &error);
  if (request->channel)
    {
      hold_until_closed (g_steal_pointer (&request->permit), request->channel, request->member,
                         request->cancellable);
      inf_sandbox_connect_async (sandbox, syn->peer_index, syn->peer_port, syn->own_port, NULL,
                                 on_connected, g_steal_pointer (&request));
      return;
    }
  g_debug ("job network: cannot connect to port %u of participant %u: %s", syn->peer_port,
           syn->peer_index, error->message);
  /* A refusal counts too, because a submitter that has just restarted does not know the job yet. */
  if (request->timeout)
    inf_sandbox_connect_async (sandbox, syn->peer_index, syn->peer_port, syn->own_port, NULL,
                               on_connected_without_dht, g_steal_pointer (&request));
  else if (is_refusal (error))
    inf_sandbox_refuse (sandbox, syn);
}

static void
on_connect_request (InfSandbox *sandbox, const InfTcpSyn *syn, gpointer user_data)
{
  InfJobNetMember *member = user_data;
  Request *earlier = g_hash_table_lookup (member->requests, syn);
  InfPeerId *to = g_hash_table_lookup (member->participants, GUINT_TO_POINTER (syn->peer_index));
  InfNetHeader header = {
    .source_index = member->own_index,
    .source_port = syn->own_port,
    .destination_index = syn->peer_index,
    .destination_port = syn->peer_port,
  };

  if (earlier)
    {
      earlier->syn = *syn; /* This SYN may be a new connection from the same port. */
      return;
    }
  g_autoptr (GError) error = NULL;
  InfStreamPermit *permit
      = to && member->net
            ? inf_stream_limit_take (member->net->limit, member->job_id, INF_STREAM_OUT, &error)
            : NULL;
  if (!permit)
    {
      g_debug ("job network: cannot open a stream to participant %u: %s", syn->peer_index,
               error ? error->message : "no such participant");
      inf_sandbox_refuse (sandbox, syn);
      return;
    }
  memcpy (header.job_id, member->job_id, sizeof header.job_id);
  g_autoptr (GBytes) bytes = inf_message_encode (&inf_net_header_type, &header);
  Request *request = request_new (member, syn, permit);
  if (syn->peer_index == INF_SANDBOX_SUBMITTER_INDEX && syn->peer_port == INF_JOB_DHT_PORT)
    {
      request->timeout = g_cancellable_new ();
      request->timer = g_timeout_add_once (DHT_TIMEOUT_MS, on_dht_timeout, request);
      g_signal_connect_object (member->cancellable, "cancelled", G_CALLBACK (g_cancellable_cancel),
                               request->timeout, G_CONNECT_SWAPPED);
    }
  inf_links_open_channel_async (member->net->links, to, INF_SERVICE_NET, bytes, NULL,
                                request->timeout ? request->timeout : member->cancellable,
                                on_channel_opened, request);
}

/* An incoming connection from another participant. */

typedef struct
{
  InfStreamPermit *permit;
  InfLinkIncoming *incoming;
  InfJobNetMember *member;
  GCancellable *cancellable; /* cancelled when the receiver leaves the job's network */
} Delivery;

/* Accepts an incoming connection and forwards it to the descriptors, or refuses the connection if
 * @error is set. Takes ownership of @taken and the descriptors. */
static void
deliver (Delivery *taken, int in_fd, int out_fd, const GError *error)
{
  g_autofree Delivery *delivery = taken;
  g_autoptr (GCancellable) cancellable = delivery->cancellable;

  if (error)
    {
      inf_link_incoming_reject (delivery->incoming, error);
      inf_stream_permit_free (delivery->permit);
      return;
    }
  g_autoptr (InfLinkChannel) channel
      = inf_link_incoming_accept (delivery->incoming, &(InfSplice){ in_fd, out_fd });
  hold_until_closed (delivery->permit, channel, delivery->member, cancellable);
}

static void
on_delivered (GObject *source, GAsyncResult *result, gpointer delivery)
{
  g_autoptr (GError) error = NULL;
  int fd = inf_sandbox_connect_finish (INF_SANDBOX (source), result, &error);

  deliver (delivery, fd, fd, error);
}

/* Sends the job's standard input to the first host. A second connection, such as a TCP retry, is
 * refused, because its reader would mistake the remaining input for the whole. */
static void
deliver_stdin (Delivery *delivery, InfJobNetMember *member, guint source_index)
{
  g_autoptr (GError) error = NULL;

  if (source_index == INF_SANDBOX_FIRST_HOST_INDEX && member->stdin_fd >= 0)
    {
      deliver (delivery, g_steal_fd (&member->stdin_fd), -1, NULL);
      return;
    }
  g_set_error_literal (&error, INF_ERROR, INF_ERROR_REFUSED,
                       "standard input is not available to this participant");
  deliver (delivery, -1, -1, error);
}

static InfJobNetMember *
find_receiver (InfJobNet *net, const InfPeerId *sender, const InfNetHeader *header, GError **error)
{
  InfJobNetMember *member = find_member (net, header->job_id, header->destination_index);
  InfPeerId *from
      = member ? g_hash_table_lookup (member->participants, GUINT_TO_POINTER (header->source_index))
               : NULL;
  /* Use the same error for an unknown job and for a wrong sender, so that outsiders cannot learn
   * which jobs run here. */
  if (from && inf_peer_id_equal (from, sender))
    return member;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                       "the sender is not a participant of a job with this id on this node");
  return NULL;
}

/* Like find_receiver(), but also accepts a guest's connection to the access port. */
static InfJobNetMember *
find_stream_receiver (InfJobNet *net, const InfPeerId *sender, const InfNetHeader *header,
                      GError **error)
{
  InfJobNetMember *member = find_member (net, header->job_id, header->destination_index);
  gboolean is_access = header->source_index == INF_SANDBOX_SUBMITTER_INDEX
                       && header->destination_index == INF_SANDBOX_FIRST_HOST_INDEX
                       && header->destination_port == INF_STEP_ACCESS_PORT;

  if (is_access && member && member->guest && inf_peer_id_equal (member->guest, sender))
    return member;
  return find_receiver (net, sender, header, error);
}

static void
on_incoming (InfLinkIncoming *incoming, gpointer user_data)
{
  InfJobNet *net = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfNetHeader) header
      = inf_message_decode (&inf_net_header_type, inf_link_incoming_get_header (incoming), &error);
  InfJobNetMember *member
      = header
            ? find_stream_receiver (net, inf_link_incoming_get_peer_id (incoming), header, &error)
            : NULL;
  InfStreamPermit *permit
      = member ? inf_stream_limit_take (net->limit, member->job_id, INF_STREAM_IN, &error) : NULL;

  if (!permit)
    {
      inf_link_incoming_reject (incoming, error);
      return;
    }
  Delivery *delivery = g_new (Delivery, 1);
  *delivery = (Delivery){ permit, incoming, member, g_object_ref (member->cancellable) };
  gboolean is_submitter = member->own_index == INF_SANDBOX_SUBMITTER_INDEX;
  if (is_submitter && header->destination_port == INF_JOB_STDIN_PORT)
    deliver_stdin (delivery, member, header->source_index);
  else if (is_submitter && header->destination_port == INF_JOB_DHT_PORT && member->on_dht)
    {
      member->on_dht (member->on_dht_data);
      inf_error_set (&error, INF_ERROR_REFUSED, "the job's submitter is away");
      deliver (delivery, -1, -1, error);
    }
  else if (is_submitter && header->destination_port == INF_JOB_DHT_PORT && net->dht_func)
    {
      int fd = net->dht_func (member->job_id, member->cancellable, net->dht_data, &error);
      deliver (delivery, fd, fd, error);
    }
  else if (member->sandbox)
    inf_sandbox_connect_async (member->sandbox, header->source_index, header->source_port,
                               header->destination_port, NULL, on_delivered, delivery);
  else
    {
      g_set_error_literal (&error, INF_ERROR, INF_ERROR_REFUSED,
                           "nothing is listening on that port");
      deliver (delivery, -1, -1, error);
    }
}

static void
on_direct (InfRpcCall *call, gpointer body, gpointer user_data)
{
  InfJobNet *net = user_data;
  const InfDirectRequest *request = body;
  const InfPeerId *sender = inf_rpc_get_peer_id (call);
  g_autoptr (GError) error = NULL;
  inf_autofd int fd = inf_links_claim_socket (net->links, sender, &request->token);
  InfJobNetMember *member = find_receiver (net, sender, &request->header, &error);

  if (!member)
    inf_rpc_return_error (call, error);
  else if (!member->direct)
    inf_rpc_return_new_error (call, INF_ERROR_UNSUPPORTED, "this host uses no direct sockets");
  else if (fd < 0)
    inf_rpc_return_new_error (call, INF_ERROR_TIMED_OUT, "the token is unknown or has expired");
  else
    inf_direct_sockets_serve (member->direct, call, g_steal_fd (&fd));
}

static guint
choose_max_streams (void)
{
  struct rlimit limit;

  if (getrlimit (RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur / DESCRIPTOR_SHARE > MAX_STREAMS)
    return MAX_STREAMS;
  return (guint)(limit.rlim_cur / DESCRIPTOR_SHARE);
}

/**
 * inf_job_net_new:
 * @links: (transfer none): must outlive the returned object
 *
 * Returns: (transfer full): the node's job network service, registered as `infinity-net`
 */
InfJobNet *
inf_job_net_new (InfLinks *links)
{
  InfJobNet *net = g_new0 (InfJobNet, 1);

  g_atomic_ref_count_init (&net->ref_count);
  net->links = links;
  net->members = g_hash_table_new (member_hash, member_equal);
  net->limit = inf_stream_limit_new (choose_max_streams ());
  net->access_limit = inf_stream_limit_new (MAX_ACCESS_STREAMS);
  net->guest_channels
      = g_hash_table_new_full (NULL, NULL, g_object_unref, (GDestroyNotify)inf_stream_permit_free);
  net->access_port = (guint16)g_random_int ();
  inf_links_add_service (links, INF_SERVICE_NET, on_incoming, net, NULL);
  inf_rpc_add_handler (links, &inf_method_net_direct, on_direct, net, NULL);
  return net;
}

/**
 * inf_job_net_set_max_streams:
 *
 * Sets the limit on concurrent TCP connections (streams) per job and direction. Call this before
 * any connection is opened. The default is 4096, or an eighth of RLIMIT_NOFILE if that is less.
 */
void
inf_job_net_set_max_streams (InfJobNet *net, guint max_streams)
{
  inf_stream_limit_unref (net->limit);
  net->limit = inf_stream_limit_new (max_streams);
}

/**
 * inf_job_net_set_dht_func:
 * @func: (nullable): connects the ranks of jobs submitted from this node to the distributed hash
 *   table (DHT), when they connect to %INF_JOB_DHT_PORT
 */
void
inf_job_net_set_dht_func (InfJobNet *net, InfJobDhtFunc func, gpointer user_data)
{
  net->dht_func = func;
  net->dht_data = user_data;
}

InfJobNet *
inf_job_net_ref (InfJobNet *net)
{
  g_atomic_ref_count_inc (&net->ref_count);
  return net;
}

/**
 * inf_job_net_unref:
 * @net: (nullable): the service; its #InfLinks must be stopped before the last reference is dropped
 *
 * Drops a reference. After the last reference is gone, the remaining sandboxes cannot open new
 * connections.
 */
void
inf_job_net_unref (InfJobNet *net)
{
  GHashTableIter iter;
  gpointer member;

  if (!net || !g_atomic_ref_count_dec (&net->ref_count))
    return;
  g_hash_table_iter_init (&iter, net->members);
  while (g_hash_table_iter_next (&iter, &member, NULL))
    ((InfJobNetMember *)member)->net = NULL;
  g_hash_table_unref (net->members);
  g_hash_table_foreach (net->guest_channels, abort_channel, net);
  g_hash_table_unref (net->guest_channels);
  inf_stream_limit_unref (net->limit);
  inf_stream_limit_unref (net->access_limit);
  g_free (net);
}

/**
 * inf_job_net_join:
 * @participants: (element-type InfParticipant): all participants of the job
 * @sandbox: (transfer none) (nullable): this participant's sandbox, whose connect function is
 *   replaced
 * @error: #INF_ERROR_DENIED if @job_id does not belong to the first participant
 *
 * Returns: (transfer full) (nullable): the membership; free it with inf_job_net_member_leave()
 */
InfJobNetMember *
inf_job_net_join (InfJobNet *net, const guint8 job_id[INF_JOB_ID_SIZE_BYTES], guint own_index,
                  GPtrArray *participants, InfSandbox *sandbox, GError **error)
{
  const InfParticipant *submitter = participants->pdata[0];
  InfJobNetMember *taken = find_member (net, job_id, own_index);

  if (!inf_owned_id_belongs_to (job_id, &submitter->peer_id))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                           "the job's id belongs to another node");
      return NULL;
    }
  /* Replace an earlier attempt of the same job whose end has not been reported yet. */
  if (taken)
    g_hash_table_remove (net->members, taken);

  InfJobNetMember *member = g_new0 (InfJobNetMember, 1);
  member->net = net;
  memcpy (member->job_id, job_id, sizeof member->job_id);
  member->own_index = own_index;
  member->stdin_fd = -1;
  g_set_object (&member->sandbox, sandbox);
  member->requests = g_hash_table_new (request_hash, request_equal);
  member->cancellable = g_cancellable_new ();
  member->channels
      = g_hash_table_new_full (NULL, NULL, g_object_unref, (GDestroyNotify)inf_stream_permit_free);
  member->participants = g_hash_table_new_full (NULL, NULL, NULL, g_free);
  for (guint i = 0; i < participants->len; i++)
    {
      const InfParticipant *from = participants->pdata[i];
      InfPeerId *to = inf_peer_id_copy (&from->peer_id);
      g_hash_table_insert (member->participants, GUINT_TO_POINTER (from->index), to);
    }
  g_hash_table_add (net->members, member);
  if (sandbox)
    inf_sandbox_set_connect_func (sandbox, on_connect_request, member);
  return member;
}

/**
 * inf_job_net_member_offer_stdin:
 * @member: the submitter's participant in the job's network, with no standard input
 *   set yet
 * @fd: (transfer full): a file or a pipe
 *
 * Sends the contents of @fd, once, to the first host when that host connects to
 * %INF_JOB_STDIN_PORT.
 */
void
inf_job_net_member_offer_stdin (InfJobNetMember *member, int fd)
{
  member->stdin_fd = fd;
}

/* A connection to the access port that is being opened. */
typedef struct
{
  InfJobNet *net;
  InfJobNetMember *member; /* NULL for a guest */
  InfStreamPermit *permit;
} Access;

static void
access_free (gpointer data)
{
  g_autofree Access *access = data;

  inf_stream_permit_free (access->permit);
  inf_job_net_unref (access->net);
}

static void
on_guest_channel_closed (InfLinkChannel *channel, InfJobNet *net)
{
  g_hash_table_remove (net->guest_channels, channel);
}

static void
on_access_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Access *access = g_task_get_task_data (task);
  GCancellable *cancellable = g_task_get_cancellable (task);
  GError *error = NULL;
  InfLinkChannel *channel = inf_links_open_channel_finish (INF_LINKS (source), result, &error);

  if (!channel)
    {
      g_task_return_error (task, error);
      return;
    }
  if (access->member)
    hold_until_closed (g_steal_pointer (&access->permit), channel, access->member, cancellable);
  else if (inf_link_channel_is_closed (channel) || g_cancellable_is_cancelled (cancellable))
    inf_link_channel_close (channel);
  else
    {
      g_hash_table_insert (access->net->guest_channels, g_object_ref (channel),
                           g_steal_pointer (&access->permit));
      g_signal_connect (channel, "closed", G_CALLBACK (on_guest_channel_closed), access->net);
    }
  g_task_return_pointer (task, channel, g_object_unref);
}

/* Takes ownership of @task. */
static void
open_access (InfJobNet *net, InfJobNetMember *member, const guint8 *job_id, const InfPeerId *host,
             GTask *task)
{
  InfNetHeader header = {
    .source_index = INF_SANDBOX_SUBMITTER_INDEX,
    .source_port = ++net->access_port | 0x8000,
    .destination_index = INF_SANDBOX_FIRST_HOST_INDEX,
    .destination_port = INF_STEP_ACCESS_PORT,
  };
  InfStreamPermit *permit = inf_stream_limit_take (net->access_limit, job_id, INF_STREAM_OUT, NULL);

  if (!permit)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_BUSY,
                               "the job already has %d commands and forwarded connections",
                               MAX_ACCESS_STREAMS);
      g_object_unref (task);
      return;
    }
  const Access access = { inf_job_net_ref (net), member, permit };
  memcpy (header.job_id, job_id, sizeof header.job_id);
  g_autoptr (GBytes) bytes = inf_message_encode (&inf_net_header_type, &header);
  g_task_set_task_data (task, g_memdup2 (&access, sizeof access), access_free);
  inf_links_open_channel_async (net->links, host, INF_SERVICE_NET, bytes, NULL,
                                g_task_get_cancellable (task), on_access_opened, task);
}

/* Connects the submitter, @member, to %INF_STEP_ACCESS_PORT on the first host. */
void
inf_job_net_member_access_async (InfJobNetMember *member, GAsyncReadyCallback callback,
                                 gpointer user_data)
{
  const InfPeerId *host
      = g_hash_table_lookup (member->participants, GUINT_TO_POINTER (INF_SANDBOX_FIRST_HOST_INDEX));

  open_access (member->net, member, member->job_id, host,
               g_task_new (NULL, member->cancellable, callback, user_data));
}

/**
 * inf_job_net_access_async:
 * @job_id: the id under which the job has its leases
 * @cancellable: (nullable): cancels only the opening of the channel
 * @callback: calls inf_job_net_member_access_finish()
 *
 * Like inf_job_net_member_access_async(), for a node that is not a participant. The first host must
 * have called inf_job_net_member_allow_access() for it.
 */
void
inf_job_net_access_async (InfJobNet *net, const guint8 *job_id, const InfPeerId *first_host,
                          GCancellable *cancellable, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  open_access (net, NULL, job_id, first_host, g_task_new (NULL, cancellable, callback, user_data));
}

/* Returns: (transfer full) (nullable): a channel without descriptors */
InfLinkChannel *
inf_job_net_member_access_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

/* Lets @peer_id connect to %INF_STEP_ACCESS_PORT if @member is the first host, and nowhere else. */
void
inf_job_net_member_allow_access (InfJobNetMember *member, const InfPeerId *peer_id)
{
  g_free (member->guest);
  member->guest = inf_peer_id_copy (peer_id);
}

/* Passes the direct sockets that other hosts offer to @direct, which must outlast @member. */
void
inf_job_net_member_set_direct (InfJobNetMember *member, InfDirectSockets *direct)
{
  member->direct = direct;
}

/* Returns the bytes that have been forwarded for @member, in both directions. */
guint64
inf_job_net_member_count_forwarded_bytes (InfJobNetMember *member)
{
  g_autoptr (GList) channels = g_hash_table_get_keys (member->channels);
  guint64 total_bytes = member->closed_bytes;

  for (GList *each = channels; each; each = each->next)
    total_bytes += count_bytes (each->data);
  return total_bytes;
}

/**
 * inf_job_net_member_leave:
 *
 * Leaves the job network, aborts all open streams and frees @member. Accepts %NULL.
 */
void
inf_job_net_member_leave (InfJobNetMember *member)
{
  if (!member)
    return;
  if (member->sandbox)
    inf_sandbox_set_connect_func (member->sandbox, NULL, NULL);
  g_cancellable_cancel (member->cancellable);
  g_hash_table_foreach (member->channels, abort_channel, member);
  g_hash_table_unref (member->channels);
  if (member->net && g_hash_table_lookup (member->net->members, member) == member)
    g_hash_table_remove (member->net->members, member);
  inf_fd_clear (&member->stdin_fd);
  g_free (member->guest);
  g_hash_table_unref (member->participants);
  g_hash_table_unref (member->requests);
  g_object_unref (member->cancellable);
  g_clear_object (&member->sandbox);
  g_free (member);
}

/* Refuses the job's connections to the DHT, and calls @func for each. */
void
inf_job_net_member_refuse_dht (InfJobNetMember *member, GSourceOnceFunc func, gpointer user_data)
{
  member->on_dht = func;
  member->on_dht_data = user_data;
}
