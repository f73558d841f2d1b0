#pragma once

#include "common/record/inf-record.h"

void inf_message_body_write (const InfRecordType *type, gconstpointer record, GString *out);
gpointer inf_message_body_read (const InfRecordType *type, const void *data, gsize size_bytes);
