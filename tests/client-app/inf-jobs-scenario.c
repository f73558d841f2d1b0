#include "tests/client-app/inf-jobs-scenario.h"

/* Mock job lists for the client app. */

#define MINUTE (60 * (gint64)G_USEC_PER_SEC)

/* Describes the use of each of the job's hosts. */
static GVariant *
make_usage (GVariantDict *job, gboolean is_running, gint64 run_us)
{
  g_autofree const char **hosts = NULL;
  guint64 spent = 0;
  GVariantBuilder usage;

  g_variant_dict_lookup (job, "hosts", "^a&s", &hosts);
  g_variant_dict_lookup (job, "spent", "t", &spent);
  g_variant_builder_init (&usage, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; hosts && hosts[i]; i++)
    {
      g_autofree char *address = g_strdup_printf ("10.99.0.%u", i + 2);

      g_variant_builder_add_parsed (
          &usage,
          "{'id': <%s>, 'name': <%s>, 'address': <%s>, 'slots': <@u 2>, 'cores': <@u 2>,"
          " 'price': <@t 1000000>, 'spent': <%t>, 'cpu-milli': <%x>, 'memory-used': <%x>,"
          " 'run-us': <%x>, 'paid-us': <%x>}",
          hosts[i], hosts[i], address, spent / g_strv_length ((char **)hosts),
          (gint64)(is_running ? 1900 : -1), (gint64)(is_running ? 412 << 20 : -1), run_us, run_us);
    }
  return g_variant_builder_end (&usage);
}

/* @text holds the job's other keys in GVariant text format, without braces. */
static GVariant *
make_job (const char *id, const char *name, const char *state, gint64 submitted_unix,
          gint64 took_us, gboolean has_started, const char *text)
{
  g_autofree char *whole = g_strdup_printf ("{%s}", text);
  g_autoptr (GVariant) rest = g_variant_ref_sink (g_variant_new_parsed (whole));
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (rest);
  gboolean is_over = took_us > 0;
  gint64 began_unix = submitted_unix + G_USEC_PER_SEC;

  g_variant_dict_insert (&dict, "id", "s", id);
  g_variant_dict_insert (&dict, "name", "s", name);
  g_variant_dict_insert (&dict, "state", "s", state);
  g_variant_dict_insert (&dict, "submitted-unix", "x", submitted_unix);
  g_variant_dict_insert (&dict, "started-unix", "x",
                         has_started ? began_unix + 4590000 : (gint64)0);
  g_variant_dict_insert (&dict, "finished-unix", "x",
                         is_over ? submitted_unix + took_us : (gint64)0);
  if (has_started)
    g_variant_dict_insert (&dict, "elapsed-us", "x",
                           is_over ? took_us : g_get_real_time () - began_unix);
  g_variant_dict_insert_value (&dict, "usage",
                               make_usage (&dict, g_str_equal (state, "running"), took_us));
  return g_variant_dict_end (&dict);
}

static void
answer (InfDesktopNode *node, GVariantBuilder *jobs, guint n_jobs)
{
  inf_desktop_node_answer (node, "Jobs1.ListRange", g_variant_new ("(uaa{sv})", n_jobs, jobs));
}

/* Adds jobs that are running, queued, staging, done, failed (two) and cancelled. */
void
inf_jobs_scenario_some (InfDesktopNode *node)
{
  gint64 now_unix = g_get_real_time ();
  GVariant *jobs[] = {
    make_job ("job7waiting23456723456723456", "lattice-24", "queued", now_unix - 4 * MINUTE, 0,
              FALSE,
              "'program': <'/home/birch/lattice'>, 'nodes': <@u 12>, 'progress': <-1.0>,"
              " 'reason': <'4 of 12 hosts are free; fir and oak are busy for 20 min yet'>"),
    make_job ("job6staging23456723456723456", "protein-fold", "staging", now_unix - MINUTE / 10, 0,
              FALSE,
              "'program': <'gromacs'>, 'nodes': <@u 4>, 'progress': <-1.0>,"
              " 'hosts': <['ash', 'elm', 'fir', 'oak']>, 'price': <@t 2750>,"
              " 'worst-case': <@t 19800000>"),
    make_job ("job5running23456723456723456", "heat-flow", "running", now_unix - 6 * MINUTE, 0,
              TRUE,
              "'program': <'/home/birch/heat-flow'>, 'nodes': <@u 3>, 'progress': <0.42>,"
              " 'progress-text': <'step 4,200 of 10,000, residual 0.00031'>,"
              " 'hosts': <['ash', 'elm', 'oak']>, 'price': <@t 2500>, 'spent': <@t 885000>,"
              " 'worst-case': <@t 9000000>, 'log-bytes': <@t 640>,"
              " 'time-limit-us': <@t 3600000000>, 'can-extend': <true>"),
    make_job ("job4done723456723456723456ab", "product of primes", "done", now_unix - 90 * MINUTE,
              11 * MINUTE, TRUE,
              "'program': <'taskmult'>, 'nodes': <@u 4>, 'progress': <1.0>, 'exit-status': <@i 0>,"
              " 'hosts': <['ash', 'elm', 'fir', 'oak']>, 'price': <@t 2750>,"
              " 'spent': <@t 1790250>, 'answer': <'500000500000'>,"
              " 'answer-label': <'Product of 1,000,000 integers'>,"
              " 'result': <'/home/birch/results/product of primes'>"),
    make_job ("job3failed23456723456723456a", "sum of squares", "failed", now_unix - 1500 * MINUTE,
              2 * MINUTE, TRUE,
              "'program': <'taskadd'>, 'nodes': <@u 2>, 'progress': <0.1>, 'exit-status': <@i 65>,"
              " 'failure': <'BadData'>, 'hosts': <['elm', 'fir']>, 'spent': <@t 153000>,"
              " 'reason': <'numbers.txt, line 4,711: “12,5” is no number'>"),
    make_job ("job2poor623456723456723456ab", "climate-2100", "failed", now_unix - 2900 * MINUTE,
              MINUTE / 10, FALSE,
              "'program': <'/home/birch/climate'>, 'nodes': <@u 64>, 'progress': <-1.0>,"
              " 'failure': <'NoCredits'>,"
              " 'reason': <'it may cost 5,184 credits, and 984.35 are there'>"),
    make_job ("job1cancelled3456723456723456", "heat-flow-test", "cancelled",
              now_unix - 4400 * MINUTE, 3 * MINUTE, TRUE,
              "'program': <'/home/birch/heat-flow'>, 'nodes': <@u 2>, 'progress': <0.03>,"
              " 'hosts': <['ash', 'oak']>, 'spent': <@t 63000>, 'reason': <'you cancelled it'>"),
  };
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < G_N_ELEMENTS (jobs); i++)
    g_variant_builder_add_value (&builder, jobs[i]);
  answer (node, &builder, G_N_ELEMENTS (jobs));
}

