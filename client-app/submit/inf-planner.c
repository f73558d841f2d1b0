#include "client-app/submit/inf-planner.h"
#include "common/inf-hint.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-peer-view.h"

#include <glib/gi18n.h>

#define DEFAULT_NODES 3
#define EDIT_INTERVAL_MS 200
#define GRID_INTERVAL_MS 1000

/**
 * InfPlanner:
 *
 * Keeps the plan of a job current in an #InfPlanSummary. One query lists the peers if the grid has
 * changed, and then plans the job. If the request leaves the number of nodes open, the planner uses
 * as many as are suitable, up to DEFAULT_NODES unless the task defaults to all.
 *
 * Emits "hosts-changed" with the peers that accept jobs (an array of #InfPeerView).
 */
struct _InfPlanner
{
  GObject parent_instance;

  InfClientModel *model;
  InfPlanSummary *summary;
  InfDBusNode1 *node; /* the proxy whose signals are connected, or NULL */
  gboolean is_active;

  GPtrArray *hosts; /* the peers that accept jobs; NULL if they must be listed again */
  InfJobSpec *request;
  InfJobSpec *spec; /* the request with its number of nodes, as shown in the summary */

  guint timeout_id;
  gint64 started_us;
  GCancellable *query;  /* NULL between queries */
  gboolean is_outdated; /* the grid changed during the query */
  InfJobSpec *trial;    /* the specification being planned */
};

G_DEFINE_FINAL_TYPE (InfPlanner, inf_planner, G_TYPE_OBJECT)

static void schedule_query (InfPlanner *self, guint interval_ms);
static void try_spec (InfPlanner *self, InfJobSpec *spec);

/* Takes @spec, which may be %NULL. */
static void
take_spec (InfJobSpec **member, InfJobSpec *spec)
{
  inf_record_unref (*member);
  *member = spec;
}

static InfJobSpec *
with_nodes (const InfJobSpec *spec, guint n_nodes)
{
  InfJobSpec *copy = inf_record_copy (&inf_job_spec_type, spec);

  copy->nodes = MIN (n_nodes, INF_JOB_SPEC_MAX_NODES);
  copy->has_nodes = TRUE;
  return copy;
}

static gboolean
chooses_nodes (InfPlanner *self)
{
  return self->request->nodes == 0 && self->request->ranks == 0;
}

static InfJobSpec *
create_first_trial (InfPlanner *self)
{
  guint n_nodes = self->hosts ? CLAMP (self->hosts->len, 1, DEFAULT_NODES) : 1;

  if (self->request->hosts[0])
    n_nodes = g_strv_length (self->request->hosts);
  return chooses_nodes (self) ? with_nodes (self->request, n_nodes)
                              : inf_record_ref (self->request);
}

static void
cancel_query (InfPlanner *self)
{
  g_clear_handle_id (&self->timeout_id, g_source_remove);
  g_cancellable_cancel (self->query);
  g_clear_object (&self->query);
  if (self->is_outdated)
    g_clear_pointer (&self->hosts, g_ptr_array_unref);
  self->is_outdated = FALSE;
}

static void
finish_query (InfPlanner *self)
{
  gboolean is_outdated = self->is_outdated;

  cancel_query (self);
  if (is_outdated)
    schedule_query (self, GRID_INTERVAL_MS);
}

static void
fail_query (InfPlanner *self, GError *error)
{
  inf_hint_remove_from_error (error);
  if (self->request)
    inf_plan_summary_set_message (self->summary, _ ("The job cannot run"), error->message, "");
  finish_query (self);
}

