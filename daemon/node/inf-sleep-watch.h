#pragma once

#include <gio/gio.h>

/**
 * InfSleepWatch:
 *
 * Reports when logind is about to suspend the machine, and when it has resumed. The suspend is
 * delayed until the callback returns. Does nothing without logind.
 */
typedef struct _InfSleepWatch InfSleepWatch;

/**
 * InfSleepWatchFunc:
 * @sleeps: %TRUE if the machine is about to sleep, %FALSE if it has just resumed
 */
typedef void (*InfSleepWatchFunc) (gboolean sleeps, gpointer data);

InfSleepWatch *inf_sleep_watch_new (GDBusConnection *connection, InfSleepWatchFunc func,
                                    gpointer data);
void inf_sleep_watch_free (InfSleepWatch *watch);
