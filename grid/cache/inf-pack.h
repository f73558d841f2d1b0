#pragma once

#include "common/inf-copy.h"
#include "discovery/files/inf-pack-codec.h"
#include "grid/cache/inf-file-cache.h"
#include "grid/software/inf-software.h"

/* Packs of a tree's files that are stored as objects, so that hosts that need the same files can
 * download them from each other. See inf-pack-codec.h for the format.
 *
 * Each `indexes` argument is an array of guint32: positions of files in the tree. */

#define INF_PACK_MAX_FILES 16384
/* inf_pack_split() puts at least this much content into a pack, unless it is the only one or
 * %INF_PACK_MAX_FILES forbids it. Compressed, that is normally enough for the swarm. */
#define INF_PACK_MIN_CONTENT_BYTES (24 * 1024 * 1024)
/* Fewer inputs are worth neither the request for a pack nor caching. */
#define INF_PACK_MIN_INPUT_BYTES (256 * 1024)

/**
 * InfPackFiles:
 * @store: holds the packs, and the files unless they are software
 * @software: (nullable): locates the files on the submitter
 * @cached: (nullable): holds the files on a host
 *
 * A tree, and where the contents of its files are on this node.
 */
typedef struct
{
  InfTree *tree;
  InfStore *store;
  InfSoftware *software;
  InfCachedSoftware *cached;
} InfPackFiles;

#define inf_pack_get_entry(tree, indexes, position)                                                \
  inf_tree_get (tree, g_array_index (indexes, guint32, position))

InfTree *inf_pack_list_inputs (const InfTree *files, const InfObject *program);
GPtrArray *inf_pack_split (const InfTree *tree, const GArray *indexes);
guint64 inf_pack_count_content (const InfTree *tree, const GArray *indexes);
guint64 inf_pack_get_largest_size (const InfTree *tree, const GArray *indexes);

gboolean inf_pack_write (const InfPackFiles *files, const GArray *indexes, int fd, InfCopy *copy,
                         GError **error);
gboolean inf_pack_extract (const InfPackFiles *files, const GArray *indexes,
                           const InfObjectId *pack, InfCopy *copy, GError **error);
