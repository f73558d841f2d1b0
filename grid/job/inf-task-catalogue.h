#pragma once

#include <glib.h>

typedef struct _InfTaskCatalogue InfTaskCatalogue;

InfTaskCatalogue *inf_task_catalogue_load (const char *directory);
void inf_task_catalogue_free (InfTaskCatalogue *catalogue);

gboolean inf_task_catalogue_has (const InfTaskCatalogue *catalogue, const char *name);
const char *inf_task_catalogue_get_restart_files (const InfTaskCatalogue *catalogue,
                                                  const char *name);
gboolean inf_task_catalogue_uses_internet (const InfTaskCatalogue *catalogue, const char *name);
GVariant *inf_task_catalogue_describe_task (const InfTaskCatalogue *catalogue, const char *name);
char *inf_task_catalogue_dup_names (const InfTaskCatalogue *catalogue);
GVariant *inf_task_catalogue_describe (const InfTaskCatalogue *catalogue, const char *language);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTaskCatalogue, inf_task_catalogue_free)
