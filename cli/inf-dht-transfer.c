#include "cli/inf-dht-transfer.h"

#include "cli/inf-progress.h"
#include "cli/inf-terminal.h"
#include "common/inf-error.h"
#include "common/inf-json.h"
#include "common/record/inf-record-json.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-dht-view.h"

#include <errno.h>
#include <sys/stat.h>

/* The calls in flight. infinityd combines them into batches that share a disk sync. */
#define MAX_CALLS 256
/* JSON needs up to six characters for a byte. */
#define MAX_LINE_BYTES (6 * (INF_DHT_VIEW_MAX_KEY_BYTES + INF_DHT_VIEW_MAX_VALUE_BYTES) + 1024)
#define PROGRESS_DELAY_US G_TIME_SPAN_SECOND
#define PROGRESS_INTERVAL_US (100 * G_TIME_SPAN_MILLISECOND)

typedef struct
{
  char *key;
  guint line_number;
  GAsyncResult *result; /* NULL until the reply has arrived */
} Call;

/* A pipeline of calls, whose replies are handled in order. */
typedef struct
{
  InfDBusDht1 *dht;
  GQueue calls;
  GHashTable *keys; /* of the calls */
  InfProgress *progress;
  gint64 next_progress_us;
  guint n_done;
  guint n_failed;
  guint n_expired;
  gboolean is_stale;
} Transfer;

static void
call_free (Call *call)
{
  g_object_unref (call->result);
  g_free (call->key);
  g_free (call);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Call, call_free)

/* Returns: (transfer none): the user data for inf_client_store_result() */
static GAsyncResult **
add_call (Transfer *self, const char *key, guint line_number)
{
  Call *call = g_memdup2 (&(Call){ g_strdup (key), line_number }, sizeof *call);

  g_queue_push_tail (&self->calls, call);
  g_hash_table_add (self->keys, call->key);
  return &call->result;
}

/* Returns: (transfer full): the oldest call, once it has its reply */
static Call *
wait_for_call (Transfer *self)
{
  Call *call = g_queue_pop_head (&self->calls);

  g_hash_table_remove (self->keys, call->key);
  while (!call->result)
    g_main_context_iteration (NULL, TRUE);
  return call;
}

static Transfer
transfer_init (InfDBusDht1 *dht)
{
  return (Transfer){
    .dht = dht,
    .keys = g_hash_table_new (g_str_hash, g_str_equal),
    .progress = inf_progress_new (),
    .next_progress_us = g_get_monotonic_time () + PROGRESS_DELAY_US,
  };
}

static void
transfer_clear (Transfer *self)
{
  while (self->calls.length > 0)
    call_free (wait_for_call (self));
  g_hash_table_unref (self->keys);
  inf_progress_free (self->progress);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Transfer, transfer_clear)

static const char *
get_noun (guint n_keys)
{
  return n_keys == 1 ? "key" : "keys";
}

static void
show_progress (Transfer *self, const char *label, double fraction)
{
  gint64 now_us = g_get_monotonic_time ();

  if (now_us < self->next_progress_us)
    return;
  g_autofree char *detail = g_strdup_printf ("%u %s", self->n_done, get_noun (self->n_done));
  self->next_progress_us = now_us + PROGRESS_INTERVAL_US;
  inf_progress_update (self->progress, label, fraction, detail);
}

/**
 * inf_dht_transfer_list_keys:
 * @ret_is_incomplete: (out): whether keys may be missing, because replicas are offline
 *
 * Returns: (transfer full) (nullable) (element-type InfDhtKeyView): the keys from all pages
 */
GPtrArray *
inf_dht_transfer_list_keys (InfDBusDht1 *dht, const char *prefix, gboolean *ret_is_incomplete,
                            GError **error)
{
  g_auto (Transfer) self = transfer_init (dht);
  g_autoptr (GPtrArray) keys = inf_record_list_new ();
  g_autoptr (InfDhtPageView) page = NULL;
  gboolean is_incomplete = FALSE;

  do
    {
      g_autoptr (GVariant) reply = NULL;

      if (!inf_dbus_dht1_call_list_sync (dht, prefix, page ? page->next : "", &reply, NULL, error))
        return NULL;
      inf_record_unref (page);
      page = inf_record_from_variant (&inf_dht_page_view_type, reply, error);
      if (!page)
        return NULL;
      for (guint i = 0; i < page->keys->len; i++)
        g_ptr_array_add (keys, inf_record_ref (page->keys->pdata[i]));
      is_incomplete |= page->is_incomplete;
      self.n_done = keys->len;
      show_progress (&self, "Listing", INF_PROGRESS_UNKNOWN);
    }
  while (*page->next);
  *ret_is_incomplete = is_incomplete;
  return g_steal_pointer (&keys);
}