static void
on_planned (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfPlanner *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = NULL;
  g_autoptr (InfPlanView) plan = NULL;

  if (inf_dbus_jobs1_call_plan_finish (INF_DBUS_JOBS1 (source), &reply, result, &error))
    plan = inf_record_from_variant (&inf_plan_view_type, reply, &error);
  if (!plan)
    {
      if (!g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
        fail_query (self, error);
      return;
    }
  guint n_found = plan->cause ? plan->cause->found : 0;

  if (chooses_nodes (self) && !self->request->hosts[0] && n_found > 0
      && n_found < self->trial->nodes)
    {
      try_spec (self, with_nodes (self->trial, n_found));
      return;
    }
  take_spec (&self->spec, inf_record_ref (self->trial));
  finish_query (self);
  inf_plan_summary_set_plan (self->summary, plan, self->spec);
}

/* Takes @spec. */
static void
try_spec (InfPlanner *self, InfJobSpec *spec)
{
  take_spec (&self->trial, spec);
  inf_dbus_jobs1_call_plan (inf_service_get_jobs (inf_client_model_get_service (self->model)),
                            inf_job_spec_to_dictionary (spec), self->query, on_planned, self);
}

static void
plan_request (InfPlanner *self)
{
  if (self->request && inf_client_model_can_submit (self->model))
    {
      try_spec (self, create_first_trial (self));
      return;
    }
  if (self->request)
    inf_plan_summary_set_message (self->summary, _ ("This node is not connected to the grid"),
                                  _ ("Connect to run jobs."), _ ("Connect"));
  finish_query (self);
}

static void
set_peers (InfPlanner *self, GVariant *peers)
{
  g_autoptr (GPtrArray) all = inf_reply_decode_list (&inf_peer_view_type, peers);
  gboolean is_connected = inf_client_model_can_submit (self->model);
  guint n_hosts = 0, n_slots = 0;

  g_clear_pointer (&self->hosts, g_ptr_array_unref);
  self->hosts = inf_record_list_new ();
  self->summary->has_gpus = FALSE;
  for (guint i = 0; is_connected && all && i < all->len; i++)
    {
      InfPeerView *peer = all->pdata[i];

      self->summary->has_gpus |= peer->gpus_total > 0;
      if (!peer->is_hosting
          || (peer->state != INF_PEER_STATUS_ALIVE && peer->state != INF_PEER_STATUS_SELF))
        continue;
      g_ptr_array_add (self->hosts, inf_record_ref (peer));
      n_hosts += peer->slots_free > 0;
      n_slots += peer->slots_free;
    }
  /* Translators: number of nodes, number of their free processor cores */
  g_autofree char *available = g_strdup_printf (
      ngettext ("%u available · %u core", "%u available · %u cores", n_slots), n_hosts, n_slots);
  self->summary->is_alone = all && all->len <= 1;
  InfPlanText text = self->summary->text;
  text.available = n_hosts == 0 ? _ ("None available") : available;
  inf_item_set_record (self->summary, &text);
  g_signal_emit_by_name (self, "hosts-changed", self->hosts);
}

static void
on_peers_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfPlanner *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) peers = NULL;

  if (inf_dbus_node1_call_list_peers_finish (INF_DBUS_NODE1 (source), &peers, result, &error))
    {
      set_peers (self, peers);
      plan_request (self);
    }
  else if (!g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    fail_query (self, error);
}

static gboolean
start_query (gpointer user_data)
{
  InfPlanner *self = user_data;

  self->timeout_id = 0;
  self->started_us = g_get_monotonic_time ();
  self->query = g_cancellable_new ();
  if (self->hosts)
    plan_request (self);
  else
    inf_dbus_node1_call_list_peers (self->node, self->query, on_peers_listed, self);
  return G_SOURCE_REMOVE;
}

/* Starts a query as soon as the last one is @interval_ms old. */
static void
schedule_query (InfPlanner *self, guint interval_ms)
{
  gint64 wait_ms = interval_ms - (g_get_monotonic_time () - self->started_us) / 1000;

  if (self->node && !self->timeout_id)
    self->timeout_id = g_timeout_add (MAX (wait_ms, 0), start_query, self);
}

static void
on_grid_changed (InfPlanner *self)
{
  if (self->query)
    {
      self->is_outdated = TRUE;
      return;
    }
  g_clear_pointer (&self->hosts, g_ptr_array_unref);
  schedule_query (self, GRID_INTERVAL_MS);
}

