#pragma once

#include "common/inf-tree.h"

/**
 * InfProvenance:
 *
 * Records the files that exports have written, so that later ones know them. The record outlives
 * the jobs and their results. All functions are thread-safe and block. They accept %NULL as a
 * record that stays empty.
 */
typedef struct _InfProvenance InfProvenance;

InfProvenance *inf_provenance_open (const char *path, GError **error);
InfProvenance *inf_provenance_ref (InfProvenance *self);
void inf_provenance_unref (InfProvenance *self);

gboolean inf_provenance_add_delivered (InfProvenance *self, const char *directory,
                                       const InfTree *entries, const InfTree *created,
                                       GError **error);
gboolean inf_provenance_add_appended (InfProvenance *self, const char *path,
                                      const InfObject *content, GError **error);
gboolean inf_provenance_add_enabled_link (InfProvenance *self, const char *path, const char *target,
                                          GError **error);
gboolean inf_provenance_begin_append (InfProvenance *self, const char *path, const char *job,
                                      guint64 size_bytes, GError **error);
guint64 inf_provenance_get_append_end (InfProvenance *self, const char *path, const char *job);

gboolean inf_provenance_is_created (InfProvenance *self, const char *path,
                                    const InfObject *content);
gboolean inf_provenance_is_enabled_link (InfProvenance *self, const char *path);
InfWriteMode inf_provenance_get_write_mode (InfProvenance *self, const char *path);
gboolean inf_provenance_was_delivered (InfProvenance *self, const char *path);
gboolean inf_provenance_is_delivered (InfProvenance *self, const char *path);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfProvenance, inf_provenance_unref)
