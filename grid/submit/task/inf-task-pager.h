#pragma once

#include "grid/submit/task/inf-task-table.h"

/* Reads the tasks of a finished array, and keeps only one part of them in memory. All functions
 * fail like inf_task_table_load(). */
typedef struct InfTaskPager InfTaskPager;

#define INF_TASK_PAGER_PART_SIZE 65536

InfTaskPager *inf_task_pager_new (InfJobStore *store, InfJob *job, GError **error);
void inf_task_pager_free (InfTaskPager *self);

bool inf_task_pager_is_of_job (const InfTaskPager *self, const InfJob *job);
bool inf_task_pager_query (InfTaskPager *self, InfTaskQuery *query, GError **error);
const InfTaskRow *inf_task_pager_find (InfTaskPager *self, guint index, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTaskPager, inf_task_pager_free)
