#include "discovery/registry/inf-resource-table.h"

#include "discovery/registry/inf-name-index.h"

#include <string.h>

/* The most entries that inf_resource_table_purge() frees in one call. Freeing this many takes a
 * few milliseconds. */
#define MAX_REMOVED 1000
/* The most bytes of names that one query searches, so that it cannot block the main loop. A full
 * index has about 25 MB. */
#define MAX_SEARCHED_BYTES ((gsize)120 << 20)

/* The index of shared files uses balanced trees because they support prefix searches and are
 * immune to crafted hash collisions. All trees index the same InfResource entries, and by_peer
 * owns them. If a peer is missing from `counts`, its entries count as deleted and only wait to
 * be freed. */
struct _InfResourceTable
{
  GTree *by_peer;
  GTree *by_id;
  InfNameIndex *by_name;
  GTree *by_guest;    /* only files from sources that don't run Infinity */
  GHashTable *counts; /* InfPeerId → number of its files, never 0 */
  GQueue gone;        /* InfPeerId: removed peers with entries still to free */
};

static int
compare_ids (gconstpointer a, gconstpointer b, gpointer data)
{
  const InfResource *one = a, *other = b;
  int order = memcmp (&one->id, &other->id, sizeof one->id);

  if (order == 0)
    order = inf_peer_id_compare (&one->peer, &other->peer);
  if (order == 0)
    order = strcmp (one->address, other->address);
  return order != 0 ? order : strcmp (one->name, other->name);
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
  table->by_name = inf_name_index_new ();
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
  inf_name_index_free (table->by_name);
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
 * inf_resource_table_lookup:
 *
 * Returns: (nullable): the entry with the same peer, id, address and name as @resource
 */
const InfResource *
inf_resource_table_lookup (InfResourceTable *table, const InfResource *resource)
{
  return g_hash_table_contains (table->counts, &resource->peer)
             ? g_tree_lookup (table->by_peer, resource)
             : NULL;
}

/**
 * inf_resource_table_put:
 *
 * Adds the shared file @resource, replacing any entry with the same peer, id, address and name.
 *
 * Returns: %FALSE if a limit is reached, or if the peer's old entries are still being freed after
 *   inf_resource_table_drop()
 */
gboolean
inf_resource_table_put (InfResourceTable *table, InfResource *resource)
{
  InfResource *held = inf_resource_ref (resource);
  gboolean was_there = inf_resource_table_remove (table, resource);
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
  inf_name_index_add (table->by_name, held);
  if (*held->address)
    g_tree_insert (table->by_guest, held, held);
  set_count (table, &held->peer, count + 1);
  return TRUE;
}

static void
remove_everywhere (InfResourceTable *table, const InfResource *resource)
{
  g_tree_remove (table->by_id, resource);
  inf_name_index_remove (table->by_name, resource);
  g_tree_remove (table->by_guest, resource);
  g_tree_remove (table->by_peer, resource);
}

/**
 * inf_resource_table_remove:
 *
 * Removes the entry with the same peer, id, address and name as @resource.
 *
 * Returns: whether there was such an entry
 */
gboolean
inf_resource_table_remove (InfResourceTable *table, const InfResource *resource)
{
  const InfResource *present = inf_resource_table_lookup (table, resource);

  if (!present)
    return FALSE;
  set_count (table, &present->peer, inf_resource_table_count (table, &present->peer) - 1);
  remove_everywhere (table, present);
  return TRUE;
}

/**
 * inf_resource_table_list:
 *
 * Returns: (transfer full) (element-type InfResource): the files that @peer shares itself, followed
 *   by those that it registered for other sources (guests)
 */
GPtrArray *
inf_resource_table_list (InfResourceTable *table, const InfPeerId *peer)
{
  GPtrArray *list = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);
  const InfResource first = { .peer = *peer, .name = "", .address = "" };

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
 * inf_resource_table_list_after:
 * @after: selects a source by its peer and address, and a position by its id and name
 *
 * Returns: (transfer full) (element-type InfResource): up to @max_found files of one source that
 *   follow @after, sorted by id and then by name
 */
GPtrArray *
inf_resource_table_list_after (InfResourceTable *table, const InfResource *after, guint max_found)
{
  GPtrArray *list = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);

  for (GTreeNode *node = g_tree_upper_bound (table->by_peer, after); node && list->len < max_found;
       node = g_tree_node_next (node))
    {
      InfResource *resource = g_tree_node_value (node);
      if (!inf_peer_id_equal (&resource->peer, &after->peer)
          || !g_str_equal (resource->address, after->address))
        break;
      g_ptr_array_add (list, inf_resource_ref (resource));
    }
  return list;
}

