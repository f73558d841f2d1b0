#pragma once

#include <glib.h>

#define INF_LAB_HOME "/home/owner"
#define INF_LAB_INFINITY_HOME "/home/owner/infinity"
#define INF_LAB_RUNTIME_DIR "/run/user/owner"

gboolean inf_lab_mounts_set_up (const char *host_dir, const char *etc_hosts, const char *bare_dir,
                                const char *const *share, GError **error);
