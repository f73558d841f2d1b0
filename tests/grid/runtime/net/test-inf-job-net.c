#include "grid/runtime/net/inf-job-net.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/lease/inf-lease-protocol.h"

#include <errno.h>
#include <glib-unix.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* One node is both the launcher and a host of each job, so real links carry the streams without
 * a network. The sandboxes are fakes that implement the same functions with socket pairs. */

#define MAX_STREAMS 3
#define PORT 5000

struct _InfSandbox
{
  GObject parent_instance;

  InfSandboxConnectFunc func;
  gpointer data;
  gboolean is_slow; /* queue requests instead of completing them */
  GQueue requests;  /* of GTask */
  GArray *inner;    /* the processes' ends of the connections */
  guint n_refused;
};

G_DEFINE_FINAL_TYPE (InfSandbox, inf_sandbox, G_TYPE_OBJECT)

static void
inf_sandbox_finalize (GObject *object)
{
  InfSandbox *self = INF_SANDBOX (object);

  for (guint i = 0; i < self->inner->len; i++)
    close (g_array_index (self->inner, int, i));
  g_array_unref (self->inner);
  g_assert_true (g_queue_is_empty (&self->requests));
  G_OBJECT_CLASS (inf_sandbox_parent_class)->finalize (object);
}

static void
inf_sandbox_class_init (InfSandboxClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_sandbox_finalize;
}

static void
inf_sandbox_init (InfSandbox *self)
{
  self->inner = g_array_new (FALSE, FALSE, sizeof (int));
}

void
inf_sandbox_set_connect_func (InfSandbox *self, InfSandboxConnectFunc func, gpointer user_data)
{
  self->func = func;
  self->data = user_data;
}

void
inf_sandbox_refuse (InfSandbox *self, const InfTcpSyn *syn)
{
  self->n_refused++;
}

static void
complete (InfSandbox *self, GTask *task)
{
  int fds[2];

  g_assert_cmpint (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), ==, 0);
  g_array_append_val (self->inner, fds[1]);
  g_task_return_int (task, fds[0]);
}

void
inf_sandbox_connect_async (InfSandbox *self, guint src_index, guint src_port, guint dst_port,
                           const InfDirectEnd *direct, GAsyncReadyCallback callback,
                           gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);

  if (self->is_slow)
    g_queue_push_tail (&self->requests, g_steal_pointer (&task));
  else
    complete (self, task);
}

void
inf_sandbox_report_sockets (InfSandbox *self, guint64 buffer_bytes, GBytes *closed)
{
  g_assert_not_reached ();
}

int
inf_sandbox_connect_finish (InfSandbox *self, GAsyncResult *result, GError **error)
{
  return (int)g_task_propagate_int (G_TASK (result), error);
}

typedef struct
{
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  InfSandbox *sandboxes[2];
  InfJobNetMember *members[2];
} Job;

typedef struct
{
  InfKeypair *keypair;
  InfLinks *links;
  InfPeerId self;
  InfJobNet *net;
  Job jobs[2];
} Fixture;

static void
join (Fixture *fixture, Job *job)
{
  g_autoptr (GPtrArray) participants = inf_record_list_new ();

  inf_owned_id_generate (inf_keypair_get_peer_id (fixture->keypair), job->id);
  for (guint i = 1; i <= 2; i++)
    g_ptr_array_add (participants,
                     inf_participant_new (i, inf_keypair_get_public_key (fixture->keypair), 1));
  for (guint i = 0; i < 2; i++)
    {
      job->sandboxes[i] = g_object_new (INF_TYPE_SANDBOX, NULL);
      job->members[i]
          = inf_job_net_join (fixture->net, job->id, i + 1, participants, job->sandboxes[i], NULL);
      g_assert_nonnull (job->members[i]);
    }
}

static void
leave (Job *job)
{
  for (guint i = 0; i < 2; i++)
    {
      g_clear_pointer (&job->members[i], inf_job_net_member_leave);
      g_object_unref (job->sandboxes[i]);
    }
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->keypair = inf_keypair_generate ();
  fixture->links = inf_links_new (fixture->keypair);
  fixture->self = *inf_keypair_get_peer_id (fixture->keypair);
  fixture->net = inf_job_net_new (fixture->links);
  inf_job_net_set_max_streams (fixture->net, MAX_STREAMS);
  join (fixture, &fixture->jobs[0]);
  join (fixture, &fixture->jobs[1]);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  leave (&fixture->jobs[0]);
  leave (&fixture->jobs[1]);
  inf_links_stop (fixture->links);
  while (g_main_context_iteration (NULL, FALSE))
    ;
  inf_job_net_unref (fixture->net);
  g_object_unref (fixture->links);
  inf_keypair_unref (fixture->keypair);
}