/* A source can share the same contents under several names, and those entries are adjacent in
 * by_id. Returns the first tree node after all entries with the contents and source of
 * @resource. */
static GTreeNode *
skip_copies (InfResourceTable *table, const InfResource *resource)
{
  InfResource last = *resource;

  last.name = "\xff"; /* sorts after all UTF-8 */
  return g_tree_upper_bound (table->by_id, &last);
}

/**
 * inf_resource_table_list_copies:
 *
 * Returns: (transfer full) (element-type InfResource): one entry for each name under which @peer
 *   itself shares the file with the hash @id
 */
GPtrArray *
inf_resource_table_list_copies (InfResourceTable *table, const InfPeerId *peer,
                                const InfObjectId *id)
{
  GPtrArray *list = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);
  const InfResource first = { .peer = *peer, .id = *id, .name = "", .address = "" };
  GTreeNode *end = skip_copies (table, &first);

  for (GTreeNode *node = g_tree_lower_bound (table->by_id, &first); node != end;
       node = g_tree_node_next (node))
    g_ptr_array_add (list, inf_resource_ref (g_tree_node_value (node)));
  return list;
}

/**
 * inf_resource_table_drop:
 *
 * Removes all files of @peer from the index. To free their memory, call inf_resource_table_purge()
 * until it returns %FALSE.
 */
void
inf_resource_table_drop (InfResourceTable *table, const InfPeerId *peer)
{
  if (!g_hash_table_contains (table->counts, peer))
    return;
  g_queue_push_head (&table->gone, inf_peer_id_copy (peer));
  g_hash_table_remove (table->counts, peer);
  inf_resource_table_purge (table);
}

/**
 * inf_resource_table_purge:
 *
 * Frees one batch of the entries that inf_resource_table_drop() has removed.
 *
 * Returns: whether more remain
 */
