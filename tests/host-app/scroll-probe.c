#include "host-app/inf-host-window.h"

#include "inf-host-resources.h"
#include "tests/host-app/inf-host-scenario.h"
#include "tests/widgets/inf-gui-test.h"
#include "tests/widgets/inf-loop-probe.h"

#include <stdlib.h>

/* Benchmark that scrolls through a long, changing list of peers, one step per frame:
 *
 *   scroll-probe N [WIDTH HEIGHT]
 *
 * Prints the median, 99th percentile and maximum frame time in milliseconds, and the frame rate. */

/* About a quarter of 5,000 peers change per second. */
#define CHANGES_PER_FRAME 20

typedef struct
{
  InfDesktopNode *node;
  guint n_items;
} Probe;

static void
change_peers (guint n_frames, gpointer user_data)
{
  Probe *probe = user_data;

  for (guint i = 0; i < CHANGES_PER_FRAME; i++)
    {
      g_autofree char *text = g_strdup_printf (
          "('peer%08u', {'rtt-us': <@x %u>})",
          (n_frames * CHANGES_PER_FRAME + i) * 7 % probe->n_items, 200 + n_frames);
      inf_desktop_node_emit (probe->node, "Node1.PeerChanged", g_variant_new_parsed (text));
    }
}

static void
scroll (GtkWidget *window, Probe *probe)
{
  GtkWidget *view;
  InfFrameTimes times;

  INF_GUI_WAIT ((view = inf_gui_test_find (window, GTK_TYPE_COLUMN_VIEW, NULL)) != NULL);
  inf_gui_test_settle (window);
  times = inf_loop_probe_scroll (window, view, change_peers, probe);
  g_print ("%.2f %.2f %.2f %.1f\n", times.median_ms, times.most_ms, times.worst_ms, times.rate_hz);
}

int
main (int argc, char **argv)
{
  static Probe probe;
  char *dir = inf_gui_test_make_dir ();
  g_autoptr (InfService) service = NULL;
  g_autoptr (InfHostModel) model = NULL;
  g_autoptr (GSettings) settings = NULL;
  InfHostWindow *window;

  g_assert_true (argc == 2 || argc == 4);
  probe.n_items = (guint)atoi (argv[1]);
  inf_gui_test_init (&argc, &argv);
  g_resources_register (inf_host_get_resource ());
  probe.node = inf_desktop_node_new (dir);
  inf_host_scenario_hosting (probe.node);
  inf_host_scenario_add_peers (probe.node, probe.n_items);
  service = inf_service_new ();
  model = inf_host_model_new (service);
  settings = g_settings_new ("org.infinitygrid.Host");
  if (argc == 4)
    {
      g_settings_set_int (settings, "window-width", atoi (argv[2]));
      g_settings_set_int (settings, "window-height", atoi (argv[3]));
    }
  window = inf_host_window_new (NULL, model, settings);
  gtk_window_present (GTK_WINDOW (window));
  inf_service_open (service);
  INF_GUI_WAIT (inf_gui_test_shows (GTK_WIDGET (window), "Running 2 Jobs"));
  inf_main_window_show_page (INF_MAIN_WINDOW (window), "grid");
  inf_gui_test_settle (GTK_WIDGET (window));
  scroll (GTK_WIDGET (window), &probe);
  gtk_window_destroy (GTK_WINDOW (window));
  inf_service_close (service);
  inf_desktop_node_free (probe.node);
  inf_gui_test_remove_dir (dir);
  return EXIT_SUCCESS;
}
