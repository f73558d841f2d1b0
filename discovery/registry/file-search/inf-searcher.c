#include "discovery/registry/file-search/inf-searcher.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/registry/inf-registry-messages.h"
#include "discovery/registry/file-search/inf-search.h"

#include <string.h>

/* What this node looks for at a time; somebody who asks it for more is at fault. */
#define MAX_SEARCHES 256

/* Where no supernode knows something, so many members are asked. */
#define MAX_MEMBERS 256

struct _InfSearcher
{
  InfGossip *gossip;
  InfElection *supernodes;
  InfRegistrar *registrar;
  InfResourceTable *table;
  InfPeerId self;
  GHashTable *searches; /* number → Searching */
  guint64 last_number;
  GVariant *types;
  GHashTable *deaf; /* set of InfPeerId: supernodes that a multicast has not reached */
};

typedef struct
{
  guint64 number;
  InfSearcher *searcher;
  InfSearch *search;
  GBytes *question;
  GTask *task;
  guint timer;
} Searching;

static void
searching_free (gpointer data)
{
  Searching *searching = data;

  g_clear_handle_id (&searching->timer, g_source_remove);
  inf_search_free (searching->search);
  g_bytes_unref (searching->question);
  g_object_unref (searching->task);
  g_free (searching);
}

static int
compare_findings (gconstpointer a, gconstpointer b)
{
  const InfFinding *one = *(InfFinding *const *)a, *other = *(InfFinding *const *)b;
  guint64 one_us = (guint64)one->rtt_us, other_us = (guint64)other->rtt_us;

  /* what is unknown is far away */
  if (one_us != other_us)
    return one_us < other_us ? -1 : 1;
  return strcmp (one->resource->name, other->resource->name);
}

static void
finding_free (gpointer data)
{
  InfFinding *finding = data;

  inf_resource_unref (finding->resource);
  inf_peer_info_unref (finding->peer);
  g_free (finding);
}

/* Of what was found, that whose peers are alive; the nearest first, then by name. */
static void
finish_search (InfSearcher *self, Searching *searching)
{
  gboolean has_more;
  g_autoptr (GPtrArray) found = inf_search_get_found (searching->search, &has_more);
  GPtrArray *findings = g_ptr_array_new_with_free_func (finding_free);

  for (guint i = 0; i < found->len; i++)
    {
      InfResource *resource = found->pdata[i];
      InfPeerInfo *peer = inf_election_look (self->supernodes, &resource->peer);
      if (!peer)
        continue;
      InfFinding *finding = g_new0 (InfFinding, 1);
      finding->resource = inf_resource_ref (resource);
      finding->peer = inf_peer_info_ref (peer);
      finding->rtt_us = inf_election_measure (self->supernodes, peer, &finding->is_forecast);
      g_ptr_array_add (findings, finding);
    }
  g_ptr_array_sort (findings, compare_findings);
  g_task_set_task_data (searching->task, GINT_TO_POINTER (has_more), NULL);
  g_task_return_pointer (searching->task, findings, (GDestroyNotify)g_ptr_array_unref);
}

static gboolean on_search_timer (gpointer data);

/* Asks whoever is to be asked now, or ends the search. */
static void
go_on (InfSearcher *self, Searching *searching)
{
  g_autoptr (GArray) to = g_array_new (FALSE, FALSE, sizeof (InfPeerId));
  gint64 now_us = g_get_monotonic_time ();
  gboolean is_multicast;

  if (!inf_search_go_on (searching->search, now_us, to, &is_multicast))
    {
      g_hash_table_steal (self->searches, &searching->number);
      finish_search (self, searching);
      searching_free (searching);
      return;
    }
  if (searching->timer && !is_multicast && to->len == 0)
    return; /* it waits on for the others */
  g_clear_handle_id (&searching->timer, g_source_remove);
  gint64 wait_us = inf_search_get_deadline_us (searching->search) - now_us;
  searching->timer = g_timeout_add ((guint)(wait_us / 1000 + 1), on_search_timer, searching);
  g_autoptr (GBytes) question = g_bytes_ref (searching->question);
  if (is_multicast)
    {
      g_autoptr (GArray) listeners = inf_search_list_listeners (searching->search);
      inf_gossip_multicast (self->gossip, listeners, question);
    }
  for (guint i = 0; i < to->len; i++)
    inf_gossip_send (self->gossip, &g_array_index (to, InfPeerId, i), question);
}

static gboolean
on_search_timer (gpointer data)
{
  Searching *searching = data;

  searching->timer = 0;
  go_on (searching->searcher, searching);
  return G_SOURCE_REMOVE;
}

static void
answer_question (InfSearcher *self, const InfPeerId *from, GBytes *message)
{
  guint64 number;
  gboolean has_more;
  g_auto (GStrv) terms = inf_question_decode (message, &number);
  g_autoptr (GPtrArray) found
      = terms ? inf_registrar_find (self->registrar, from, (const char *const *)terms,
                                    g_get_monotonic_time (), &has_more)
              : NULL;

  if (!found)
    return;
  g_autoptr (GBytes) reply = inf_answer_encode (number, found, has_more, &self->self);
  inf_gossip_send (self->gossip, from, reply);
}

