#include "discovery/registry/file-search/inf-searcher.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/registry/file-search/inf-search.h"
#include "discovery/registry/inf-registry-messages.h"

#include <string.h>

/* The maximum number of concurrent searches. Further ones are refused. */
#define MAX_SEARCHES 256

/* The most nodes that a search queries directly if none of the supernodes (index servers) has a
 * match. */
#define MAX_MEMBERS 256

struct _InfSearcher
{
  InfGossip *gossip;
  InfElection *election;
  InfRegistrar *registrar;
  InfResourceTable *table;
  InfPeerId self;
  GHashTable *searches; /* search number → ActiveSearch */
  guint64 last_number;
  GVariant *types;
  GHashTable *unicast_only; /* set of InfPeerId: nodes that multicast did not reach */
};

typedef struct
{
  guint64 number;
  InfSearcher *searcher;
  InfSearch *search;
  GBytes *query;
  GTask *task;
  guint timer;
} ActiveSearch;

static void
active_search_free (gpointer data)
{
  ActiveSearch *active = data;

  g_clear_handle_id (&active->timer, g_source_remove);
  inf_search_free (active->search);
  g_bytes_unref (active->query);
  g_object_unref (active->task);
  g_free (active);
}

static int
compare_matches (gconstpointer a, gconstpointer b)
{
  const InfSearchMatch *one = *(InfSearchMatch *const *)a, *other = *(InfSearchMatch *const *)b;
  guint64 one_us = (guint64)one->rtt_us, other_us = (guint64)other->rtt_us;

  /* The unsigned cast sorts unknown round-trip times (-1) last. */
  if (one_us != other_us)
    return one_us < other_us ? -1 : 1;
  return strcmp (one->resource->name, other->resource->name);
}

static void
match_free (gpointer data)
{
  InfSearchMatch *match = data;

  inf_resource_unref (match->resource);
  inf_peer_info_unref (match->peer);
  g_free (match);
}

/* Completes the search's GTask. The result lists the matching files that are shared by live
 * nodes, sorted by round-trip time and then by name. */
static void
finish_search (InfSearcher *self, ActiveSearch *active)
{
  gboolean has_more;
  g_autoptr (GPtrArray) found = inf_search_get_found (active->search, &has_more);
  GPtrArray *matches = g_ptr_array_new_with_free_func (match_free);

  for (guint i = 0; i < found->len; i++)
    {
      InfResource *resource = found->pdata[i];
      InfPeerInfo *peer = inf_election_lookup (self->election, &resource->peer);
      if (!peer)
        continue;
      InfSearchMatch *match = g_new0 (InfSearchMatch, 1);
      match->resource = inf_resource_ref (resource);
      match->peer = inf_peer_info_ref (peer);
      match->rtt_us = inf_election_get_rtt_us (self->election, peer, &match->is_estimate);
      g_ptr_array_add (matches, match);
    }
  g_ptr_array_sort (matches, compare_matches);
  g_task_set_task_data (active->task, GINT_TO_POINTER (has_more), NULL);
  g_task_return_pointer (active->task, matches, (GDestroyNotify)g_ptr_array_unref);
}

static gboolean on_search_timer (gpointer data);

/* Sends the queries that are due, or finishes the search. */
static void
advance (InfSearcher *self, ActiveSearch *active)
{
  g_autoptr (GArray) to = g_array_new (FALSE, FALSE, sizeof (InfPeerId));
  gint64 now_us = g_get_monotonic_time ();
  gboolean is_multicast;

  if (!inf_search_advance (active->search, now_us, to, &is_multicast))
    {
      g_hash_table_steal (self->searches, &active->number);
      finish_search (self, active);
      active_search_free (active);
      return;
    }
  if (active->timer && !is_multicast && to->len == 0)
    return; /* keep waiting for the other peers */
  g_clear_handle_id (&active->timer, g_source_remove);
  gint64 wait_us = inf_search_get_deadline_us (active->search) - now_us;
  active->timer = g_timeout_add ((guint)(wait_us / 1000 + 1), on_search_timer, active);
  g_autoptr (GBytes) query = g_bytes_ref (active->query);
  if (is_multicast)
    {
      g_autoptr (GArray) listeners = inf_search_list_listeners (active->search);
      inf_gossip_multicast (self->gossip, listeners, query);
    }
  for (guint i = 0; i < to->len; i++)
    inf_gossip_send (self->gossip, &g_array_index (to, InfPeerId, i), query);
}

static gboolean
on_search_timer (gpointer data)
{
  ActiveSearch *active = data;

  active->timer = 0;
  advance (active->searcher, active);
  return G_SOURCE_REMOVE;
}

static void
handle_query (InfSearcher *self, const InfPeerId *from, GBytes *message)
{
  guint64 number;
  gboolean has_more;
  g_auto (GStrv) terms = inf_search_query_decode (message, &number);
  g_autoptr (GPtrArray) found
      = terms ? inf_registrar_find (self->registrar, from, (const char *const *)terms,
                                    g_get_monotonic_time (), &has_more)
              : NULL;

  if (!found)
    return;
  g_autoptr (GBytes) reply = inf_search_response_encode (number, found, has_more, &self->self);
  inf_gossip_send (self->gossip, from, reply);
}

