#pragma once

#include "discovery/registry/inf-resource.h"

/* The maximum numbers of indexed files per node (including files that it registers for other
 * sources) and in total. */
#define INF_RESOURCE_TABLE_MAX_OF_PEER 100000
#define INF_RESOURCE_TABLE_MAX 500000

/**
 * InfResourceTable:
 *
 * An index of shared files, searchable by hash prefix or part of a name. Updates and lookups by
 * hash take logarithmic time in the worst case, so a malicious node cannot slow them down. A search
 * by name reads all names.
 */
typedef struct _InfResourceTable InfResourceTable;

InfResourceTable *inf_resource_table_new (void);
void inf_resource_table_free (InfResourceTable *table);

gboolean inf_resource_table_put (InfResourceTable *table, InfResource *resource);
gboolean inf_resource_table_remove (InfResourceTable *table, const InfResource *resource);
void inf_resource_table_drop (InfResourceTable *table, const InfPeerId *peer);
gboolean inf_resource_table_purge (InfResourceTable *table);

const InfResource *inf_resource_table_lookup (InfResourceTable *table, const InfResource *resource);
guint inf_resource_table_count (InfResourceTable *table, const InfPeerId *peer);
GPtrArray *inf_resource_table_list (InfResourceTable *table, const InfPeerId *peer);
GPtrArray *inf_resource_table_list_copies (InfResourceTable *table, const InfPeerId *peer,
                                           const InfObjectId *id);
GPtrArray *inf_resource_table_list_after (InfResourceTable *table, const InfResource *after,
                                          guint max_found);
gsize inf_resource_table_estimate_cost (InfResourceTable *table, const char *const *terms);
GPtrArray *inf_resource_table_find (InfResourceTable *table, const char *const *terms,
                                    guint max_found, gboolean *ret_has_more);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResourceTable, inf_resource_table_free)
