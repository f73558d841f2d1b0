#pragma once

#include "results/inf-results.h"

/* Only outputs of at least this size can be found by their content. */
#define INF_RESULT_INDEX_LARGE_BYTES ((guint64)64 * 1024)

/* The files and links of a result. Directories don't count. */
typedef struct
{
  guint64 n_outputs;
  guint64 size_bytes;
} InfResultTotals;

/* The values of a manifest that a list of results shows. */
typedef struct
{
  char *job_id;
  char *program;
  gint64 ended_unix_us;
  guint64 n_missing;
  bool is_complete;
} InfResultSummary;

void inf_result_summary_clear (InfResultSummary *summary);

/* Answers queries about a finished result without reading its manifest. All functions block. */
typedef struct InfResultIndex InfResultIndex;

void inf_result_index_save (InfResults *results, const char *name,
                            const InfResultManifest *manifest);
InfResultManifest *inf_result_index_load_manifest (int dir_fd);
InfResultIndex *inf_result_index_open (InfResults *results, const char *name, GError **error);
void inf_result_index_free (InfResultIndex *self);

InfResultTotals inf_result_index_get_totals (const InfResultIndex *self);
InfResultSummary inf_result_index_get_summary (const InfResultIndex *self);
bool inf_result_index_has_path (const InfResultIndex *self, const char *path);
bool inf_result_index_has_size (const InfResultIndex *self, guint64 size_bytes);
char *inf_result_index_find_content (const InfResultIndex *self, const InfObject *content);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfResultSummary, inf_result_summary_clear)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResultIndex, inf_result_index_free)
