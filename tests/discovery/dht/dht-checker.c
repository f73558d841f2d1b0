#include "tests/discovery/dht/dht-checker.h"

/* The nodes estimate each other's clocks, so they disagree slightly on when a value expires. */
#define EXPIRY_TOLERANCE_US (100 * MS)

static GPtrArray *
select_operations (DhtSim *sim, const char *key)
{
  GPtrArray *operations = g_ptr_array_new ();

  for (guint i = 0; i < sim->operations->len; i++)
    if (g_str_equal (((DhtOperation *)sim->operations->pdata[i])->write.key, key))
      g_ptr_array_add (operations, sim->operations->pdata[i]);
  return operations;
}

static char *
describe (const char *violation, const DhtOperation *op)
{
  static const char *const names[] = { "get", "put", "delete", "watch" };

  return g_strdup_printf ("%s: %s of '%s' (value %s, version %" G_GUINT64_FORMAT
                          ", if-version %" G_GUINT64_FORMAT ") on node %u, from %" G_GINT64_FORMAT
                          " to %" G_GINT64_FORMAT " us: %s",
                          violation, names[op->action], op->write.key, op->text ?: "none",
                          op->version, op->write.if_version, op->node->index, op->begin_us,
                          op->end_us, op->error ? op->error->message : "ok");
}

/* The search of Wing and Gong (1993), with the cache of Lowe (2017). */
typedef struct
{
  GPtrArray *operations;
  guint8 *is_placed;
  GHashTable *visited;
  guint max_placed;
  const DhtOperation *blocker;
} Search;

/* @put: (nullable): the put whose value the key has */
static gboolean
can_see (const DhtOperation *op, const DhtOperation *put, guint64 version)
{
  if (!put)
    return version == 0;
  gint64 ttl_us = put->write.ttl_s * SECOND;
  if (version == 0)
    return ttl_us > 0 && op->end_us >= put->begin_us + ttl_us - EXPIRY_TOLERANCE_US;
  return version == put->version
         && (ttl_us == 0 || op->begin_us <= put->end_us + ttl_us + EXPIRY_TOLERANCE_US);
}

/* Returns: whether a single register could give the result of @op while it holds @put */
static gboolean
is_possible (const DhtOperation *op, const DhtOperation *put)
{
  if (g_error_matches (op->error, INF_ERROR, INF_ERROR_NOT_FOUND))
    return can_see (op, put, 0);
  if (g_error_matches (op->error, INF_ERROR, INF_ERROR_EXISTS))
    return (op->write.if_version != 0 && can_see (op, put, 0))
           || (put && op->write.if_version != put->version && can_see (op, put, put->version));
  if (op->error)
    return FALSE;
  if (op->action == DHT_GET)
    return can_see (op, put, op->version) && (!op->version || g_str_equal (op->text, put->text));
  return !op->write.is_conditional || can_see (op, put, op->write.if_version);
}

static gboolean
place_remaining (Search *search, guint n_placed, const DhtOperation *put)
{
  const DhtOperation **operations = (const DhtOperation **)search->operations->pdata;
  guint n_operations = search->operations->len;
  const DhtOperation *first_to_end = NULL;

  if (n_placed == n_operations)
    return TRUE;
  memcpy (search->is_placed + n_operations, &put, sizeof put);
  if (!g_hash_table_add (search->visited,
                         g_bytes_new (search->is_placed, n_operations + sizeof put)))
    return FALSE;
  for (guint i = 0; i < n_operations; i++)
    if (!search->is_placed[i] && (!first_to_end || operations[i]->end_us < first_to_end->end_us))
      first_to_end = operations[i];
  if (n_placed >= search->max_placed)
    {
      search->max_placed = n_placed;
      search->blocker = first_to_end;
    }
  for (guint i = 0; i < n_operations && operations[i]->begin_us <= first_to_end->end_us; i++)
    {
      const DhtOperation *op = operations[i], *next = put;

      if (search->is_placed[i] || !is_possible (op, put))
        continue;
      if (!op->error && op->action != DHT_GET)
        next = op->action == DHT_PUT ? op : NULL;
      search->is_placed[i] = TRUE;
      if (place_remaining (search, n_placed + 1, next))
        return TRUE;
      search->is_placed[i] = FALSE;
    }
  return FALSE;
}

/* All operations must have ended. Any error but a conflict or a missing key is a violation. */
char *
dht_check_linearizable (DhtSim *sim, const char *key)
{
  g_autoptr (GPtrArray) operations = select_operations (sim, key);
  g_autofree guint8 *is_placed = g_malloc0 (operations->len + sizeof (gpointer));
  g_autoptr (GHashTable) visited
      = g_hash_table_new_full (g_bytes_hash, g_bytes_equal, (GDestroyNotify)g_bytes_unref, NULL);
  Search search = { operations, is_placed, visited };

  return place_remaining (&search, 0, NULL) ? NULL : describe ("not linearizable", search.blocker);
}

static gboolean
has_text (const InfDhtItem *item, const char *text)
{
  g_autoptr (GBytes) value = text ? g_bytes_new (text, strlen (text)) : NULL;

  return item->value && value ? g_bytes_equal (item->value, value) : item->value == value;
}

/**
 * dht_check_durable:
 *
 * Checks the stores of a grid that has converged, without reading through it, which would repair
 * them. Exactly the key's replicas must have one item, which some client wrote, and which is at
 * least as new as every acknowledged write.
 */
char *
dht_check_durable (DhtSim *sim, const char *key)
{
  g_autoptr (GPtrArray) operations = select_operations (sim, key);
  g_autoptr (InfDhtItem) item = dht_node_dup_item (dht_sim_find_replica (sim, key, 0), key);
  guint n_copies = item ? MIN (sim->n_nodes, INF_DHT_N_REPLICAS) : 0;
  gboolean was_written = FALSE;

  for (guint i = 0; i < operations->len; i++)
    {
      const DhtOperation *op = operations->pdata[i];

      if (op->action != DHT_PUT && op->action != DHT_DELETE)
        continue;
      was_written |= item && has_text (item, op->text);
      if (op->end_us && !op->error && (!item || (guint64)item->version < op->version))
        return describe ("an acknowledged write was lost", op);
    }
  if (item && !was_written)
    return g_strdup_printf ("'%s' has a value that no client wrote", key);
  for (guint rank = 1; rank < n_copies; rank++)
    {
      g_autoptr (InfDhtItem) copy = dht_node_dup_item (dht_sim_find_replica (sim, key, rank), key);

      if (!copy || !g_bytes_equal (copy->header, item->header))
        return g_strdup_printf ("replica %u of '%s' differs from the first", rank, key);
    }
  if (dht_sim_count_copies (sim, key) != n_copies)
    return g_strdup_printf ("'%s' has %u copies", key, dht_sim_count_copies (sim, key));
  return NULL;
}
