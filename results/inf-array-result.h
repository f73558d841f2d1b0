#pragma once

#include "results/inf-results.h"

/* The result of a job array, which grows by one batch at a time. All functions block. After an
 * error, free the object and start again with a new one. */
typedef struct _InfArrayResult InfArrayResult;

InfArrayResult *inf_array_result_new (InfResults *results);
void inf_array_result_free (InfArrayResult *self);

gboolean inf_array_result_open (InfArrayResult *self, InfResultManifest *manifest,
                                const InfJobSpec *spec, GError **error);
void inf_array_result_close (InfArrayResult *self);

gboolean inf_array_result_begin (InfArrayResult *self, guint number, guint n_tasks);
gboolean inf_array_result_remove (InfArrayResult *self, const InfTreeEntry *input);
gboolean inf_array_result_add (InfArrayResult *self, const InfResultManifestHost *host,
                               const InfTreeEntry *file, const InfTreeEntry *input,
                               const InfTreeEntry *previous, int fd, gboolean is_verified,
                               GError **error);
gboolean inf_array_result_commit (InfArrayResult *self, guint number, GHashTable *removed,
                                  GError **error);
gboolean inf_array_result_export (InfArrayResult *self, InfExportReport **report, GError **error);
gboolean inf_array_result_complete (InfArrayResult *self, InfExportReport **report,
                                    GHashTable *removed, GError **error);
void inf_array_result_add_input (InfArrayResult *self, const InfTreeEntry *input);

void inf_array_result_set_writers (InfArrayResult *self, const GPtrArray *writers);
InfTree *inf_array_result_read (InfArrayResult *self, const char *name, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfArrayResult, inf_array_result_free)
