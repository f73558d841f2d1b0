#pragma once

#include "common/record/inf-field.h"

GVariant *inf_field_parse_integer (const InfField *field, const char *text, GError **error);
GVariant *inf_field_parse_quantity (const InfField *field, const char *text, GError **error);
char *inf_field_format_default (const InfField *field);
