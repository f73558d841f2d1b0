#pragma once

#include "common/inf-copy.h"
#include "grid/software/inf-software.h"

gboolean inf_image_variables_apply (InfSoftware *software, const char *home,
                                    gboolean *ret_are_complete, InfCopy *copy, GError **error);
