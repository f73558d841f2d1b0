#pragma once

#include "results/inf-change.h"
#include "results/inf-result-manifest.h"

/**
 * InfMergeRecord:
 * @sequence: of the #InfChange that was merged, or 0 after an export
 * @attempt: of that change, like @kind and the next three members
 * @outputs: (element-type InfResultManifestOutput): the new state of those that have changed
 * @inputs: (element-type InfTreeEntry): the submitted versions of those
 * @missing: (element-type InfResultManifestMissing): the new entries
 * @removed: the inputs that the run removed. Earlier outputs at these paths are gone. An entry that
 *   starts with "/" is a path in the result, and not a job path
 * @final_removals: those of @removed that successful array tasks made. No retry repeats them
 *
 * An atomic update of an unfinished result. The other fields are the manifest's.
 */
typedef struct
{
  guint sequence;
  guint attempt;
  InfChangeKind kind;
  InfPeerId host;
  char *host_name;
  GBytes *statement;
  GPtrArray *outputs;
  GPtrArray *inputs;
  GPtrArray *missing;
  char **removed;
  char **final_removals;
  guint64 n_missing;
  guint64 n_temporary;
  guint64 n_harmless;
  guint creating_attempt;
  gboolean has_match;
} InfMergeRecord;

int inf_merge_journal_open (int dir_fd, GError **error);
gboolean inf_merge_journal_read (int fd, guint64 *offset, InfMergeRecord **ret_record,
                                 GError **error);
gboolean inf_merge_journal_write (int fd, guint64 *offset, const InfMergeRecord *record,
                                  GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMergeRecord, inf_record_unref)
