#pragma once

#include <glib.h>
#include <sys/types.h>

/* The server's port on the first host, in the job network. */
#define INF_FOLDER_PORT 7847
/* The exit status of a client whose server violated the protocol. */
#define INF_FOLDER_EXIT_PROTOCOL_ERROR 3

int inf_folder_mount (const char *path, GError **error);
pid_t inf_folder_start_flush (const char *path);
int inf_folder_listen (GError **error);
