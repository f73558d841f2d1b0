#pragma once

/* The stub for mpirun creates this file in a host's sandbox. infinity-tee then fails the rank with
 * this status, even if the script that made the call ignored its failure. */
#define INF_LAUNCHER_MARKER_PATH "/dev/shm/.infinity-launcher-called"
#define INF_LAUNCHER_EXIT_STATUS 126
