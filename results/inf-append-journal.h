#pragma once

#include "results/inf-result-manifest.h"

/* Records the local files that already have the lines which a job appended to a file. Their
 * content cannot show that, because several jobs may append the same lines. */
typedef struct _InfAppendJournal InfAppendJournal;

InfAppendJournal *inf_append_journal_open (const char *result_dir, const char *staging_name,
                                           GError **error);
const InfObject *inf_append_journal_find (const InfAppendJournal *journal, const char *directory,
                                          const char *path, int fd);
void inf_append_journal_add (InfAppendJournal *journal, const char *directory, const char *path,
                             const InfObject *output, const InfObject *content);
void inf_append_journal_forget (InfAppendJournal *journal, GHashTable *paths);
gboolean inf_append_journal_save (InfAppendJournal *journal, GError **error);
gboolean inf_append_journal_settle (InfAppendJournal *journal, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfAppendJournal, inf_record_unref)
