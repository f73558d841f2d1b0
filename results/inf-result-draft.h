#pragma once

#include "results/inf-change.h"
#include "results/inf-results.h"

/* An unfinished result: its folder, its list of files, and the journal that commits their changes.
 * All functions block. After an error, free the object and start again with a new one. */
typedef struct _InfResultDraft InfResultDraft;

InfResultDraft *inf_result_draft_new (InfResults *results);
void inf_result_draft_free (InfResultDraft *self);

InfResultManifestOutput *inf_result_draft_find (InfResultDraft *self, const char *path);
void inf_result_draft_drop (InfResultDraft *self, const char *path);

const InfTree *inf_result_draft_read (InfResultDraft *self, const char *name, GError **error);
char **inf_result_draft_list_final_removals (InfResultDraft *self);

gboolean inf_result_draft_open (InfResultDraft *self, InfResultManifest *manifest, GError **error);
void inf_result_draft_close (InfResultDraft *self);

bool inf_result_draft_has_changes (InfResultDraft *self);
bool inf_result_draft_begin (InfResultDraft *self, const InfChange *change);
int inf_result_draft_get_fd (InfResultDraft *self);
const InfObject *inf_result_draft_find_dropped (InfResultDraft *self, const char *path);
void inf_result_draft_mark_changed (InfResultDraft *self, const char *path);
void inf_result_draft_mark_removed (InfResultDraft *self, const char *job_path);
guint inf_result_draft_count_growing (InfResultDraft *self);
gboolean inf_result_draft_back_up (InfResultDraft *self, const InfResultManifestOutput *output,
                                   GError **error);
void inf_result_draft_unlink (InfResultDraft *self, const InfResultManifestOutput *output);
void inf_result_draft_unlist (InfResultDraft *self, const InfResultManifestOutput *output);
void inf_result_draft_add_input (InfResultDraft *self, const InfTreeEntry *input);
InfTree *inf_result_draft_list_changed (InfResultDraft *self);
gboolean inf_result_draft_record (InfResultDraft *self, InfTree *outputs, GError **error);
gboolean inf_result_draft_commit (InfResultDraft *self, const InfChange *change, GError **error);
void inf_result_draft_list_removed (InfResultDraft *self, const InfTree *inputs);
void inf_result_draft_list_hosts (InfResultDraft *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResultDraft, inf_result_draft_free)