static void
handle_response (InfSearcher *self, const InfPeerId *from, GBytes *message)
{
  guint64 number;
  gboolean has_more;
  g_autoptr (GPtrArray) found = inf_search_response_decode (message, from, &number, &has_more);
  ActiveSearch *active = found ? g_hash_table_lookup (self->searches, &number) : NULL;

  if (!active)
    return;
  if (inf_search_handle_response (active->search, from, found, has_more))
    g_hash_table_add (self->unicast_only, inf_peer_id_copy (from));
  advance (self, active);
}

static void
on_message (InfGossip *gossip, const InfPeerId *from, GBytes *message, gpointer data)
{
  guint8 kind;

  if (!inf_wire_peek_kind (g_bytes_get_data (message, NULL), g_bytes_get_size (message), &kind))
    return;
  if (kind == INF_KIND_SEARCH)
    handle_query (data, from, message);
  else if (kind == INF_KIND_SEARCH_RESPONSE)
    handle_response (data, from, message);
}

static void
add_peers (InfSearcher *self, InfSearch *search, gboolean are_supernodes, guint max_peers)
{
  g_autoptr (GPtrArray) peers = inf_election_list (self->election, are_supernodes);

  for (guint i = 0; i < MIN (peers->len, max_peers); i++)
    {
      const InfPeerId *id = &((const InfPeerInfo *)peers->pdata[i])->id;
      inf_search_add_peer (search, id, are_supernodes,
                           !g_hash_table_contains (self->unicast_only, id));
    }
}

/**
 * inf_searcher_begin:
 * @terms: see inf_registry_search_async()
 * @task: receives the result for inf_registry_search_finish()
 */
void
inf_searcher_begin (InfSearcher *searcher, const char *const *terms, GTask *task)
{
  GError *error = NULL;
  gboolean has_more;

  if (g_hash_table_size (searcher->searches) >= MAX_SEARCHES)
    g_set_error (&error, INF_ERROR, INF_ERROR_REFUSED,
                 "too many searches are running (the limit is %u); try again in a moment",
                 MAX_SEARCHES);
  if (error || !inf_search_check_terms (terms, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  ActiveSearch *active = g_new0 (ActiveSearch, 1);
  active->number = ++searcher->last_number;
  active->searcher = searcher;
  active->search = inf_search_new (terms);
  active->query = inf_search_query_encode (active->number, terms);
  active->task = g_object_ref (task);
  g_hash_table_insert (searcher->searches, &active->number, active);
  /* When listing all files, leave space for those of other nodes. */
  guint max_local
      = g_strv_contains (terms, INF_TERM_ALL) ? INF_SEARCH_MAX_FOUND : INF_SEARCH_MAX_RESULTS;
  g_autoptr (GPtrArray) local
      = inf_resource_table_find (searcher->table, terms, max_local, &has_more);
  inf_search_add_found (active->search, local, has_more);
  add_peers (searcher, active->search, TRUE, G_MAXUINT);
  add_peers (searcher, active->search, FALSE, MAX_MEMBERS);
  advance (searcher, active);
}

/**
 * inf_searcher_new:
 * @election: (transfer none): provides the peers to query
 * @registrar: (transfer none): serves incoming queries
 * @table: (transfer none): this node's index of shared files
 *
 * Creates a searcher and starts responding to queries. @election, @registrar and @table must
 * outlive the searcher.
 *
 * Returns: (transfer full): the searcher
 */
InfSearcher *
inf_searcher_new (InfGossip *gossip, InfElection *election, InfRegistrar *registrar,
                  InfResourceTable *table)
{
  InfSearcher *searcher = g_new0 (InfSearcher, 1);

  searcher->gossip = g_object_ref (gossip);
  searcher->election = election;
  searcher->registrar = registrar;
  searcher->table = table;
  searcher->types = inf_search_hold_types ();
  searcher->self = *inf_gossip_get_self_id (gossip);
  searcher->searches
      = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, active_search_free);
  searcher->unicast_only
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  g_signal_connect (gossip, "message", G_CALLBACK (on_message), searcher);
  return searcher;
}

/**
 * inf_searcher_stop:
 *
 * Stops responding to queries, and fails all running searches.
 */
void
inf_searcher_stop (InfSearcher *searcher)
{
  GHashTableIter iter;
  gpointer value;

  g_signal_handlers_disconnect_by_data (searcher->gossip, searcher);
  g_hash_table_iter_init (&iter, searcher->searches);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      ActiveSearch *active = value;
      g_hash_table_iter_steal (&iter);
      g_task_return_new_error (active->task, INF_ERROR, INF_ERROR_UNREACHABLE,
                               "this node was disconnected from its grid");
      active_search_free (active);
    }
}

/**
 * inf_searcher_free:
 * @searcher: (nullable): a searcher that has been stopped
 */
void
inf_searcher_free (InfSearcher *searcher)
{
  if (!searcher)
    return;
  g_object_unref (searcher->gossip);
  g_hash_table_unref (searcher->searches);
  g_hash_table_unref (searcher->unicast_only);
  g_variant_unref (searcher->types);
  g_free (searcher);
}
