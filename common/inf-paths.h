#pragma once

#include <glib.h>

#define INF_PATHS_SYSTEM_STATE_DIR "/var/lib/infinity"
#define INF_PATHS_LOCAL_DISK "/var/tmp"
#define INF_PATHS_LOCAL_PREFIX INF_PATHS_LOCAL_DISK "/.infinity-"
#define INF_PATHS_LOCAL_LINK "local"
/* infinityd locks this file in the state directory, and records its full host name there. */
#define INF_PATHS_LOCK_FILE "bus.lock"

char *inf_paths_machine_dir (void);
char *inf_paths_state_dir (void);
gboolean inf_paths_should_use_local_disk (const char *state_dir);
char *inf_paths_local_dir (const char *state_dir);
gboolean inf_paths_is_system_node (void);
char *inf_paths_socket (const char *state_dir);
char *inf_paths_helper (const char *program);
char *inf_paths_unresolve (const char *program);
char *inf_paths_data (const char *name);
