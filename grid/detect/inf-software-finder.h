#pragma once

#include "common/inf-copy.h"
#include "grid/cache/inf-file-cache.h"
#include "grid/detect/inf-package-db.h"
#include "grid/software/inf-software.h"
#include "libinfinity/spec/inf-job-spec.h"

/**
 * InfSoftwareFinder:
 *
 * Finds the software that jobs need on this machine. A node has one. Its functions block, and may
 * be called from several threads at once.
 */
typedef struct _InfSoftwareFinder InfSoftwareFinder;

InfSoftwareFinder *inf_software_finder_new (const char *cache_dir, InfFileCache *images);
InfSoftwareFinder *inf_software_finder_ref (InfSoftwareFinder *self);
void inf_software_finder_unref (InfSoftwareFinder *self);
char *inf_software_finder_dup_hashes_path (InfSoftwareFinder *self);
const char *inf_software_finder_get_cache_dir (InfSoftwareFinder *self);

InfSoftware *inf_software_finder_find (InfSoftwareFinder *self, const InfJobSpec *spec,
                                       const InfJobFindings *findings, const char *const *programs,
                                       const char *const *extra, InfCopy *progress, GError **error);
gboolean inf_software_finder_hash (InfSoftwareFinder *self, InfSoftware *software,
                                   InfCopy *progress, GError **error);
InfSoftware *inf_software_finder_upgrade (InfSoftwareFinder *self, const InfJobSpec *spec,
                                          const InfJobFindings *findings, const InfSoftware *old,
                                          InfCopy *progress, GError **error);
InfPackageDb *inf_software_finder_ref_package_db (InfSoftwareFinder *self);
char *inf_software_finder_dup_owner (InfSoftwareFinder *self, const char *path);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSoftwareFinder, inf_software_finder_unref)
