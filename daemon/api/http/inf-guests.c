#include "daemon/api/http/inf-guests.h"

#include "common/inf-error.h"
#include "libinfinity/views/inf-web-view.h"

#include <curl/curl.h>
#include <string.h>

/* In the worst case a guest dies right after a check. The next check starts 5 s later and two
 * timeouts of 1.5 s follow, so the guest is removed within 10 s. */
#define PERIOD_MS 5000
#define CHECK_TIMEOUT_MS 1500
#define MAX_MISSES 2
#define POLL_MS 10

struct _InfGuests
{
  InfNode *node;
  GHashTable *by_name;
  CURLM *transfers;      /* the running health checks */
  guint poll_timer;      /* drives those; 0 while there are none */
  GCancellable *stopped; /* cancelled on free, to end pending check calls */
};

/* The health check states of a guest:
 *
 *              5 s, or 1.5 s after a miss
 *     waiting ────────────────────────▶ checking ──missed twice──▶ removed
 *        ▲                                │
 *        └────── response, or miss ───────┘ */
typedef struct
{
  InfGuests *guests; /* the parent object */
  char *name;
  char *address; /* the guest's HTTP server, as "host:port" */
  GPtrArray *resources;
  InfRegistry *registry; /* weak; the search index that lists the guest's files */

  guint timer;    /* starts the next health check */
  CURL *transfer; /* the running health check; NULL if none */
  gint64 check_started_us;
  guint n_misses;
  GPtrArray *checks; /* of GTask: callers waiting for the next health check */
} Guest;

static void start_health_check (Guest *guest);

static void
guest_free (Guest *guest)
{
  g_free (guest->name);
  g_free (guest->address);
  g_ptr_array_unref (guest->resources);
  g_clear_weak_pointer (&guest->registry);
  g_ptr_array_unref (guest->checks);
  g_free (guest);
}

static void
end_transfer (Guest *guest)
{
  if (guest->transfer)
    curl_multi_remove_handle (guest->guests->transfers, guest->transfer);
  g_clear_pointer (&guest->transfer, curl_easy_cleanup);
}

/* Notifies the callers that wait for the health check of @guest. A caller's task completes once
 * all guests that it asked for have been checked. */
static void
settle_checks (Guest *guest)
{
  g_autoptr (GPtrArray) checks = g_steal_pointer (&guest->checks);

  guest->checks = g_ptr_array_new_with_free_func (g_object_unref);
  for (guint i = 0; i < checks->len; i++)
    {
      guint *n_left = g_task_get_task_data (checks->pdata[i]);
      if (--*n_left == 0)
        g_task_return_boolean (checks->pdata[i], TRUE);
    }
}

static void
drop (Guest *guest)
{
  InfRegistry *registry = inf_node_get_registry (guest->guests->node);
  g_autoptr (GPtrArray) nothing = g_ptr_array_new ();

  g_hash_table_steal (guest->guests->by_name, guest->name);
  g_clear_handle_id (&guest->timer, g_source_remove);
  end_transfer (guest);
  if (registry && registry == guest->registry)
    inf_registry_set_guest (registry, guest->name, guest->address, nothing, NULL);
  settle_checks (guest);
  guest_free (guest);
}

static gboolean
share (Guest *guest, GError **error)
{
  InfRegistry *registry = inf_node_get_registry (guest->guests->node);

  if (!registry)
    return TRUE;
  if (!inf_registry_set_guest (registry, guest->name, guest->address, guest->resources, error))
    return FALSE;
  g_set_weak_pointer (&guest->registry, registry);
  return TRUE;
}

static gboolean
on_due (gpointer user_data)
{
  Guest *guest = user_data;

  guest->timer = 0;
  start_health_check (guest);
  return G_SOURCE_REMOVE;
}

static void
schedule_check (Guest *guest, gint64 wait_ms)
{
  g_clear_handle_id (&guest->timer, g_source_remove);
  guest->timer = g_timeout_add ((guint)MAX (wait_ms, 0), on_due, guest);
}

static void
handle_check_result (Guest *guest, gboolean is_alive)
{
  gint64 took_ms = (g_get_monotonic_time () - guest->check_started_us) / 1000;

  guest->n_misses = is_alive ? 0 : guest->n_misses + 1;
  if (guest->n_misses == MAX_MISSES)
    {
      g_message ("removing guest %s at %s: it no longer responds", guest->name, guest->address);
      drop (guest);
      return;
    }
  schedule_check (guest, (is_alive ? PERIOD_MS : CHECK_TIMEOUT_MS) - took_ms);
  if (!is_alive)
    return;
  /* Reconnecting to the grid creates a new, empty search index (registry), so publish the
   * guest's files again. */
  if (guest->registry != inf_node_get_registry (guest->guests->node))
    share (guest, NULL);
  settle_checks (guest);
}

