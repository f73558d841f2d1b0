#pragma once

#include "results/inf-append-journal.h"
#include "results/inf-results.h"

/* What the caller of an export asks for. */
typedef struct
{
  const char *to_dir;
  gboolean force;
  const char *const *names; /* the outputs that the user named, or NULL */
  InfTree *merged_outputs;  /* those that a merge exports; NULL for a user's request */
  InfCopy *copy;            /* receives the progress; may be NULL */
} InfExportRequest;

/**
 * InfExportSession:
 * @manifest: a shallow copy of the result's, which lists only the outputs to export
 * @names: the job paths of the outputs that the user named; empty for all
 * @result_fd: the result's folder, which is locked until the session is freed
 * @staging_name: the name of the temporary folder in each destination
 * @writable: the set of job paths that were sent, or that are folders known to be from a job
 * @corrects_modes: whether the user's umask differs from that of infinityd
 *
 * One export of one result. It has the state that all destination directories share.
 */
typedef struct
{
  InfExportRequest request;
  InfResultManifest manifest;
  char **names;
  int result_fd;
  char *staging_name;
  InfAppendJournal *journal;
  InfProvenance *provenance;
  GHashTable *writable;
  gboolean corrects_modes;
  InfExportSummary *report;
} InfExportSession;

InfExportSession *inf_export_session_open (InfResults *results, const InfResultManifest *manifest,
                                           const InfExportRequest *request, GError **error);
void inf_export_session_free (InfExportSession *self);

void inf_export_session_apply_umask (const InfExportSession *self, int dir_fd, const char *path);

InfExportSummary *inf_results_new_summary (InfResults *results, const char *name,
                                           const char *to_dir);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfExportSession, inf_export_session_free)
