#include "common/inf-embedded.h"

/**
 * inf_embedded_get:
 *
 * Thread-safe.
 *
 * Returns: (transfer none): the files that are compiled into the program
 */
GResource *
inf_embedded_get (InfEmbeddedFunc get_resource)
{
  /* GLib creates all static resources when the first one is used. It empties their list before it
   * has created them, and meanwhile @get_resource returns NULL in other threads. A global lookup
   * takes GLib's lock, so it waits until they exist. */
  g_resources_get_info ("/", G_RESOURCE_LOOKUP_FLAGS_NONE, NULL, NULL, NULL);
  return get_resource ();
}
