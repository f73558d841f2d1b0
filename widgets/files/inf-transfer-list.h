#pragma once

#include "libinfinity/client/inf-keyed-list.h"
#include "libinfinity/client/inf-service.h"
#include "widgets/files/inf-transfer-item.h"

#define INF_TYPE_TRANSFER_LIST (inf_transfer_list_get_type ())
G_DECLARE_FINAL_TYPE (InfTransferList, inf_transfer_list, INF, TRANSFER_LIST, InfKeyedList)

InfTransferList *inf_transfer_list_get (InfService *service);

void inf_transfer_list_add (InfTransferList *self, const char *path);
void inf_transfer_list_save (InfTransferList *self, const char *sha256, const char *path);
void inf_transfer_list_send (InfTransferList *self, const char *path, const char *peer_id,
                             const char *peer_name);
void inf_transfer_list_download (InfTransferList *self, const char *sha256, const char *name);
void inf_transfer_list_accept (InfTransferList *self, const char *id);
void inf_transfer_list_cancel (InfTransferList *self, const char *id);
void inf_transfer_list_trim (InfTransferList *self, guint n_kept);

guint inf_transfer_list_count (InfTransferList *self, InfTransferState first,
                               InfTransferState last);
