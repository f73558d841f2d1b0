#include "cli/inf-remote-call.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-hosted-text.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "common/record/inf-record-json.h"

char *inf_remote_target;

const GOptionEntry inf_remote_options[] = {
  { "on", 0, 0, G_OPTION_ARG_STRING, &inf_remote_target,
    "Run on one or all managed nodes, as an administrator (default: this node)", "NAME|all" },
  G_OPTION_ENTRY_NULL,
};

static GPtrArray *
call_nodes (const InfRemoteRequest *request, GError **error)
{
  InfDBusHost1 *host = inf_client_get_host (inf_daemon_connection_open (error), error);
  g_autoptr (GVariant) replies = NULL;

  if (!host
      || !inf_dbus_host1_call_call_nodes_sync (
          host, inf_remote_target ?: INF_REMOTE_ALL,
          inf_record_to_variant (&inf_remote_request_type, request), &replies, NULL, error))
    return NULL;
  GPtrArray *list = inf_record_list_from_variant (&inf_remote_reply_type, replies, error);
  gboolean needs_status
      = request->action != INF_REMOTE_JOBS && request->action != INF_REMOTE_LEASES;
  for (guint i = 0; list && needs_status && i < list->len; i++)
    {
      InfRemoteReply *reply = list->pdata[i];

      if (reply->outcome != INF_REMOTE_DONE || reply->status.has_account)
        continue;
      reply->outcome = INF_REMOTE_FAILED;
      inf_set_string (&reply->error, g_strdup ("invalid reply: the status is missing"));
    }
  return list;
}

static const char *
get_problem (const InfRemoteReply *reply)
{
  return reply->outcome == INF_REMOTE_NO_RESPONSE ? "off or not responding" : reply->error;
}

/* Prints each problem once, with the names of its nodes. Returns the exit status. */
static int
report_problems (GPtrArray *replies)
{
  g_autoptr (GHashTable) seen = g_hash_table_new (g_str_hash, g_str_equal);
  guint counts[INF_REMOTE_NO_RESPONSE + 1] = { 0 };

  inf_terminal_flush ();
  for (guint i = 0; i < replies->len; i++)
    {
      const InfRemoteReply *reply = replies->pdata[i];

      counts[reply->outcome]++;
      if (reply->outcome == INF_REMOTE_DONE
          || !g_hash_table_add (seen, (char *)get_problem (reply)))
        continue;
      g_autoptr (GString) names = g_string_new (reply->node);
      for (guint j = i + 1; j < replies->len; j++)
        {
          const InfRemoteReply *other = replies->pdata[j];

          if (other->outcome != INF_REMOTE_DONE
              && g_str_equal (get_problem (other), get_problem (reply)))
            g_string_append_printf (names, ", %s", other->node);
        }
      inf_terminal_message (
          "%s %s: %s", reply->outcome == INF_REMOTE_SKIPPED ? "Skipped" : "infinity:", names->str,
          get_problem (reply));
    }
  if (counts[INF_REMOTE_FAILED] > 0 || counts[INF_REMOTE_SKIPPED] == replies->len)
    return INF_EXIT_FAILURE;
  return counts[INF_REMOTE_NO_RESPONSE] > 0 ? INF_EXIT_UNREACHABLE : INF_EXIT_SUCCESS;
}

/* An administrator's own node is usually not managed, and does not need to be. */
static void
advise_on_own_node (GPtrArray *replies)
{
  InfDBusNode1 *node = inf_client_get_node (inf_daemon_connection_open (NULL), NULL);

  for (guint i = 0; node && i < replies->len; i++)
    {
      const InfRemoteReply *reply = replies->pdata[i];

      if (reply->outcome == INF_REMOTE_SKIPPED
          && g_strcmp0 (reply->node, inf_dbus_node1_get_name (node)) == 0)
        inf_terminal_message (INF_HINT_PREFIX "for this node, %s, run the command without --on",
                              reply->node);
    }
}

/* The state shows whether a change had the intended effect: a resumed host may still be off. */
static void
print_states (GPtrArray *replies)
{
  for (guint i = 0; i < replies->len; i++)
    {
      const InfRemoteReply *reply = replies->pdata[i];
      g_autofree char *state = inf_hosted_text_format_sharing (&reply->status.sharing);

      inf_terminal_message ("%s: done; state: %s", reply->node, state);
    }
}

/**
 * inf_remote_call:
 * @print: (nullable): %NULL to confirm a change
 *
 * Sends @request to the nodes of `--on`, prints the replies, and names the nodes that failed.
 *
 * Returns: the exit status
 */
