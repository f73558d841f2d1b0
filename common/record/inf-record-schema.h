#pragma once

#include "common/record/inf-record.h"

#include <json-glib/json-glib.h>

JsonObject *inf_record_schema_new (const InfRecordType *type, gboolean is_request);
