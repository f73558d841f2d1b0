#pragma once

#include <glib.h>

/* The directory, in a lab's directory, that holds the /usr and /etc of its bare hosts. */
#define INF_LAB_BARE_DIR "bare"

/* A file in each host's directory, with one line for each crash of its node. */
#define INF_LAB_CRASHES_FILE "crashes"
/* The `$INFINITY_HOME` of a host, relative to the host's directory. */
#define INF_LAB_STATE_DIR "home/infinity"

char *inf_lab_dirs_lab (const char *name);
char *inf_lab_dirs_host (const char *lab_dir, const char *host);
int inf_lab_dirs_claim (const char *lab_dir, GError **error);
gboolean inf_lab_dirs_release (const char *lab_dir, int lock_fd, GError **error);
char **inf_lab_dirs_list (GError **error);
void inf_lab_dirs_sweep (void);
