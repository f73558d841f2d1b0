#pragma once

#include "daemon/api/ops/inf-op.h"
#include "libinfinity/views/inf-sheet.h"

/**
 * InfTableRequest:
 * @project: selects the jobs of this folder; "" for all
 * @jobs: (nullable): names, ids or patterns, which replace @project unless there are none
 * @sort: as for inf_sheet_sort(); "" for the oldest first
 * @format: one of `inf_sheet_format_names`
 */
typedef struct
{
  const char *project;
  const char *const *jobs;
  const char *sort;
  const char *format;
  guint max_rows;
} InfTableRequest;

/* The result of this operation is inf_ops_get_table(). */
void inf_ops_make_table (InfOp *op, const InfTableRequest *request, GError **error);
GBytes *inf_ops_get_table (const InfOp *op, guint *ret_n_rows);

/* These return the descriptor of a file, because a table can be larger than a D-Bus message. */
void inf_ops_open_table (InfOp *op, const InfTableRequest *request, GError **error);
void inf_ops_open_task_table (InfOp *op, const char *text, const char *state, GError **error);
