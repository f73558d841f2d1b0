#include "daemon/api/views/inf-views.h"

static char **
list_hosts (InfHostLease *lease)
{
  g_autoptr (GPtrArray) hosts = inf_host_lease_list_hosts (lease);
  char **ids = g_new0 (char *, hosts->len + 1);

  for (guint i = 0; i < hosts->len; i++)
    ids[i] = inf_peer_id_to_text (hosts->pdata[i]);
  return ids;
}

static gboolean
is_away (InfNode *node, const InfPeerId *peer_id)
{
  InfGossip *gossip = inf_node_get_gossip (node);
  g_autoptr (InfPeerInfo) info = gossip ? inf_gossip_lookup (gossip, peer_id) : NULL;

  return !info || (info->state != INF_PEER_ALIVE && info->state != INF_PEER_SUSPECT);
}

static GVariant *
encode_view (InfLeaseView view)
{
  g_autofree char *end_reason = inf_cause_explain (view.end_cause, INF_CAUSE_STYLE_MESSAGE);

  view.end_reason = end_reason;
  return inf_record_to_variant (&inf_lease_view_type, &view);
}

/* The result borrows from its arguments. */
static InfLeaseView
make_past_view (const InfPastLease *lease, const char *title)
{
  return (InfLeaseView){
    .id = lease->id,
    .job = lease->job,
    .job_name = lease->job_name,
    .submitter = lease->submitter,
    .submitter_name = lease->submitter_name,
    .program = lease->program,
    .title = title,
    .progress = -1.0,
    .slots = lease->slots,
    .state = INF_HOST_LEASE_CLOSED,
    .since_unix = lease->since_unix_us,
    .ended_unix = lease->ended_unix_us,
    .end_cause = lease->end_cause,
    .price = lease->price_ucredits,
    .earned = lease->earned_ucredits,
    .cpu_milli = -1,
    .memory_used_bytes = -1,
    .network_bytes_s = -1,
  };
}

static void
add_lease (InfNode *node, InfLeaseView *view, InfHostLease *lease)
{
  InfLeaseUsage usage = inf_usage_monitor_measure_lease (inf_node_get_resources (node), lease);

  if (usage.cpu_milli >= 0)
    view->cpu_milli = MAX (view->cpu_milli, 0) + usage.cpu_milli;
  if (usage.memory_bytes >= 0)
    view->memory_used_bytes = MAX (view->memory_used_bytes, 0) + usage.memory_bytes;
  if (usage.network_bytes_s >= 0)
    view->network_bytes_s = MAX (view->network_bytes_s, 0) + usage.network_bytes_s;
  InfSuspensionReason reason = inf_host_lease_get_own_suspension (lease);
  gboolean is_frozen = inf_host_lease_get_suspension (lease).reason != INF_SUSPENSION_NONE;
  if (is_frozen || (reason != INF_SUSPENSION_NONE && inf_host_lease_can_extend (lease)))
    {
      view->suspended_slots += inf_host_lease_get_terms (lease)->slots;
      view->suspension = MAX (view->suspension, reason);
    }
  view->memory_bytes += inf_host_lease_get_terms (lease)->memory_bytes;
  view->disk_bytes += inf_host_lease_get_disk_bytes (lease);
  view->kept_until_unix = view->kept_until_unix ?: inf_host_lease_get_kept_until_unix_us (lease);
}

GVariant *
inf_view_describe_lease (InfNode *node, InfHostedJob *job)
{
  inf_hosted_job_refresh (job);
  InfHostLease *first = job->leases->len > 0 ? job->leases->pdata[0] : NULL;
  g_autofree char *title
      = inf_builtin_catalog_dup_title (inf_node_get_builtins (node), job->summary->program);
  g_auto (GStrv) hosts = first ? list_hosts (first) : NULL;
  InfLeaseView view = make_past_view (job->summary, title);

  view.is_current = TRUE;
  view.is_array = job->is_array;
  view.is_submitter_away = is_away (node, &job->submitter);
  view.progress = job->progress;
  view.progress_text = job->progress_text;
  view.hosts = hosts;
  view.state = job->state;
  for (guint i = 0; i < job->leases->len; i++)
    add_lease (node, &view, job->leases->pdata[i]);
  if (!job->is_array)
    view.time_limit_us = (guint64)inf_lease_get_time_limit_us (inf_host_lease_get_lease (first));
  else if (job->size.slots > 0)
    {
      view.slots = job->size.slots;
      view.memory_bytes = job->size.memory_bytes;
      view.price = job->size.price_ucredits;
      view.cpu_milli = MAX (view.cpu_milli, 0);
      view.memory_used_bytes = MAX (view.memory_used_bytes, 0);
      view.ended_unix = 0;
      view.kept_until_unix = 0;
      view.end_cause = NULL;
    }
  return encode_view (view);
}

GVariant *
inf_view_list_leases (InfNode *node)
{
  GPtrArray *jobs = inf_usage_monitor_get_jobs (inf_node_get_resources (node))->all;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < jobs->len; i++)
    g_variant_builder_add_value (&builder, inf_view_describe_lease (node, jobs->pdata[i]));
  return g_variant_builder_end (&builder);
}

static GVariant *
describe_past_lease (InfNode *node, const InfPastLease *lease)
{
  g_autofree char *title
      = inf_builtin_catalog_dup_title (inf_node_get_builtins (node), lease->program);
  return encode_view (make_past_view (lease, title));
}

GVariant *
inf_view_list_past_leases (InfNode *node, guint offset, guint limit, GError **error)
{
  g_autoptr (GPtrArray) leases = inf_history_list_leases (
      inf_usage_monitor_get_history (inf_node_get_resources (node)), offset, limit, error);
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (!leases)
    return NULL;
  for (guint i = 0; i < leases->len; i++)
    g_variant_builder_add_value (&builder, describe_past_lease (node, leases->pdata[i]));
  return g_variant_builder_end (&builder);
}
