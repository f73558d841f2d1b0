#pragma once

/* The paths in a job's sandbox that its software environment refers to. The static helpers in the
 * sandbox create them, so this file must not use GLib. */

/* Files that are private to one host. They are not in /tmp, which may be in the shared folder. */
#define INF_STEP_DIR "/dev/shm/.infinity-launch"
/* Comes first in a rank's PATH. Its mpirun, srun and so on are links to infinity-tee. */
#define INF_STEP_STUB_DIR INF_STEP_DIR "/bin"
/* Comes first in a job script's PATH. Its mpirun, srun and so on are links to infinity-step. */
#define INF_STEP_COMMAND_DIR INF_STEP_DIR "/commands"
/* Comes last in PATH if the job activates software. Its files stand in for conda's. */
#define INF_STEP_ACTIVATION_DIR INF_STEP_DIR "/activation"
/* Defines the shell functions conda and module. */
#define INF_STEP_FUNCTIONS_FILE INF_STEP_ACTIVATION_DIR "/functions"

/* INF_JOB_CACHE_DIR, at a path that no job can cover. assets/tools.ini names it too. */
#define INF_KEPT_CACHE_DIR "/infinity/cache"
