#pragma once

#include "grid/detect/inf-input-names.h"
#include "grid/detect/inf-place-filter.h"

/* The rules for the paths that a job names, but that are not among its inputs. See "What a job
 * gets" in docs/concepts/jobs.md. A @real is the path of the mention without symbolic links. All
 * functions block. */

gboolean inf_mention_is_sent_unasked (const InfMention *mention, const char *real,
                                      const InfJobSpec *spec, const InfInputNames *names,
                                      InfPlaceFilter *filter);
gboolean inf_mention_may_be_offered (const InfMention *mention, const char *real,
                                     const InfJobSpec *spec, const InfJobFindings *findings);
gboolean inf_path_is_scratch_root (const char *real);
gboolean inf_software_may_be_offered (const char *real, const InfJobSpec *spec);
gboolean inf_reported_path_may_be_offered (const char *real, const InfJobSpec *spec,
                                           const InfJobFindings *findings);
char *inf_mention_find_repository (const InfMention *mention, const char *real,
                                   const InfJobSpec *spec, const InfJobFindings *findings,
                                   InfPlaceFilter *filter);
gboolean inf_mention_is_missed (const InfMention *mention, const char *real, const InfJobSpec *spec,
                                const InfJobFindings *findings);
gboolean inf_link_refuse (const char *path, const char *real, const char *option, GError **error);
