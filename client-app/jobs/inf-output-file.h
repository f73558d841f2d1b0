#pragma once

#include "libinfinity/views/inf-result-view.h"
#include "libinfinity/client/inf-item.h"

#define INF_TYPE_OUTPUT_FILE (inf_output_file_get_type ())
G_DECLARE_FINAL_TYPE (InfOutputFile, inf_output_file, INF, OUTPUT_FILE, InfItem)

/* An output file of a job. */
struct _InfOutputFile
{
  InfItem parent_instance;

  InfOutputFileView view;
  gboolean is_verifying;
  gboolean is_verified; /* whether `check` is known */
  InfResultCheck check;

  gboolean is_damaged;
  char *description;
};

InfOutputFile *inf_output_file_new (const InfOutputFileView *output);
