#pragma once

#include "libinfinity/client/inf-service.h"

#include <adwaita.h>

#define INF_TYPE_FILES_PAGE (inf_files_page_get_type ())
G_DECLARE_FINAL_TYPE (InfFilesPage, inf_files_page, INF, FILES_PAGE, AdwBin)

void inf_files_page_set_service (InfFilesPage *self, InfService *service);
void inf_files_page_browse (InfFilesPage *self, const char *peer_id, const char *peer_name);
void inf_files_page_search (InfFilesPage *self);
