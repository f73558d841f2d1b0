#pragma once

#include <glib.h>

/**
 * InfGitObjects:
 *
 * Reads the commits and trees of a Git repository without running git, which would run the commands
 * in the repository's configuration. All functions block.
 */
typedef struct _InfGitObjects InfGitObjects;

typedef enum
{
  INF_GIT_FILE_UNKNOWN, /* the repository cannot be read, or the file is in a submodule */
  INF_GIT_FILE_UNTRACKED,
  INF_GIT_FILE_SAME,
  INF_GIT_FILE_CHANGED,
} InfGitFileState;

InfGitObjects *inf_git_objects_open (const char *objects_dir, const char *commit);
void inf_git_objects_free (InfGitObjects *self);
InfGitFileState inf_git_objects_compare (InfGitObjects *self, const char *path, GBytes *content);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGitObjects, inf_git_objects_free)
