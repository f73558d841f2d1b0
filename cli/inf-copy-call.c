#include "cli/inf-copy-call.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-progress.h"
#include "cli/inf-signal-trap.h"
#include "common/inf-error.h"
#include "common/inf-quantity.h"

/* Calls a method of infinityd that copies files and shows its progress. The first signal cancels
 * the copy and waits for the cleanup; a second signal stops waiting. */

typedef struct
{
  InfDBusCopies1 *copies;
  GMainLoop *loop;
  InfProgress *progress;
  GVariant *reply;
  GError *error;
  gboolean was_interrupted;
  const char *verb;
} Call;

/**
 * inf_copy_call_show_progress:
 * @verb: the current activity, such as "copying"
 * @total_bytes: 0 while the total is unknown
 */
void
inf_copy_call_show_progress (InfProgress *progress, const char *verb, guint64 done_bytes,
                             guint64 total_bytes)
{
  g_autofree char *done = inf_quantity_format_size (done_bytes);
  g_autofree char *total = inf_quantity_format_size (total_bytes);
  g_autofree char *text = g_strdup_printf ("%s of %s", done, total);

  if (total_bytes > 0)
    inf_progress_update (progress, verb, (double)done_bytes / (double)total_bytes, text);
  else
    inf_progress_update (progress, verb, INF_PROGRESS_UNKNOWN, "");
}

static void
on_progress (InfDBusCopies1 *copies, const char *id, guint64 done_bytes, guint64 total_bytes,
             gpointer user_data)
{
  Call *call = user_data;

  inf_copy_call_show_progress (call->progress, call->verb, done_bytes, total_bytes);
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Call *call = user_data;

  call->reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (source), result, &call->error);
  g_main_loop_quit (call->loop);
}

static void
on_signal (int number, gpointer user_data)
{
  Call *call = user_data;

  if (call->was_interrupted)
    g_main_loop_quit (call->loop);
  else
    inf_dbus_copies1_call_cancel (call->copies, INF_COPY_ID, NULL, NULL, NULL);
  call->was_interrupted = TRUE;
}

static void
wait_for_reply (Call *call)
{
  g_autoptr (InfSignalTrap) trap = inf_signal_trap_new (FALSE, on_signal, call);
  gulong handler = 0;

  if (call->progress)
    handler = g_signal_connect (call->copies, "progress", G_CALLBACK (on_progress), call);
  g_main_loop_run (call->loop);
  if (handler)
    g_signal_handler_disconnect (call->copies, handler);
}

/**
 * inf_copy_call:
 * @proxy: a Files1, Jobs1 or Results1 proxy
 * @method: a method that copies files
 * @arguments: the method's arguments, ending with #INF_COPY_ID; consumed if floating
 * @error: %INF_ERROR_CANCELLED after a signal, or the error of the call
 *
 * Returns: (transfer full) (nullable): the reply
 */
GVariant *
inf_copy_call (gpointer proxy, const char *method, GVariant *arguments, gboolean shows_progress,
               GError **error)
{
  g_autoptr (GVariant) owned = g_variant_ref_sink (arguments);
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();
  Call call = { .copies = inf_client_get_copies (inf_daemon_connection_open (error), error) };

  if (!call.copies)
    return NULL;
  call.verb = INF_DBUS_IS_JOBS1 (proxy) ? "Preparing files" : "copying";
  call.loop = g_main_loop_new (NULL, FALSE);
  if (shows_progress)
    call.progress = INF_DBUS_IS_JOBS1 (proxy) ? inf_progress_new_delayed () : inf_progress_new ();
  g_dbus_proxy_call (proxy, method, owned, G_DBUS_CALL_FLAGS_NONE, G_MAXINT, cancellable, on_reply,
                     &call);
  wait_for_reply (&call);
  /* After a second Ctrl+C or SIGTERM, the D-Bus call is still pending. Cancel it and wait,
   * because its callback uses @call, which is on the stack. */
  g_cancellable_cancel (cancellable);
  while (!call.reply && !call.error)
    g_main_context_iteration (NULL, TRUE);
  g_main_loop_unref (call.loop);
  g_clear_pointer (&call.progress, inf_progress_free);
  if (g_error_matches (call.error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_CANCELLED,
                         "interrupted; infinityd is still cancelling the operation");
  else if (g_error_matches (call.error, G_IO_ERROR, G_IO_ERROR_CLOSED))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                         "infinityd exited before the operation finished; run the command again");
  else if (call.error)
    g_propagate_error (error, g_steal_pointer (&call.error));
  g_clear_error (&call.error);
  return call.reply;
}
