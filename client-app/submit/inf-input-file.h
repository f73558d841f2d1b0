#pragma once

#include "libinfinity/inf-item.h"

#define INF_TYPE_INPUT_FILE (inf_input_file_get_type ())
G_DECLARE_FINAL_TYPE (InfInputFile, inf_input_file, INF, INPUT_FILE, InfItem)

InfInputFile *inf_input_file_new (const char *name, const char *path);
void inf_input_file_cancel (InfInputFile *self);
