#include "daemon/http/inf-http-problem.h"
#include "daemon/http/inf-web-private.h"

#include "common/inf-error.h"
#include "common/inf-json.h"
#include "daemon/views/inf-views.h"

/* The table that the members keep together. Whoever waits for a change asks again after this, so
 * that nobody who is gone is waited for. */
#define WATCH_S 30

static InfDht *
require_table (gpointer web, GError **error)
{
  InfNode *node = ((InfWeb *)web)->node;

  return inf_view_require_grid (node, error) ? inf_node_get_table (node) : NULL;
}

typedef struct
{
  InfHttpCall *call;
  InfNode *node;
  GCancellable *cancellable; /* for whoever waits */
  guint timer;
} Question;

static Question *
question_new (InfHttpCall *call, gpointer web)
{
  Question *question = g_new0 (Question, 1);

  question->call = call;
  question->node = g_object_ref (((InfWeb *)web)->node);
  return question;
}

static void
question_free (Question *question)
{
  g_clear_handle_id (&question->timer, g_source_remove);
  g_clear_object (&question->cancellable);
  g_object_unref (question->node);
  g_free (question);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Question, question_free)

static char *
make_tag (guint64 version)
{
  return g_strdup_printf ("\"%" G_GUINT64_FORMAT "\"", version);
}

static void
answer_entry (Question *question, const InfDhtEntry *entry)
{
  InfHttpCall *call = question->call;
  GBytes *value = entry->item.value;
  g_autofree char *tag = make_tag (entry->version);

  inf_http_call_set_header (call, "ETag", tag);
  if (!value)
    inf_http_call_answer_error (call, g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND,
                                                   "the table has nothing under “%s”",
                                                   inf_http_call_get_name (call)));
  else if (g_strcmp0 (inf_http_call_get_if_none_match (call), tag) == 0)
    inf_http_call_answer_text (call, 304, INF_WEB_BYTES_TYPE, g_bytes_new (NULL, 0));
  else if (inf_http_call_accepts (call, INF_WEB_BYTES_TYPE))
    inf_http_call_answer_text (call, 200, INF_WEB_BYTES_TYPE, g_bytes_ref (value));
  else
    {
      g_autoptr (GVariant) info
          = g_variant_ref_sink (inf_view_describe_entry (question->node, entry));
      gsize size_bytes;
      const char *data = g_bytes_get_data (value, &size_bytes);
      inf_http_call_answer (call, 200, inf_json_add_value (info, data ? data : "", size_bytes));
    }
}

static void
on_entry (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Question) question = user_data;
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  if (inf_dht_finish (result, &entry, &error))
    answer_entry (question, &entry);
  else if (question->cancellable && g_cancellable_is_cancelled (question->cancellable))
    {
      g_error_free (error);
      inf_http_call_answer_text (question->call, 304, INF_WEB_BYTES_TYPE, g_bytes_new (NULL, 0));
    }
  else
    inf_http_call_answer_error (question->call, error);
}

static gboolean
on_time_out (gpointer user_data)
{
  Question *question = user_data;

  question->timer = 0;
  g_cancellable_cancel (question->cancellable);
  return G_SOURCE_REMOVE;
}

/* GET /api/table/{+key}; with ?after=VERSION once it has another version */
void
inf_web_answer_entry (InfHttpCall *call, gpointer web)
{
  const char *key = inf_http_call_get_name (call);
  GError *error = NULL;
  guint64 version = 0;
  InfDht *table = inf_http_call_get_number64 (call, "after", &version, &error)
                      ? require_table (web, &error)
                      : NULL;

  if (!table)
    {
      inf_http_call_answer_error (call, error);
      return;
    }
  Question *question = question_new (call, web);
  if (!inf_http_call_get_query (call, "after"))
    {
      inf_dht_get_async (table, key, FALSE, NULL, on_entry, question);
      return;
    }
  question->cancellable = g_cancellable_new ();
  question->timer = g_timeout_add_seconds (WATCH_S, on_time_out, question);
  inf_dht_watch_async (table, key, version, question->cancellable, on_entry, question);
}

/* A condition in a header has a status of its own (RFC 9110, 13.1.1). Takes @error. */
static void
refuse_change (InfHttpCall *call, GError *error)
{
  if (!g_error_matches (error, INF_ERROR, INF_ERROR_EXISTS)
      || inf_http_call_get_query (call, "if-version"))
    {
      inf_http_call_answer_error (call, error);
      return;
    }
  char *json = inf_http_problem_to_json (412, "Exists", error->message);
  inf_http_call_answer_text (call, 412, INF_HTTP_PROBLEM_TYPE,
                             g_bytes_new_take (json, strlen (json)));
  g_error_free (error);
}

static void
on_put (GObject *source, GAsyncResult *result, gpointer call)
{
  g_auto (InfDhtEntry) entry = { 0 };
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  GError *error = NULL;

  if (!inf_dht_finish (result, &entry, &error))
    {
      refuse_change (call, error);
      return;
    }
  g_autofree char *tag = make_tag (entry.version);
  inf_http_call_set_header (call, "ETag", tag);
  g_variant_dict_insert (&dict, "version", "t", entry.version);
  inf_http_call_answer (call, 200, g_variant_dict_end (&dict));
}

