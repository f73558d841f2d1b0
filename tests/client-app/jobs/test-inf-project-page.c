#include "client-app/jobs/inf-diff-window.h"
#include "tests/client-app/inf-client-fixture.h"
#include "tests/client-app/inf-jobs-scenario.h"
#include "widgets/preview/inf-csv-plot.h"

#include <stdlib.h>

/* A sweep of three gammas and five omegas, and then single jobs. The last one has failed. */
static void
serve_table (InfClientFixture *fixture, guint n_singles)
{
  g_autoptr (GString) csv = g_string_new (
      "name,when,gamma,omega,code,state,amplitude,took,time_s,host,job,task,failure,output,"
      "amplitude_unit,took_unit\n");

  for (guint i = 0; i < 15; i++)
    {
      guint gamma = i / 5 + 1;
      guint omega = i % 5 + 1;

      g_string_append_printf (
          csv, "sim-1_%u,2027-01-04 10:00:00,0.%u,%u.0,c545b4f,done,%u,3,1.5,elm,sim-1,%u,,,mm,s\n",
          i + 1, gamma, omega, 60 / (gamma + (guint)abs ((int)omega - 3)), i + 1);
    }
  for (guint i = 1; i <= n_singles; i++)
    g_string_append_printf (
        csv,
        "night-%u,2027-01-05 "
        "22:00:00,0.1,%u.5,c545b4f+edits,done,%u,7,2.5,ash,night-%u,,,,mm,laps\n",
        i, i, 20 + i, i);
  g_string_append (csv,
                   "night-9,2027-01-06 "
                   "22:00:00,0.2,2.5,c545b4f+edits,failed,,,0.1,ash,night-9,,NameError: tau,,,\n");
  inf_desktop_node_answer (fixture->node, "Jobs1.OpenTable", g_variant_new_string (csv->str));
}

static void
report_job (InfClientFixture *fixture, const char *name, const char *project, const char *state,
            int minute)
{
  g_autofree char *fields = g_strdup_printf (
      "{'name': <'%s'>, 'project': <'%s'>, 'state': <'%s'>, 'command': <'./sim --seed 47%d'>,"
      " 'submitted-unix': <@x %" G_GINT64_FORMAT ">}",
      name, project, state, minute, g_get_real_time () + (minute - 60) * G_TIME_SPAN_MINUTE);

  inf_jobs_scenario_tell (fixture->node, name, fields);
}

static GtkWidget *
find (InfClientFixture *fixture, GType type, const char *text)
{
  return inf_gui_test_find (fixture->root, type, text);
}

/* Returns: whether the list has these names of jobs and titles of projects */
static gboolean
lists (InfClientFixture *fixture, const char *expected)
{
  GtkWidget *view = find (fixture, GTK_TYPE_LIST_VIEW, NULL);
  GListModel *rows = view ? G_LIST_MODEL (gtk_list_view_get_model (GTK_LIST_VIEW (view))) : NULL;
  g_autoptr (GString) titles = g_string_new (NULL);

  for (guint i = 0; rows && i < g_list_model_get_n_items (rows); i++)
    {
      g_autoptr (GObject) row = g_list_model_get_item (rows, i);
      g_autofree char *title = NULL;

      g_object_get (row, "title", &title, NULL);
      g_string_append_printf (titles, "%s%s", i > 0 ? " " : "", title);
    }
  return g_str_equal (titles->str, expected);
}

static void
open_list (InfClientFixture *fixture)
{
  inf_client_scenario_ready (fixture->node);
  inf_client_fixture_open (fixture, "jobs");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "No Jobs Yet"));
  report_job (fixture, "fit-1", "/data/survey", "done", 1);
  report_job (fixture, "sim-1", "/data/sim", "done", 2);
  report_job (fixture, "sum-1", "", "done", 3);
  report_job (fixture, "night-1", "/data/sim", "done", 4);
  report_job (fixture, "night-2", "/data/sim", "done", 5);
  report_job (fixture, "night-9", "/data/sim", "failed", 6);
  INF_GUI_WAIT (lists (fixture, "sim night-9 night-2 night-1 survey fit-1 Other Jobs sum-1"));
}

static void
activate_project (InfClientFixture *fixture)
{
  g_signal_emit_by_name (find (fixture, GTK_TYPE_LIST_VIEW, NULL), "activate", 0);
}

static void
open_table (InfClientFixture *fixture)
{
  activate_project (fixture);
  INF_GUI_WAIT (find (fixture, GTK_TYPE_INSCRIPTION, "night-9"));
  inf_gui_test_settle (fixture->root);
}

