#pragma once

#include "libinfinity/spec/inf-file-list.h"

/* Decides which files of a job belong to its result. This runs on the submitter, because a host
 * can list anything. All paths are job paths; inf_job_pattern_matches() describes patterns.
 */

gboolean inf_output_filter_allows (char **patterns, const char *path, const char *component);
gboolean inf_output_filter_names_exactly (char **patterns, const char *path);

gboolean inf_output_filter_has_match (const InfJobSpec *spec, const InfFileList *list);
InfFileList *inf_output_filter_apply (const InfJobSpec *spec, const InfJobFindings *findings,
                                      const InfFileList *list, gboolean use_patterns);
