#pragma once

#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_infinity_directive_read (const InfJobSpec *given, InfJobSpec *wanted, char **words,
                                      GError **error);