/* Most updates are only about round-trip times and the load. */
static void
on_peer_changed (InfPlanner *self, const char *id, GVariant *changes)
{
  static const char *const keys[]
      = { "name",      "state", "hosting",      "slots-free", "gpus-total",
          "gpus-free", "price", "memory-bytes", "offers",     NULL };
  GVariantIter iter;
  const char *key;

  g_variant_iter_init (&iter, changes);
  while (g_variant_iter_next (&iter, "{&sv}", &key, NULL))
    if (g_strv_contains (keys, key))
      on_grid_changed (self);
}

/* Follows the grid only while the planner is active and infinityd is running. */
static void
follow_node (InfPlanner *self)
{
  InfService *service = inf_client_model_get_service (self->model);
  InfDBusNode1 *node = self->is_active && inf_client_model_is_up (self->model)
                           ? inf_service_get_node (service)
                           : NULL;

  if (node == self->node)
    {
      on_grid_changed (self);
      return;
    }
  if (self->node)
    {
      g_signal_handlers_disconnect_by_data (self->node, self);
      inf_service_release_peers (service);
    }
  cancel_query (self);
  g_clear_pointer (&self->hosts, g_ptr_array_unref);
  g_set_object (&self->node, node);
  if (!node)
    return;
  inf_service_hold_peers (service);
  g_signal_connect_swapped (node, "peer-joined", G_CALLBACK (on_grid_changed), self);
  g_signal_connect_swapped (node, "peer-gone", G_CALLBACK (on_grid_changed), self);
  g_signal_connect_swapped (node, "peer-changed", G_CALLBACK (on_peer_changed), self);
  schedule_query (self, 0);
}

static void
inf_planner_finalize (GObject *object)
{
  InfPlanner *self = INF_PLANNER (object);

  inf_planner_set_active (self, FALSE);
  g_signal_handlers_disconnect_by_data (self->model, self);
  take_spec (&self->request, NULL);
  take_spec (&self->spec, NULL);
  take_spec (&self->trial, NULL);
  g_object_unref (self->summary);
  g_object_unref (self->model);
  G_OBJECT_CLASS (inf_planner_parent_class)->finalize (object);
}

static void
inf_planner_class_init (InfPlannerClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_planner_finalize;
  g_signal_new ("hosts-changed", INF_TYPE_PLANNER, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_PTR_ARRAY);
}

static void
inf_planner_init (InfPlanner *self)
{
}

InfPlanner *
inf_planner_new (InfClientModel *model, InfPlanSummary *summary)
{
  InfPlanner *self = g_object_new (INF_TYPE_PLANNER, NULL);

  self->model = g_object_ref (model);
  self->summary = g_object_ref (summary);
  g_signal_connect_swapped (model, "changed", G_CALLBACK (follow_node), self);
  return self;
}

/* An inactive planner makes no calls and has no timer. */
void
inf_planner_set_active (InfPlanner *self, gboolean is_active)
{
  if (self->is_active == is_active)
    return;
  self->is_active = is_active;
  follow_node (self);
}

/* @request is from inf_job_draft_get_spec(), or %NULL. The summary is outdated until the
 * request is planned. */
void
inf_planner_set_request (InfPlanner *self, InfJobSpec *request)
{
  cancel_query (self);
  take_spec (&self->request, request ? inf_record_ref (request) : NULL);
  take_spec (&self->spec, request ? create_first_trial (self) : NULL);
  InfPlanText text = self->summary->text;
  if (request)
    text.is_outdated = TRUE;
  else
    text.can_run = FALSE;
  inf_item_set_record (self->summary, &text);
  schedule_query (self, request ? EDIT_INTERVAL_MS : 0);
}

/* Returns (transfer none) the specification to submit or save, or %NULL without a request. */
InfJobSpec *
inf_planner_get_spec (InfPlanner *self)
{
  return self->spec;
}
