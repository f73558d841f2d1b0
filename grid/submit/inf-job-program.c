#include "grid/submit/inf-job-program.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/lease/inf-job-messages.h"
#include "grid/net/inf-job-net.h"
#include "grid/submit/inf-job-launcher.h"

#include <errno.h>
#include <glib/gstdio.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

/* What a host's exec channel says when the daemon did not end by itself. */
#define NO_EXIT_STATUS (-1)

typedef struct _Stop Stop;

struct _InfJobProgram
{
  InfJobContext *context;
  InfJob *job;
  InfJobNews *news;
  const InfJobProgramFuncs *funcs;
  GObject *owner;
  InfJobLog *log;  /* NULL if it could not be opened */
  InfJobStdin *in; /* NULL: the program reads nothing */

  /* of the present round */
  char *work_dir;
  InfJobLauncher *launcher;
  InfJobSeat *seat;
  gboolean launcher_is_ready;
  gboolean launch_is_wanted;
  gboolean is_running;
  gboolean is_stopping;
  Stop *stop; /* NULL unless an order to stop is being carried out */
  guint n_daemons;
  guint n_terminating;      /* hosts on which the program was asked to end, and is waited for */
  gboolean has_lost_daemon; /* a host ended it, or is gone */
};

/* Kept over an asynchronous call, which may outlast its round. */
typedef struct
{
  InfJobProgram *program;
  guint round;
  InfPeerId host;
} Answer;

static void run_program (InfJobProgram *self);

/**
 * inf_job_program_new:
 * @context: borrowed from @owner, as @job and @news are
 * @funcs: static
 * @owner: is passed to @funcs, and frees the result when it is finalized. Every call under way
 *   holds a reference to it
 */
InfJobProgram *
inf_job_program_new (InfJobContext *context, InfJob *job, InfJobNews *news,
                     const InfJobProgramFuncs *funcs, GObject *owner)
{
  InfJobProgram *self = g_new0 (InfJobProgram, 1);

  self->context = context;
  self->job = job;
  self->news = news;
  self->funcs = funcs;
  self->owner = owner;
  return self;
}

void
inf_job_program_free (InfJobProgram *self)
{
  inf_job_program_reset (self);
  g_clear_pointer (&self->log, inf_job_log_close);
  g_clear_pointer (&self->in, inf_job_stdin_free);
  g_free (self);
}

guint64
inf_job_program_get_log_size_bytes (InfJobProgram *self)
{
  return self->log ? inf_job_log_get_size_bytes (self->log) : 0;
}

static void
on_line (const InfProgressLine *line, gpointer user_data)
{
  inf_job_news_add_line (user_data, line);
}

/**
 * inf_job_program_open_log:
 * @path: where the program's output goes; its folder is made
 * @error: why not; the program can still run
 */
gboolean
inf_job_program_open_log (InfJobProgram *self, const char *path, GError **error)
{
  g_autofree char *dir = g_path_get_dirname (path);

  if (g_mkdir_with_parents (dir, 0700) != 0)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", dir, g_strerror (errno));
      return FALSE;
    }
  self->log = inf_job_log_open (path, on_line, self->news, error);
  if (self->log)
    inf_job_set_log_path (self->job, path);
  return self->log != NULL;
}

/**
 * inf_job_program_take_stdin:
 * @in: (nullable) (transfer full): replaces the standard input, which is closed
 */
void
inf_job_program_take_stdin (InfJobProgram *self, InfJobStdin *in)
{
  g_clear_pointer (&self->in, inf_job_stdin_free);
  self->in = in;
}

static InfJobProgram *
hold_owner (InfJobProgram *self)
{
  g_object_ref (self->owner);
  return self;
}

static Answer *
answer_new (InfJobProgram *self, guint round, const InfPeerId *host)
{
  Answer *answer = g_new0 (Answer, 1);

  answer->program = hold_owner (self);
  answer->round = round;
  if (host)
    answer->host = *host;
  return answer;
}

static void
answer_free (Answer *answer)
{
  g_object_unref (answer->program->owner);
  g_free (answer);
}

