#pragma once

#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_directives_apply (InfJobSpec *spec, const char *text, const char *file_name,
                               GPtrArray *notices, GError **error);
gboolean inf_directives_apply_again (InfJobSpec *spec, const char *text, const char *old_text,
                                     const char *file_name, GError **error);
gboolean inf_directives_are_equal (const char *text, const char *other);
