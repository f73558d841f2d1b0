#include "grid/net/inf-job-net.h"

#include "common/inf-error.h"
#include "grid/lease/inf-job-messages.h"
#include "grid/net/inf-stream-limit.h"

#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

/* Of one job, in each direction: 250 hosts of 4 ranks, all connected to all others, stay below. */
#define MAX_STREAMS 4096
/* A stream is one descriptor here, or with both of its ends here (so it counts in each direction)
 * four. So one job holds at most half of those that this process may open. */
#define DESCRIPTOR_SHARE 8

/* Carries the streams of job networks between this node's sandboxes and the links.
 *
 * Out: a process of S connects from port p to 10.77.0.D:P, and waits. Its sandbox tells here, and a
 * channel to D's node is opened with (job, S, p, D, P) as its header. Once that is accepted, the
 * sandbox connects the process, and the socket is spliced.
 *
 * In: a channel arrives for (job, S, p, D, P). The sender must be participant S of that job; D's
 * sandbox connects to P from S's address and port, and the socket is spliced. If nobody listens,
 * the channel is refused, and the process in S gets to know that.
 *
 * A stream counts against its job's limit from then on until its channel has closed.
 *
 * The sockets themselves travel: no byte of a job's traffic passes through the sandbox's helper. */
struct _InfJobNet
{
  gatomicrefcount ref_count;
  InfLinks *links;
  GHashTable *seats; /* the set of all seats, found by job id and index */
  InfStreamLimit *limit;
  InfJobTableFunc table_func; /* NULL: nobody serves it */
  gpointer table_data;
};

/* One participant of one job on this node. Several may be here: the launcher and a host of the same
 * job, or hosts of different jobs. */
struct _InfJobSeat
{
  InfJobNet *net;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  guint own_index;
  GHashTable *participants;  /* index → Participant */
  InfSandbox *sandbox;       /* NULL of a launcher that runs nothing */
  GHashTable *requests;      /* the set of #Request that wait for an answer */
  GCancellable *cancellable; /* of its streams, open or being made */
  int stdin_fd;              /* of a launcher, until rank 0 has come for it; else -1 */
};

typedef struct
{
  InfPeerId peer_id;
  InfEndpoint *endpoint;
} Participant;

static void
participant_free (gpointer data)
{
  Participant *participant = data;

  inf_endpoint_unref (participant->endpoint);
  g_free (participant);
}

static guint
seat_hash (gconstpointer key)
{
  const InfJobSeat *seat = key;
  guint hash;

  memcpy (&hash, seat->job_id, sizeof hash);
  return hash ^ seat->own_index;
}

static gboolean
seat_equal (gconstpointer a, gconstpointer b)
{
  const InfJobSeat *left = a, *right = b;

  return left->own_index == right->own_index
         && memcmp (left->job_id, right->job_id, sizeof left->job_id) == 0;
}

static InfJobSeat *
find_seat (InfJobNet *net, const guint8 *job_id, guint index)
{
  InfJobSeat key = { .own_index = index };

  memcpy (key.job_id, job_id, sizeof key.job_id);
  return g_hash_table_lookup (net->seats, &key);
}

static void
on_closed (InfLinkChannel *channel, int exit_status, InfStreamPermit *permit)
{
  g_signal_handlers_disconnect_by_data (channel, permit); /* which frees the permit */
}

static void
free_permit (gpointer data, GClosure *closure)
{
  inf_stream_permit_free (data);
}

/* A stream ends with its seat at the latest: what its socket was connected to goes with the
 * sandbox, and TCP would look for it for a quarter of an hour. */
static void
hold_until_closed (InfStreamPermit *permit, InfLinkChannel *channel, GCancellable *seat)
{
  if (inf_link_channel_is_closed (channel))
    {
      inf_stream_permit_free (permit);
      return;
    }
  g_signal_connect_data (channel, "closed", G_CALLBACK (on_closed), permit, free_permit, 0);
  g_signal_connect_object (seat, "cancelled", G_CALLBACK (inf_link_channel_close), channel,
                           G_CONNECT_SWAPPED);
  if (g_cancellable_is_cancelled (seat))
    inf_link_channel_close (channel);
}

/* Out: what a process asked for, until it has a connection or was refused one. */

