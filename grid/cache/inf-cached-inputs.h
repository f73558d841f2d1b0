#pragma once

#include "grid/cache/inf-file-cache.h"

/**
 * InfCachedInputs:
 *
 * Builds one lease's job folder from the cache. The folder is an overlay of the lease's upper
 * directory on cached trees, its *layers*. Without layers, that directory is a copy of the inputs.
 * The layers don't change while this exists. Unless noted, the functions block.
 */
typedef struct _InfCachedInputs InfCachedInputs;

gboolean inf_inputs_are_worth_mounting (const InfTree *files);

InfCachedInputs *inf_file_cache_open_inputs (InfFileCache *cache, GHashTable *wanted,
                                             const InfPeerId *submitter, const char *project,
                                             gboolean may_mount, InfCopy *copy);
gboolean inf_cached_inputs_recover (InfCachedInputs *inputs, const InfObject *object,
                                    InfStorePins *pins, InfCopy *copy);
gboolean inf_cached_inputs_write (InfCachedInputs *inputs, const char *upper_dir, InfCopy *copy,
                                  GError **error);
gboolean inf_cached_inputs_rewrite (InfCachedInputs *self, GHashTable *wanted,
                                    const char *upper_dir, GError **error);

/* These don't block. */
const InfTree *inf_cached_inputs_get_missing (InfCachedInputs *inputs);
guint64 inf_cached_inputs_get_missing_bytes (InfCachedInputs *inputs);
gboolean inf_cached_inputs_fills_tree (InfCachedInputs *inputs);
gboolean inf_cached_inputs_is_mounted (InfCachedInputs *inputs, const char *path);
char **inf_cached_inputs_dup_layers (InfCachedInputs *inputs);
void inf_cached_inputs_free (InfCachedInputs *inputs);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCachedInputs, inf_cached_inputs_free)
