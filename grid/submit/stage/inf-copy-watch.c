#include "grid/submit/stage/inf-copy-watch.h"

#define INTERVAL_S 1

static gboolean
on_timer (gpointer user_data)
{
  InfCopyWatch *watch = user_data;
  g_autoptr (InfLeaseClients) hosts = g_object_ref (watch->hosts);
  guint64 done_bytes, total_bytes;

  inf_copy_get_progress (watch->copy, &done_bytes, &total_bytes);
  if (done_bytes == watch->reported_bytes)
    return G_SOURCE_CONTINUE;
  watch->reported_bytes = done_bytes;
  g_autofree char *done = g_format_size_full (done_bytes, G_FORMAT_SIZE_IEC_UNITS);
  g_autofree char *text = g_strdup_printf ("%s: %s", watch->label, done);
  inf_lease_clients_report_progress (hosts, text);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_copy_watch_new:
 * @hosts: must outlive the watch
 * @label: a static text such as "reading files"
 */
InfCopyWatch *
inf_copy_watch_new (InfLeaseClients *hosts, const char *label)
{
  InfCopyWatch *watch = g_new (InfCopyWatch, 1);

  *watch = (InfCopyWatch){ .copy = inf_copy_new (), .hosts = hosts, .label = label };
  watch->timer = g_timeout_add_seconds (INTERVAL_S, on_timer, watch);
  return watch;
}

/* Also cancels the copy. */
void
inf_copy_watch_free (InfCopyWatch *watch)
{
  g_source_remove (watch->timer);
  inf_copy_cancel (watch->copy);
  inf_copy_unref (watch->copy);
  g_free (watch);
}
