#include "tests/client-app/inf-client-fixture.h"
#include "tests/client-app/inf-jobs-scenario.h"
#include "tests/widgets/inf-loop-probe.h"

#include <stdlib.h>

/* Benchmark that opens a running array of N tasks, and scrolls through its table:
 *
 *   tasks-probe N
 *
 * Prints, in milliseconds: the longest main loop stall while the table appears, while the array
 * changes, and while the table jumps; then the median, 99th percentile and maximum frame time while
 * scrolling. These include the work of the mock node. */

#define JOB "job5running23456723456723456"
#define N_STEPS 10

static void
add_table (InfDesktopNode *node, guint n_tasks)
{
  g_autoptr (GString) csv = g_string_new ("task,value,state,loss,accuracy,time_s,host,output\n");

  for (guint i = 0; i < n_tasks; i++)
    g_string_append_printf (csv, "%u,%u,done,%u,0.%u,1.5,elm,answer %u\n", i, i, i * 7919 % 1000, i,
                            i);
  inf_desktop_node_answer (node, "Jobs1.OpenTaskTable", g_variant_new_string (csv->str));
}

static void
count_loads (InfDesktopNode *node, const char *method, GVariant *arguments, gpointer n_loads)
{
  if (g_str_equal (method, "Jobs1.OpenTaskTable"))
    ++*(guint *)n_loads;
}

static void
report (InfClientFixture *fixture, guint n_tasks, guint step)
{
  g_autofree char *map = g_strnfill (INF_ARRAY_MAX_MAP_LENGTH, 'd');

  map[step] = 'r';
  g_autofree char *text = g_strdup_printf (
      "{'array': <{'tasks': <@u %u>, 'done': <@u %u>, 'group-size': <@u %u>, 'map': <'%s'>}>}",
      n_tasks, step + 1, n_tasks / INF_ARRAY_MAX_MAP_LENGTH, map);
  inf_jobs_scenario_tell (fixture->node, JOB, text);
  inf_gui_test_settle (fixture->root);
}

int
main (int argc, char **argv)
{
  InfClientFixture fixture = { 0 };
  guint n_tasks = argc == 2 ? (guint)atoi (argv[1]) : 0;
  guint n_loads = 0;

  if (n_tasks < INF_ARRAY_MAX_MAP_LENGTH)
    return EXIT_FAILURE;
  argc = 1;
  inf_client_fixture_init (&argc, &argv);
  inf_client_fixture_set_up (&fixture, NULL);
  inf_client_scenario_ready (fixture.node);
  inf_jobs_scenario_some (fixture.node);
  inf_client_fixture_open (&fixture, "jobs");
  gtk_window_set_default_size (GTK_WINDOW (fixture.window), 1000, 1000);
  inf_client_window_show_job (fixture.window, JOB);
  INF_GUI_WAIT (inf_gui_test_find (fixture.root, GTK_TYPE_BUTTON, "All Jobs"));
  inf_gui_test_settle (fixture.root);
  inf_desktop_node_set_hook (fixture.node, count_loads, &n_loads);
  add_table (fixture.node, n_tasks);

  inf_loop_probe_begin ();
  report (&fixture, n_tasks, 0);
  INF_GUI_WAIT (inf_gui_test_find (fixture.root, GTK_TYPE_INSCRIPTION, "answer 0"));
  double opening_ms = inf_loop_probe_end ();

  inf_loop_probe_begin ();
  for (guint i = 1; i <= N_STEPS; i++)
    {
      report (&fixture, n_tasks, i);
      INF_GUI_WAIT (n_loads > i);
    }
  double changing_ms = inf_loop_probe_end ();

  GtkWidget *table = inf_gui_test_find (fixture.root, GTK_TYPE_COLUMN_VIEW, NULL);
  GtkAdjustment *position = gtk_scrollable_get_vadjustment (GTK_SCROLLABLE (table));
  inf_loop_probe_begin ();
  for (guint i = 1; i < N_STEPS; i++)
    {
      gtk_adjustment_set_value (position, gtk_adjustment_get_upper (position) * i / N_STEPS);
      inf_gui_test_settle (fixture.root);
    }
  double jumping_ms = inf_loop_probe_end ();

  InfFrameTimes times = inf_loop_probe_scroll (fixture.root, table, NULL, NULL);
  g_print ("%.1f %.1f %.1f %.2f %.2f %.2f\n", opening_ms, changing_ms, jumping_ms, times.median_ms,
           times.most_ms, times.worst_ms);
  inf_client_fixture_tear_down (&fixture, NULL);
  return EXIT_SUCCESS;
}
