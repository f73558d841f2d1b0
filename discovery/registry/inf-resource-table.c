#include "discovery/registry/inf-resource-table.h"

#include <string.h>

/* What is removed at a time: a few milliseconds' work. */
#define MAX_REMOVED 1000

/* Balanced trees rather than hash tables: beginnings are found in them, and whoever registers
 * hashes or names that are alike on purpose, which costs nothing, makes nothing slow. All hold the
 * same resources; the first owns them. What is there of a peer without a count is there no more,
 * but for the memory. */
struct _InfResourceTable
{
  GTree *by_peer;
  GTree *by_id;
  GTree *by_name;
  GTree *by_guest;    /* those of guests only */
  GHashTable *counts; /* InfPeerId → how many it shares; nobody who shares nothing */
  GQueue gone;        /* of InfPeerId: who left something in the trees */
};

static int
compare_ids (gconstpointer a, gconstpointer b, gpointer data)
{
  const InfResource *one = a, *other = b;
  int order = memcmp (&one->id, &other->id, sizeof one->id);

  if (order == 0)
    order = inf_peer_id_compare (&one->peer, &other->peer);
  return order != 0 ? order : strcmp (one->address, other->address);
}

static int
compare_peers (gconstpointer a, gconstpointer b, gpointer data)
{
  const InfResource *one = a, *other = b;
  int order = inf_peer_id_compare (&one->peer, &other->peer);

  if (order == 0)
    order = strcmp (one->address, other->address);
  return order != 0 ? order : compare_ids (a, b, data);
}

static int
compare_names (gconstpointer a, gconstpointer b, gpointer data)
{
  const InfResource *one = a, *other = b;
  int order = g_ascii_strcasecmp (one->name, other->name);

  return order != 0 ? order : compare_ids (a, b, data);
}

static int
compare_guests (gconstpointer a, gconstpointer b, gpointer data)
{
  const InfResource *one = a, *other = b;
  int order = strcmp (one->guest, other->guest);

  return order != 0 ? order : compare_ids (a, b, data);
}

InfResourceTable *
inf_resource_table_new (void)
{
  InfResourceTable *table = g_new0 (InfResourceTable, 1);

  table->by_peer = g_tree_new_full (compare_peers, NULL, NULL, (GDestroyNotify)inf_resource_unref);
  table->by_id = g_tree_new_full (compare_ids, NULL, NULL, NULL);
  table->by_name = g_tree_new_full (compare_names, NULL, NULL, NULL);
  table->by_guest = g_tree_new_full (compare_guests, NULL, NULL, NULL);
  table->counts = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  return table;
}

void
inf_resource_table_free (InfResourceTable *table)
{
  if (!table)
    return;
  g_tree_unref (table->by_id);
  g_tree_unref (table->by_name);
  g_tree_unref (table->by_guest);
  g_tree_unref (table->by_peer);
  g_hash_table_unref (table->counts);
  g_queue_clear_full (&table->gone, g_free);
  g_free (table);
}

guint
inf_resource_table_count (InfResourceTable *table, const InfPeerId *peer)
{
  return GPOINTER_TO_UINT (g_hash_table_lookup (table->counts, peer));
}

static void
set_count (InfResourceTable *table, const InfPeerId *peer, guint count)
{
  if (count > 0)
    g_hash_table_replace (table->counts, inf_peer_id_copy (peer), GUINT_TO_POINTER (count));
  else
    g_hash_table_remove (table->counts, peer);
}

/**
 * inf_resource_table_look:
 * @resource: one of which peer, content and address count
 *
 * Returns: (nullable): the same with the length and name that it has in the table
 */
const InfResource *
inf_resource_table_look (InfResourceTable *table, const InfResource *resource)
{
  return g_hash_table_contains (table->counts, &resource->peer)
             ? g_tree_lookup (table->by_peer, resource)
             : NULL;
}

/**
 * inf_resource_table_put:
 * @resource: what is shared; in the place of what the same peer had there of the same content and
 *   address
 *
 * Returns: whether there was room for it; none while there is something left of what the peer had
 *   before inf_resource_table_drop()
 */
gboolean
inf_resource_table_put (InfResourceTable *table, InfResource *resource)
{
  InfResource *held = inf_resource_ref (resource);
  gboolean was_there = inf_resource_table_take (table, resource);
  guint count = inf_resource_table_count (table, &resource->peer);

  if (!was_there
      && (count >= INF_RESOURCE_TABLE_MAX_OF_PEER
          || g_tree_nnodes (table->by_peer) >= INF_RESOURCE_TABLE_MAX
          || g_queue_find_custom (&table->gone, &resource->peer, inf_peer_id_compare)))
    {
      inf_resource_unref (held);
      return FALSE;
    }
  g_tree_insert (table->by_peer, held, held);
  g_tree_insert (table->by_id, held, held);
  g_tree_insert (table->by_name, held, held);
  if (*held->address)
    g_tree_insert (table->by_guest, held, held);
  set_count (table, &held->peer, count + 1);
  return TRUE;
}

static void
remove_everywhere (InfResourceTable *table, const InfResource *resource)
{
  g_tree_remove (table->by_id, resource);
  g_tree_remove (table->by_name, resource);
  g_tree_remove (table->by_guest, resource);
  g_tree_remove (table->by_peer, resource);
}

