#pragma once

#include "common/inf-copy.h"
#include "discovery/files/inf-store-pins.h"
#include "grid/inf-job-context.h"
#include "grid/submit/driver/inf-run-driver.h"

/**
 * InfSoftwareRepair:
 * @snapshot: (nullable): the job's encoded #InfJobSnapshot with the extended software; %NULL if
 *   nothing was added
 * @pins: keeps the objects of @snapshot in the store
 * @added: (array zero-terminated=1): the items of #InfJob.missing that @snapshot adds
 * @description: those in words, such as "Python module 'yaml' (python3-yaml)"
 * @changes: (nullable): the package upgrades that @snapshot includes, in words
 * @cause: (nullable): without @snapshot, why nothing was added
 * @unsent_path: (nullable): the software that @cause is about, if this node has it
 * @is_installed: whether this node has software that the job lacked
 *
 * The result of searching for the software that a job reports as missing, or for the new
 * versions of its packages. In the second case, @added and @description are %NULL.
 */
typedef struct
{
  GBytes *snapshot;
  InfStorePins *pins;
  char **added;
  char *description;
  char *changes;
  InfCause *cause;
  char *unsent_path;
  gboolean is_installed;
} InfSoftwareRepair;

void inf_software_repair_async (InfRunDriver *driver, InfCauseCode no_retry, InfCopy *copy,
                                GAsyncReadyCallback callback, gpointer user_data);
InfSoftwareRepair *inf_software_repair_finish (GAsyncResult *result, GError **error);
void inf_software_repair_free (InfSoftwareRepair *repair);

void inf_software_repair_learn (InfJobContext *context, InfRun *run,
                                const char *const *still_missing);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSoftwareRepair, inf_software_repair_free)
