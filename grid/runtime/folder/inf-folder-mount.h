#pragma once

#include <glib.h>
#include <sys/types.h>

/* The TCP port of the shared folder's server, which runs on the job's first host, in the job's
 * virtual network. */
#define INF_FOLDER_PORT 7847
/* The exit status of a client whose server violated the protocol. */
#define INF_FOLDER_EXIT_PROTOCOL_ERROR 3

int inf_folder_mount (const char *path, GError **error);
pid_t inf_folder_start_flush (const char *path);
int inf_folder_listen (GError **error);
