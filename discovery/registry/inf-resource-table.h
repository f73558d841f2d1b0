#pragma once

#include "discovery/registry/inf-resource.h"

/* What one member may register, its guests' resources among them, and all together. */
#define INF_RESOURCE_TABLE_MAX_OF_PEER 100000
#define INF_RESOURCE_TABLE_MAX 500000

/**
 * InfResourceTable:
 *
 * Who shares what, found by hash, name, or the beginning of either. What a member claims makes it
 * slow for nobody: all that it does takes the logarithm of what is in it.
 */
typedef struct _InfResourceTable InfResourceTable;

InfResourceTable *inf_resource_table_new (void);
void inf_resource_table_free (InfResourceTable *table);

gboolean inf_resource_table_put (InfResourceTable *table, InfResource *resource);
gboolean inf_resource_table_take (InfResourceTable *table, const InfResource *resource);
void inf_resource_table_drop (InfResourceTable *table, const InfPeerId *peer);
gboolean inf_resource_table_tidy (InfResourceTable *table);

const InfResource *inf_resource_table_look (InfResourceTable *table, const InfResource *resource);
guint inf_resource_table_count (InfResourceTable *table, const InfPeerId *peer);
GPtrArray *inf_resource_table_list (InfResourceTable *table, const InfPeerId *peer);
GPtrArray *inf_resource_table_find (InfResourceTable *table, const char *const *terms,
                                    guint max_found, gboolean *ret_has_more);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResourceTable, inf_resource_table_free)
