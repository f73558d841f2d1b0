#include "daemon/views/inf-views.h"

#include "common/inf-base32.h"

char *
inf_view_get_lease_id (InfHostLease *lease)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (inf_host_lease_get_lease (lease));

  return inf_base32_encode (terms->lease_id, sizeof terms->lease_id);
}

static GVariant *
describe_hosts (InfHostLease *lease)
{
  g_autoptr (GPtrArray) hosts = inf_host_lease_list_hosts (lease);
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE_STRING_ARRAY);
  for (guint i = 0; i < hosts->len; i++)
    g_variant_builder_add_value (&builder,
                                 g_variant_new_take_string (inf_peer_id_to_text (hosts->pdata[i])));
  return g_variant_builder_end (&builder);
}

GVariant *
inf_view_describe_lease (InfNode *node, InfHostLease *lease)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (inf_host_lease_get_lease (lease));
  g_autofree char *id = inf_view_get_lease_id (lease);
  g_autofree char *job = inf_base32_encode (terms->job_id, sizeof terms->job_id);
  g_autofree char *title
      = inf_task_catalog_dup_title (inf_node_get_tasks (node), inf_host_lease_get_program (lease));
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  gint64 cpu_milli, memory_bytes;
  InfPeerId submitter;

  inf_peer_id_of_key (&terms->submitter, &submitter);
  g_autofree char *submitter_id = inf_peer_id_to_text (&submitter);
  inf_usage_monitor_measure_lease (inf_node_get_resources (node), lease, &cpu_milli, &memory_bytes);
  g_variant_dict_insert (&dict, "id", "s", id);
  g_variant_dict_insert (&dict, "job", "s", job);
  g_variant_dict_insert (&dict, "submitter", "s", submitter_id);
  g_variant_dict_insert (&dict, "submitter-name", "s", inf_host_lease_get_submitter_name (lease));
  g_variant_dict_insert (&dict, "program", "s", inf_host_lease_get_program (lease));
  g_variant_dict_insert (&dict, "title", "s", title);
  g_variant_dict_insert (&dict, "progress", "d", inf_host_lease_get_progress (lease));
  g_variant_dict_insert (&dict, "progress-text", "s", inf_host_lease_get_progress_text (lease));
  g_variant_dict_insert_value (&dict, "hosts", describe_hosts (lease));
  g_variant_dict_insert (&dict, "slots", "u", terms->slots);
  g_variant_dict_insert (&dict, "state", "s",
                         inf_host_lease_state_to_text (inf_host_lease_get_state (lease)));
  g_variant_dict_insert (&dict, "since-unix", "x", inf_host_lease_get_since_unix_us (lease));
  g_variant_dict_insert (&dict, "ended-unix", "x", inf_host_lease_get_ended_unix_us (lease));
  g_variant_dict_insert (&dict, "end-reason", "s", inf_host_lease_get_end_reason (lease));
  g_variant_dict_insert (&dict, "price", "t", terms->price_ucredits);
  g_variant_dict_insert (&dict, "earned", "t", inf_host_lease_get_earned_ucredits (lease));
  g_variant_dict_insert (&dict, "cpu-milli", "x", cpu_milli);
  g_variant_dict_insert (&dict, "memory-used", "x", memory_bytes);
  g_variant_dict_insert (&dict, "memory-bytes", "t", terms->memory_bytes);
  return g_variant_dict_end (&dict);
}

GVariant *
inf_view_list_leases (InfNode *node)
{
  InfHostService *host = inf_node_get_host_service (node);
  g_autoptr (GPtrArray) leases
      = host ? inf_host_service_list (host) : g_ptr_array_new_with_free_func (g_object_unref);
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < leases->len; i++)
    g_variant_builder_add_value (&builder, inf_view_describe_lease (node, leases->pdata[i]));
  return g_variant_builder_end (&builder);
}
