#pragma once

#include "common/record/inf-record.h"
#include "libinfinity/views/host/inf-settings.h"

#include <gio/gunixfdlist.h>

typedef void (*InfReplyErrorFunc) (const char *message);

void inf_reply_set_error_func (InfReplyErrorFunc func);
void inf_reply_report (const GError *error);

gpointer inf_reply_decode (const InfRecordType *type, GVariant *value);
GPtrArray *inf_reply_decode_list (const InfRecordType *type, GVariant *value);
gboolean inf_reply_decode_field (const InfRecordType *type, const InfField *field, gpointer record,
                                 GVariant *value);
void inf_reply_decode_policy (InfSettings *settings, GVariant *policy);
GBytes *inf_reply_map_file (GUnixFDList *files, GError **error);
