#pragma once

#include "common/record/inf-record.h"

GBytes *inf_message_encode (const InfRecordType *type, gconstpointer record);
gpointer inf_message_decode (const InfRecordType *type, GBytes *bytes, GError **error);
gboolean inf_message_has_type (const InfRecordType *type, GBytes *bytes);
