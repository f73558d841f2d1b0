#pragma once

#include <gio/gio.h>

/**
 * InfSleepWatch:
 *
 * Reports when logind is about to suspend the machine, and when it has resumed. The suspend is
 * delayed until the callback for %INF_SLEEP_NOW returns. Does nothing without logind.
 */
typedef struct _InfSleepWatch InfSleepWatch;

typedef enum
{
  INF_SLEEP_SOON, /* there is still a moment to send messages */
  INF_SLEEP_NOW,
  INF_SLEEP_OVER,
} InfSleepStage;

typedef void (*InfSleepWatchFunc) (InfSleepStage stage, gpointer data);

InfSleepWatch *inf_sleep_watch_new (GDBusConnection *connection, InfSleepWatchFunc func,
                                    gpointer data);
void inf_sleep_watch_free (InfSleepWatch *watch);
