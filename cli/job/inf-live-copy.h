#pragma once

#include "libinfinity/client/inf-client.h"

typedef struct _InfLiveCopy InfLiveCopy;

InfLiveCopy *inf_live_copy_new (InfDBusJobs1 *jobs, const char *job, const char *pattern,
                                const char *host, GError **error);
void inf_live_copy_free (InfLiveCopy *self);
bool inf_live_copy_is_one_named_file (const InfLiveCopy *self);
int inf_live_copy_run (InfLiveCopy *self, const char *folder, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLiveCopy, inf_live_copy_free)
