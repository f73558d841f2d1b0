#include "discovery/table/inf-dht-page.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/table/inf-dht-codec.h"
#include "discovery/table/inf-dht-item.h"

#include <string.h>

#define REQUEST_MAX_BYTES (2 * INF_DHT_KEY_MAX_BYTES + 64)
/* Epoch, shards that are ready, keys. More may follow a page that is full. */
#define PAGE_TYPE G_VARIANT_TYPE ("(taya(stt))")
#define PAGE_MAX_BYTES (INF_DHT_PAGE_MAX_KEYS * (INF_DHT_KEY_MAX_BYTES + 64))

static void
listed_clear (gpointer listed)
{
  g_free (((InfDhtListed *)listed)->key);
}

InfDhtPage *
inf_dht_page_new (void)
{
  InfDhtPage *page = g_new0 (InfDhtPage, 1);

  page->keys = g_array_new (FALSE, FALSE, sizeof (InfDhtListed));
  g_array_set_clear_func (page->keys, listed_clear);
  return page;
}

void
inf_dht_page_free (InfDhtPage *page)
{
  g_array_unref (page->keys);
  g_free (page->next);
  g_free (page);
}

/**
 * inf_dht_page_append:
 * @page: one without a next; it gets one when it is full
 * @key: after all that it has
 * @accepted: as in #InfDhtListed
 * @version: likewise
 */
void
inf_dht_page_append (InfDhtPage *page, const char *key, guint64 accepted, guint64 version)
{
  InfDhtListed listed = { g_strdup (key), accepted, version };

  g_array_append_val (page->keys, listed);
  if (page->keys->len == INF_DHT_PAGE_MAX_KEYS)
    page->next = g_strdup (key);
}

/**
 * inf_dht_page_merge:
 * @pages: (element-type InfDhtPage): what a majority of the owners of each shard has answered to
 *   one request
 *
 * Returns: (transfer full): the keys whose latest state has a value, as far as all @pages reach;
 *   there may be none, and a next page all the same
 */
InfDhtPage *
inf_dht_page_merge (const GPtrArray *pages)
{
  g_autoptr (GTree) latest = g_tree_new ((GCompareFunc)strcmp);
  InfDhtPage *merged = inf_dht_page_new ();
  const char *end = NULL;

  for (guint i = 0; i < pages->len; i++)
    {
      const InfDhtPage *page = pages->pdata[i];

      if (page->next && (!end || strcmp (page->next, end) < 0))
        end = page->next;
      for (guint j = 0; j < page->keys->len; j++)
        {
          InfDhtListed *listed = &g_array_index (page->keys, InfDhtListed, j);
          const InfDhtListed *known = g_tree_lookup (latest, listed->key);
          if (!known || known->accepted < listed->accepted)
            g_tree_insert (latest, listed->key, listed);
        }
    }
  for (GTreeNode *node = g_tree_node_first (latest); node && !merged->next;
       node = g_tree_node_next (node))
    {
      const InfDhtListed *listed = g_tree_node_value (node);

      if (listed->version > 0)
        inf_dht_page_append (merged, listed->key, listed->accepted, listed->version);
      if (!merged->next && g_strcmp0 (listed->key, end) == 0)
        merged->next = g_strdup (end);
    }
  return merged;
}

GBytes *
inf_dht_page_request_encode (const char *prefix, const char *after)
{
  return inf_wire_encode (INF_KIND_DHT_PAGE_REQUEST, g_variant_new ("(ss)", prefix, after));
}

/**
 * inf_dht_page_request_decode:
 * @bytes: from a member
 * @ret_prefix: (out): what the keys are to begin with
 * @ret_after: (out): after which key
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_dht_page_request_decode (GBytes *bytes, char **ret_prefix, char **ret_after, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (bytes, INF_KIND_DHT_PAGE_REQUEST,
                                               G_VARIANT_TYPE ("(ss)"), REQUEST_MAX_BYTES, error);

  if (body)
    g_variant_get (body, "(ss)", ret_prefix, ret_after);
  return body != NULL;
}

GBytes *
inf_dht_page_encode (const InfDhtPage *page, const InfDhtReport *report)
{
  GVariantBuilder keys = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(stt)"));

  for (guint i = 0; i < page->keys->len; i++)
    {
      const InfDhtListed *listed = &g_array_index (page->keys, InfDhtListed, i);
      g_variant_builder_add (&keys, "(stt)", listed->key, listed->accepted, listed->version);
    }
  return inf_wire_encode (
      INF_KIND_DHT_PAGE,
      g_variant_new ("(t@ay@a(stt))", report->epoch,
                     inf_wire_variant_from_data (report->ready, sizeof report->ready),
                     g_variant_builder_end (&keys)));
}

static gboolean
read_keys (InfDhtPage *page, GVariantIter *keys, const char *prefix, const char *after)
{
  guint64 accepted, version;
  const char *key;

  while (g_variant_iter_next (keys, "(&stt)", &key, &accepted, &version))
    {
      if (page->next || !inf_dht_key_check (key, NULL) || !g_str_has_prefix (key, prefix)
          || strcmp (key, after) <= 0)
        return FALSE;
      inf_dht_page_append (page, key, accepted, version);
      after = key;
    }
  return TRUE;
}

/**
 * inf_dht_page_decode:
 * @bytes: from a member
 * @prefix: what it was asked for
 * @after: likewise
 * @ret_report: (out): its epoch, and the shards that the page speaks for; the rest is left alone
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): its page
 */
InfDhtPage *
inf_dht_page_decode (GBytes *bytes, const char *prefix, const char *after, InfDhtReport *ret_report,
                     GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_DHT_PAGE, PAGE_TYPE, PAGE_MAX_BYTES, error);
  g_autoptr (InfDhtPage) page = inf_dht_page_new ();
  g_autoptr (GVariant) ready = NULL;
  g_autoptr (GVariantIter) keys = NULL;
  guint64 epoch;

  if (!body)
    return NULL;
  g_variant_get (body, "(t@aya(stt))", &epoch, &ready, &keys);
  if (g_variant_get_size (ready) != sizeof ret_report->ready
      || !read_keys (page, keys, prefix, after))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "malformed list of DHT keys");
      return NULL;
    }
  ret_report->epoch = epoch;
  g_variant_store (ready, ret_report->ready);
  return g_steal_pointer (&page);
}
