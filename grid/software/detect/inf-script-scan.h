#pragma once

#include "common/inf-copy.h"
#include "grid/job/inf-job-spec.h"
#include "grid/job/inf-missing.h"
#include "grid/software/detect/inf-dpkg.h"

GPtrArray *inf_script_scan (const InfJobSpec *spec, const InfDpkg *dpkg, const char *program,
                            const char *const *args, GPtrArray *own_files, InfCopy *copy,
                            GError **error);
GPtrArray *inf_script_scan_missing (const InfJobSpec *spec, const InfDpkg *dpkg,
                                    const InfMissing *missing, char **ret_path, InfCopy *copy,
                                    GError **error);
char *inf_script_identify (const InfJobSpec *spec);
gboolean inf_script_is_input (const InfJobSpec *spec, const char *path);
