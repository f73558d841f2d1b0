#pragma once

#include "results/inf-manifest.h"

#include <glib.h>

/* Begins the name of a folder for one host's files. */
#define INF_RESULT_PLACE_PREFIX "from-"

char *inf_result_place_choose (const InfManifest *manifest, const InfManifestHost *host,
                               const char *path);
const char *inf_result_place_get_job_path (const char *place);
