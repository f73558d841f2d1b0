#include "widgets/app/inf-app-start.h"

#include "config.h"

#include <gio/gio.h>
#include <glib/gi18n.h>
#include <locale.h>

/* Returns (transfer full) the build directory that contains this executable, or %NULL if it is
 * installed. */
static char *
find_build_tree (void)
{
  g_autofree char *self = g_file_read_link ("/proc/self/exe", NULL);
  g_autofree char *dir = self ? g_path_get_dirname (self) : NULL;
  g_autofree char *parent = dir ? g_path_get_dirname (dir) : NULL;
  g_autofree char *mark = parent ? g_build_filename (parent, "build.ninja", NULL) : NULL;

  if (mark && g_file_test (mark, G_FILE_TEST_IS_REGULAR))
    return g_steal_pointer (&parent);
  return NULL;
}

/* In a lab, a container or an SSH session, there may be no session bus. dconf would then lose every
 * change, and both it and GTK's accessibility support would print warnings. */
static void
adapt_to_missing_bus (void)
{
  /* Keep the reference, so that GApplication uses the same connection. */
  static GDBusConnection *bus;

  bus = g_bus_get_sync (G_BUS_TYPE_SESSION, NULL, NULL);
  if (bus)
    return;
  g_setenv ("GSETTINGS_BACKEND", "keyfile", FALSE);
  g_setenv ("GTK_A11Y", "none", FALSE);
}

/* In a lab or a virtual machine, there may be no GPU. GTK would then use emulated OpenGL, which
 * takes seconds to start and about ten times as much CPU time per frame as Cairo. */
static void
adapt_to_missing_gpu (void)
{
  static const char *const devices[] = { "/dev/dri", "/dev/nvidiactl", "/dev/dxg" };

  for (guint i = 0; i < G_N_ELEMENTS (devices); i++)
    if (g_file_test (devices[i], G_FILE_TEST_EXISTS))
      return;
  g_setenv ("GSK_RENDERER", "cairo", FALSE);
}

/**
 * inf_app_start:
 *
 * Sets up the locale, translations, GSettings and the renderer. Call it first in main(). An
 * uninstalled executable uses the files in its build directory.
 */
void
inf_app_start (void)
{
  g_autofree char *tree = find_build_tree ();
  g_autofree char *locale_dir
      = tree ? g_build_filename (tree, "assets", "po", NULL) : g_strdup (INF_LOCALE_DIR);

  if (tree)
    {
      g_autofree char *schemas = g_build_filename (tree, "assets", "apps", NULL);
      g_setenv ("GSETTINGS_SCHEMA_DIR", schemas, FALSE);
    }
  setlocale (LC_ALL, "");
  bindtextdomain (GETTEXT_PACKAGE, locale_dir);
  bind_textdomain_codeset (GETTEXT_PACKAGE, "UTF-8");
  textdomain (GETTEXT_PACKAGE);
  adapt_to_missing_gpu ();
  adapt_to_missing_bus ();
}
