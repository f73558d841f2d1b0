#include "cli/inf-handover.h"

#include "cli/inf-progress.h"
#include "common/inf-error.h"

/* Jobs have 30 s to exit, submitters 10 s to download, and the handover has a minute. */
#define TIMEOUT_S 150

typedef struct
{
  InfProgress *progress;
  guint timer;
  guint elapsed_s;
} Wait;

static gboolean
on_second (gpointer user_data)
{
  Wait *wait = user_data;
  g_autofree char *detail = g_strdup_printf ("%u s", ++wait->elapsed_s);

  inf_progress_update (wait->progress, "Stopping jobs and handing over DHT keys",
                       INF_PROGRESS_UNKNOWN, detail);
  return G_SOURCE_CONTINUE;
}

static void
wait_init (Wait *wait)
{
  *wait = (Wait){ inf_progress_new (), g_timeout_add (1000, on_second, wait) };
}

static void
wait_clear (Wait *wait)
{
  g_source_remove (wait->timer);
  inf_progress_free (wait->progress);
}

/**
 * inf_handover_call:
 * @proxy: a #GDBusProxy
 * @method: a method that disconnects the node and has no results
 * @arguments: (transfer floating): a tuple
 */
gboolean
inf_handover_call (gpointer proxy, const char *method, GVariant *arguments, GError **error)
{
  g_autoptr (GAsyncResult) result = NULL;
  Wait wait;

  wait_init (&wait);
  g_dbus_proxy_call (proxy, method, arguments, G_DBUS_CALL_FLAGS_NONE, TIMEOUT_S * 1000, NULL,
                     inf_client_store_result, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  wait_clear (&wait);
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (proxy, result, error);
  return reply != NULL;
}

/* Waits for infinityd to exit after Node1.Quit. */
gboolean
inf_handover_wait_for_exit (InfClient *client, GError **error)
{
  Wait wait;

  wait_init (&wait);
  gboolean has_exited = inf_client_wait_closed (client, TIMEOUT_S * 1000);
  wait_clear (&wait);
  if (!has_exited)
    return inf_error_set (
        error, INF_ERROR_TIMED_OUT,
        "infinityd did not exit within %d s; see daemon.log in the state directory", TIMEOUT_S);
  return TRUE;
}
