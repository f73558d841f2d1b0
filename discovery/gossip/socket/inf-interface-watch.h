#pragma once

#include <glib-unix.h>

/**
 * InfInterfaceWatch:
 *
 * Reports changes to the machine's network interfaces and addresses.
 */
typedef struct _InfInterfaceWatch InfInterfaceWatch;

InfInterfaceWatch *inf_interface_watch_new (GMainContext *context, GSourceFunc changed,
                                            gpointer data);
void inf_interface_watch_free (InfInterfaceWatch *watch);
