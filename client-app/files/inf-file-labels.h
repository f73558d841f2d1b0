#pragma once

#include "client-app/files/inf-file-item.h"
#include "client-app/files/inf-transfer-item.h"

char *inf_file_labels_parse_hash (const char *text);
char *inf_file_labels_name (const char *name, const char *sha256);
char *inf_file_labels_subtitle (const InfFileDetails *details, gint64 now_unix_us);
char *inf_file_labels_cancel (const InfTransferDetails *details);
char *inf_file_labels_transfer (const InfTransferDetails *details, gint64 now_unix_us);
double inf_file_labels_fraction (const InfTransferDetails *details);
gboolean inf_file_labels_is_active (const InfTransferDetails *details);
