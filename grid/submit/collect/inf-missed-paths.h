#pragma once

#include "grid/detect/inf-software-finder.h"
#include "libinfinity/spec/inf-job-spec.h"

/**
 * InfMissedPaths:
 * @paths: the user's files and folders; absolute, valid UTF-8, in the order of the lookups
 * @tolerated: those of @paths that not only failed array tasks have missed
 * @software: the commands, headers and libraries of packages, as items for inf_missing_from_text()
 *
 * What a job did not find, although this node has it.
 */
typedef struct
{
  char **paths;
  char **tolerated;
  char **software;
} InfMissedPaths;

InfMissedPaths *inf_missed_paths_find (GBytes *lookups, const InfJobSpec *spec,
                                       const InfJobFindings *findings, InfSoftwareFinder *finder,
                                       gint64 launched_unix_us, GCancellable *cancellable);
void inf_missed_paths_free (InfMissedPaths *missed);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMissedPaths, inf_missed_paths_free)
