#pragma once

#include <glib.h>

/* The configuration that the lab's supervisor sends to a host's init process: host number, name,
 * directory, the file for /etc/hosts, the files of a bare host (or ""), shared paths, the gateway's
 * host number (0 for none), and the `NAME=ADDRESS` pairs that simulate the internet. */
#define INF_LAB_INIT_CONFIG_TYPE "(ussssasuas)"
/* The init process's reply to its configuration: whether the host is up, and an error message if
 * not. */
#define INF_LAB_INIT_READY_TYPE "(bs)"
/* A request to init: "exec" or "processes", argv, environment, environment overrides, working
 * directory, and whether stdin becomes the controlling terminal. */
#define INF_LAB_INIT_REQUEST_TYPE "(saayaayaayayb)"
/* An event from init: "started" with the process ID, "failed" with an errno, or "exited" with a
 * wait status. */
#define INF_LAB_INIT_EVENT_TYPE "(si)"
/* A request to signal a running command: the signal, and whether to send it to the process
 * group. */
#define INF_LAB_INIT_SIGNAL_TYPE "(ib)"
/* The reply to "processes": the ID, state and name of each process. */
#define INF_LAB_INIT_PROCESSES_TYPE "a(iss)"

int inf_lab_init_run (int supervisor_fd, int listen_fd);
