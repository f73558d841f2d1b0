#include <dlfcn.h>
#include <errno.h>
#include <glib.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Preloaded into infinityd, it lets a test catch states that last a millisecond. When a job is
 * stored in the state that /tmp/halt-at names, that file becomes /tmp/halted, and the main loop
 * stands still until the test removes it. Other threads go on, so the disk gets what was committed.
 */

__attribute__ ((constructor)) static void
spare_children (void)
{
  if (g_str_equal (program_invocation_short_name, "infinityd"))
    unsetenv ("LD_PRELOAD");
}

static gboolean
halt (gpointer unused)
{
  rename ("/tmp/halt-at", "/tmp/halted");
  while (access ("/tmp/halted", F_OK) == 0)
    g_usleep (2000);
  return G_SOURCE_REMOVE;
}

int
sqlite3_bind_text (sqlite3_stmt *statement, int index, const char *text, int length,
                   void (*destroy) (void *))
{
  __typeof__ (&sqlite3_bind_text) real = dlsym (RTLD_NEXT, "sqlite3_bind_text");
  g_autofree char *state = NULL;

  if (length < 0 && g_file_get_contents ("/tmp/halt-at", &state, NULL, NULL)
      && g_strcmp0 (text, state) == 0)
    g_idle_add_full (G_PRIORITY_HIGH, halt, NULL, NULL);
  return real (statement, index, text, length, destroy);
}