static void
open_project (InfClientFixture *fixture)
{
  open_list (fixture);
  serve_table (fixture, 2);
  open_table (fixture);
}

static GtkColumnView *
get_table (InfClientFixture *fixture)
{
  return GTK_COLUMN_VIEW (find (fixture, GTK_TYPE_COLUMN_VIEW, NULL));
}

static gboolean
has_titles (InfClientFixture *fixture, const char *expected)
{
  GListModel *columns = gtk_column_view_get_columns (get_table (fixture));
  g_autoptr (GString) titles = g_string_new (NULL);

  for (guint i = 0; i < g_list_model_get_n_items (columns); i++)
    {
      g_autoptr (GtkColumnViewColumn) column = g_list_model_get_item (columns, i);

      g_string_append_printf (titles, "%s,", gtk_column_view_column_get_title (column));
    }
  return g_str_equal (titles->str, expected);
}

static gboolean
starts_with (InfClientFixture *fixture, const char *name)
{
  gtk_selection_model_select_item (gtk_column_view_get_model (get_table (fixture)), 0, TRUE);
  return find (fixture, GTK_TYPE_LABEL, name) != NULL;
}

static void
assert_plot (InfClientFixture *fixture, const char *description)
{
  gtk_test_accessible_assert_property (
      inf_gui_test_find (find (fixture, INF_TYPE_CSV_PLOT, NULL), GTK_TYPE_DRAWING_AREA, NULL),
      GTK_ACCESSIBLE_PROPERTY_DESCRIPTION, description);
}

static void
search (InfClientFixture *fixture, const char *text)
{
  gtk_editable_set_text (GTK_EDITABLE (find (fixture, GTK_TYPE_SEARCH_ENTRY, NULL)), text);
}

static void
test_groups (InfClientFixture *fixture, gconstpointer data)
{
  open_list (fixture);
  g_assert_true (inf_gui_test_shows (fixture->root, "4 jobs · /data/sim"));
  report_job (fixture, "fit-1", "/data/survey", "running", 1);
  INF_GUI_WAIT (lists (fixture, "fit-1 sim night-9 night-2 night-1 survey Other Jobs sum-1"));
  inf_client_fixture_shoot (fixture, "jobs-projects");
  search (fixture, "seed 472");
  INF_GUI_WAIT (lists (fixture, "sim-1"));
}

static void
test_table_and_plot (InfClientFixture *fixture, gconstpointer data)
{
  open_project (fixture);
  g_assert_true (inf_client_fixture_was_called (fixture, "Jobs1.OpenTable ('/data/sim'"));
  INF_GUI_WAIT (has_titles (fixture, "name,gamma,omega,amplitude (mm),took (mixed units),took_unit,"
                                     "code,state,when,time_s,host,failure,"));
  assert_plot (fixture,
               "amplitude (mm) from 12 to 60, against omega from 1 to 5, for 3 values of gamma");
  inf_client_fixture_shoot (fixture, "project");

  inf_client_fixture_check_narrow (fixture);
  INF_GUI_WAIT (has_titles (fixture, "name,amplitude (mm),took (mixed units),took_unit,gamma,omega,"
                                     "code,state,when,time_s,host,failure,"));
}

static void
test_sorts_and_searches (InfClientFixture *fixture, gconstpointer data)
{
  open_project (fixture);
  g_assert_true (starts_with (fixture, "night-9"));
  g_autoptr (GtkColumnViewColumn) amplitude
      = g_list_model_get_item (gtk_column_view_get_columns (get_table (fixture)), 3);
  gtk_column_view_sort_by_column (get_table (fixture), amplitude, GTK_SORT_DESCENDING);
  INF_GUI_WAIT (starts_with (fixture, "sim-1_3"));
  gtk_widget_activate_action (GTK_WIDGET (get_table (fixture)), "project.sort", "s", "amplitude");
  INF_GUI_WAIT (starts_with (fixture, "sim-1_15"));

  search (fixture, "gamma=0.10 edits");
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "2 rows"));
  assert_plot (fixture, "amplitude (mm) from 21 to 22, against omega from 1 to 5");
}

