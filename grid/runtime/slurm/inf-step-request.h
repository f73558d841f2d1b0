#pragma once

#include "common/inf-slurm-options.h"

bool inf_step_request_read_sbatch (InfSlurmReader *reader, char **words);
unsigned inf_step_request_get_memory_mib (const InfSlurmOptions *options);
unsigned inf_step_count_items (const char *list);
bool inf_step_is_always_exported (const char *entry);
void inf_step_apply_export (const char *list);