static void
report_event (InfJobProgram *self, const InfJobEvent *event)
{
  self->funcs->handle (self->owner, event);
}

static const InfJobHost *
host_by_index (InfJobProgram *self, guint index)
{
  GPtrArray *hosts = inf_job_get_hosts (self->job);

  for (guint i = 0; i < hosts->len; i++)
    if (((InfJobHost *)hosts->pdata[i])->index == index)
      return hosts->pdata[i];
  return NULL;
}

/* One of mpiexec's daemons: the agent that waits for it, and the channel that carries it. */
typedef struct
{
  InfJobProgram *program;
  guint round;
  InfAgentCall *call;
  InfLinkChannel *channel;
  InfPeerId host;
  gboolean agent_is_gone;
} MpiDaemon;

static void
daemon_free (MpiDaemon *daemon)
{
  g_signal_handlers_disconnect_by_data (daemon->call, daemon);
  if (daemon->channel)
    g_signal_handlers_disconnect_by_data (daemon->channel, daemon);
  g_clear_object (&daemon->channel);
  g_object_unref (daemon->call);
  g_object_unref (daemon->program->owner);
  g_free (daemon);
}

static void
host_trouble (MpiDaemon *daemon, InfJobEventType type, InfError code, const char *text)
{
  InfJobEvent event = {
    .type = type,
    .round = daemon->round,
    .host = &daemon->host,
    .code = code,
    .text = text,
  };

  if (daemon->program->is_stopping || daemon->round != inf_job_get_round (daemon->program->job))
    return;
  if (type == INF_JOB_EVENT_HOST_STOPPED)
    event.round = 0;
  report_event (daemon->program, &event);
}

static void
end_daemon (MpiDaemon *daemon, int exit_status)
{
  inf_agent_call_return (daemon->call, exit_status, NULL);
  daemon_free (daemon);
}

/* mpiexec learns of the daemon's end last, so that the job's reason is the host's, not mpiexec's.
 */
static void
on_end_explained (GObject *source, GAsyncResult *result, gpointer user_data)
{
  MpiDaemon *daemon = user_data;
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  g_autoptr (GError) error = NULL;

  if (!inf_lease_client_stop_finish (client, result, &error))
    host_trouble (daemon, INF_JOB_EVENT_LINK_LOST, INF_ERROR_UNREACHABLE, error->message);
  else
    {
      const char *reason = inf_lease_client_get_end_reason (client);
      host_trouble (daemon, INF_JOB_EVENT_HOST_STOPPED, INF_ERROR_REFUSED,
                    reason ? reason : "it gave no reason");
    }
  end_daemon (daemon, 255);
}

/* Without an exit status the host has ended the daemon, or is gone: it is asked which. But mpiexec
 * does not wait for its agents: when it ends they are killed, and what closes the channel then is
 * this node. */
static void
on_daemon_closed (InfLinkChannel *channel, int exit_status, gpointer user_data)
{
  MpiDaemon *daemon = user_data;
  InfLeaseClient *client
      = daemon->program->funcs->get_client (daemon->program->owner, &daemon->host);

  if (exit_status == NO_EXIT_STATUS && !daemon->agent_is_gone && client
      && !daemon->program->is_stopping && daemon->round == inf_job_get_round (daemon->program->job))
    {
      daemon->program->has_lost_daemon = TRUE;
      inf_lease_client_stop_async (client, "the program's stream ended", on_end_explained, daemon);
    }
  else
    end_daemon (daemon, exit_status == NO_EXIT_STATUS ? 255 : exit_status);
}

static void
on_agent_gone (InfAgentCall *call, gpointer user_data)
{
  MpiDaemon *daemon = user_data;

  daemon->agent_is_gone = TRUE;
  if (daemon->channel)
    inf_link_channel_close (daemon->channel);
}

