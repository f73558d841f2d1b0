#include "tests/widgets/inf-gui-test.h"

/* GTK keeps no reference to an icon that is this large. */
#define ICON_SIZE 256

static GtkIconPaintable *
look_up_icon (const char *name)
{
  return gtk_icon_theme_lookup_icon (gtk_icon_theme_get_for_display (gdk_display_get_default ()),
                                     name, NULL, ICON_SIZE, 1, GTK_TEXT_DIR_LTR, 0);
}

static gpointer
release (gpointer icon)
{
  g_object_unref (icon);
  return NULL;
}

static void
test_icons_are_freed_in_main_thread (void)
{
  gpointer icon = look_up_icon ("go-up-symbolic");

  g_object_add_weak_pointer (icon, &icon);
  g_object_unref (look_up_icon ("go-next-symbolic"));
  g_thread_join (g_thread_new ("loader", release, icon));
  g_assert_nonnull (icon);
  g_object_unref (look_up_icon ("go-down-symbolic"));
  g_assert_null (icon);
}

int
main (int argc, char **argv)
{
  inf_gui_test_init (&argc, &argv);
  g_test_add_func ("/widgets/icons-are-freed-in-main-thread", test_icons_are_freed_in_main_thread);
  return g_test_run ();
}
