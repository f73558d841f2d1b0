#pragma once

#include "results/inf-export-examiner.h"

/* Carries out the decisions about the outputs for one directory. All functions block. */
typedef struct _InfExportWriter InfExportWriter;

InfExportWriter *inf_export_writer_new (InfExportSession *session,
                                        const InfDestination *destination,
                                        InfExportExaminer *examiner);
void inf_export_writer_free (InfExportWriter *self);

gboolean inf_export_writer_write_files (InfExportWriter *self, GPtrArray *items, GError **error);
void inf_export_writer_set_times (InfExportWriter *self);
