#pragma once

#include "discovery/dht/inf-dht-context.h"
#include "discovery/dht/inf-dht-page.h"

/* Lists keys by prefix. It merges the sorted lists of two replicas of every shard. */
typedef struct _InfDhtLister InfDhtLister;

/* Like #InfDhtEntryFunc, for a page. */
typedef void (*InfDhtPageFunc) (InfDhtPage *page, const GError *error, gpointer user_data);

InfDhtLister *inf_dht_lister_new (InfDhtContext *context);
void inf_dht_lister_free (InfDhtLister *lister);

void inf_dht_lister_list (InfDhtLister *lister, const char *prefix, const char *after,
                          InfDhtPageFunc func, gpointer user_data);
