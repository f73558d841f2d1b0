#include "common/inf-wire.h"
#include "common/record/inf-message.h"
#include "libinfinity/views/inf-job-view.h"
#include "libinfinity/views/inf-notices.h"
#include "tests/client-app/inf-client-scenario.h"

#include <glib-unix.h>
#include <stdlib.h>

/* A mock infinityd for test-states.py:
 *
 *   states-node JOBS LEASES
 *
 * Both arguments are an `aa{sv}` in GVariant's text format. It prints a line once it serves
 * $INFINITY_HOME, and does so until it is terminated. */

/* Returns: (transfer full): the job with all keys. Its notices fill the same ones as in infinityd
 */
static GVariant *
complete_job (GVariant *given)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfJobView) job = inf_record_from_variant (&inf_job_view_type, given, &error);

  g_assert_no_error (error);
  InfJobView view = *job;
  g_autofree char *outcome
      = inf_notices_explain (job->notices, INF_TOPIC_OUTCOME, INF_CAUSE_STYLE_TERMINAL);
  g_autofree char *submission
      = inf_notices_explain (job->notices, INF_TOPIC_SUBMISSION, INF_CAUSE_STYLE_TERMINAL);
  g_autofree char *checkpoint
      = inf_notices_explain (job->notices, INF_TOPIC_CHECKPOINT, INF_CAUSE_STYLE_MESSAGE);

  view.outcome_text = outcome;
  view.submission_text = submission;
  view.checkpoint_text = checkpoint;
  return g_variant_ref_sink (inf_record_to_variant (&inf_job_view_type, &view));
}

/* Returns: (transfer floating): the reply of Jobs1.ListSummaries */
static GVariant *
summarize (const GPtrArray *jobs)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aay"));

  for (guint i = 0; i < jobs->len; i++)
    {
      g_autoptr (InfJobView) job
          = inf_record_from_variant (&inf_job_view_type, jobs->pdata[i], NULL);
      g_autoptr (GBytes) summary = inf_message_encode (&inf_job_summary_type, job);

      g_variant_builder_add_value (&builder, inf_wire_variant_from_bytes (summary));
    }
  return g_variant_new ("(uaay)", jobs->len, &builder);
}

static void
on_call (InfDesktopNode *node, const char *method, GVariant *arguments, gpointer user_data)
{
  const GPtrArray *jobs = user_data;
  const char *wanted;

  gboolean is_summary = g_str_equal (method, "Jobs1.GetSummary");
  if (!is_summary && !g_str_equal (method, "Jobs1.Get"))
    return;
  g_variant_get (arguments, "(&s)", &wanted);
  for (guint i = 0; i < jobs->len; i++)
    {
      const char *id = "";

      g_variant_lookup (jobs->pdata[i], "id", "&s", &id);
      if (!g_str_equal (id, wanted))
        continue;
      GVariant *reply = is_summary
                            ? g_variant_new ("(@a{sv}but)", jobs->pdata[i], FALSE, 0, (guint64)0)
                            : g_variant_new ("(@a{sv})", jobs->pdata[i]);
      inf_desktop_node_answer (node, method, reply);
    }
}

static gboolean
on_signal (gpointer loop)
{
  g_main_loop_quit (loop);
  return G_SOURCE_REMOVE;
}

int
main (int argc, char **argv)
{
  g_assert_cmpint (argc, ==, 3);
  g_autoptr (GMainLoop) loop = g_main_loop_new (NULL, FALSE);
  g_autoptr (GPtrArray) jobs = g_ptr_array_new_with_free_func ((GDestroyNotify)g_variant_unref);
  g_autoptr (GVariant) given = g_variant_ref_sink (g_variant_new_parsed (argv[1]));
  g_autoptr (GVariant) leases = g_variant_ref_sink (g_variant_new_parsed (argv[2]));
  g_autoptr (InfDesktopNode) node = inf_desktop_node_new (g_getenv ("INFINITY_HOME"));

  for (gsize i = 0; i < g_variant_n_children (given); i++)
    {
      g_autoptr (GVariant) job = g_variant_get_child_value (given, i);

      g_ptr_array_add (jobs, complete_job (job));
    }
  g_autoptr (GVariant) list = g_variant_ref_sink (
      g_variant_new_array (G_VARIANT_TYPE_VARDICT, (GVariant **)jobs->pdata, jobs->len));

  inf_client_scenario_ready (node);
  inf_desktop_node_set (node, "Host1.State", "{'state': <'hosting'>, 'leases': <@u 1>}");
  inf_desktop_node_answer (node, "Jobs1.ListRange", g_variant_new ("(u@aa{sv})", jobs->len, list));
  inf_desktop_node_answer (node, "Jobs1.ListFields", g_variant_new ("(u@aa{sv})", jobs->len, list));
  inf_desktop_node_answer (node, "Jobs1.ListSummaries", summarize (jobs));
  inf_desktop_node_answer (node, "Host1.ListLeases", g_variant_new ("(@aa{sv})", leases));
  inf_desktop_node_answer (
      node, "Host1.CallNodes",
      g_variant_new_parsed ("([{'node': <'elm'>, 'outcome': <'done'>, 'leases': <%*>}],)", leases));
  inf_desktop_node_set_hook (node, on_call, jobs);
  g_unix_signal_add (SIGTERM, on_signal, loop);
  g_print ("serving\n");
  g_main_loop_run (loop);
  return EXIT_SUCCESS;
}
