#pragma once

#include "results/inf-result-merger.h"

/* Merges handmade outputs into a result, as one run of a job would. */
typedef struct
{
  InfResultMerger *merger;
  InfResultManifest *manifest;
  InfJobSpec *spec;
  InfJobFindings *findings;
  guint sequence;
  const char *content;  /* of the file that is being added */
  gboolean is_verified; /* whether the contents are trusted to match their hashes */
} ResultBuilder;

ResultBuilder *result_builder_new (InfResults *results, InfResultManifest *manifest,
                                   GError **error);
void result_builder_free (ResultBuilder *self);
gboolean result_builder_add (ResultBuilder *self, const InfResultManifestHost *host,
                             const InfTreeEntry *file, const char *content);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (ResultBuilder, result_builder_free)
