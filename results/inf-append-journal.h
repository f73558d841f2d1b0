#pragma once

#include "results/inf-provenance.h"
#include "results/inf-result-manifest.h"

/* Records the local files that already have the lines which a job appended to a file. Their
 * content cannot show that, because several jobs may append the same lines. */
typedef struct _InfAppendJournal InfAppendJournal;

/* One delivery of appended lines to a local file. */
typedef struct
{
  InfObject content; /* the whole file, including the job's part */
  InfObject output;  /* the version of the output that the part is from, which may grow */
  InfObject origin;  /* a version of the file that had only jobs' lines, if there was one */

  gboolean is_in_place; /* the file is extended, and not replaced. The rest applies only then */
  guint64 local_bytes;  /* its size before that */
  guint64 part_offset;  /* where the part starts in the output */
} InfAppend;

InfAppendJournal *inf_append_journal_open (const char *result_dir, const char *staging_name,
                                           InfProvenance *provenance, GError **error);
const InfAppend *inf_append_journal_find (const InfAppendJournal *journal, const char *directory,
                                          const char *path, int fd);
gboolean inf_append_journal_add (InfAppendJournal *journal, const char *directory, const char *path,
                                 const InfAppend *append, GError **error);
void inf_append_journal_forget (InfAppendJournal *journal, GHashTable *paths);
gboolean inf_append_journal_save (InfAppendJournal *journal, GError **error);
gboolean inf_append_journal_settle (InfAppendJournal *journal, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfAppendJournal, inf_record_unref)
