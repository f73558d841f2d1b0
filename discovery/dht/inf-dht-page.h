#pragma once

#include <glib.h>

#define INF_DHT_PAGE_MAX_KEYS 1000

typedef struct
{
  char *key;
  guint64 version;
} InfDhtListedKey;

/**
 * InfDhtPage:
 * @keys: (element-type InfDhtListedKey): in byte order; may be empty even if more follow
 * @next: (nullable): the key after which the next page begins; %NULL on the last page
 * @is_incomplete: whether keys may be missing, because replicas are offline or disagree
 *
 * A part of a list of keys. It is reference counted.
 */
typedef struct
{
  GArray *keys;
  char *next;
  gboolean is_incomplete;
} InfDhtPage;

InfDhtPage *inf_dht_page_ref (InfDhtPage *page);
void inf_dht_page_unref (InfDhtPage *page);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtPage, inf_dht_page_unref)
