#pragma once

#include "libinfinity/inf-item.h"

#define INF_TYPE_OUTPUT_FILE (inf_output_file_get_type ())
G_DECLARE_FINAL_TYPE (InfOutputFile, inf_output_file, INF, OUTPUT_FILE, InfItem)

InfOutputFile *inf_output_file_new (const char *name, guint64 size_bytes, const char *host);
