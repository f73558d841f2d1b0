#pragma once

#include "discovery/registry/inf-resource.h"

/**
 * InfSearch:
 *
 * The state of one outgoing search: the peers to query, the retries and the results. It does no
 * I/O.
 */
typedef struct _InfSearch InfSearch;

/* The maximum number of results of one search. */
#define INF_SEARCH_MAX_RESULTS 1000

InfSearch *inf_search_new (const char *const *terms);
void inf_search_free (InfSearch *search);

void inf_search_add_peer (InfSearch *search, const InfPeerId *id, gboolean is_supernode,
                          gboolean receives_multicast);
void inf_search_add_found (InfSearch *search, GPtrArray *found, gboolean has_more);
gboolean inf_search_handle_response (InfSearch *search, const InfPeerId *from, GPtrArray *found,
                                     gboolean has_more);

gboolean inf_search_advance (InfSearch *search, gint64 now_us, GArray *to,
                             gboolean *ret_is_multicast);
GArray *inf_search_list_listeners (const InfSearch *search);
gint64 inf_search_get_deadline_us (const InfSearch *search);
GPtrArray *inf_search_get_found (const InfSearch *search, gboolean *ret_has_more);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSearch, inf_search_free)