typedef struct
{
  InfTcpSyn syn;
  InfSandbox *sandbox;
  GHashTable *requests; /* the seat's, which may be gone first */
  GCancellable *cancellable;
  InfStreamPermit *permit;
  InfLinkChannel *channel; /* NULL until the other participant has accepted */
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
request_new (InfJobSeat *seat, const InfTcpSyn *syn, InfStreamPermit *permit)
{
  Request *request = g_new0 (Request, 1);

  request->syn = *syn;
  request->sandbox = g_object_ref (seat->sandbox);
  request->requests = g_hash_table_ref (seat->requests);
  request->cancellable = g_object_ref (seat->cancellable);
  request->permit = permit;
  g_hash_table_add (seat->requests, request);
  return request;
}

static void
request_free (Request *request)
{
  g_hash_table_remove (request->requests, request);
  g_hash_table_unref (request->requests);
  g_object_unref (request->cancellable);
  g_clear_object (&request->channel);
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

  /* The process waits no more, but the other side has a connection by now. That one ends empty, as
   * after any close(); of a reset Open MPI would complain whenever two ranks dial each other. */
  if (fd < 0 && socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0)
    {
      fd = ends[0];
      close (ends[1]);
    }
  if (fd >= 0)
    inf_link_channel_attach (request->channel, &(InfSplice){ fd, fd, -1 });
  else
    inf_link_channel_close (request->channel);
}

/* Whether the other participant has said no. Else it may have said nothing, and TCP asks again. */
static gboolean
is_answer (const GError *error)
{
  return !inf_error_is_unreachable (error) && !inf_error_is_cancelled (error)
         && !g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT);
}

static void
on_answered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Request) request = user_data;
  InfSandbox *sandbox = request->sandbox;
  const InfTcpSyn *syn = &request->syn;
  g_autoptr (GError) error = NULL;

  request->channel = inf_links_open_channel_finish (INF_LINKS (source), result, &error);
  if (request->channel)
    {
      hold_until_closed (g_steal_pointer (&request->permit), request->channel,
                         request->cancellable);
      inf_sandbox_connect_async (sandbox, syn->peer_index, syn->peer_port, syn->own_port, NULL,
                                 on_connected, g_steal_pointer (&request));
      return;
    }
  g_debug ("job network: port %u of participant %u: %s", syn->peer_port, syn->peer_index,
           error->message);
  if (is_answer (error))
    inf_sandbox_refuse (sandbox, syn);
}

static void
on_wanted (InfSandbox *sandbox, const InfTcpSyn *syn, gpointer user_data)
{
  InfJobSeat *seat = user_data;
  Request *earlier = g_hash_table_lookup (seat->requests, syn);
  Participant *to = g_hash_table_lookup (seat->participants, GUINT_TO_POINTER (syn->peer_index));
  InfNetHeader header = {
    .source_index = seat->own_index,
    .source_port = syn->own_port,
    .destination_index = syn->peer_index,
    .destination_port = syn->peer_port,
  };

  if (earlier)
    {
      earlier->syn = *syn; /* perhaps of another process, which got the first one's port */
      return;
    }
  g_autoptr (GError) error = NULL;
  InfStreamPermit *permit = to && seat->net ? inf_stream_limit_take (seat->net->limit, seat->job_id,
                                                                     INF_STREAM_OUT, &error)
                                            : NULL;
  if (!permit)
    {
      g_debug ("job network: no stream to participant %u: %s", syn->peer_index,
               error ? error->message : "there is none");
      inf_sandbox_refuse (sandbox, syn);
      return;
    }
  memcpy (header.job_id, seat->job_id, sizeof header.job_id);
  g_autoptr (GBytes) bytes = inf_net_header_encode (&header);
  inf_links_open_channel_async (seat->net->links, to->endpoint, INF_SERVICE_NET, bytes, NULL,
                                seat->cancellable, on_answered, request_new (seat, syn, permit));
}

/* In: what another participant asked for. */

typedef struct
{
  InfStreamPermit *permit;
  InfLinkIncoming *incoming;
  GCancellable *cancellable; /* the seat's */
} Delivery;

/* Takes @delivery and the descriptors; refuses the stream where there is an @error. */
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
      = inf_link_incoming_accept (delivery->incoming, &(InfSplice){ in_fd, out_fd, -1 });
  hold_until_closed (delivery->permit, channel, cancellable);
}

static void
on_delivered (GObject *source, GAsyncResult *result, gpointer delivery)
{
  g_autoptr (GError) error = NULL;
  int fd = inf_sandbox_connect_finish (INF_SANDBOX (source), result, &error);

  deliver (delivery, fd, fd, error);
}

/* Who asks again, as TCP does when an answer is lost, is refused: it would take the rest for all.
 */
