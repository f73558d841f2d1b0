#include "daemon/api/http/inf-web-private.h"

#include "common/inf-version.h"
#include "daemon/api/views/inf-views.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define CREDIT 1e6

/* Writes the Prometheus text format 0.0.4. Values are in base units, and counter names end in
 * _total. */

static void
add_metric (GString *out, const char *name, const char *type, const char *help, double value)
{
  char text[G_ASCII_DTOSTR_BUF_SIZE];

  g_string_append_printf (out, "# HELP %s %s\n# TYPE %s %s\n%s %s\n", name, help, name, type, name,
                          g_ascii_dtostr (text, sizeof text, value));
}

/* Returns a copy of @text that is escaped for use as a label value. */
static char *
escape (const char *text)
{
  g_autoptr (GString) escaped = g_string_new (text);

  g_string_replace (escaped, "\\", "\\\\", 0);
  g_string_replace (escaped, "\"", "\\\"", 0);
  g_string_replace (escaped, "\n", "\\n", 0);
  return g_string_free (g_steal_pointer (&escaped), FALSE);
}

static void
add_info (GString *out, InfNode *node)
{
  InfMembership *membership = inf_node_get_account (node)->membership;
  g_autofree char *name = escape (inf_node_get_name (node));
  g_autofree char *grid = escape (membership ? inf_membership_get_grid (membership)->name : "");

  g_string_append_printf (out,
                          "# HELP infinity_node_info The name, grid and version of this node.\n"
                          "# TYPE infinity_node_info gauge\n"
                          "infinity_node_info{name=\"%s\",grid=\"%s\",version=\"%s\"} 1\n",
                          name, grid, inf_version_get ());
}

static void
add_peers (GString *out, InfNode *node)
{
  InfGossip *gossip = inf_node_get_gossip (node);
  g_autoptr (GPtrArray) peers = gossip ? inf_gossip_list (gossip) : g_ptr_array_new ();
  guint slots = 0, free_slots = 0;

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *info = peers->pdata[i];
      if (info->is_self || info->state != INF_PEER_ALIVE || !info->hosting)
        continue;
      slots += info->slots_total;
      free_slots += info->slots_free;
    }
  add_metric (out, "infinity_connected", "gauge", "Whether this node is connected to its grid.",
              gossip != NULL);
  add_metric (out, "infinity_peers_alive", "gauge", "Number of live peers.",
              inf_view_count_peers (node));
  add_metric (out, "infinity_peer_slots", "gauge", "Total slots offered by peers.", slots);
  add_metric (out, "infinity_peer_slots_free", "gauge", "Free slots offered by peers.", free_slots);
}

static void
add_jobs (GString *out, InfNode *node)
{
  InfJobQueue *jobs = inf_node_get_jobs (node);
  InfHostService *host = inf_node_get_host_service (node);
  g_autoptr (GPtrArray) leases = host ? inf_lease_table_list (host->leases) : g_ptr_array_new ();

  g_string_append (out, "# HELP infinity_jobs Jobs submitted from this node.\n"
                        "# TYPE infinity_jobs gauge\n");
  for (InfJobState state = 0; jobs && state <= INF_JOB_CANCELLED; state++)
    {
      const char *name = inf_job_state_to_text (state);
      guint n_jobs = 0;
      g_autoptr (InfJobRows) rows = inf_job_queue_select (jobs, name, 0, 0, &n_jobs, NULL);
      g_string_append_printf (out, "infinity_jobs{state=\"%s\"} %u\n", name, n_jobs);
    }
  add_metric (out, "infinity_leases", "gauge", "Number of leases on this node.", leases->len);
  add_metric (out, "infinity_slots_used", "gauge", "Slots in use on this node.",
              host ? inf_host_admission_get_slots_used (host->admission) : 0);
}

static void
add_credits (GString *out, InfNode *node)
{
  InfLedger *ledger = inf_node_get_account (node)->ledger;
  InfCreditsView totals = inf_ledger_get_totals (ledger, g_get_monotonic_time ());

  if (!ledger)
    return;
  add_metric (out, "infinity_credits", "gauge", "The balance, including reserved credits.",
              (double)totals.balance / CREDIT);
  add_metric (out, "infinity_credits_rate", "gauge", "The change of the balance per second.",
              (double)totals.rate / CREDIT);
  add_metric (out, "infinity_credits_escrowed", "gauge", "Credits reserved for jobs.",
              (double)totals.escrowed / CREDIT);
  add_metric (out, "infinity_credits_earned_total", "counter", "Credits earned.",
              (double)inf_ledger_get_earned (ledger) / CREDIT);
  add_metric (out, "infinity_credits_paid_total", "counter", "Credits paid.",
              (double)inf_ledger_get_paid (ledger) / CREDIT);
}

static void
add_files (GString *out, InfNode *node)
{
  InfOwnerFiles *files = inf_node_get_storage (node)->owner_files;

  add_metric (out, "infinity_files", "gauge", "Files that this node shares.",
              inf_owner_files_count (files));
  add_metric (out, "infinity_files_bytes", "gauge", "Total size of the shared files in bytes.",
              (double)inf_owner_files_get_size_bytes (files));
}

static void
add_dht (GString *out, InfNode *node)
{
  const InfDhtStats stats = inf_view_get_dht_stats (node);

  add_metric (out, "infinity_dht_keys", "gauge", "DHT keys stored on this node.", stats.n_keys);
  add_metric (out, "infinity_dht_under_replicated_keys", "gauge",
              "DHT keys on this node that have too few copies online.",
              stats.n_under_replicated_keys);
}

static double
read_resident_bytes (void)
{
  g_autofree char *text = NULL;
  unsigned long size, resident = 0;

  if (g_file_get_contents ("/proc/self/statm", &text, NULL, NULL))
    sscanf (text, "%lu %lu", &size, &resident);
  return (double)resident * (double)sysconf (_SC_PAGESIZE);
}

static void
add_process (GString *out)
{
  struct rusage usage;

  getrusage (RUSAGE_SELF, &usage);
  add_metric (out, "process_cpu_seconds_total", "counter", "CPU time used by infinityd in seconds.",
              (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec)
                  + (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / G_USEC_PER_SEC);
  add_metric (out, "process_resident_memory_bytes", "gauge",
              "Resident memory of infinityd in bytes.", read_resident_bytes ());
}

/**
 * inf_web_metrics_to_text:
 *
 * Returns: (transfer full): the body of /metrics
 */
char *
inf_web_metrics_to_text (InfNode *node)
{
  GString *out = g_string_new (NULL);

  add_info (out, node);
  add_peers (out, node);
  add_jobs (out, node);
  add_credits (out, node);
  add_files (out, node);
  add_dht (out, node);
  add_process (out);
  return g_string_free (out, FALSE);
}
