#pragma once

#include "grid/detect/inf-software-finder.h"

#define INF_LEARNED_MAX_ITEMS 32
#define INF_LEARNED_MAX_PROGRAMS 256

char **inf_learned_software_load (const char *cache_dir, const InfJobSpec *spec,
                                  const InfJobFindings *findings);
gboolean inf_learned_software_add (const char *cache_dir, const InfJobSpec *spec,
                                   const InfJobFindings *findings, const char *const *items,
                                   GError **error);
void inf_learned_software_clear (const char *cache_dir);
InfSoftware *inf_learned_software_find (InfSoftwareFinder *finder, const InfJobSpec *spec,
                                        const InfJobFindings *findings, const char *const *programs,
                                        const char *const *added, InfCopy *copy, GError **error);