/* Returns: (nullable): a guest whose health check has ended */
static Guest *
find_checked (InfGuests *guests)
{
  int n_left;
  const CURLMsg *message = curl_multi_info_read (guests->transfers, &n_left);
  char *guest = NULL;

  if (message)
    curl_easy_getinfo (message->easy_handle, CURLINFO_PRIVATE, &guest);
  return (Guest *)guest;
}

static gboolean
on_poll (gpointer user_data)
{
  InfGuests *guests = user_data;
  int n_running = 0;

  curl_multi_perform (guests->transfers, &n_running);
  /* A callback of inf_guests_check_async() may start another check, and with it another timer. */
  if (n_running == 0)
    guests->poll_timer = 0;
  for (Guest *guest = find_checked (guests); guest; guest = find_checked (guests))
    {
      long status = 0;

      curl_easy_getinfo (guest->transfer, CURLINFO_RESPONSE_CODE, &status);
      end_transfer (guest);
      handle_check_result (guest, status == 200);
    }
  return n_running > 0 ? G_SOURCE_CONTINUE : G_SOURCE_REMOVE;
}

/* Ends the transfer, because only the status counts. */
static size_t
refuse_body (char *data, size_t size, size_t n, void *user_data)
{
  return 0;
}

static void
start_health_check (Guest *guest)
{
  InfGuests *guests = guest->guests;
  g_autofree char *url = g_strdup_printf ("http://%s/api/node/health", guest->address);

  guest->check_started_us = g_get_monotonic_time ();
  guest->transfer = curl_easy_init ();
  curl_easy_setopt (guest->transfer, CURLOPT_URL, url);
  curl_easy_setopt (guest->transfer, CURLOPT_PROXY, "");
  curl_easy_setopt (guest->transfer, CURLOPT_FORBID_REUSE, 1L);
  curl_easy_setopt (guest->transfer, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt (guest->transfer, CURLOPT_TIMEOUT_MS, (long)CHECK_TIMEOUT_MS);
  curl_easy_setopt (guest->transfer, CURLOPT_WRITEFUNCTION, refuse_body);
  curl_easy_setopt (guest->transfer, CURLOPT_PRIVATE, guest);
  curl_multi_add_handle (guests->transfers, guest->transfer);
  if (guests->poll_timer == 0)
    guests->poll_timer = g_timeout_add (POLL_MS, on_poll, guests);
}

InfGuests *
inf_guests_new (InfNode *node)
{
  InfGuests *guests = g_new0 (InfGuests, 1);

  guests->node = node;
  guests->by_name = g_hash_table_new (g_str_hash, g_str_equal);
  guests->stopped = g_cancellable_new ();
  guests->transfers = curl_multi_init ();
  return guests;
}

void
inf_guests_free (InfGuests *guests)
{
  if (!guests)
    return;
  g_cancellable_cancel (guests->stopped);
  g_autoptr (GList) all = g_hash_table_get_values (guests->by_name);
  for (const GList *link = all; link; link = link->next)
    drop (link->data);
  g_hash_table_unref (guests->by_name);
  g_clear_handle_id (&guests->poll_timer, g_source_remove);
  curl_multi_cleanup (guests->transfers);
  g_object_unref (guests->stopped);
  g_free (guests);
}

/**
 * inf_guests_make_address:
 * @location: an untrusted "http://HOST:PORT"
 * @remote_address: the IP address that the request came from
 * @error: #INF_ERROR_INVALID
 *
 * The host in @location is never resolved. Otherwise a guest could make this node send requests to
 * any address.
 *
 * Returns: (transfer full) (nullable): "host:port", made of @remote_address and the port of
 *   @location
 */
char *
inf_guests_make_address (const char *location, const char *remote_address, GError **error)
{
  g_autoptr (GUri) uri = g_uri_parse (location, G_URI_FLAGS_SCHEME_NORMALIZE, NULL);

  if (!uri || g_strcmp0 (g_uri_get_scheme (uri), "http") != 0 || !g_uri_get_host (uri)
      || !*g_uri_get_host (uri) || g_uri_get_port (uri) <= 0)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "'location' must be a URL such as http://192.0.2.7:8001, not '%s'", location);
      return NULL;
    }
  const char *host = g_uri_get_host (uri);
  if (g_hostname_is_ip_address (host) && !g_str_equal (host, remote_address))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "the request came from %s, but 'location' is %s; register from that address",
                   remote_address, host);
      return NULL;
    }
  return g_strdup_printf (strchr (remote_address, ':') ? "[%s]:%d" : "%s:%d", remote_address,
                          g_uri_get_port (uri));
}

