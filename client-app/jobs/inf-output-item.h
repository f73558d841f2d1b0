#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/views/inf-result-view.h"

#define INF_TYPE_OUTPUT_ITEM (inf_output_item_get_type ())
G_DECLARE_FINAL_TYPE (InfOutputItem, inf_output_item, INF, OUTPUT_ITEM, InfItem)

/* An output file of a job. */
struct _InfOutputItem
{
  InfItem parent_instance;

  InfOutputFileView view;
  gboolean is_verifying;
  gboolean is_verified; /* whether `check` is known */
  InfResultCheck check;

  gboolean is_damaged;
  char *description;
};

InfOutputItem *inf_output_item_new (const InfOutputFileView *output);