static GVariant *
make_one_of_many (guint i, guint n_jobs)
{
  static const char *const states[] = { "done", "done", "done", "failed", "cancelled" };
  static const char *const names[] = { "heat-flow", "lattice", "protein-fold", "climate" };
  gboolean is_active = i < INF_JOBS_SCENARIO_RUNNING;
  g_autofree char *id = g_strdup_printf ("job%05u", n_jobs - i);
  g_autofree char *name = g_strdup_printf ("%s %u", names[i % 4], n_jobs - i);
  g_autofree char *text = g_strdup_printf (
      "'program': <'%s'>, 'nodes': <@u 3>, 'progress': <%f>, 'spent': <@t %u>,"
      " 'hosts': <['ash', 'elm', 'oak']>, 'exit-status': <@i %d>, 'attempt': <@u 1>,"
      " 'reason': <''>, 'failure': <''>, 'progress-text': <''>, 'summary': <''>,"
      " 'result': <''>,"
      " 'log-bytes': <@t 1000>, 'price': <@t 2500>, 'worst-case': <@t 9000000>",
      names[i % 4], is_active ? 0.3 : 1.0, i * 7919 % 5000000, is_active ? -1 : 0);

  return make_job (id, name, is_active ? "running" : states[i % 5],
                   g_get_real_time () - (i + 1) * 9 * MINUTE, is_active ? 0 : (i % 50 + 1) * MINUTE,
                   TRUE, text);
}

static void
on_called (InfDesktopNode *node, const char *method, GVariant *arguments, gpointer user_data)
{
  GPtrArray *jobs = user_data;
  GVariantBuilder page;
  guint offset;
  guint limit;

  if (!g_str_equal (method, "Jobs1.ListRange"))
    return;
  g_variant_get (arguments, "(suu)", NULL, &offset, &limit);
  g_variant_builder_init (&page, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = offset; i < MIN (offset + limit, jobs->len); i++)
    g_variant_builder_add_value (&page, jobs->pdata[i]);
  answer (node, &page, jobs->len);
}

/**
 * inf_jobs_scenario_many:
 *
 * Adds @n_jobs jobs named job00001 and so on, newest last. The newest %INF_JOBS_SCENARIO_RUNNING
 * are running. They are built in advance so that benchmarks measure only the app.
 */
void
inf_jobs_scenario_many (InfDesktopNode *node, guint n_jobs)
{
  static GPtrArray *jobs;

  g_clear_pointer (&jobs, g_ptr_array_unref);
  jobs = g_ptr_array_new_with_free_func ((GDestroyNotify)g_variant_unref);
  for (guint i = 0; i < n_jobs; i++)
    g_ptr_array_add (jobs, g_variant_ref_sink (make_one_of_many (i, n_jobs)));
  inf_desktop_node_set_hook (node, on_called, jobs);
}

/* Emits a job update. @changed is in GVariant text format. */
void
inf_jobs_scenario_tell (InfDesktopNode *node, const char *id, const char *changed)
{
  g_autoptr (GVariant) parsed = g_variant_ref_sink (g_variant_new_parsed (changed));
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (parsed);

  g_variant_dict_insert (&dict, "id", "s", id);
  inf_desktop_node_emit (node, "Jobs1.JobChanged",
                         g_variant_new ("(s@a{sv})", id, g_variant_dict_end (&dict)));
}