/* A process of the launcher connects to the host, from @own_port. */
static void
connect_from (Job *job, guint own_port)
{
  const InfTcpSyn syn = { 2, PORT, own_port, 0 };
  InfSandbox *from = job->sandboxes[0];

  from->func (from, &syn, from->data);
}

static void
connect_all (Job *job)
{
  for (guint i = 0; i < MAX_STREAMS; i++)
    connect_from (job, 40000 + i);
}

/* Waits for the @n-th connection and returns the socket of @participant's process. */
static int
get_connected (Job *job, guint participant, guint n)
{
  GArray *inner = job->sandboxes[participant - 1]->inner;

  while (inner->len <= n)
    g_main_context_iteration (NULL, TRUE);
  return g_array_index (inner, int, n);
}

static void
wait_for_refusals (Job *job, guint n)
{
  while (job->sandboxes[0]->n_refused < n)
    g_main_context_iteration (NULL, TRUE);
}

static gboolean
is_open (int fd)
{
  char byte;

  errno = 0;
  return recv (fd, &byte, 1, MSG_DONTWAIT | MSG_PEEK) < 0 && errno == EAGAIN;
}

static gboolean
on_readable (int fd, GIOCondition condition, gpointer user_data)
{
  *(gboolean *)user_data = TRUE;
  return G_SOURCE_REMOVE;
}

static void
wait_readable (int fd)
{
  gboolean is_readable = FALSE;

  g_unix_fd_add (fd, G_IO_IN | G_IO_HUP, on_readable, &is_readable);
  while (!is_readable)
    g_main_context_iteration (NULL, TRUE);
}

static void
assert_passes (int from, int to, const char *text)
{
  char bytes[16];
  gsize size = strlen (text);

  g_assert_cmpint (write (from, text, size), ==, (gssize)size);
  wait_readable (to);
  g_assert_cmpint (recv (to, bytes, sizeof bytes, MSG_DONTWAIT), ==, (gssize)size);
  g_assert_cmpmem (bytes, size, text, size);
}

static void
on_result (GObject *source, GAsyncResult *result, gpointer user_data)
{
  *(GAsyncResult **)user_data = g_object_ref (result);
}

/* Opens a channel directly, as a remote node would, which bypasses the outgoing limit. */
static InfLinkChannel *
connect_in (Fixture *fixture, Job *job, int *ret_fd, GError **error)
{
  InfNetHeader header = {
    .source_index = 1, .source_port = 50000, .destination_index = 2, .destination_port = PORT
  };
  g_autoptr (GAsyncResult) result = NULL;
  int fds[2];

  memcpy (header.job_id, job->id, sizeof header.job_id);
  g_autoptr (GBytes) bytes = inf_message_encode (&inf_net_header_type, &header);
  g_assert_cmpint (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), ==, 0);
  *ret_fd = fds[0];
  inf_links_open_channel_async (fixture->links, &fixture->self, INF_SERVICE_NET, bytes,
                                &(InfSplice){ fds[1], fds[1] }, NULL, on_result, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  return inf_links_open_channel_finish (fixture->links, result, error);
}

static void
test_carries_bytes_both_ways (Fixture *fixture, gconstpointer data)
{
  Job *job = &fixture->jobs[0];

  connect_from (job, 40000);
  int near = get_connected (job, 1, 0), far = get_connected (job, 2, 0);
  assert_passes (near, far, "ping");
  assert_passes (far, near, "pong");
}

static void
request_stdin (InfSandbox *from, guint own_port)
{
  const InfTcpSyn syn = { INF_SANDBOX_SUBMITTER_INDEX, INF_JOB_STDIN_PORT, own_port, 0 };

  from->func (from, &syn, from->data);
}

static void
test_gives_stdin_to_the_first_host_once (Fixture *fixture, gconstpointer data)
{
  Job *job = &fixture->jobs[0];
  InfSandbox *host = job->sandboxes[1];
  int fds[2];

  g_assert_true (g_unix_open_pipe (fds, FD_CLOEXEC, NULL));
  inf_job_net_member_offer_stdin (job->members[0], fds[0]);
  request_stdin (job->sandboxes[0], 40000);
  wait_for_refusals (job, 1);
  request_stdin (host, 40000);
  assert_passes (fds[1], get_connected (job, 2, 0), "input");
  request_stdin (host, 40001);
  while (host->n_refused == 0)
    g_main_context_iteration (NULL, TRUE);
  close (fds[1]);
}

