#pragma once

#include "widgets/preview/inf-foreign-file.h"

/* How much of a file's beginning says whether it has lines. */
#define INF_ROW_MODEL_HEAD_BYTES (64 * 1024)

#define INF_TYPE_ROW_MODEL (inf_row_model_get_type ())

G_DECLARE_FINAL_TYPE (InfRowModel, inf_row_model, INF, ROW_MODEL, GObject)

InfRowModel *inf_row_model_new (InfForeignFile *file, GBytes *head, guint columns);

gboolean inf_row_model_is_complete (InfRowModel *self);
gboolean inf_row_model_is_full (InfRowModel *self);

gboolean inf_row_model_are_unbroken (const InfForeignFile *file, GBytes *head);