static void
take_answer (InfSearcher *self, const InfPeerId *from, GBytes *message)
{
  guint64 number;
  gboolean has_more;
  g_autoptr (GPtrArray) found = inf_answer_decode (message, from, &number, &has_more);
  Searching *searching = found ? g_hash_table_lookup (self->searches, &number) : NULL;

  if (!searching)
    return;
  if (inf_search_take_answer (searching->search, from, found, has_more))
    g_hash_table_add (self->deaf, inf_peer_id_copy (from));
  go_on (self, searching);
}

static void
on_message (const InfPeerId *from, GBytes *message, gpointer data)
{
  guint8 kind;

  if (!inf_wire_peek_kind (g_bytes_get_data (message, NULL), g_bytes_get_size (message), &kind))
    return;
  if (kind == INF_KIND_SEARCH)
    answer_question (data, from, message);
  else if (kind == INF_KIND_FINDINGS)
    take_answer (data, from, message);
}

static void
add_peers (InfSearcher *self, InfSearch *search, gboolean are_supernodes, guint max_peers)
{
  g_autoptr (GPtrArray) peers = inf_election_list (self->supernodes, are_supernodes);

  for (guint i = 0; i < MIN (peers->len, max_peers); i++)
    {
      const InfPeerId *id = &((const InfPeerInfo *)peers->pdata[i])->id;
      inf_search_add_peer (search, id, are_supernodes, !g_hash_table_contains (self->deaf, id));
    }
}

/**
 * inf_searcher_begin:
 * @terms: as in inf_registry_search_async()
 * @task: returns what inf_registry_search_finish() gives
 */
void
inf_searcher_begin (InfSearcher *searcher, const char *const *terms, GTask *task)
{
  GError *error = NULL;
  gboolean has_more;

  if (g_hash_table_size (searcher->searches) >= MAX_SEARCHES)
    g_set_error (&error, INF_ERROR, INF_ERROR_REFUSED,
                 "this node does %u searches at a time; try again in a moment", MAX_SEARCHES);
  if (error || !inf_search_check_terms (terms, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  Searching *searching = g_new0 (Searching, 1);
  searching->number = ++searcher->last_number;
  searching->searcher = searcher;
  searching->search = inf_search_new (terms);
  searching->question = inf_question_encode (searching->number, terms);
  searching->task = g_object_ref (task);
  g_hash_table_insert (searcher->searches, &searching->number, searching);
  g_autoptr (GPtrArray) here
      = inf_resource_table_find (searcher->table, terms, INF_SEARCH_MAX_TOLD, &has_more);
  inf_search_add_found (searching->search, here, has_more);
  add_peers (searcher, searching->search, TRUE, G_MAXUINT);
  add_peers (searcher, searching->search, FALSE, MAX_MEMBERS);
  go_on (searcher, searching);
}

/**
 * inf_searcher_new:
 * @gossip: carries questions and answers
 * @supernodes: (transfer none): whom to ask; outlives the searcher, as the following do
 * @registrar: (transfer none): answers others
 * @table: (transfer none): what is known here
 *
 * Returns: (transfer full): a searcher that answers others from now on
 */
InfSearcher *
inf_searcher_new (InfGossip *gossip, InfElection *supernodes, InfRegistrar *registrar,
                  InfResourceTable *table)
{
  InfSearcher *searcher = g_new0 (InfSearcher, 1);

  searcher->gossip = g_object_ref (gossip);
  searcher->supernodes = supernodes;
  searcher->registrar = registrar;
  searcher->table = table;
  searcher->types = inf_search_hold_types ();
  searcher->self = *inf_gossip_get_self_id (gossip);
  searcher->searches = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, searching_free);
  searcher->deaf = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  inf_gossip_set_listener (gossip, on_message, searcher);
  return searcher;
}

/**
 * inf_searcher_stop:
 *
 * Answers nobody any more; its searches fail.
 */
void
inf_searcher_stop (InfSearcher *searcher)
{
  GHashTableIter iter;
  gpointer value;

  inf_gossip_set_listener (searcher->gossip, NULL, NULL);
  g_hash_table_iter_init (&iter, searcher->searches);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      Searching *searching = value;
      g_hash_table_iter_steal (&iter);
      g_task_return_new_error (searching->task, INF_ERROR, INF_ERROR_UNREACHABLE,
                               "this node was disconnected from its grid");
      searching_free (searching);
    }
}

/**
 * inf_searcher_free:
 * @searcher: (nullable): one that was stopped
 */
void
inf_searcher_free (InfSearcher *searcher)
{
  if (!searcher)
    return;
  g_object_unref (searcher->gossip);
  g_hash_table_unref (searcher->searches);
  g_hash_table_unref (searcher->deaf);
  g_variant_unref (searcher->types);
  g_free (searcher);
}
