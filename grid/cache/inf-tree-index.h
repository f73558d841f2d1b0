#pragma once

#include "common/inf-copy.h"
#include "common/inf-tree.h"

/* Like Git's index, this describes a directory tree on disk, so that only changed files need to be
 * hashed again. It maps each path, which starts with "/", to an #InfTreeEntry. A special or
 * unreadable file has no hash. */
typedef GHashTable InfTreeIndex;

InfTreeIndex *inf_tree_index_new (void);
InfTreeIndex *inf_tree_index_scan (const char *dir, InfTreeIndex *known, InfCopy *copy);
gsize inf_tree_index_measure (InfTreeIndex *index);
void inf_tree_index_add (InfTreeIndex *index, int top_fd, const InfTreeEntry *entry);