static void
test_limits_outgoing_streams (Fixture *fixture, gconstpointer data)
{
  Job *job = &fixture->jobs[0];

  connect_all (job);
  g_assert_cmpuint (job->sandboxes[0]->n_refused, ==, 0);
  connect_from (job, 50000);
  g_assert_cmpuint (job->sandboxes[0]->n_refused, ==, 1);
  for (guint i = 0; i < MAX_STREAMS; i++)
    g_assert_true (is_open (get_connected (job, 1, i)));
}

static void
test_refuses_unknown_participant (Fixture *fixture, gconstpointer data)
{
  InfSandbox *from = fixture->jobs[0].sandboxes[0];
  const InfTcpSyn syn = { 3, PORT, 40000, 0 };

  from->func (from, &syn, from->data);
  g_assert_cmpuint (from->n_refused, ==, 1);
}

static void
test_limits_incoming_streams (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  int fds[MAX_STREAMS + 1];

  for (guint i = 0; i < MAX_STREAMS; i++)
    {
      g_autoptr (InfLinkChannel) channel = connect_in (fixture, &fixture->jobs[0], &fds[i], &error);
      g_assert_no_error (error);
    }
  g_assert_null (connect_in (fixture, &fixture->jobs[0], &fds[MAX_STREAMS], &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  g_assert_cmpuint (fixture->jobs[0].sandboxes[1]->inner->len, ==, MAX_STREAMS);
  for (guint i = 0; i <= MAX_STREAMS; i++)
    close (fds[i]);
}

/* Fails all of the host sandbox's pending requests with @code. */
static void
fail_all (InfSandbox *host, InfError code)
{
  for (GTask *task; (task = g_queue_pop_head (&host->requests)); g_object_unref (task))
    g_task_return_new_error (task, INF_ERROR, code, "no");
}

static void
wait_for_requests (InfSandbox *host, guint n)
{
  while (g_queue_get_length (&host->requests) < n)
    g_main_context_iteration (NULL, TRUE);
}

static void
test_counts_pending_streams (Fixture *fixture, gconstpointer data)
{
  Job *job = &fixture->jobs[0];
  InfSandbox *host = job->sandboxes[1];
  g_autoptr (GError) error = NULL;
  int beyond;

  host->is_slow = TRUE;
  connect_all (job);
  wait_for_requests (host, MAX_STREAMS);
  g_assert_null (connect_in (fixture, job, &beyond, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  close (beyond);

  fail_all (host, INF_ERROR_REFUSED);
  wait_for_refusals (job, MAX_STREAMS);
  host->is_slow = FALSE;
  connect_all (job);
  get_connected (job, 1, MAX_STREAMS - 1);
}

/* A resent SYN is merged with the pending request. It starts a new request only if the earlier
 * one timed out. */
static void
test_retries_only_after_timeout (Fixture *fixture, gconstpointer data)
{
  Job *job = &fixture->jobs[0];
  InfSandbox *host = job->sandboxes[1];

  host->is_slow = TRUE;
  connect_from (job, 40000);
  connect_from (job, 40000);
  connect_from (job, 40001);
  wait_for_requests (host, 2);
  fail_all (host, INF_ERROR_TIMED_OUT);
  while (g_queue_is_empty (&host->requests))
    {
      connect_from (job, 40000);
      g_main_context_iteration (NULL, FALSE);
    }
  g_assert_cmpuint (g_queue_get_length (&host->requests), ==, 1);
  g_assert_cmpuint (job->sandboxes[0]->n_refused, ==, 0);
  fail_all (host, INF_ERROR_REFUSED);
  wait_for_refusals (job, 1);
}

static void
test_closing_a_stream_frees_its_permit (Fixture *fixture, gconstpointer data)
{
  Job *job = &fixture->jobs[0];

  connect_all (job);
  shutdown (get_connected (job, 1, 0), SHUT_WR);
  shutdown (get_connected (job, 2, 0), SHUT_WR);
  while (job->sandboxes[0]->inner->len == MAX_STREAMS)
    {
      connect_from (job, 50000);
      g_main_context_iteration (NULL, FALSE);
    }
  g_assert_true (is_open (get_connected (job, 1, MAX_STREAMS)));
}

static void
test_limit_is_per_job (Fixture *fixture, gconstpointer data)
{
  connect_all (&fixture->jobs[0]);
  connect_from (&fixture->jobs[1], 40000);
  g_assert_true (is_open (get_connected (&fixture->jobs[1], 2, 0)));
}

/* Otherwise the sockets would never notice that the sandbox has ended. */
static void
test_ends_streams_when_a_participant_leaves (Fixture *fixture, gconstpointer data)
{
  Job *job = &fixture->jobs[0];

  connect_from (job, 40000);
  int near = get_connected (job, 1, 0), far = get_connected (job, 2, 0);
  assert_passes (near, far, "ping");
  g_clear_pointer (&job->members[1], inf_job_net_member_leave);
  wait_readable (near);
  g_assert_false (is_open (near));
  wait_readable (far);
  g_assert_false (is_open (far));
}

/* Submitters choose job ids, so a second submitter that reuses an id must not take the job's
 * place, even if it comes first. */
static void
test_rejects_job_id_of_another_submitter (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfKeypair) stranger = inf_keypair_generate ();
  g_autoptr (GPtrArray) participants = inf_record_list_new ();
  g_autoptr (InfSandbox) sandbox = g_object_new (INF_TYPE_SANDBOX, NULL);
  g_autoptr (GError) error = NULL;

  g_ptr_array_add (participants, inf_participant_new (1, inf_keypair_get_public_key (stranger), 1));
  g_ptr_array_add (participants,
                   inf_participant_new (2, inf_keypair_get_public_key (fixture->keypair), 1));
  g_clear_pointer (&fixture->jobs[0].members[1], inf_job_net_member_leave);
  g_assert_null (
      inf_job_net_join (fixture->net, fixture->jobs[0].id, 2, participants, sandbox, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
}

static InfLinkChannel *
access_as_guest (Fixture *fixture, const guint8 *job_id, GError **error)
{
  g_autoptr (GAsyncResult) result = NULL;

  inf_job_net_access_async (fixture->net, job_id, &fixture->self, NULL, on_result, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  return inf_job_net_member_access_finish (result, error);
}

static void
test_gives_access_only_to_the_named_guest (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfKeypair) standby = inf_keypair_generate ();
  g_autoptr (GPtrArray) participants = inf_record_list_new ();
  g_autoptr (InfSandbox) sandbox = g_object_new (INF_TYPE_SANDBOX, NULL);
  g_autoptr (GError) error = NULL;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];

  inf_owned_id_generate (inf_keypair_get_peer_id (standby), job_id);
  g_ptr_array_add (participants, inf_participant_new (1, inf_keypair_get_public_key (standby), 1));
  g_ptr_array_add (participants,
                   inf_participant_new (2, inf_keypair_get_public_key (fixture->keypair), 1));
  InfJobNetMember *host = inf_job_net_join (fixture->net, job_id, 2, participants, sandbox, NULL);
  inf_job_net_member_allow_access (host, inf_keypair_get_peer_id (standby));
  g_assert_null (access_as_guest (fixture, job_id, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);

  inf_job_net_member_allow_access (host, &fixture->self);
  g_autoptr (InfLinkChannel) channel = access_as_guest (fixture, job_id, NULL);
  g_assert_nonnull (channel);
  g_assert_cmpuint (sandbox->inner->len, ==, 1);
  inf_job_net_member_leave (host);
  while (!inf_link_channel_is_closed (channel))
    g_main_context_iteration (NULL, TRUE);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add ("/job-net/" path, Fixture, NULL, set_up, func, tear_down)
  ADD ("carries-bytes-both-ways", test_carries_bytes_both_ways);
  ADD ("gives-stdin-to-the-first-host-once", test_gives_stdin_to_the_first_host_once);
  ADD ("limits-outgoing-streams", test_limits_outgoing_streams);
  ADD ("refuses-unknown-participant", test_refuses_unknown_participant);
  ADD ("limits-incoming-streams", test_limits_incoming_streams);
  ADD ("counts-pending-streams", test_counts_pending_streams);
  ADD ("retries-only-after-timeout", test_retries_only_after_timeout);
  ADD ("closing-a-stream-frees-its-permit", test_closing_a_stream_frees_its_permit);
  ADD ("gives-access-only-to-the-named-guest", test_gives_access_only_to_the_named_guest);
  ADD ("limit-is-per-job", test_limit_is_per_job);
  ADD ("ends-streams-when-a-participant-leaves", test_ends_streams_when_a_participant_leaves);
  g_test_add ("/job-net/rejects-job-id-of-another-submitter", Fixture, NULL, set_up,
              test_rejects_job_id_of_another_submitter, tear_down);
  return g_test_run ();
}
