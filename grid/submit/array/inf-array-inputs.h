#pragma once

#include "grid/submit/driver/inf-job-driver.h"
#include "grid/submit/inputs/inf-job-snapshot.h"

/* The snapshot of an array, divided into the files of each task and those that all tasks need. */
typedef struct _InfArrayInputs InfArrayInputs;

InfArrayInputs *inf_array_inputs_load (InfJobDriver *driver, GError **error);
void inf_array_inputs_free (InfArrayInputs *self);

guint64 inf_array_inputs_count_bytes (const InfArrayInputs *self, guint position);
gboolean inf_array_inputs_give (InfArrayInputs *self, InfRun *batch, const GArray *positions,
                                GError **error);
gboolean inf_array_inputs_is_unsent (const InfTreeEntry *entry);
guint64 inf_array_inputs_count_changes (const GPtrArray *changes);
gboolean inf_array_inputs_adopt_software (InfArrayInputs *self, const InfRun *batch,
                                          GError **error);
