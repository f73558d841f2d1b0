#pragma once

#include "common/inf-tree.h"

void inf_write_modes_read (InfTree *outputs, const InfTree *inputs, const char *job_dir,
                           const char *working_dir);
void inf_write_modes_restore (const InfTree *outputs, const InfTree *inputs, const char *job_dir,
                              const char *working_dir);
