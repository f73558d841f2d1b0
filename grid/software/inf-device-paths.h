#pragma once

/* The paths in a sandbox that has a device. The static helpers use them, so this file must not use
 * GLib. */

#define INF_DEVICE_DIR "/infinity/device"
#define INF_DEVICE_LIBRARY_DIR INF_DEVICE_DIR "/lib"
#define INF_DEVICE_PROGRAM_DIR INF_DEVICE_DIR "/bin"
/* infinity-add-driver, which starts each command. */
#define INF_DEVICE_STARTER_PATH INF_DEVICE_DIR "/add-driver"
/* The loader's cache that came with the job's software, if any. */
#define INF_DEVICE_OLD_CACHE_PATH INF_DEVICE_DIR "/ld.so.cache"
#define INF_LOADER_CACHE_PATH "/etc/ld.so.cache"
