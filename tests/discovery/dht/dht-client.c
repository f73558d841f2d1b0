#include "tests/discovery/dht/dht-sim.h"

/* Operations on a simulated node. The simulation owns them and keeps them as its history. */

#define OPERATION_TIMEOUT_US (2 * G_TIME_SPAN_MINUTE)

void
dht_operation_free (gpointer data)
{
  DhtOperation *op = data;

  g_free ((char *)op->write.key);
  g_free ((char *)op->text);
  g_clear_error (&op->error);
  g_free (op);
}

static void
on_entry (const InfDhtEntry *entry, const GError *error, gpointer user_data)
{
  DhtOperation *op = user_data;

  g_assert_cmpint (op->end_us, ==, 0);
  op->end_us = op->node->sim->now_us;
  if (error)
    {
      op->error = g_error_copy (error);
      return;
    }
  op->is_stale = entry->is_stale;
  if (op->action != DHT_DELETE)
    op->version = entry->version;
  g_assert_true ((entry->version != 0) == (entry->value != NULL));
  if (entry->value && op->action != DHT_PUT)
    op->text
        = g_strndup (g_bytes_get_data (entry->value, NULL) ?: "", g_bytes_get_size (entry->value));
}

DhtOperation *
dht_begin (DhtNode *node, const DhtOperation *template)
{
  DhtOperation *op = g_memdup2 (template, sizeof *op);
  g_autoptr (GBytes) value = op->text ? g_bytes_new (op->text, strlen (op->text)) : NULL;
  InfDhtCoordinator *coordinator = node->core->coordinator;
  InfDhtWrite write = op->write;

  op->write.key = g_strdup (write.key);
  op->text = g_strdup (op->text);
  op->node = node;
  op->begin_us = node->sim->now_us;
  g_ptr_array_add (node->sim->operations, op);
  write.value = value;
  if (op->action == DHT_GET)
    inf_dht_coordinator_get (coordinator, write.key, on_entry, op);
  else if (op->action == DHT_WATCH)
    inf_dht_coordinator_watch (coordinator, write.key, write.if_version, on_entry, op);
  else
    inf_dht_coordinator_write (coordinator, &write, on_entry, op);
  return op;
}

DhtOperation *
dht_wait (DhtOperation *op)
{
  DhtSim *sim = op->node->sim;
  gint64 deadline_us = sim->now_us + OPERATION_TIMEOUT_US;

  while (!op->end_us && sim->now_us < deadline_us)
    dht_sim_step (sim);
  g_assert_cmpint (op->end_us, !=, 0);
  return op;
}

DhtOperation *
dht_get (DhtNode *node, const char *key)
{
  return dht_wait (dht_begin (node, &(DhtOperation){ DHT_GET, { key } }));
}

DhtOperation *
dht_put (DhtNode *node, const char *key, const char *text)
{
  return dht_put_with_ttl (node, key, text, 0);
}

DhtOperation *
dht_put_with_ttl (DhtNode *node, const char *key, const char *text, guint ttl_s)
{
  return dht_wait (dht_begin (node, &(DhtOperation){ DHT_PUT, { key, .ttl_s = ttl_s }, text }));
}

DhtOperation *
dht_put_if (DhtNode *node, const char *key, const char *text, guint64 version)
{
  const InfDhtWrite write = { key, .is_conditional = TRUE, .if_version = version };

  return dht_wait (dht_begin (node, &(DhtOperation){ DHT_PUT, write, text }));
}

DhtOperation *
dht_delete (DhtNode *node, const char *key)
{
  return dht_wait (dht_begin (node, &(DhtOperation){ DHT_DELETE, { key } }));
}

static void
on_page (InfDhtPage *page, const GError *error, gpointer ret_page)
{
  g_assert_no_error (error);
  *(InfDhtPage **)ret_page = inf_dht_page_ref (page);
}

/**
 * dht_list:
 * @ret_is_incomplete: (nullable): %NULL asserts that the list is complete
 *
 * Returns: (transfer full) (element-type utf8): the keys of all pages, which must be sorted
 */
GPtrArray *
dht_list (DhtNode *node, const char *prefix, gboolean *ret_is_incomplete)
{
  GPtrArray *keys = g_ptr_array_new_with_free_func (g_free);
  g_autofree char *after = g_strdup ("");
  gint64 deadline_us = node->sim->now_us + OPERATION_TIMEOUT_US;
  gboolean is_incomplete = FALSE;

  while (after)
    {
      g_autoptr (InfDhtPage) page = NULL;

      inf_dht_lister_list (node->core->lister, prefix, after, on_page, &page);
      while (!page && node->sim->now_us < deadline_us)
        dht_sim_step (node->sim);
      g_assert_nonnull (page);
      g_assert_cmpuint (page->keys->len, <=, INF_DHT_PAGE_MAX_KEYS);
      for (guint i = 0; i < page->keys->len; i++)
        {
          const char *key = g_array_index (page->keys, InfDhtListedKey, i).key;

          g_assert_cmpstr (key, >, keys->len ? keys->pdata[keys->len - 1] : "");
          g_ptr_array_add (keys, g_strdup (key));
        }
      is_incomplete |= page->is_incomplete;
      g_free (after);
      after = g_strdup (page->next);
    }
  if (ret_is_incomplete)
    *ret_is_incomplete = is_incomplete;
  else
    g_assert_false (is_incomplete);
  return keys;
}

const char *
dht_key (guint number)
{
  g_autofree char *key = g_strdup_printf ("key/%05u", number);

  return g_intern_string (key);
}

/* Puts the first keys of dht_key() concurrently. */
void
dht_put_keys (DhtNode *node, guint n_keys, const char *text)
{
  guint first = node->sim->operations->len;

  for (guint i = 0; i < n_keys; i++)
    dht_begin (node, &(DhtOperation){ DHT_PUT, { dht_key (i) }, text });
  for (guint i = 0; i < n_keys; i++)
    dht_assert_ok (dht_wait (node->sim->operations->pdata[first + i]));
}

void
dht_assert_keys (DhtNode *node, guint n_keys, const char *text)
{
  guint first = node->sim->operations->len;

  for (guint i = 0; i < n_keys; i++)
    dht_begin (node, &(DhtOperation){ DHT_GET, { dht_key (i) } });
  for (guint i = 0; i < n_keys; i++)
    {
      const DhtOperation *op = dht_wait (node->sim->operations->pdata[first + i]);

      g_assert_no_error (op->error);
      g_assert_cmpstr (op->text, ==, text);
    }
}

/* Reads @key on every running node that is honest. */
void
dht_assert_everywhere (DhtSim *sim, const char *key, const char *text)
{
  for (guint i = 0; i < sim->n_nodes; i++)
    if (sim->nodes[i].core && !sim->nodes[i].tamper)
      dht_assert_value (&sim->nodes[i], key, text);
}
