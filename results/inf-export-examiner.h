#pragma once

#include "results/inf-destination.h"
#include "results/inf-export-session.h"

/* Gathers the #InfExportFacts of the outputs for one directory, and has inf_export_decide() judge
 * them. It only reads files. All functions block. */
typedef struct _InfExportExaminer InfExportExaminer;

InfExportExaminer *inf_export_examiner_new (InfExportSession *session,
                                            const InfDestination *destination);
void inf_export_examiner_free (InfExportExaminer *self);

gboolean inf_export_examiner_is_new_directory (InfExportExaminer *self);
guint64 inf_export_examiner_read_output (InfExportExaminer *self, InfExportItem *item);
void inf_export_examiner_decide (InfExportExaminer *self, InfExportItem *item, InfCopy *copy);
gboolean inf_export_examiner_is_unsent_own_file (InfExportExaminer *self,
                                                 const InfExportItem *item);