static void
on_daemon_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  MpiDaemon *daemon = user_data;
  InfJobProgram *self = daemon->program;
  g_autoptr (GError) error = NULL;
  InfJobEvent event = { .type = INF_JOB_EVENT_LAUNCHED, .round = daemon->round };

  daemon->channel = inf_links_open_channel_finish (INF_LINKS (source), result, &error);
  if (!daemon->channel)
    {
      host_trouble (daemon, INF_JOB_EVENT_LAUNCH_FAILED, inf_job_event_code_for (error),
                    error->message);
      inf_agent_call_return (daemon->call, 255, error->message);
      daemon_free (daemon);
      return;
    }
  /* also of a program so short that it has ended by now */
  if (!daemon->agent_is_gone && daemon->round == inf_job_get_round (self->job)
      && !(inf_link_channel_is_closed (daemon->channel)
           && inf_link_channel_get_exit_status (daemon->channel) == NO_EXIT_STATUS)
      && ++self->n_daemons == inf_job_get_hosts (self->job)->len)
    report_event (self, &event);
  g_signal_connect (daemon->channel, "closed", G_CALLBACK (on_daemon_closed), daemon);
  if (inf_link_channel_is_closed (daemon->channel))
    on_daemon_closed (daemon->channel, inf_link_channel_get_exit_status (daemon->channel), daemon);
  else if (daemon->agent_is_gone)
    inf_link_channel_close (daemon->channel);
}

/* mpiexec wants its daemon on a host: the command goes there over an exec channel, with the agent's
 * own standard streams spliced to it. */
static void
on_agent (InfAgentCall *call, gpointer user_data)
{
  InfJobProgram *self = user_data;
  const InfJobHost *host = host_by_index (self, inf_agent_call_get_host_index (call));
  InfLeaseClient *client = host ? self->funcs->get_client (self->owner, &host->peer_id) : NULL;
  g_auto (InfExecHeader) header = { 0 };

  if (!client)
    {
      inf_agent_call_return (call, 255, "no such host in this job");
      return;
    }
  MpiDaemon *daemon = g_new0 (MpiDaemon, 1);
  daemon->program = hold_owner (self);
  daemon->round = inf_job_get_round (self->job);
  daemon->call = g_object_ref (call);
  daemon->host = host->peer_id;
  g_signal_connect (call, "cancelled", G_CALLBACK (on_agent_gone), daemon);

  memcpy (header.lease_id, host->lease_id, sizeof header.lease_id);
  header.command_line = g_strdup (inf_agent_call_get_command_line (call));
  g_autoptr (GBytes) bytes = inf_exec_header_encode (&header);
  InfSplice splice = {
    .in_fd = inf_agent_call_steal_fd (call, 0),
    .out_fd = inf_agent_call_steal_fd (call, 1),
    .err_fd = inf_agent_call_steal_fd (call, 2),
  };
  inf_links_open_channel_async (
      self->context->links, inf_lease_client_get_endpoint (client), INF_SERVICE_EXEC, bytes,
      &splice, self->funcs->get_cancellable (self->owner), on_daemon_opened, daemon);
}

static void
on_output (InfJobLauncher *launcher, GBytes *data, gboolean is_error, gpointer user_data)
{
  InfJobProgram *self = user_data;

  /* While this node takes its daemons away, mpiexec gives advice about firewalls and paths. */
  if (!self->log || (is_error && self->is_stopping))
    return;
  inf_job_log_add (self->log, data, is_error);
  inf_job_news_add (self->news, INF_JOB_NEWS_LOG);
}

static void
launch_failed (InfJobProgram *self, guint round, const GError *error)
{
  InfJobEvent event = {
    .type = INF_JOB_EVENT_LAUNCH_FAILED,
    .round = round,
    .code = inf_job_event_code_for (error),
    .text = error->message,
  };

  report_event (self, &event);
}

static void
on_prepared (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Answer *answer = user_data;
  InfJobProgram *self = answer->program;
  g_autoptr (GError) error = NULL;
  gboolean prepared = inf_job_launcher_prepare_finish (INF_JOB_LAUNCHER (source), result, &error);

  if (self->launcher == INF_JOB_LAUNCHER (source))
    {
      self->launcher_is_ready = prepared;
      if (prepared && self->launch_is_wanted)
        run_program (self);
      else if (!prepared)
        launch_failed (self, answer->round, error);
    }
  answer_free (answer);
}

