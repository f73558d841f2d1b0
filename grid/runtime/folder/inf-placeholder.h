#pragma once

#include <glib.h>
#include <sys/stat.h>

/* A placeholder is a directory, empty file or link that the sandbox creates in a job's folder, so
 * that it can mount software there. It is neither an input nor an output. Its modification time
 * identifies it, because that survives a rename and changes when the job writes to it. */
#define INF_PLACEHOLDER_MTIME_UNIX_S 522133278

/* Returns whether @info, from lstat(), describes a placeholder. The subdirectories of a placeholder
 * can still contain the job's files. */
static inline gboolean
inf_is_placeholder (const struct stat *info)
{
  return info->st_mtim.tv_sec == INF_PLACEHOLDER_MTIME_UNIX_S && info->st_mtim.tv_nsec == 0
         && (!S_ISREG (info->st_mode) || info->st_size == 0);
}