gboolean
inf_resource_table_purge (InfResourceTable *table)
{
  const InfPeerId *peer = g_queue_peek_head (&table->gone);

  for (guint i = 0; peer && i < MAX_REMOVED; i++)
    {
      const InfResource first = { .peer = *peer, .name = "", .address = "" };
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

/* Adds the consecutive matches in @tree to @found, starting at @first. Returns FALSE if there
 * are more than @max_found. A search by hash finds each source only once, so that one node's
 * copies of a file cannot crowd out other sources. */
static gboolean
collect (InfResourceTable *table, GTree *tree, const InfResource *first,
         gboolean (*matches) (const InfResource *, const char *), const char *term, guint max_found,
         GPtrArray *found)
{
  for (GTreeNode *node = g_tree_lower_bound (tree, first); node;)
    {
      InfResource *resource = g_tree_node_value (node);
      node = tree == table->by_id ? skip_copies (table, resource) : g_tree_node_next (node);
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

static int
compare_counts (gconstpointer a, gconstpointer b, gpointer counts)
{
  return GPOINTER_TO_INT (g_hash_table_lookup (counts, a))
         - GPOINTER_TO_INT (g_hash_table_lookup (counts, b));
}

/* Divides the remaining space evenly, so that a node with many files cannot crowd out the others.
 * Nodes with few files go first and leave their unused space to the rest. */
static gboolean
collect_all (InfResourceTable *table, guint max_found, GPtrArray *found)
{
  g_autoptr (GList) peers = g_list_sort_with_data (g_hash_table_get_keys (table->counts),
                                                   compare_counts, table->counts);
  guint n_left = g_hash_table_size (table->counts);
  gboolean is_complete = TRUE;

  for (GList *at = peers; at; at = at->next, n_left--)
    {
      const InfResource first = { .peer = *(InfPeerId *)at->data, .name = "", .address = "" };
      guint count = GPOINTER_TO_UINT (g_hash_table_lookup (table->counts, at->data));
      guint n_free = max_found - found->len;
      guint n_taken = MIN (count, n_free / n_left + (n_free % n_left > 0));
      GTreeNode *node = g_tree_lower_bound (table->by_peer, &first);

      for (guint i = 0; node && i < n_taken; i++, node = g_tree_node_next (node))
        g_ptr_array_add (found, inf_resource_ref (g_tree_node_value (node)));
      is_complete &= n_taken == count;
    }
  return is_complete;
}

static gboolean
is_present (const InfResource *resource, gpointer table)
{
  return inf_resource_table_count (table, &resource->peer) > 0;
}

static gboolean
collect_named (InfResourceTable *table, const char *term, guint max_found, gsize *budget_bytes,
               GPtrArray *found)
{
  const InfNameQuery query = { term, max_found - found->len, is_present, table, budget_bytes };
  gboolean has_more;
  g_autoptr (GPtrArray) named = inf_name_index_find (table->by_name, &query, &has_more);

  for (guint i = 0; i < named->len; i++)
    g_ptr_array_add (found, inf_resource_ref (named->pdata[i]));
  return !has_more;
}

static gboolean
collect_term (InfResourceTable *table, const char *term, guint max_found, gsize *budget_bytes,
              GPtrArray *found)
{
  InfResource first = { .name = "", .address = "" };
  InfObjectId last;

  if (g_str_equal (term, INF_TERM_ALL))
    return collect_all (table, max_found, found);
  if (g_str_has_prefix (term, INF_TERM_GUEST))
    {
      first.guest = term + strlen (INF_TERM_GUEST);
      return collect (table, table->by_guest, &first, inf_resource_is_of_node, term, max_found,
                      found);
    }
  if (g_str_has_prefix (term, INF_TERM_MEMBER)
      && inf_peer_id_from_text (term + strlen (INF_TERM_MEMBER), &first.peer))
    return collect (table, table->by_peer, &first, inf_resource_is_of_node, term, max_found, found);
  return (!inf_hash_range (term, &first.id, &last)
          || collect (table, table->by_id, &first, inf_resource_has_hash, term, max_found, found))
         && (!inf_search_term_is_name (term)
             || collect_named (table, term, max_found, budget_bytes, found));
}

/* Returns the most bytes of names that inf_resource_table_find() searches for @terms. */
gsize
inf_resource_table_estimate_cost (InfResourceTable *table, const char *const *terms)
{
  gsize size_bytes = 0;

  for (guint i = 0; terms[i] && size_bytes < MAX_SEARCHED_BYTES; i++)
    if (inf_search_term_is_name (terms[i]))
      size_bytes += inf_name_index_get_size_bytes (table->by_name);
  return MIN (size_bytes, MAX_SEARCHED_BYTES);
}

/**
 * inf_resource_table_find:
 * @terms: (array zero-terminated=1): non-empty hash prefixes, parts of names, %INF_TERM_ALL, or
 *   terms that start with %INF_TERM_MEMBER or %INF_TERM_GUEST
 * @ret_has_more: (out): whether there are more than @max_found matches
 *
 * Returns: (transfer full) (element-type InfResource): the matching files; a file appears once for
 *   each way in which it matches
 */
GPtrArray *
inf_resource_table_find (InfResourceTable *table, const char *const *terms, guint max_found,
                         gboolean *ret_has_more)
{
  GPtrArray *found = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);
  gsize budget_bytes = MAX_SEARCHED_BYTES;

  *ret_has_more = FALSE;
  for (guint i = 0; terms[i]; i++)
    if (!collect_term (table, terms[i], max_found, &budget_bytes, found))
      *ret_has_more = TRUE;
  return found;
}
