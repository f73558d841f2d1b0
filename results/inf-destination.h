#pragma once

#include "common/inf-copy.h"
#include "results/inf-export-item.h"

/**
 * InfDestination:
 * @input_folder: (nullable): the input that it is; %NULL for the directory that the user chose
 * @top: the job path of the directory
 * @fd: -1 unless the directory is open
 * @real_directory: (nullable): its path without symbolic links; %NULL unless it is open
 * @error: (nullable): why it gets no outputs
 * @is_new: whether this export created the directory
 * @items: (element-type InfExportItem): the outputs to copy here, which are borrowed
 * @planned: the set of the paths and parents of all outputs that belong here, even of those that
 *   the user has not selected
 *
 * A directory of the user's that gets outputs.
 */
typedef struct
{
  const InfResultFolder *input_folder;
  char *top;
  int fd;
  char *real_directory;
  GError *error;
  gboolean is_new;
  GPtrArray *items;
  GHashTable *planned;
} InfDestination;

InfDestination *inf_destination_new (const InfResultFolder *input_folder);
void inf_destination_free (InfDestination *self);

void inf_destination_open_job_folder (InfDestination *self, const InfResultFolder *folder);
gboolean inf_destination_open_path (InfDestination *self, const char *path);
gboolean inf_destination_open_without_links (InfDestination *self);
void inf_destination_plan_path (InfDestination *self, const char *path);

char *inf_destination_locate (const InfDestination *self, const char *path);
char *inf_destination_to_job_path (const InfDestination *self, const char *path);
gboolean inf_destination_has_entry (const InfDestination *self, const InfTreeEntry *entry,
                                    const char *path, InfCopy *copy);
gboolean inf_destination_will_be_in_repository (const InfDestination *self, const char *path);