static gboolean
can_run_alone (InfJobProgram *self)
{
  return inf_job_spec_count_ranks (inf_job_get_spec (self->job)) == 1
         && inf_job_get_hosts (self->job)->len == 1;
}

/**
 * inf_job_program_prepare:
 * @participants: (element-type InfLeaseParticipant): the launcher, then the hosts
 * @needs_mpi: whether even a single process needs mpiexec
 *
 * Makes the launcher's sandbox while the hosts make theirs.
 */
void
inf_job_program_prepare (InfJobProgram *self, GPtrArray *participants, gboolean needs_mpi)
{
  g_autofree char *name
      = g_strdup_printf ("%s-%u", inf_job_get_id_text (self->job), inf_job_get_round (self->job));
  g_autoptr (InfPeerInfo) own
      = inf_gossip_lookup (self->context->gossip, inf_keypair_get_peer_id (self->context->keypair));
  g_autoptr (GError) error = NULL;

  self->work_dir = g_build_filename (self->context->state_dir, "launch", name, NULL);
  self->launcher = inf_job_launcher_new (self->job, inf_open_mpi_find (own->open_mpi_version),
                                         self->work_dir, !needs_mpi && can_run_alone (self));
  self->launcher_is_ready = self->launch_is_wanted = FALSE;
  g_signal_connect (self->launcher, "output", G_CALLBACK (on_output), self);
  inf_job_launcher_prepare_async (self->launcher, on_agent, self,
                                  self->funcs->get_cancellable (self->owner), on_prepared,
                                  answer_new (self, inf_job_get_round (self->job), NULL));
  self->seat = inf_job_net_join (self->context->net, inf_job_get_id (self->job),
                                 INF_SANDBOX_LAUNCHER_INDEX, participants,
                                 inf_job_launcher_get_sandbox (self->launcher), &error);
  if (error)
    g_warning ("job %s: %s", inf_job_get_name (self->job), error->message);
}

/* Ranks fill one host after the other. Where slots are left free they may not, and processes that
 * were spawned have numbers of their own: then a host is named only if mpiexec has named it. */
static const char *
find_failed_host (InfJob *job, const InfEpilogue *epilogue)
{
  GPtrArray *hosts = inf_job_get_hosts (job);
  const char *name = NULL;
  guint n_slots = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      g_autofree char *address = inf_sandbox_address_text (host->index);

      n_slots += host->slots;
      if (hosts->len == 1 || g_strcmp0 (epilogue->node, address) == 0
          || g_strcmp0 (epilogue->node, host->name) == 0)
        return host->name;
      if (!name && epilogue->has_rank && epilogue->rank < n_slots)
        name = host->name;
    }
  return n_slots == inf_job_spec_count_ranks (inf_job_get_spec (job)) ? name : NULL;
}

static void
tell_exit (InfJobProgram *self, guint round, int wait_status)
{
  const InfEpilogue *epilogue
      = self->log ? inf_job_log_get_epilogue (self->log) : &(InfEpilogue){ 0 };
  g_autofree char *text = inf_epilogue_explain (epilogue, WEXITSTATUS (wait_status),
                                                find_failed_host (self->job, epilogue));
  InfJobEvent event = {
    .type = INF_JOB_EVENT_PROGRAM_EXITED,
    .round = round,
    .status = wait_status,
    .text = text,
    .flag = epilogue->is_aborted,
  };

  inf_job_news_flush_lines (self->news);
  report_event (self, &event);
}

/* The order to stop a program, while it is carried out: the launcher, the program and each host
 * answer in whatever order, and some of them after the round is long over. Each keeps it. */
struct _Stop
{
  InfJobProgram *program;
  guint round;
  guint pending;
  int wait_status;
};

static void
stop_clear (gpointer data)
{
  Stop *stop = data;

  g_object_unref (stop->program->owner);
}

