#pragma once

#include <glib.h>

/* Notices with inotify whether a device is opened. It therefore sees static programs and the
 * briefest use, but cannot tell a job's programs from the owner's. */
typedef struct _InfDeviceWatch InfDeviceWatch;

InfDeviceWatch *inf_device_watch_new (const GPtrArray *nodes);
void inf_device_watch_free (InfDeviceWatch *watch);
gboolean inf_device_watch_was_opened (InfDeviceWatch *watch);
