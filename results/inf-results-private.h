#pragma once

#include "results/inf-results.h"

int inf_results_open_folder (InfResults *results, const char *name, GError **error);
GPtrArray *inf_results_load_superseded (InfResults *results, const InfResultManifest *manifest);
InfResultManifest *inf_results_load_from (int dir_fd, GBytes **ret_json, GError **error);