/**
 * inf_resource_table_take:
 * @resource: what is shared no more; peer, content and address count
 *
 * Returns: whether it was there
 */
gboolean
inf_resource_table_take (InfResourceTable *table, const InfResource *resource)
{
  const InfResource *present = inf_resource_table_look (table, resource);

  if (!present)
    return FALSE;
  set_count (table, &present->peer, inf_resource_table_count (table, &present->peer) - 1);
  remove_everywhere (table, present);
  return TRUE;
}

/**
 * inf_resource_table_list:
 * @peer: a member
 *
 * Returns: (transfer full) (element-type InfResource): what it shares, then its guests
 */
GPtrArray *
inf_resource_table_list (InfResourceTable *table, const InfPeerId *peer)
{
  GPtrArray *list = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);
  const InfResource first = { .peer = *peer, .address = "" };

  if (!g_hash_table_contains (table->counts, peer))
    return list;
  for (GTreeNode *node = g_tree_lower_bound (table->by_peer, &first); node;
       node = g_tree_node_next (node))
    {
      InfResource *resource = g_tree_node_value (node);
      if (!inf_peer_id_equal (&resource->peer, peer))
        break;
      g_ptr_array_add (list, inf_resource_ref (resource));
    }
  return list;
}

/**
 * inf_resource_table_drop:
 * @peer: a member that is gone, with all it had. Call inf_resource_table_tidy() until that has
 *   nothing to do
 */
void
inf_resource_table_drop (InfResourceTable *table, const InfPeerId *peer)
{
  if (!g_hash_table_contains (table->counts, peer))
    return;
  g_queue_push_head (&table->gone, inf_peer_id_copy (peer));
  g_hash_table_remove (table->counts, peer);
  inf_resource_table_tidy (table);
}

/**
 * inf_resource_table_tidy:
 *
 * Gives back a part of the memory of what the departed had.
 *
 * Returns: whether there is more
 */
gboolean
inf_resource_table_tidy (InfResourceTable *table)
{
  const InfPeerId *peer = g_queue_peek_head (&table->gone);

  for (guint i = 0; peer && i < MAX_REMOVED; i++)
    {
      const InfResource first = { .peer = *peer, .address = "" };
      GTreeNode *node = g_tree_lower_bound (table->by_peer, &first);
      const InfResource *resource = node ? g_tree_node_value (node) : NULL;
      if (!resource || !inf_peer_id_equal (&resource->peer, peer))
        {
          g_free (g_queue_pop_head (&table->gone));
          break;
        }
      remove_everywhere (table, resource);
    }
  return !g_queue_is_empty (&table->gone);
}

/* Adds to @found what follows @first as long as it matches; FALSE where that is more than fits. */
static gboolean
collect (InfResourceTable *table, GTree *tree, const InfResource *first,
         gboolean (*matches) (const InfResource *, const char *), const char *term, guint max_found,
         GPtrArray *found)
{
  for (GTreeNode *node = g_tree_lower_bound (tree, first); node; node = g_tree_node_next (node))
    {
      InfResource *resource = g_tree_node_value (node);
      if (!matches (resource, term))
        break;
      if (!g_hash_table_contains (table->counts, &resource->peer))
        continue;
      if (found->len >= max_found)
        return FALSE;
      g_ptr_array_add (found, inf_resource_ref (resource));
    }
  return TRUE;
}

static gboolean
collect_term (InfResourceTable *table, const char *term, guint max_found, GPtrArray *found)
{
  InfResource first = { .name = term, .address = "" };
  InfObjectId last;

  if (g_str_has_prefix (term, INF_TERM_GUEST))
    {
      first.guest = term + strlen (INF_TERM_GUEST);
      return collect (table, table->by_guest, &first, inf_resource_is_of_node, term, max_found,
                      found);
    }
  if (g_str_has_prefix (term, INF_TERM_MEMBER)
      && inf_peer_id_from_text (term + strlen (INF_TERM_MEMBER), &first.peer))
    return collect (table, table->by_peer, &first, inf_resource_is_of_node, term, max_found, found);
  return collect (table, table->by_name, &first, inf_resource_has_name, term, max_found, found)
         && (!inf_hash_range (term, &first.id, &last)
             || collect (table, table->by_id, &first, inf_resource_has_hash, term, max_found,
                         found));
}

/**
 * inf_resource_table_find:
 * @terms: (array zero-terminated=1): beginnings of hashes or names, or nodes; none of them empty
 * @max_found: how much is wanted
 * @ret_has_more: (out): whether there is more
 *
 * Returns: (transfer full) (element-type InfResource): what matches one of them; what matches
 *   several, or one by hash and by name, may come as often
 */
GPtrArray *
inf_resource_table_find (InfResourceTable *table, const char *const *terms, guint max_found,
                         gboolean *ret_has_more)
{
  GPtrArray *found = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);

  *ret_has_more = FALSE;
  for (guint i = 0; terms[i]; i++)
    if (!collect_term (table, terms[i], max_found, found))
      *ret_has_more = TRUE;
  return found;
}
