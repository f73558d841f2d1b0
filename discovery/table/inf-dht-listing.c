#include "discovery/table/inf-dht-private.h"

#include "common/inf-error.h"

#include <string.h>

/* Keys by prefix. They lie in all shards, so all members are asked; once a majority of the owners
 * of each shard has answered, every change that was acknowledged before is in one of the answers.
 */

#define TIMEOUT_MS 5000
#define AGAIN_MS 250
#define PATIENCE_US (5 * (gint64)G_USEC_PER_SEC)

typedef struct
{
  InfDht *dht;
  char *prefix;
  char *after;
  gint64 give_up_us;
  gboolean is_done;

  /* Of one round */
  InfDhtEpoch epoch;
  guint n_awaited;
  GArray *reports;
  GPtrArray *pages;
} Listing;

typedef struct
{
  GTask *task;
  InfPeerId member;
} PageCall;

static gboolean ask_members (gpointer task);

static void
listing_free (Listing *listing)
{
  inf_dht_unref (listing->dht);
  g_free (listing->prefix);
  g_free (listing->after);
  g_array_unref (listing->reports);
  g_ptr_array_unref (listing->pages);
  g_free (listing);
}

static void
ask_members_later (GTask *task)
{
  g_timeout_add_full (G_PRIORITY_DEFAULT, AGAIN_MS, ask_members, g_object_ref (task),
                      g_object_unref);
}

static void
take_page (Listing *listing, const InfPeerId *member, GBytes *bytes)
{
  InfDhtReport report = { .id = *member };
  g_autoptr (InfDhtPage) page
      = inf_dht_page_decode (bytes, listing->prefix, listing->after, &report, NULL);

  if (!page)
    return;
  if (report.epoch != listing->epoch.number)
    {
      inf_dht_news_exchange (listing->dht, member);
      return;
    }
  g_array_append_val (listing->reports, report);
  g_ptr_array_add (listing->pages, g_steal_pointer (&page));
}

static void
on_page (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree PageCall *call = user_data;
  g_autoptr (GTask) task = call->task;
  Listing *listing = g_task_get_task_data (task);
  g_autoptr (GBytes) bytes = inf_links_call_finish (INF_LINKS (source), result, NULL);

  if (listing->is_done)
    return;
  if (bytes)
    take_page (listing, &call->member, bytes);
  listing->is_done = inf_dht_reports_show_settled (&listing->epoch, listing->reports);
  if (listing->is_done)
    g_task_return_pointer (task, inf_dht_page_merge (listing->pages),
                           (GDestroyNotify)inf_dht_page_free);
  else if (--listing->n_awaited > 0)
    return;
  else if (g_get_monotonic_time () < listing->give_up_us)
    ask_members_later (task);
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_UNREACHABLE,
                             "cannot list keys: only %u of %u replicas responded, so the list "
                             "could be incomplete; try again when more nodes are online",
                             listing->reports->len, listing->epoch.n_members);
}

static gboolean
ask_members (gpointer task)
{
  Listing *listing = g_task_get_task_data (task);
  InfDht *self = listing->dht;

  if (self->error)
    {
      g_task_return_error (task, g_error_copy (self->error));
      return G_SOURCE_REMOVE;
    }
  if (!self->core)
    {
      ask_members_later (task);
      return G_SOURCE_REMOVE;
    }
  /* After a round in vain: others may keep the table by now. */
  if (listing->epoch.number > 0)
    inf_dht_news_ask_around (self);
  listing->epoch = *inf_dht_replica_get_epoch (self->replica);
  listing->n_awaited = listing->epoch.n_members;
  g_array_set_size (listing->reports, 0);
  g_ptr_array_set_size (listing->pages, 0);

  g_autoptr (GBytes) request = inf_dht_page_request_encode (listing->prefix, listing->after);
  for (guint i = 0; i < listing->epoch.n_members; i++)
    {
      PageCall *call = g_new (PageCall, 1);
      *call = (PageCall){ g_object_ref (task), listing->epoch.members[i].id };
      g_autoptr (InfEndpoint) endpoint = inf_dht_find_endpoint (self, &call->member);
      inf_links_call_async (self->links, endpoint, INF_DHT_METHOD_LIST, request, TIMEOUT_MS,
                            self->cancellable, on_page, call);
    }
  return G_SOURCE_REMOVE;
}

/**
 * inf_dht_list_async:
 * @prefix: what the keys begin with; "" for all
 * @after: "" at first, then what the last page gives as its next
 * @callback: when a page of them is known, within some seconds
 * @user_data: for @callback
 */
void
inf_dht_list_async (InfDht *dht, const char *prefix, const char *after,
                    GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);

  if (MAX (strlen (prefix), strlen (after)) > INF_DHT_KEY_MAX_BYTES)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_TOO_LARGE,
                               "the key is too long (the limit is %d bytes)",
                               INF_DHT_KEY_MAX_BYTES);
      return;
    }
  Listing *listing = g_new0 (Listing, 1);
  listing->dht = inf_dht_ref (dht);
  listing->prefix = g_strdup (prefix);
  listing->after = g_strdup (after);
  listing->give_up_us = g_get_monotonic_time () + PATIENCE_US;
  listing->reports = g_array_new (FALSE, FALSE, sizeof (InfDhtReport));
  listing->pages = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_dht_page_free);
  g_task_set_task_data (task, listing, (GDestroyNotify)listing_free);
  ask_members (task);
}

/**
 * inf_dht_list_finish:
 * @error: #INF_ERROR_UNREACHABLE when too few owners answer; #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the page
 */
InfDhtPage *
inf_dht_list_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

/* A peer asks for this node's part of a list. */
void
inf_dht_listing_answer (InfLinkCall *call, gpointer dht)
{
  InfDht *self = dht;
  g_autofree char *prefix = NULL, *after = NULL;
  g_autoptr (GError) error = NULL;

  if (!inf_dht_check_ready (self, &error)
      || !inf_dht_page_request_decode (inf_link_call_get_request (call), &prefix, &after, &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  InfDhtReport report = inf_dht_replica_make_report (self->replica);
  g_autoptr (InfDhtPage) page = inf_dht_replica_list (self->replica, prefix, after);
  g_autoptr (GBytes) reply = inf_dht_page_encode (page, &report);
  inf_link_call_return (call, reply);
}
