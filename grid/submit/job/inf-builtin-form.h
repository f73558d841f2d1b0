#pragma once

#include "libinfinity/spec/inf-builtin.h"

#define INF_BUILTIN_FORM_MAX_SIZE_BYTES 65536

InfBuiltin *inf_builtin_form_parse (const char *name, const char *data, gsize size_bytes,
                                    const char *language, GError **error);