static void
test_opens_job (InfClientFixture *fixture, gconstpointer data)
{
  open_project (fixture);
  g_assert_true (starts_with (fixture, "night-9"));

  /* The selection stays on its job, which a new job moves. */
  serve_table (fixture, 3);
  report_job (fixture, "night-3", "/data/sim", "done", 7);
  INF_GUI_WAIT (find (fixture, GTK_TYPE_INSCRIPTION, "night-3"));
  inf_gui_test_click (fixture->root, "Open Job");
  INF_GUI_WAIT (find (fixture, GTK_TYPE_BUTTON, "Table"));
  g_assert_true (inf_gui_test_shows (fixture->root, "night-9"));

  inf_gui_test_click (fixture->root, "Table");
  INF_GUI_WAIT (get_table (fixture));
  inf_gui_test_click (fixture->root, "All Jobs");
  INF_GUI_WAIT (lists (fixture, "sim night-3 night-9 night-2 survey fit-1 Other Jobs sum-1"));
}

static GtkWidget *
find_diff_text (void)
{
  GListModel *windows = gtk_window_get_toplevels ();
  g_autoptr (GtkWindow) last
      = g_list_model_get_item (windows, g_list_model_get_n_items (windows) - 1);

  return INF_IS_DIFF_WINDOW (last) ? inf_gui_test_find (GTK_WIDGET (last), GTK_TYPE_TEXT_VIEW, NULL)
                                   : NULL;
}

static void
test_compares_jobs (InfClientFixture *fixture, gconstpointer data)
{
  g_autofree char *text = NULL;

  open_project (fixture);
  g_assert_true (starts_with (fixture, "night-9"));
  inf_desktop_node_answer (fixture->node, "Jobs1.Diff",
                           g_variant_new_parsed ("([{'kind': <'changed'>, 'path': <'<b>.py'>, "
                                                 "'lines': <'-a\\n+b\\n'>}],)"));
  gtk_widget_activate_action (GTK_WIDGET (get_table (fixture)), "project.compare", "s", "night-2");
  INF_GUI_WAIT (find_diff_text ());
  g_object_get (gtk_text_view_get_buffer (GTK_TEXT_VIEW (find_diff_text ())), "text", &text, NULL);
  g_assert_cmpstr (text, ==, "-night-2\n+night-9\nChanged: <b>.py\n-a\n+b\n");
  gtk_window_destroy (GTK_WINDOW (gtk_widget_get_root (find_diff_text ())));
}

static void
test_remembers_axes (InfClientFixture *fixture, gconstpointer data)
{
  open_project (fixture);
  GtkWidget *plot = find (fixture, INF_TYPE_CSV_PLOT, NULL);
  GtkWidget *x_chooser = gtk_widget_get_next_sibling (
      gtk_widget_get_next_sibling (inf_gui_test_find (plot, GTK_TYPE_DROP_DOWN, NULL)));

  gtk_drop_down_set_selected (GTK_DROP_DOWN (x_chooser), 0);
  gtk_widget_activate_action (plot, "plot.logarithmic-y", NULL);
  inf_gui_test_click (fixture->root, "All Jobs");
  INF_GUI_WAIT (!get_table (fixture));
  open_table (fixture);

  gboolean is_logarithmic = FALSE;
  g_object_get (find (fixture, INF_TYPE_CSV_PLOT, NULL), "logarithmic-y", &is_logarithmic, NULL);
  g_assert_true (is_logarithmic);
  assert_plot (
      fixture,
      "amplitude (mm) from 12 to 60, against gamma from 0.1 to 0.3, for 7 values of omega");
}

static void
test_failure (InfClientFixture *fixture, gconstpointer data)
{
  open_list (fixture);
  inf_desktop_node_fail (fixture->node, "Jobs1.OpenTable", "the <store> is damaged");
  activate_project (fixture);
  INF_GUI_WAIT (inf_gui_test_shows (fixture->root, "the <store> is damaged"));
  serve_table (fixture, 2);
  inf_gui_test_click (fixture->root, "T_ry Again");
  INF_GUI_WAIT (find (fixture, GTK_TYPE_INSCRIPTION, "night-9"));
}

int
main (int argc, char **argv)
{
  inf_client_fixture_init (&argc, &argv);
  INF_CLIENT_TEST ("/project-page/groups", test_groups);
  INF_CLIENT_TEST ("/project-page/table-and-plot", test_table_and_plot);
  INF_CLIENT_TEST ("/project-page/sorts-and-searches", test_sorts_and_searches);
  INF_CLIENT_TEST ("/project-page/opens-job", test_opens_job);
  INF_CLIENT_TEST ("/project-page/compares-jobs", test_compares_jobs);
  INF_CLIENT_TEST ("/project-page/remembers-axes", test_remembers_axes);
  INF_CLIENT_TEST ("/project-page/failure", test_failure);
  return g_test_run ();
}
