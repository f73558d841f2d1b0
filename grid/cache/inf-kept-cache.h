#pragma once

#include "grid/cache/inf-file-cache.h"

/**
 * InfKeptCache:
 *
 * One lease's `XDG_CACHE_HOME`. It starts as a copy of the one that the last successful lease of
 * the same submitter, project, software and hosts has left, so that a job need not compile its code
 * again. A cache that cannot be kept or copied is no error, because the job also runs without it.
 */
typedef struct _InfKeptCache InfKeptCache;

/**
 * InfKeptCacheJob:
 * @project: the path of the job's project
 * @hosts: (element-type InfPeerId): all hosts of the job, in any order
 * @software: (nullable): the job's manifest, unless it uses the host's software
 * @inputs: the job's input files
 * @program: the job's own program, whose path may be only a name
 */
typedef struct
{
  const InfPeerId *submitter;
  const char *project;
  const GArray *hosts;
  InfManifest *software;
  const InfTree *inputs;
  const InfTreeEntry *program;
} InfKeptCacheJob;

InfKeptCache *inf_kept_cache_new (InfFileCache *cache, const InfKeptCacheJob *job, const char *dir,
                                  guint64 space_bytes);
void inf_kept_cache_free (InfKeptCache *self);
guint64 inf_kept_cache_get_copied_bytes (InfKeptCache *self);

/* These block. */
gboolean inf_kept_cache_restore (InfKeptCache *self, InfCopy *copy, GError **error);
void inf_kept_cache_save (InfKeptCache *self);
void inf_kept_cache_note_failure (InfKeptCache *self);
void inf_kept_cache_discard (InfKeptCache *self);
gboolean inf_kept_cache_remove_folder (const char *dir, GError **error);
