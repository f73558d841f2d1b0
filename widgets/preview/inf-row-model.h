#pragma once

#include "widgets/preview/inf-untrusted-file.h"

/* A file with no newline in this many initial bytes is treated as a single line. */
#define INF_ROW_MODEL_HEAD_BYTES (64 * 1024)

#define INF_TYPE_ROW_MODEL (inf_row_model_get_type ())

G_DECLARE_FINAL_TYPE (InfRowModel, inf_row_model, INF, ROW_MODEL, GObject)

InfRowModel *inf_row_model_new (InfUntrustedFile *file, GBytes *head, guint columns);

gboolean inf_row_model_is_complete (InfRowModel *self);
gboolean inf_row_model_is_full (InfRowModel *self);

gboolean inf_row_model_is_unbroken (const InfUntrustedFile *file, GBytes *head);
