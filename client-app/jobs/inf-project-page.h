#pragma once

#include "client-app/inf-client-model.h"

#include <adwaita.h>

#define INF_TYPE_PROJECT_PAGE (inf_project_page_get_type ())
G_DECLARE_FINAL_TYPE (InfProjectPage, inf_project_page, INF, PROJECT_PAGE, AdwBin)

InfProjectPage *inf_project_page_new (InfClientModel *model, GSettings *settings,
                                      const char *folder);
InfJobItem *inf_project_page_get_job (InfProjectPage *self);
void inf_project_page_search (InfProjectPage *self);
void inf_project_page_set_narrow (InfProjectPage *self, gboolean is_narrow);
