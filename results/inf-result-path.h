#pragma once

#include "results/inf-result-manifest.h"

#include <glib.h>

/* If several hosts produce different files with the same path, each later host's file goes into
 * a folder named with this prefix and the host's name. */
#define INF_RESULT_PATH_PREFIX "from-"

gboolean inf_result_path_is_reserved (const char *path);
char *inf_result_path_choose (const InfResultManifest *manifest, const InfResultManifestHost *host,
                              const char *path);
char *inf_result_path_retarget (const InfResultManifest *manifest,
                                const InfResultManifestHost *host, const InfTreeEntry *link,
                                const char *link_path);
GPtrArray *inf_result_path_order_links_last (const InfFileList *list);
const char *inf_result_path_get_job_path (const char *path);
void inf_result_path_restore (const InfResultManifest *manifest, GPtrArray *outputs);
