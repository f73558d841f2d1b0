#pragma once

#include "libinfinity/spec/inf-job-spec.h"

gboolean inf_activation_is_known_variable (const char *entry);
char **inf_activation_select (const char *const *environment, GError **error);

const char *inf_activation_get_prefix (const char *const *environment);
char **inf_activation_switch_prefix (const char *const *environment, const char *prefix,
                                     GError **error);

gboolean inf_activation_is_used (const InfJobSpec *spec);
gboolean inf_activation_is_image_path (const char *program);
gboolean inf_activation_pass_variables (InfJobSpec *spec, const char *const *environment,
                                        GError **error);
gboolean inf_activation_put (InfJobSpec *spec, const char *const *environment, GError **error);
char *inf_activation_find_program (const InfJobSpec *spec, const char *name, GError **error);
gboolean inf_activation_resolve_programs (InfJobSpec *spec, GError **error);
