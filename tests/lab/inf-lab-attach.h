#pragma once

#include "tests/lab/inf-lab.h"

gboolean inf_lab_attach (InfLab *lab, const char *host, const char *const *argv, int *ret_status,
                         GError **error);
