#pragma once

#include "results/inf-result-manifest.h"

#include <glib.h>

/* If several hosts produce different files with the same path, each later host's file goes into
 * a folder named with this prefix and the host's name. */
#define INF_RESULT_PATH_PREFIX "from-"
/* These have the outputs with reserved names, and those that a later attempt has replaced. */
#define INF_RESULT_PATH_TASKS INF_RESULT_PATH_PREFIX "tasks/"
#define INF_RESULT_PATH_ATTEMPT INF_RESULT_PATH_PREFIX "attempt"

gboolean inf_result_path_is_reserved (const char *path);
gboolean inf_result_path_is_free (const InfResultManifest *manifest, const char *path);
char *inf_result_path_from_job_path (const char *path);
char *inf_result_path_choose_aside (const InfResultManifest *manifest,
                                    const InfResultManifestHost *host, const char *path);
char *inf_result_path_retarget (const InfResultManifest *manifest,
                                const InfResultManifestHost *host, const InfTreeEntry *link,
                                const char *link_path);
GPtrArray *inf_result_path_order_links_last (const InfFileList *list);
const char *inf_result_path_get_job_path (const char *path);
void inf_result_path_restore (const InfResultManifest *manifest, GPtrArray *outputs);
