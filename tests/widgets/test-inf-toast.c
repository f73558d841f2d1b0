#include "widgets/inf-toast.h"

#include "tests/widgets/inf-gui-test.h"

/* The second toast would slide in for longer than it takes to slide out. */
static void
test_dismissed_at_once (void)
{
  GtkWidget *window = gtk_window_new ();
  GtkWidget *overlay = adw_toast_overlay_new ();
  AdwToast *toasts[]
      = { adw_toast_new ("First"), adw_toast_new ("Second"), adw_toast_new ("Third") };
  gboolean has_animations;

  g_object_set (gtk_settings_get_default (), "gtk-enable-animations", TRUE, NULL);
  gtk_window_set_child (GTK_WINDOW (window), overlay);
  gtk_window_present (GTK_WINDOW (window));
  inf_gui_test_settle (window);
  adw_toast_set_timeout (toasts[2], 1);
  for (guint i = 0; i < G_N_ELEMENTS (toasts); i++)
    inf_toast_show (ADW_TOAST_OVERLAY (overlay), toasts[i]);
  adw_toast_dismiss (toasts[0]);
  adw_toast_dismiss (toasts[1]);
  INF_GUI_WAIT (!gtk_widget_get_first_child (overlay));
  g_object_get (gtk_settings_get_default (), "gtk-enable-animations", &has_animations, NULL);
  g_assert_true (has_animations);
  gtk_window_destroy (GTK_WINDOW (window));
}

int
main (int argc, char **argv)
{
  inf_gui_test_init (&argc, &argv);
  g_test_add_func ("/toast/dismissed-at-once", test_dismissed_at_once);
  return g_test_run ();
}
