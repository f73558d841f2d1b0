#include "cli/inf-transfer-watch.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-progress.h"
#include "cli/inf-signal-trap.h"
#include "common/inf-error.h"
#include "common/inf-quantity.h"

/* Waits for one transfer to end. A signal cancels the transfer, and the wait continues until
 * infinityd confirms. */

typedef struct
{
  InfDBusFiles1 *files;
  const char *id;
  GMainLoop *loop;
  InfProgress *progress;
  InfTransferView *last;
  GError *error; /* from an update that cannot be decoded */
  gboolean is_lost;
  int signal;
} Watch;

static void
show_progress (InfProgress *progress, const InfTransferView *transfer)
{
  g_autoptr (GString) text = g_string_new (NULL);
  guint64 size_bytes = transfer->size_bytes, received_bytes = transfer->received_bytes;

  if (*transfer->from)
    {
      g_autofree char *size = inf_quantity_format_size (size_bytes);

      g_string_printf (text, "%s from %s", size, transfer->from);
      if (transfer->n_sources > 1)
        g_string_append_printf (text, " and %u more", transfer->n_sources - 1);
      if (transfer->rate > 0 && received_bytes < size_bytes)
        {
          guint64 left_s = MIN ((size_bytes - received_bytes) / transfer->rate + 1, G_MAXINT32);
          g_autofree char *pace = inf_quantity_format_size (transfer->rate);
          g_autofree char *left = inf_quantity_format_duration ((gint64)left_s * G_USEC_PER_SEC);
          g_string_append_printf (text, ", %s/s, %s left", pace, left);
        }
    }
  inf_progress_update (progress, inf_transfer_state_names[transfer->state],
                       size_bytes > 0 ? (double)received_bytes / (double)size_bytes
                                      : INF_PROGRESS_UNKNOWN,
                       text->str);
}

static void
take_transfer (Watch *watch, GVariant *value)
{
  g_autoptr (InfTransferView) transfer = inf_record_from_variant (
      &inf_transfer_view_type, value, watch->error ? NULL : &watch->error);

  if (!transfer)
    g_main_loop_quit (watch->loop);
  if (!transfer || !g_str_equal (transfer->id, watch->id))
    return;
  inf_record_unref (watch->last);
  watch->last = inf_record_ref (transfer);
  if (watch->progress)
    show_progress (watch->progress, transfer);
  if (transfer->ended_unix > 0)
    g_main_loop_quit (watch->loop);
}

static void
on_closed (GDBusConnection *connection, gboolean remote_vanished, GError *error, gpointer user_data)
{
  Watch *watch = user_data;

  watch->is_lost = TRUE;
  g_main_loop_quit (watch->loop);
}

static void
on_signal (int number, gpointer user_data)
{
  Watch *watch = user_data;

  /* A second Ctrl+C or SIGTERM exits without waiting for infinityd to confirm the cancellation. */
  if (watch->signal)
    g_main_loop_quit (watch->loop);
  else
    inf_dbus_files1_call_cancel_transfer (watch->files, watch->id, NULL, NULL, NULL);
  watch->signal = number;
}

/* Fetches the transfer's current state, because it may have ended before "transfer-changed" was
 * connected. */
static gboolean
find_transfer (Watch *watch, GError **error)
{
  g_autoptr (GVariant) list = NULL;

  if (!inf_dbus_files1_call_list_transfers_sync (watch->files, &list, NULL, error))
    return FALSE;
  for (gsize i = 0; i < g_variant_n_children (list); i++)
    {
      g_autoptr (GVariant) transfer = g_variant_get_child_value (list, i);
      take_transfer (watch, transfer);
    }
  return TRUE;
}

static void
wait_for_end (Watch *watch, GDBusConnection *connection)
{
  gulong closed = g_signal_connect (connection, "closed", G_CALLBACK (on_closed), watch);

  if (g_dbus_connection_is_closed (connection))
    watch->is_lost = TRUE;
  else
    g_main_loop_run (watch->loop);
  g_signal_handler_disconnect (connection, closed);
}

/**
 * inf_transfer_watch:
 * @transfer: a transfer id
 * @ret_signal: (out): the Unix signal received during the wait, or 0
 * @error: %INF_ERROR_UNREACHABLE if infinityd exited, or the error of a call
 *
 * Waits for a file transfer to end. The first Ctrl+C cancels the transfer, and a second one stops
 * waiting.
 *
 * Returns: (transfer full) (nullable): the last known state of the transfer
 */
InfTransferView *
inf_transfer_watch (InfDBusFiles1 *files, const char *transfer, gboolean shows_progress,
                    int *ret_signal, GError **error)
{
  Watch watch = { .files = files, .id = transfer };
  g_autoptr (InfSignalTrap) trap = inf_signal_trap_new (FALSE, on_signal, &watch);
  gulong handler;
  gboolean is_seen;

  watch.loop = g_main_loop_new (NULL, FALSE);
  watch.progress = shows_progress ? inf_progress_new () : NULL;
  handler = g_signal_connect_swapped (watch.files, "transfer-changed", G_CALLBACK (take_transfer),
                                      &watch);
  is_seen = find_transfer (&watch, error);
  if (is_seen && !watch.error && !(watch.last && watch.last->ended_unix > 0))
    wait_for_end (&watch, inf_client_get_connection (inf_daemon_connection_open (NULL)));
  g_signal_handler_disconnect (watch.files, handler);
  g_main_loop_unref (watch.loop);
  g_clear_pointer (&watch.progress, inf_progress_free);
  *ret_signal = watch.signal;
  if (watch.error)
    {
      g_propagate_error (error, watch.error);
      g_clear_pointer (&watch.last, inf_record_unref);
    }
  else if (is_seen && (watch.is_lost || !watch.last))
    {
      g_set_error_literal (
          error, INF_ERROR, INF_ERROR_UNREACHABLE,
          "infinityd exited during the transfer; start the transfer again to resume it");
      g_clear_pointer (&watch.last, inf_record_unref);
    }
  return watch.last;
}