static Stop *
stop_new (InfJobProgram *self)
{
  Stop *stop = g_rc_box_new0 (Stop);

  stop->program = hold_owner (self);
  stop->round = inf_job_get_round (self->job);
  stop->wait_status = SIGTERM;
  return stop;
}

static void
stop_unref (Stop *stop)
{
  g_rc_box_release_full (stop, stop_clear);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Stop, stop_unref)

static Stop *
stop_wait_for_one_more (Stop *stop)
{
  stop->pending++;
  return g_rc_box_acquire (stop);
}

static void
stop_answered (Stop *stop)
{
  g_autoptr (Stop) keep = g_rc_box_acquire (stop);

  if (--stop->pending > 0 || stop->program->stop != stop)
    return;
  g_clear_pointer (&stop->program->stop, stop_unref);
  tell_exit (stop->program, stop->round, stop->wait_status);
}

static void
on_program_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Answer *answer = user_data;
  InfJobProgram *self = answer->program;
  g_autoptr (GError) error = NULL;
  int wait_status = SIGKILL;
  gboolean ran
      = inf_job_launcher_run_finish (INF_JOB_LAUNCHER (source), result, &wait_status, &error);

  if (self->launcher == INF_JOB_LAUNCHER (source))
    {
      self->is_running = FALSE;
      if (self->log)
        {
          inf_job_log_end_output (self->log);
          self->has_lost_daemon |= inf_job_log_get_epilogue (self->log)->has_lost_daemon;
        }
      /* That is what mpiexec 5.0 says when it has lost a host. */
      if (ran && wait_status == 0 && self->has_lost_daemon)
        wait_status = 1 << 8;
      if (self->stop)
        {
          self->stop->wait_status = wait_status;
          stop_answered (self->stop);
        }
      else if (ran)
        tell_exit (self, answer->round, wait_status);
      else
        launch_failed (self, answer->round, error);
    }
  answer_free (answer);
}

/* Standard input bypasses mpiexec, which reads ahead without limit and fails when the program ends
 * meanwhile. It does not survive a restart of this node.
 *
 * @ret_fd: (out): for the launcher; left alone where it has nothing to read */
static gboolean
open_stdin (InfJobProgram *self, int *ret_fd, GError **error)
{
  gboolean has_mpiexec = inf_job_launcher_get_sandbox (self->launcher) != NULL;

  if (!self->in && !inf_job_get_spec (self->job)->needs_stdin)
    return TRUE;
  if (!self->in)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED,
                           "its standard input was lost when this node was restarted");
      return FALSE;
    }
  if (has_mpiexec && !self->seat)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED,
                           "cannot send standard input: the job network is not available");
      return FALSE;
    }
  int fd = inf_job_stdin_open (self->in, error);
  if (fd >= 0 && has_mpiexec)
    {
      inf_job_seat_offer_stdin (self->seat, fd);
      inf_job_launcher_send_stdin_by_network (self->launcher);
    }
  else
    *ret_fd = fd;
  return fd >= 0;
}

static void
run_program (InfJobProgram *self)
{
  g_autoptr (GError) error = NULL;
  int stdin_fd = -1;

  self->launch_is_wanted = FALSE;
  if (!open_stdin (self, &stdin_fd, &error))
    {
      launch_failed (self, inf_job_get_round (self->job), error);
      return;
    }
  if (self->log)
    inf_epilogue_clear (inf_job_log_get_epilogue (self->log));
  self->is_running = TRUE;
  inf_job_launcher_run_async (self->launcher, stdin_fd, NULL, on_program_ended,
                              answer_new (self, inf_job_get_round (self->job), NULL));
}

/**
 * inf_job_program_launch:
 *
 * Starts the program as soon as the launcher is ready.
 */
void
inf_job_program_launch (InfJobProgram *self)
{
  if (self->launcher_is_ready)
    run_program (self);
  else
    self->launch_is_wanted = TRUE;
}

