#pragma once

/* The output of squeue, sacct, sinfo and `scontrol show job`. The static infinity-step uses this
 * file too, so it must not use GLib. */

#include "common/inf-slurm-query.h"

#include <stdio.h>

typedef struct _InfSlurmTable InfSlurmTable;

InfSlurmTable *inf_slurm_table_begin (InfSlurmQuery *query, FILE *out);
void inf_slurm_table_print_row (const InfSlurmTable *table, const InfSlurmRow *row);
void inf_slurm_table_free (InfSlurmTable *table);

const char *inf_slurm_format_id (const InfSlurmRow *row);
void inf_slurm_print_job (const InfSlurmRow *row, const InfSlurmDetails *details, FILE *out);
