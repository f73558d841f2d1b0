#pragma once

#include "client-app/files/inf-file-item.h"
#include "client-app/files/inf-transfer-item.h"
#include "libinfinity/inf-service.h"

#define INF_TYPE_FILES_MODEL (inf_files_model_get_type ())

G_DECLARE_FINAL_TYPE (InfFilesModel, inf_files_model, INF, FILES_MODEL, GObject)

InfFilesModel *inf_files_model_new (InfService *service);

gboolean inf_files_model_is_loaded (InfFilesModel *self);
const char *inf_files_model_get_error (InfFilesModel *self);
GListModel *inf_files_model_get_files (InfFilesModel *self);
GListModel *inf_files_model_get_transfers (InfFilesModel *self);

void inf_files_model_search (InfFilesModel *self, const char *text);
gboolean inf_files_model_is_searching (InfFilesModel *self);
GListModel *inf_files_model_get_results (InfFilesModel *self);

void inf_files_model_update_transfer (InfFilesModel *self, GVariant *transfer);
void inf_files_model_drop_transfer (InfFilesModel *self, const char *id);
void inf_files_model_reload (InfFilesModel *self);