/* Checks that the limit on guests is not reached, and that no other guest has @address. Two
 * guests at one address would overwrite each other's entries in the search index. */
static gboolean
is_free (InfGuests *guests, const char *name, const char *address, GError **error)
{
  GHashTableIter iter;
  gpointer value;

  g_hash_table_iter_init (&iter, guests->by_name);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      const Guest *guest = value;
      if (!g_str_equal (guest->address, address) || g_str_equal (guest->name, name))
        continue;
      return inf_error_set (error, INF_ERROR_EXISTS, "%s is already registered at %s", guest->name,
                            address);
    }
  if (g_hash_table_size (guests->by_name) < INF_GUESTS_MAX
      || g_hash_table_contains (guests->by_name, name))
    return TRUE;
  return inf_error_set (
      error, INF_ERROR_REFUSED,
      "this node already has the maximum of %d guests; register with another node", INF_GUESTS_MAX);
}

static Guest *
add_guest (InfGuests *guests, const char *name, const char *address)
{
  Guest *guest = g_new0 (Guest, 1);

  guest->guests = guests;
  guest->name = g_strdup (name);
  guest->address = g_strdup (address);
  guest->checks = g_ptr_array_new_with_free_func (g_object_unref);
  g_hash_table_insert (guests->by_name, guest->name, guest);
  schedule_check (guest, 0);
  return guest;
}

/**
 * inf_guests_register:
 * @guests: the guests of a node that is in a grid
 * @address: the guest's address, from inf_guests_make_address()
 * @resources: (element-type InfResource): all files that the guest shares; replaces the previous
 *   list
 * @error: #INF_ERROR_EXISTS, #INF_ERROR_REFUSED, or #INF_ERROR_TOO_LARGE, which also removes the
 *   guest
 *
 * Adds or updates a guest, an outside program that shares files over HTTP.
 */
gboolean
inf_guests_register (InfGuests *guests, const char *name, const char *address, GPtrArray *resources,
                     GError **error)
{
  if (!is_free (guests, name, address, error))
    return FALSE;
  Guest *guest = g_hash_table_lookup (guests->by_name, name);
  if (guest && !g_str_equal (guest->address, address))
    {
      drop (guest);
      guest = NULL;
    }
  if (!guest)
    guest = add_guest (guests, name, address);
  g_clear_pointer (&guest->resources, g_ptr_array_unref);
  guest->resources = g_ptr_array_ref (resources);
  if (share (guest, error))
    return TRUE;
  drop (guest);
  return FALSE;
}

static GVariant *
describe_guest (const Guest *guest)
{
  const InfLiveNodeView view
      = { guest->name, guest->address, guest->n_misses ? "suspect" : "alive", .is_guest = TRUE };

  return inf_record_to_variant (&inf_live_node_view_type, &view);
}

/* Appends an `a{sv}` for each guest, in no particular order. */
void
inf_guests_add_to_list (InfGuests *guests, GVariantBuilder *list)
{
  GHashTableIter iter;
  gpointer guest;

  g_hash_table_iter_init (&iter, guests->by_name);
  while (g_hash_table_iter_next (&iter, NULL, &guest))
    g_variant_builder_add_value (list, describe_guest (guest));
}

/**
 * inf_guests_check_async:
 * @name: (nullable): the guest to check; %NULL for all
 *
 * Checks the health of guests now. Completes within 3 seconds.
 */
void
inf_guests_check_async (InfGuests *guests, const char *name, GAsyncReadyCallback callback,
                        gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, guests->stopped, callback, user_data);
  g_autoptr (GPtrArray) selected = g_ptr_array_new ();
  GHashTableIter iter;
  gpointer value;

  g_hash_table_iter_init (&iter, guests->by_name);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    if (!name || g_str_equal (((Guest *)value)->name, name))
      g_ptr_array_add (selected, value);
  guint *n_left = g_new (guint, 1);
  *n_left = selected->len;
  g_task_set_task_data (task, n_left, g_free);
  for (guint i = 0; i < selected->len; i++)
    {
      Guest *guest = selected->pdata[i];
      g_ptr_array_add (guest->checks, g_object_ref (task));
      if (guest->transfer)
        continue; /* a health check is already running */
      g_clear_handle_id (&guest->timer, g_source_remove);
      start_health_check (guest);
    }
  if (selected->len == 0)
    g_task_return_boolean (task, TRUE);
}

/* Returns %FALSE if the #InfGuests was freed in the meantime. */
gboolean
inf_guests_check_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}
