#pragma once

#include <glib.h>

/* A job's folder mirrors the submitter's "/", so a file has the same absolute path on both sides.
 * File lists, patterns and results name it by its *job path*:
 *
 *   /home/me/case/out/a.txt   out/a.txt                          in the working directory
 *   /home/me/data/b.txt       outside-workdir/home/me/data/b.txt  anywhere else
 *
 * A real "outside-workdir" in the working directory gets the second form, so names never collide.
 *
 * These functions don't access the file system. Absolute paths must be canonical. */

/* The working directory of a job whose client has none. */
#define INF_JOB_FOLDER_DEFAULT_DIR "/job"
#define INF_JOB_FOLDER_OUTSIDE "outside-workdir"
#define INF_JOB_FOLDER_SCRATCH "/scratch"
#define INF_JOB_PATH_SCRATCH INF_JOB_FOLDER_OUTSIDE INF_JOB_FOLDER_SCRATCH
#define INF_JOB_FOLDER_MAX_SHARED_PATHS 128
/* The job's XDG_CACHE_HOME, unless /tmp is part of its folder. */
#define INF_JOB_CACHE_DIR "/tmp/.cache"

const char *inf_path_get_below (const char *path, const char *dir);
gboolean inf_path_is_within (const char *path, const char *dir);
gboolean inf_path_is_in_system (const char *path);
gboolean inf_path_is_system_state (const char *path);
char *inf_path_resolve (const char *path);
char *inf_path_make_relative (const char *link_path, const char *path);

char *inf_job_path_from_absolute (const char *working_dir, const char *path);
char *inf_job_path_to_absolute (const char *working_dir, const char *job_path);
gboolean inf_job_path_is_outside (const char *job_path);

gboolean inf_job_folder_can_hold (const char *path);
gboolean inf_job_folder_can_cover (const char *dir);

char *inf_job_folder_name_input (const char *working_dir, const char *path);
