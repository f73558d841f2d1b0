#pragma once

#include "discovery/registry/inf-resource.h"

/**
 * InfNameIndex:
 *
 * Finds shared files by any part of their names, ignoring case. The names are stored next to each
 * other, so that a search reads memory sequentially. The index borrows its #InfResource entries.
 */
typedef struct _InfNameIndex InfNameIndex;

/**
 * InfNameQuery:
 * @term: non-empty UTF-8
 * @max_found: the most files to return
 * @is_wanted: filters the matches
 * @budget_bytes: (inout): the size of the names that may still be searched
 */
typedef struct
{
  const char *term;
  guint max_found;
  gboolean (*is_wanted) (const InfResource *resource, gpointer user_data);
  gpointer user_data;
  gsize *budget_bytes;
} InfNameQuery;

InfNameIndex *inf_name_index_new (void);
void inf_name_index_free (InfNameIndex *index);

void inf_name_index_add (InfNameIndex *index, InfResource *resource);
void inf_name_index_remove (InfNameIndex *index, const InfResource *resource);
gsize inf_name_index_get_size_bytes (const InfNameIndex *index);

GPtrArray *inf_name_index_find (InfNameIndex *index, const InfNameQuery *query,
                                gboolean *ret_has_more);
