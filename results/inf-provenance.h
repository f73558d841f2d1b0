#pragma once

#include "common/inf-tree.h"

/**
 * InfProvenance:
 *
 * Records which files came from jobs, and therefore from untrusted hosts. The record outlives the
 * jobs and their results. All functions are thread-safe and block. They accept %NULL as a record
 * that stays empty.
 *
 * A job id is an `InfJob.id_text`. The batches of an array use the array's id.
 */
typedef struct _InfProvenance InfProvenance;

InfProvenance *inf_provenance_open (const char *path, GError **error);
InfProvenance *inf_provenance_ref (InfProvenance *self);
void inf_provenance_unref (InfProvenance *self);

gboolean inf_provenance_is_complete (InfProvenance *self);
gboolean inf_provenance_mark_complete (InfProvenance *self, GError **error);

gboolean inf_provenance_add_software (InfProvenance *self, const char *job_id,
                                      const char *const *places, GError **error);
gboolean inf_provenance_add_outputs (InfProvenance *self, const char *job_id,
                                     const InfTree *outputs, const InfTree *inputs, GError **error);
gboolean inf_provenance_add_output (InfProvenance *self, const char *job_id,
                                    const InfObject *content, const InfTree *inputs,
                                    GError **error);
gboolean inf_provenance_add_delivered (InfProvenance *self, const char *directory,
                                       const InfTree *entries, const InfTree *created,
                                       GError **error);
gboolean inf_provenance_add_appended (InfProvenance *self, const char *path,
                                      const InfObject *content, GError **error);
gboolean inf_provenance_add_scratch (InfProvenance *self, const char *path,
                                     const InfObject *content, GError **error);

gboolean inf_provenance_is_created (InfProvenance *self, const char *path,
                                    const InfObject *content);
gboolean inf_provenance_is_scratch (InfProvenance *self, const char *path,
                                    const InfObject *content);
InfWriteMode inf_provenance_get_write_mode (InfProvenance *self, const char *path);
gboolean inf_provenance_is_job_file (InfProvenance *self, const char *path, GStrv *ret_places);
GHashTable *inf_provenance_list_delivered (InfProvenance *self, const char *directory);
gboolean inf_provenance_was_delivered (InfProvenance *self, const char *path);
gboolean inf_provenance_is_delivered (InfProvenance *self, const char *path);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfProvenance, inf_provenance_unref)
