#include "tests/client-app/inf-client-fixture.h"
#include "tests/client-app/inf-jobs-scenario.h"
#include "tests/widgets/inf-loop-probe.h"

#include <stdlib.h>

/* Benchmark that opens a project whose table has N rows, with two parameters:
 *
 *   project-probe N
 *
 * Prints, in milliseconds: the longest main loop stall while the table appears, while it is sorted,
 * and while it is searched; then the median frame time while scrolling. These include the work of
 * the mock node. */

#define N_GAMMAS 10

static void
add_table (InfDesktopNode *node, guint n_rows)
{
  g_autoptr (GString) csv = g_string_new (
      "name,when,gamma,omega,code,state,loss,time_s,host,job,task,failure,output\n");

  for (guint i = 0; i < n_rows; i++)
    g_string_append_printf (
        csv, "sim-1_%u,2027-01-04 10:00:00,0.%u,%u,c545b4f,done,%u,1.5,elm,sim-1,%u,,loss=%u\n",
        n_rows - i, i % N_GAMMAS, i / N_GAMMAS, i, i, i);
  inf_desktop_node_answer (node, "Jobs1.OpenTable", g_variant_new_string (csv->str));
}

static void
await_row (InfClientFixture *fixture, guint task)
{
  g_autofree char *name = g_strdup_printf ("sim-1_%u", task);

  INF_GUI_WAIT (inf_gui_test_find (fixture->root, GTK_TYPE_INSCRIPTION, name));
  inf_gui_test_settle (fixture->root);
}

int
main (int argc, char **argv)
{
  InfClientFixture fixture = { 0 };
  guint n_rows = argc == 2 ? (guint)strtoul (argv[1], NULL, 10) : 0;

  if (n_rows < N_GAMMAS)
    return EXIT_FAILURE;
  argc = 1;
  inf_client_fixture_init (&argc, &argv);
  inf_client_fixture_set_up (&fixture, NULL);
  inf_client_scenario_ready (fixture.node);
  inf_client_fixture_open (&fixture, "jobs");
  gtk_window_set_default_size (GTK_WINDOW (fixture.window), 1000, 1000);
  INF_GUI_WAIT (inf_gui_test_shows (fixture.root, "No Jobs Yet"));
  inf_jobs_scenario_tell (fixture.node, "sim-1",
                          "{'name': <'sim-1'>, 'project': <'/sim'>, 'state': <'done'>}");
  INF_GUI_WAIT (inf_gui_test_shows (fixture.root, "1 job"));
  inf_gui_test_settle (fixture.root);
  add_table (fixture.node, n_rows);

  inf_loop_probe_begin ();
  g_signal_emit_by_name (inf_gui_test_find (fixture.root, GTK_TYPE_LIST_VIEW, NULL), "activate", 0);
  await_row (&fixture, 1);
  double opening_ms = inf_loop_probe_end ();

  GtkWidget *table = inf_gui_test_find (fixture.root, GTK_TYPE_COLUMN_VIEW, NULL);
  InfFrameTimes times = inf_loop_probe_scroll (fixture.root, table, NULL, NULL);

  inf_loop_probe_begin ();
  gtk_widget_activate_action (table, "project.sort", "s", "loss");
  await_row (&fixture, n_rows);
  double sorting_ms = inf_loop_probe_end ();

  inf_loop_probe_begin ();
  gtk_editable_set_text (
      GTK_EDITABLE (inf_gui_test_find (fixture.root, GTK_TYPE_SEARCH_ENTRY, NULL)), "gamma=0.1");
  INF_GUI_WAIT (!inf_gui_test_find (fixture.root, GTK_TYPE_INSCRIPTION, "0.0"));
  inf_gui_test_settle (fixture.root);
  double searching_ms = inf_loop_probe_end ();

  g_print ("%.1f %.1f %.1f %.2f\n", opening_ms, sorting_ms, searching_ms, times.median_ms);
  inf_client_fixture_tear_down (&fixture, NULL);
  return EXIT_SUCCESS;
}