int
inf_remote_call (const InfRemoteRequest *request, InfRemotePrintFunc print, GError **error)
{
  g_autoptr (GPtrArray) replies = call_nodes (request, error);
  g_autoptr (GPtrArray) done = g_ptr_array_new ();

  if (!replies)
    return INF_EXIT_FAILURE;
  for (guint i = 0; i < replies->len; i++)
    if (((InfRemoteReply *)replies->pdata[i])->outcome == INF_REMOTE_DONE)
      g_ptr_array_add (done, replies->pdata[i]);
  if (inf_list_options.is_json)
    {
      g_autofree char *json = inf_record_json_write (
          &inf_remote_reply_type, inf_record_list_to_variant (&inf_remote_reply_type, replies));
      inf_terminal_print (json);
    }
  else if (done->len > 0)
    (print ?: print_states) (done);
  int status = report_problems (replies);
  /* A node that does not have the lease is skipped too. */
  if (request->action != INF_REMOTE_STOP_LEASE)
    advise_on_own_node (replies);
  return status;
}

static char *
format_time_limit (gconstpointer record)
{
  const InfLeaseView *lease = record;

  return lease->is_array ? g_strdup ("until done")
                         : inf_quantity_format_limit (lease->time_limit_us);
}

static char *
format_state (gconstpointer record)
{
  return g_strdup (inf_lease_view_get_state_name (record));
}

/* The list of jobs omits the first column. */
static const InfColumn columns[] = {
  { "id", "ID", INF_CELL_ID },
  { "job-name", "NAME", INF_CELL_TEXT },
  { "submitter-name", "SUBMITTER", INF_CELL_TEXT },
  { "state", "STATE", INF_CELL_TEXT, .format_record = format_state },
  { "slots", "SLOTS", INF_CELL_NUMBER, .rank = 1 },
  { "since-unix", "SINCE", INF_CELL_TIME, .rank = 2 },
  { "time-limit-us", "LIMIT", INF_CELL_TEXT, .format_record = format_time_limit, .rank = 3 },
  { "node", "NODES", INF_CELL_NODES },
  { "job", "JOB", INF_CELL_ID, .is_extra = TRUE },
  { "memory-bytes", "MEMORY", INF_CELL_SIZE, .is_extra = TRUE },
  { "disk-bytes", "DISK", INF_CELL_SIZE, .is_extra = TRUE },
  { "price", "PRICE", INF_CELL_PRICE, .is_extra = TRUE },
  { "earned", "EARNED", INF_CELL_CREDITS, .is_extra = TRUE },
  { .row_type = &inf_lease_view_type },
};

/* Adds @lease to the row of its job, if there is one. The names must match, so that one host
 * cannot rename the job of the others. */
static gboolean
merge_lease (GPtrArray *rows, const InfLeaseView *lease)
{
  for (guint i = 0; i < rows->len; i++)
    {
      InfLeaseView *row = rows->pdata[i];

      if (!g_str_equal (row->job, lease->job) || !g_str_equal (row->submitter, lease->submitter)
          || !g_str_equal (row->job_name, lease->job_name))
        continue;
      inf_set_string ((char **)&row->node, g_strconcat (row->node, ",", lease->node, NULL));
      row->slots += lease->slots;
      row->suspended_slots += lease->suspended_slots;
      row->memory_bytes += lease->memory_bytes;
      row->disk_bytes += lease->disk_bytes;
      row->price += lease->price;
      row->earned += lease->earned;
      row->state = MAX (row->state, lease->state);
      row->since_unix = MIN (row->since_unix, lease->since_unix);
      row->time_limit_us = MAX (row->time_limit_us, lease->time_limit_us);
      return TRUE;
    }
  return FALSE;
}

/* Runs `jobs --grid` or `host leases --on`, and returns the exit status. */
int
inf_remote_call_list (InfRemoteAction action, GError **error)
{
  gboolean is_jobs = action == INF_REMOTE_JOBS, has_reply = FALSE;
  const InfColumn *shown = is_jobs ? columns + 1 : columns;
  int status = INF_EXIT_SUCCESS;

  if (!inf_list_begin (shown, &status, error))
    return status;
  g_autoptr (GPtrArray) replies = call_nodes (&(InfRemoteRequest){ action }, error);
  g_autoptr (GPtrArray) rows = g_ptr_array_new ();
  if (!replies)
    return INF_EXIT_FAILURE;
  for (guint i = 0; i < replies->len; i++)
    {
      const InfRemoteReply *reply = replies->pdata[i];

      has_reply |= reply->outcome == INF_REMOTE_DONE;
      for (guint j = 0; j < reply->leases->len; j++)
        if (!is_jobs || !merge_lease (rows, reply->leases->pdata[j]))
          g_ptr_array_add (rows, reply->leases->pdata[j]);
    }
  g_autoptr (GVariant) list
      = g_variant_ref_sink (inf_record_list_to_variant (&inf_lease_view_type, rows));
  if (has_reply)
    inf_list_print (shown, is_jobs ? "job" : "id", list,
                    "No jobs are running on the nodes that responded.", error);
  return report_problems (replies);
}
