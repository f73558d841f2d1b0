#include "widgets/inf-relative-time.h"

#include "tests/widgets/inf-gui-test.h"

static gboolean
has_timeout (GtkWidget *widget)
{
  return g_main_context_find_source_by_user_data (NULL, widget) != NULL;
}

static void
test_advances_while_mapped (void)
{
  GtkWidget *window = gtk_window_new ();
  GtkWidget *label = g_object_new (INF_TYPE_RELATIVE_TIME, NULL);

  gtk_window_set_child (GTK_WINDOW (window), label);
  gtk_window_present (GTK_WINDOW (window));
  inf_gui_test_settle (window);
  g_object_set (label, "time-unix",
                g_get_real_time () - 3 * G_TIME_SPAN_MINUTE + G_TIME_SPAN_SECOND / 2, NULL);
  INF_GUI_WAIT (inf_gui_test_shows (window, "3 minutes ago"));
  g_assert_true (has_timeout (label));
  gtk_widget_set_visible (window, FALSE);
  g_assert_false (has_timeout (label));
  gtk_window_destroy (GTK_WINDOW (window));
}

int
main (int argc, char **argv)
{
  inf_gui_test_init (&argc, &argv);
  g_test_add_func ("/relative-time/advances-while-mapped", test_advances_while_mapped);
  return g_test_run ();
}