static void
deliver_stdin (Delivery *delivery, InfJobSeat *seat, guint source_index)
{
  g_autoptr (GError) error = NULL;

  if (source_index == INF_SANDBOX_FIRST_HOST_INDEX && seat->stdin_fd >= 0)
    {
      deliver (delivery, g_steal_fd (&seat->stdin_fd), -1, NULL);
      return;
    }
  g_set_error_literal (&error, INF_ERROR, INF_ERROR_REFUSED, "no standard input is there for you");
  deliver (delivery, -1, -1, error);
}

static InfJobSeat *
find_receiver (InfJobNet *net, InfLinkIncoming *incoming, InfNetHeader *header, GError **error)
{
  if (!inf_net_header_decode (header, inf_link_incoming_get_header (incoming), error))
    return NULL;
  InfJobSeat *seat = find_seat (net, header->job_id, header->destination_index);
  Participant *from
      = seat ? g_hash_table_lookup (seat->participants, GUINT_TO_POINTER (header->source_index))
             : NULL;
  /* One answer for both: who is no participant doesn't learn which jobs are here. */
  if (from && inf_peer_id_equal (&from->peer_id, inf_link_incoming_get_peer_id (incoming)))
    return seat;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, "no such job between you and this node");
  return NULL;
}

static void
on_incoming (InfLinkIncoming *incoming, gpointer user_data)
{
  InfJobNet *net = user_data;
  InfNetHeader header;
  g_autoptr (GError) error = NULL;
  InfJobSeat *seat = find_receiver (net, incoming, &header, &error);
  InfStreamPermit *permit
      = seat ? inf_stream_limit_take (net->limit, seat->job_id, INF_STREAM_IN, &error) : NULL;

  if (!permit)
    {
      inf_link_incoming_reject (incoming, error);
      return;
    }
  Delivery *delivery = g_new (Delivery, 1);
  *delivery = (Delivery){ permit, incoming, g_object_ref (seat->cancellable) };
  gboolean is_launcher = seat->own_index == INF_SANDBOX_LAUNCHER_INDEX;
  if (is_launcher && header.destination_port == INF_JOB_STDIN_PORT)
    deliver_stdin (delivery, seat, header.source_index);
  else if (is_launcher && header.destination_port == INF_JOB_TABLE_PORT && net->table_func)
    {
      int fd = net->table_func (seat->job_id, seat->cancellable, net->table_data, &error);
      deliver (delivery, fd, fd, error);
    }
  else if (seat->sandbox)
    inf_sandbox_connect_async (seat->sandbox, header.source_index, header.source_port,
                               header.destination_port, seat->cancellable, on_delivered, delivery);
  else
    {
      g_set_error_literal (&error, INF_ERROR, INF_ERROR_REFUSED, "nobody listens there");
      deliver (delivery, -1, -1, error);
    }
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
 * @links: (transfer none): carries the streams; outlives the net
 *
 * Returns: (transfer full): the node's place in job networks, serving `infinity-net`
 */
InfJobNet *
inf_job_net_new (InfLinks *links)
{
  InfJobNet *net = g_new0 (InfJobNet, 1);

  g_atomic_ref_count_init (&net->ref_count);
  net->links = links;
  net->seats = g_hash_table_new (seat_hash, seat_equal);
  net->limit = inf_stream_limit_new (choose_max_streams ());
  inf_links_add_service (links, INF_SERVICE_NET, on_incoming, net, NULL);
  return net;
}

/**
 * inf_job_net_set_max_streams:
 * @net: a net that carries no stream yet
 * @max_streams: how many streams one job may have on this node at a time, in each direction
 *
 * Without this call it is 4096, or an eighth of the descriptors that this process may open where
 * that is less.
 */
void
inf_job_net_set_max_streams (InfJobNet *net, guint max_streams)
{
  inf_stream_limit_unref (net->limit);
  net->limit = inf_stream_limit_new (max_streams);
}

/**
 * inf_job_net_set_table_func:
 * @func: (nullable): gets what comes for %INF_JOB_TABLE_PORT of a launcher on this node
 * @user_data: for @func
 */
void
inf_job_net_set_table_func (InfJobNet *net, InfJobTableFunc func, gpointer user_data)
{
  net->table_func = func;
  net->table_data = user_data;
}

InfJobNet *
inf_job_net_ref (InfJobNet *net)
{
  g_atomic_ref_count_inc (&net->ref_count);
  return net;
}

/**
 * inf_job_net_unref:
 * @net: (nullable): a net; its links are stopped before the last reference goes
 *
 * Seats that were not left yet make no further stream.
 */
void
inf_job_net_unref (InfJobNet *net)
{
  GHashTableIter iter;
  gpointer seat;

  if (!net || !g_atomic_ref_count_dec (&net->ref_count))
    return;
  g_hash_table_iter_init (&iter, net->seats);
  while (g_hash_table_iter_next (&iter, &seat, NULL))
    ((InfJobSeat *)seat)->net = NULL;
  g_hash_table_unref (net->seats);
  inf_stream_limit_unref (net->limit);
  g_free (net);
}

static gboolean
is_launched_by (InfJobSeat *seat, const InfPeerId *peer_id)
{
  const Participant *launcher
      = g_hash_table_lookup (seat->participants, GUINT_TO_POINTER (INF_SANDBOX_LAUNCHER_INDEX));

  return launcher && inf_peer_id_equal (&launcher->peer_id, peer_id);
}

/**
 * inf_job_net_join:
 * @net: the node's net
 * @job_id: the job
 * @own_index: which participant this node is
 * @participants: (element-type InfLeaseParticipant): all of them
 * @sandbox: (transfer none) (nullable): where this participant's processes run; its connect
 * function is set
 * @error: #INF_ERROR_EXISTS when another client's job has this place, for a job's id is its
 *   client's word
 *
 * Returns: (transfer full) (nullable): the seat, given back with inf_job_seat_leave()
 */
InfJobSeat *
inf_job_net_join (InfJobNet *net, const guint8 job_id[INF_JOB_ID_SIZE_BYTES], guint own_index,
                  GPtrArray *participants, InfSandbox *sandbox, GError **error)
{
  const InfLeaseParticipant *launcher = participants->pdata[0];
  InfJobSeat *taken = find_seat (net, job_id, own_index);

  if (taken && !is_launched_by (taken, &launcher->peer_id))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_EXISTS,
                           "another job of that id takes part here");
      return NULL;
    }
  /* An earlier attempt of the same job, whose end was not heard of here yet. */
  if (taken)
    g_hash_table_remove (net->seats, taken);

  InfJobSeat *seat = g_new0 (InfJobSeat, 1);
  seat->net = net;
  memcpy (seat->job_id, job_id, sizeof seat->job_id);
  seat->own_index = own_index;
  seat->stdin_fd = -1;
  g_set_object (&seat->sandbox, sandbox);
  seat->requests = g_hash_table_new (request_hash, request_equal);
  seat->cancellable = g_cancellable_new ();
  seat->participants = g_hash_table_new_full (NULL, NULL, NULL, participant_free);
  for (guint i = 0; i < participants->len; i++)
    {
      const InfLeaseParticipant *from = participants->pdata[i];
      Participant *to = g_new0 (Participant, 1);
      to->peer_id = from->peer_id;
      to->endpoint = inf_endpoint_new (&from->peer_id, (const char *const *)from->addresses);
      g_hash_table_insert (seat->participants, GUINT_TO_POINTER (from->index), to);
    }
  g_hash_table_add (net->seats, seat);
  if (sandbox)
    inf_sandbox_set_connect_func (sandbox, on_wanted, seat, NULL);
  return seat;
}

/**
 * inf_job_seat_offer_stdin:
 * @seat: a launcher's, which has none yet
 * @fd: (transfer full): a file or a pipe
 *
 * The first host gets what is read there when it connects to %INF_JOB_STDIN_PORT, once.
 */
void
inf_job_seat_offer_stdin (InfJobSeat *seat, int fd)
{
  seat->stdin_fd = fd;
}

/**
 * inf_job_seat_leave:
 * @seat: (nullable) (transfer full): a seat
 *
 * Its sandbox ends: no further stream is made, and those that are open are aborted.
 */
void
inf_job_seat_leave (InfJobSeat *seat)
{
  if (!seat)
    return;
  if (seat->sandbox)
    inf_sandbox_set_connect_func (seat->sandbox, NULL, NULL, NULL);
  g_cancellable_cancel (seat->cancellable);
  if (seat->net && g_hash_table_lookup (seat->net->seats, seat) == seat)
    g_hash_table_remove (seat->net->seats, seat);
  if (seat->stdin_fd >= 0)
    close (seat->stdin_fd);
  g_hash_table_unref (seat->participants);
  g_hash_table_unref (seat->requests);
  g_object_unref (seat->cancellable);
  g_clear_object (&seat->sandbox);
  g_free (seat);
}
