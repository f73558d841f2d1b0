#pragma once

#include "client-app/files/inf-client-files.h"
#include "client-app/files/inf-copy-op.h"
#include "client-app/files/inf-file-item.h"

InfDBusFiles1 *inf_client_files_get_proxy (InfClientFiles *self);
InfFileItem *inf_client_files_find (InfClientFiles *self, const char *sha256);
void inf_client_files_show_toast (InfClientFiles *self, const char *message);
InfCopyOp *inf_client_files_begin_copy (InfClientFiles *self, const char *state, const char *name);
InfCopyOp *inf_client_files_find_copy (InfClientFiles *self, const char *id);
void inf_client_files_end_copy (InfClientFiles *self, InfCopyOp *op);
void inf_client_files_hide (InfClientFiles *self, const char *sha256);
void inf_client_files_unhide (InfClientFiles *self, const char *sha256);
void inf_client_files_add_toast (InfClientFiles *self, AdwToast *toast);

void inf_client_files_add_actions (InfClientFiles *self);
void inf_client_files_add (InfClientFiles *self, const char *path);