/* Prints the line for the oldest call. Returns: whether the export can continue */
static gboolean
finish_get (Transfer *self, GError **error)
{
  const InfRecordType *type = &inf_dht_exported_key_type;
  g_autoptr (Call) call = wait_for_call (self);
  g_autoptr (GVariant) value = NULL, info = NULL;
  g_autoptr (GError) reason = NULL;

  if (!inf_dbus_dht1_call_get_finish (self->dht, &value, &info, call->result, &reason))
    {
      if (!inf_error_is_unreachable (reason)
          && !g_error_matches (reason, INF_ERROR, INF_ERROR_CORRUPT))
        {
          g_propagate_error (error, g_steal_pointer (&reason));
          return FALSE;
        }
      g_dbus_error_strip_remote_error (reason);
      inf_progress_hide (self->progress);
      inf_terminal_message ("infinity: %s", reason->message);
      self->n_failed++;
      return TRUE;
    }
  g_autoptr (InfDhtEntryView) entry
      = inf_record_from_variant (&inf_dht_entry_view_type, info, error);
  if (!entry)
    return FALSE;
  self->is_stale |= entry->is_stale;
  if (entry->version == 0)
    return TRUE; /* deleted since it was listed */

  g_autoptr (InfDhtExportedKey) exported = inf_record_new (type);
  inf_set_string ((char **)&exported->key, g_strdup (call->key));
  inf_dht_json_value_set (&exported->value, value);
  exported->expires_unix = entry->expires_unix;
  g_autoptr (GVariant) record = g_variant_ref_sink (inf_record_to_variant (type, exported));
  g_autofree char *line = inf_record_json_write_line (type, record);
  if (inf_terminal_is_stdout ())
    inf_progress_hide (self->progress);
  self->n_done++;
  if (fputs (line, stdout) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write the export");
  return TRUE;
}

/* Prints the keys with @prefix to standard output. It fails if any may be missing. */
gboolean
inf_dht_transfer_export (InfDBusDht1 *dht, const char *prefix, GError **error)
{
  gboolean is_incomplete;
  g_autoptr (GPtrArray) keys = inf_dht_transfer_list_keys (dht, prefix, &is_incomplete, error);
  g_auto (Transfer) self = transfer_init (dht);

  if (!keys)
    return FALSE;
  for (guint i = 0; i < keys->len; i++)
    {
      const char *key = ((InfDhtKeyView *)keys->pdata[i])->key;

      if (inf_dht_key_is_reserved (key) && !inf_dht_key_is_reserved (prefix))
        continue;
      if (self.calls.length == MAX_CALLS && !finish_get (&self, error))
        return FALSE;
      inf_dbus_dht1_call_get (dht, key, NULL, inf_client_store_result, add_call (&self, key, 0));
      show_progress (&self, "Exporting", (double)i / keys->len);
    }
  while (self.calls.length > 0)
    if (!finish_get (&self, error))
      return FALSE;
  if (fflush (stdout) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write the export");
  inf_progress_hide (self.progress);
  inf_terminal_message ("Exported %u %s.", self.n_done, get_noun (self.n_done));
  if (!is_incomplete && !self.is_stale && self.n_failed == 0)
    return TRUE;
  return inf_error_set (error, INF_ERROR_UNREACHABLE,
                        "the export may be incomplete, because replicas are offline; retry when "
                        "more nodes are online");
}

static void
report_line (Transfer *self, guint line_number, const GError *error)
{
  inf_progress_hide (self->progress);
  inf_terminal_message ("infinity: line %u: %s", line_number, error->message);
  self->n_failed++;
}

/* Handles the reply to the oldest call. Returns: whether the import can continue */
static gboolean
finish_put (Transfer *self, GError **error)
{
  g_autoptr (Call) call = wait_for_call (self);
  g_autoptr (GError) reason = NULL;
  guint64 version;

  if (inf_dbus_dht1_call_put_finish (self->dht, &version, call->result, &reason))
    {
      self->n_done++;
      return TRUE;
    }
  g_dbus_error_strip_remote_error (reason);
  if (g_error_matches (reason, INF_ERROR, INF_ERROR_EXPIRED))
    self->n_expired++;
  else if (g_error_matches (reason, INF_ERROR, INF_ERROR_DENIED)
           || g_error_matches (reason, INF_ERROR, INF_ERROR_INVALID))
    report_line (self, call->line_number, reason);
  else
    {
      g_propagate_prefixed_error (error, g_steal_pointer (&reason),
                                  "the import stopped at line %u: ", call->line_number);
      return FALSE;
    }
  return TRUE;
}

/* Reads a line without its newline. A line that is too long is cut to MAX_LINE_BYTES + 1.
 *
 * Returns: %FALSE at the end of @input or after an error */
static gboolean
read_line (FILE *input, GString *line)
{
  int c;

  g_string_truncate (line, 0);
  while ((c = getc_unlocked (input)) != EOF && c != '\n')
    if (line->len <= MAX_LINE_BYTES)
      g_string_append_c (line, c);
  return c != EOF || (line->len > 0 && !ferror (input));
}

/* json-glib silently cuts a string at this escape. */
static gboolean
has_nul_escape (const char *json)
{
  for (const char *c = strchr (json, '\\'); c && c[1]; c = strchr (c + 2, '\\'))
    if (g_str_has_prefix (c, "\\u0000"))
      return TRUE;
  return FALSE;
}

static InfDhtExportedKey *
parse_line (const GString *line, GError **error)
{
  g_autoptr (JsonObject) object
      = line->len <= MAX_LINE_BYTES ? inf_json_parse_object (line->str, line->len) : NULL;

  if (line->len > MAX_LINE_BYTES)
    inf_error_set (error, INF_ERROR_TOO_LARGE, "the line is too long");
  else if (!object)
    inf_error_set (error, INF_ERROR_INVALID, "expected a JSON object");
  else if (has_nul_escape (line->str))
    inf_error_set (error, INF_ERROR_INVALID, "\\u0000 is not supported; use 'value-base64'");
  else
    return inf_record_json_read (&inf_dht_exported_key_type, object, error);
  return NULL;
}

/* Returns: whether the import can continue */
static gboolean
import_line (Transfer *self, const GString *line, guint line_number, GError **error)
{
  g_autoptr (GError) reason = NULL;
  g_autoptr (InfDhtExportedKey) exported = parse_line (line, &reason);

  if (!exported)
    {
      report_line (self, line_number, reason);
      return TRUE;
    }
  /* If a key occurs twice, the later line must win. */
  while (self->calls.length == MAX_CALLS || g_hash_table_contains (self->keys, exported->key))
    if (!finish_put (self, error))
      return FALSE;
  const InfDhtWriteOptions options = { .expires_unix = exported->expires_unix };
  inf_dbus_dht1_call_put (self->dht, exported->key, inf_dht_json_value_get (&exported->value),
                          inf_record_to_variant (&inf_dht_put_options_type, &options), NULL,
                          inf_client_store_result, add_call (self, exported->key, line_number));
  return TRUE;
}

/* Stores the keys from an export. It fails if any line was neither stored nor expired. */
gboolean
inf_dht_transfer_import (InfDBusDht1 *dht, FILE *input, GError **error)
{
  g_auto (Transfer) self = transfer_init (dht);
  g_autoptr (GString) line = g_string_new (NULL);
  struct stat info;
  double size_bytes
      = fstat (fileno (input), &info) == 0 && S_ISREG (info.st_mode) ? info.st_size : 0;
  double read_bytes = 0;

  for (guint line_number = 1; read_line (input, line); line_number++)
    {
      if (strspn (line->str, " \t\r") < line->len && !import_line (&self, line, line_number, error))
        return FALSE;
      read_bytes += line->len + 1;
      show_progress (&self, "Importing",
                     size_bytes > 0 ? MIN (read_bytes / size_bytes, 1) : INF_PROGRESS_UNKNOWN);
    }
  if (ferror (input))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read the keys");
  while (self.calls.length > 0)
    if (!finish_put (&self, error))
      return FALSE;
  inf_progress_hide (self.progress);
  inf_terminal_message ("Imported %u %s.", self.n_done, get_noun (self.n_done));
  if (self.n_expired > 0)
    inf_terminal_message ("Skipped %u expired %s.", self.n_expired, get_noun (self.n_expired));
  if (self.n_failed != 0)
    return inf_error_set (error, INF_ERROR_FAILED, "%u line%s not imported", self.n_failed,
                          self.n_failed == 1 ? " was" : "s were");
  return TRUE;
}