static void
on_deleted (GObject *source, GAsyncResult *result, gpointer call)
{
  g_auto (InfDhtEntry) entry = { 0 };
  GError *error = NULL;

  if (inf_dht_finish (result, &entry, &error))
    inf_http_call_answer_text (call, 204, INF_WEB_BYTES_TYPE, g_bytes_new (NULL, 0));
  else
    refuse_change (call, error);
}

/* A condition that is not understood must not be passed over. */
static gboolean
read_condition (InfHttpCall *call, guint64 *version, const guint64 **ret_version, GError **error)
{
  const char *match = inf_http_call_get_if_match (call),
             *none_match = inf_http_call_get_if_none_match (call);
  guint n_conditions = !!match + !!none_match + !!inf_http_call_get_query (call, "if-version");

  *ret_version = n_conditions > 0 ? version : NULL;
  *version = match && *match ? g_ascii_strtoull (match + 1, NULL, 10) : 0;
  g_autofree char *tag = make_tag (*version);
  if (n_conditions <= 1 && (!match || g_str_equal (match, tag))
      && (!none_match || g_str_equal (none_match, "*")))
    return inf_http_call_get_number64 (call, "if-version", version, error);
  g_set_error_literal (
      error, INF_ERROR, INF_ERROR_INVALID,
      "a change has one condition: If-Match with one ETag, If-None-Match with *, or ?if-version=");
  return FALSE;
}

static gboolean
may_write (const InfWeb *web, const char *key, gboolean deletes, GError **error)
{
  if (!web->key_prefix || g_str_has_prefix (key, web->key_prefix))
    return inf_view_may_write_key (web->node, key, deletes, error);
  g_set_error (error, INF_ERROR, INF_ERROR_DENIED, "a job's own keys begin with %s",
               web->key_prefix);
  return FALSE;
}

/* What a change may ask for, a condition and ?ttl-s=…; ret_version is NULL where the first is not
 * there. Returns: (nullable): the table, when it may be changed there */
static InfDht *
read_change (InfHttpCall *call, gpointer web, gboolean deletes, guint64 *version,
             const guint64 **ret_version, guint *ttl_s, GError **error)
{
  InfDht *table = require_table (web, error);

  return table && may_write (web, inf_http_call_get_name (call), deletes, error)
                 && read_condition (call, version, ret_version, error)
                 && inf_http_call_get_number (call, "ttl-s", ttl_s, error)
             ? table
             : NULL;
}

/* PUT /api/table/{+key}: the body is the value */
void
inf_web_answer_putting (InfHttpCall *call, gpointer web)
{
  const guint64 *if_version;
  GError *error = NULL;
  guint64 version = 0;
  guint ttl_s = 0;
  InfDht *table = read_change (call, web, FALSE, &version, &if_version, &ttl_s, &error);

  if (table)
    inf_dht_put_async (table, inf_http_call_get_name (call), inf_http_call_get_body (call), ttl_s,
                       if_version, NULL, on_put, call);
  else
    inf_http_call_answer_error (call, error);
}

/* DELETE /api/table/{+key} */
void
inf_web_answer_deleting (InfHttpCall *call, gpointer web)
{
  const guint64 *if_version;
  GError *error = NULL;
  guint64 version = 0;
  guint ttl_s = 0;
  InfDht *table = read_change (call, web, TRUE, &version, &if_version, &ttl_s, &error);

  if (table)
    inf_dht_delete_async (table, inf_http_call_get_name (call), if_version, NULL, on_deleted, call);
  else
    inf_http_call_answer_error (call, error);
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer call)
{
  GError *error = NULL;
  g_autoptr (InfDhtPage) page = inf_dht_list_finish (result, &error);

  if (page)
    inf_http_call_answer (call, 200,
                          g_variant_new_parsed ("{'keys': <%@aa{sv}>, 'next': <%s>}",
                                                inf_view_list_keys (page),
                                                page->next ? page->next : ""));
  else
    inf_http_call_answer_error (call, error);
}

/* GET /api/table/keys?prefix=…&after=…; no key is called so, for all have a slash */
void
inf_web_answer_keys (InfHttpCall *call, gpointer web)
{
  const char *prefix = inf_http_call_get_query (call, "prefix"),
             *after = inf_http_call_get_query (call, "after");
  GError *error = NULL;
  InfDht *table = require_table (web, &error);

  if (table)
    inf_dht_list_async (table, prefix ? prefix : "", after ? after : "", on_listed, call);
  else
    inf_http_call_answer_error (call, error);
}

/* GET /api/table */
void
inf_web_answer_table (InfHttpCall *call, gpointer web)
{
  GError *error = NULL;
  InfDht *table = require_table (web, &error);

  if (table)
    inf_http_call_answer (call, 200, inf_view_describe_table (table));
  else
    inf_http_call_answer_error (call, error);
}