static void
on_terminated (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Answer *answer = user_data;
  InfJobProgram *self = answer->program;
  g_autoptr (GError) error = NULL;

  /* where it can't be asked there is nothing to wait for */
  if (!inf_lease_client_terminate_finish (INF_LEASE_CLIENT (source), result, &error))
    g_debug ("%s", error->message);
  if (answer->round == inf_job_get_round (self->job) && --self->n_terminating == 0)
    report_event (self, &(InfJobEvent){ .type = INF_JOB_EVENT_TERMINATED,
                                        .round = answer->round,
                                        .host = &answer->host });
  answer_free (answer);
}

/**
 * inf_job_program_terminate:
 *
 * Asks the program to end by itself on the hosts of @action.
 */
void
inf_job_program_terminate (InfJobProgram *self, const InfJobAction *action)
{
  self->n_terminating = action->hosts->len;
  for (guint i = 0; i < action->hosts->len; i++)
    {
      const InfJobHost *host = action->hosts->pdata[i];
      inf_lease_client_terminate_async (self->funcs->get_client (self->owner, &host->peer_id),
                                        self->funcs->get_cancellable (self->owner), on_terminated,
                                        answer_new (self, action->round, &host->peer_id));
    }
}

static void
on_host_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Stop) stop = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_lease_client_stop_finish (INF_LEASE_CLIENT (source), result, &error))
    g_debug ("%s", error->message);
  stop_answered (stop);
}

static void
on_launcher_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Stop) stop = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_job_launcher_stop_finish (INF_JOB_LAUNCHER (source), result, &error))
    g_warning ("the launcher can't be stopped: %s", error->message);
  stop_answered (stop);
}

/* After a restart of this node there is no launcher to be stopped. */
static void
tell_nothing_runs (gpointer user_data)
{
  g_autoptr (Stop) stop = user_data;

  stop_answered (stop);
}

/**
 * inf_job_program_stop:
 *
 * Ends everything at once, here and on every host; the core hears of it when all have answered, or
 * its own deadline passes.
 */
void
inf_job_program_stop (InfJobProgram *self)
{
  GPtrArray *hosts = inf_job_get_hosts (self->job);

  if (self->stop)
    return; /* it is being done, and will be answered */
  Stop *stop = self->stop = stop_new (self);
  self->is_stopping = TRUE;
  self->launch_is_wanted = FALSE;
  stop->pending = self->is_running ? 1 : 0;
  if (self->launcher)
    inf_job_launcher_stop_async (self->launcher, on_launcher_stopped,
                                 stop_wait_for_one_more (stop));
  else
    g_idle_add_once (tell_nothing_runs, stop_wait_for_one_more (stop));
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      if (host->is_lost || host->lease != INF_JOB_LEASE_HELD)
        continue;
      InfLeaseClient *client = self->funcs->need_client (self->owner, host);
      if (client && inf_lease_client_get_lease (client))
        inf_lease_client_stop_async (client, "the job was stopped", on_host_stopped,
                                     stop_wait_for_one_more (stop));
    }
}

static void
on_dropped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree char *work_dir = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_job_launcher_stop_finish (INF_JOB_LAUNCHER (source), result, &error)
      || !inf_tree_remove (work_dir, &error))
    g_warning ("the launcher left something behind: %s", error->message);
}

/**
 * inf_job_program_drop_launcher:
 *
 * The attempt is over: its launcher, sandbox and files go.
 */
void
inf_job_program_drop_launcher (InfJobProgram *self)
{
  g_clear_pointer (&self->seat, inf_job_seat_leave);
  if (!self->launcher)
    return;
  g_signal_handlers_disconnect_by_data (self->launcher, self);
  inf_job_launcher_stop_async (self->launcher, on_dropped, g_steal_pointer (&self->work_dir));
  g_clear_object (&self->launcher);
}

/**
 * inf_job_program_reset:
 *
 * Makes way for a new round. Late answers to an order to stop are ignored.
 */
void
inf_job_program_reset (InfJobProgram *self)
{
  g_clear_pointer (&self->stop, stop_unref);
  inf_job_program_drop_launcher (self);
  self->is_stopping = self->is_running = self->has_lost_daemon = FALSE;
  self->n_daemons = self->n_terminating = 0;
}
