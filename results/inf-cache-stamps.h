#pragma once

#include "results/inf-export-rules.h"
#include "results/inf-result-folder.h"

typedef struct _InfCacheStamps InfCacheStamps;

InfCacheStamps *inf_cache_stamps_new (int result_fd, int destination_fd,
                                      const InfResultFolder *input_folder);
void inf_cache_stamps_free (InfCacheStamps *self);

gboolean inf_cache_stamps_has_mismatch (InfCacheStamps *self, const InfExportFacts *facts);
