#pragma once

#include "discovery/table/inf-dht-planner.h"

#define INF_DHT_PAGE_MAX_KEYS 1000

/**
 * InfDhtListed:
 * @accepted: the number under which an owner accepted what it has
 * @version: its version; 0: it was deleted
 */
typedef struct
{
  char *key;
  guint64 accepted;
  guint64 version;
} InfDhtListed;

/**
 * InfDhtPage:
 * @keys: (element-type InfDhtListed): in the order of their bytes
 * @next: (nullable): after which key the next page begins; %NULL: this is the last
 *
 * A part of a list of keys.
 */
typedef struct
{
  GArray *keys;
  char *next;
} InfDhtPage;

InfDhtPage *inf_dht_page_new (void);
void inf_dht_page_free (InfDhtPage *page);

void inf_dht_page_append (InfDhtPage *page, const char *key, guint64 accepted, guint64 version);
InfDhtPage *inf_dht_page_merge (const GPtrArray *pages);

GBytes *inf_dht_page_request_encode (const char *prefix, const char *after);
gboolean inf_dht_page_request_decode (GBytes *bytes, char **ret_prefix, char **ret_after,
                                      GError **error);
GBytes *inf_dht_page_encode (const InfDhtPage *page, const InfDhtReport *report);
InfDhtPage *inf_dht_page_decode (GBytes *bytes, const char *prefix, const char *after,
                                 InfDhtReport *ret_report, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtPage, inf_dht_page_free)
