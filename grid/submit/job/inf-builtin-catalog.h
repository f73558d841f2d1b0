#pragma once

#include "libinfinity/spec/inf-task.h"

typedef struct _InfTaskCatalog InfTaskCatalog;

InfTaskCatalog *inf_task_catalog_load (const char *directory);
void inf_task_catalog_free (InfTaskCatalog *catalog);

const InfTask *inf_task_catalog_find (const InfTaskCatalog *catalog, const char *name);
char *inf_task_catalog_dup_title (const InfTaskCatalog *catalog, const char *name);
char *inf_task_catalog_dup_names (const InfTaskCatalog *catalog);
GVariant *inf_task_catalog_describe (const InfTaskCatalog *catalog, const char *language);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTaskCatalog, inf_task_catalog_free)
