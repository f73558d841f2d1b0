#pragma once

#include <glib.h>

typedef struct _InfTaskCatalog InfTaskCatalog;

InfTaskCatalog *inf_task_catalog_load (const char *directory);
void inf_task_catalog_free (InfTaskCatalog *catalog);

gboolean inf_task_catalog_has (const InfTaskCatalog *catalog, const char *name);
const char *inf_task_catalog_get_checkpoint_files (const InfTaskCatalog *catalog, const char *name);
char *inf_task_catalog_dup_title (const InfTaskCatalog *catalog, const char *name);
gboolean inf_task_catalog_uses_internet (const InfTaskCatalog *catalog, const char *name);
GVariant *inf_task_catalog_describe_task (const InfTaskCatalog *catalog, const char *name);
char *inf_task_catalog_dup_names (const InfTaskCatalog *catalog);
GVariant *inf_task_catalog_describe (const InfTaskCatalog *catalog, const char *language);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTaskCatalog, inf_task_catalog_free)
