#include "widgets/peers/inf-grid-activity.h"

#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-file-view.h"
#include "libinfinity/views/inf-job-view.h"
#include "libinfinity/views/inf-lease-view.h"

#define POLL_INTERVAL_MS 1000

struct _InfGridActivity
{
  GObject parent_instance;

  InfDBusFiles1 *files;
  GCancellable *cancellable;
  GHashTable *links; /* a job, lease or transfer → its links, as `a(uss)` */
  guint poll_id;     /* set only while this node is uploading */
};

G_DEFINE_FINAL_TYPE (InfGridActivity, inf_grid_activity, G_TYPE_OBJECT)

static guint changed_signal;

/* Replaces the links of one job, lease or transfer, and clears @builder. */
static void
set_links (InfGridActivity *self, const char *type, const char *id, GVariantBuilder *builder)
{
  g_autoptr (GVariant) links = g_variant_ref_sink (g_variant_builder_end (builder));
  g_autofree char *key = g_strconcat (type, " ", id, NULL);
  GVariant *old = g_hash_table_lookup (self->links, key);

  if (old ? g_variant_equal (old, links) : g_variant_n_children (links) == 0)
    return;
  if (g_variant_n_children (links) == 0)
    g_hash_table_remove (self->links, key);
  else
    g_hash_table_insert (self->links, g_steal_pointer (&key), g_steal_pointer (&links));
  g_signal_emit (self, changed_signal, 0);
}

static void
update_job (InfGridActivity *self, GVariant *value)
{
  g_autoptr (InfJobView) job = inf_reply_decode (&inf_job_view_type, value);
  GVariantBuilder links = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(uss)"));

  if (!job)
    return;
  gboolean is_on_hosts = job->state >= INF_JOB_STAGING && job->state <= INF_JOB_COLLECTING;
  for (guint i = 0; is_on_hosts && i < job->usage->len; i++)
    {
      const InfUsageView *host = job->usage->pdata[i];

      g_variant_builder_add (&links, "(uss)", INF_ACTIVITY_JOB, "", host->id);
      if (job->state == INF_JOB_COLLECTING)
        g_variant_builder_add (&links, "(uss)", INF_ACTIVITY_TRANSFER, host->id, "");
    }
  set_links (self, "job", job->id, &links);
}

static void
update_lease (InfGridActivity *self, GVariant *value)
{
  g_autoptr (InfLeaseView) lease = inf_reply_decode (&inf_lease_view_type, value);
  GVariantBuilder links = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(uss)"));

  if (!lease)
    return;
  if (*lease->submitter && lease->state < INF_HOST_LEASE_STOPPED)
    {
      g_variant_builder_add (&links, "(uss)", INF_ACTIVITY_JOB, lease->submitter, "");
      for (guint i = 0; lease->hosts[i]; i++)
        g_variant_builder_add (&links, "(uss)", INF_ACTIVITY_JOB, lease->submitter,
                               lease->hosts[i]);
      if (lease->state == INF_HOST_LEASE_STAGING)
        g_variant_builder_add (&links, "(uss)", INF_ACTIVITY_TRANSFER, lease->submitter, "");
    }
  set_links (self, "lease", lease->id, &links);
}

static void
update_transfer (InfGridActivity *self, GVariant *value)
{
  g_autoptr (InfTransferView) transfer = inf_reply_decode (&inf_transfer_view_type, value);
  GVariantBuilder links = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(uss)"));

  if (!transfer)
    return;
  if (*transfer->from_id && transfer->state == INF_TRANSFER_FETCHING)
    g_variant_builder_add (&links, "(uss)", INF_ACTIVITY_TRANSFER, transfer->from_id, "");
  set_links (self, "transfer", transfer->id, &links);
}

static void
on_job_changed (InfGridActivity *self, const char *id, GVariant *job)
{
  update_job (self, job);
}

/* Returns (transfer full) the array in a reply, or %NULL. Errors only leave out highlights: a node
 * that is not connected has no activity. */
static GVariant *
finish_list (GObject *proxy, GAsyncResult *result)
{
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (proxy), result, NULL);

  return reply ? g_variant_get_child_value (reply, 0) : NULL;
}

static void
on_listed (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GVariant) items = finish_list (proxy, result);

  for (gsize i = 0; items && i < g_variant_n_children (items); i++)
    {
      g_autoptr (GVariant) item = g_variant_get_child_value (items, i);

      if (INF_DBUS_IS_JOBS1 (proxy))
        update_job (user_data, item);
      else if (INF_DBUS_IS_HOST1 (proxy))
        update_lease (user_data, item);
      else
        update_transfer (user_data, item);
    }
}

static void poll_uploads (gpointer user_data);

/* The end of an upload has no signal. */
static void
schedule_poll (InfGridActivity *self)
{
  if (!self->poll_id)
    self->poll_id = g_timeout_add_once (POLL_INTERVAL_MS, poll_uploads, self);
}

static void
on_recipients_listed (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  GVariantBuilder links = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(uss)"));
  g_autoptr (GVariant) peers = finish_list (proxy, result);
  GVariantIter iter;
  const char *id;

  if (!peers)
    return;
  if (g_variant_iter_init (&iter, peers) > 0)
    schedule_poll (user_data);
  while (g_variant_iter_next (&iter, "&s", &id))
    g_variant_builder_add (&links, "(uss)", INF_ACTIVITY_TRANSFER, "", id);
  set_links (user_data, "uploads", "", &links);
}

static void
poll_uploads (gpointer user_data)
{
  InfGridActivity *self = user_data;

  self->poll_id = 0;
  inf_dbus_files1_call_list_recipients (self->files, self->cancellable, on_recipients_listed, self);
}

static void
inf_grid_activity_finalize (GObject *object)
{
  InfGridActivity *self = INF_GRID_ACTIVITY (object);

  g_clear_handle_id (&self->poll_id, g_source_remove);
  g_cancellable_cancel (self->cancellable);
  g_object_unref (self->cancellable);
  g_object_unref (self->files);
  g_hash_table_unref (self->links);
  G_OBJECT_CLASS (inf_grid_activity_parent_class)->finalize (object);
}

static void
inf_grid_activity_class_init (InfGridActivityClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_grid_activity_finalize;
  changed_signal = g_signal_new ("changed", INF_TYPE_GRID_ACTIVITY, G_SIGNAL_RUN_LAST, 0, NULL,
                                 NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_grid_activity_init (InfGridActivity *self)
{
  self->cancellable = g_cancellable_new ();
  self->links
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_variant_unref);
}

/* @service must be connected. Create a new object after it reconnects. */
InfGridActivity *
inf_grid_activity_new (InfService *service)
{
  InfGridActivity *self = g_object_new (INF_TYPE_GRID_ACTIVITY, NULL);
  InfDBusJobs1 *jobs = inf_service_get_jobs (service);
  InfDBusHost1 *host = inf_service_get_host (service);

  self->files = g_object_ref (inf_service_get_files (service));
  g_signal_connect_object (jobs, "job-changed", G_CALLBACK (on_job_changed), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (host, "lease-changed", G_CALLBACK (update_lease), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (self->files, "transfer-changed", G_CALLBACK (update_transfer), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (self->files, "upload-started", G_CALLBACK (schedule_poll), self,
                           G_CONNECT_SWAPPED);
  inf_dbus_jobs1_call_list (jobs, "active", self->cancellable, on_listed, self);
  inf_dbus_host1_call_list_leases (host, self->cancellable, on_listed, self);
  inf_dbus_files1_call_list_transfers (self->files, self->cancellable, on_listed, self);
  poll_uploads (self);
  return self;
}

/**
 * inf_grid_activity_list_links:
 *
 * Returns: (transfer floating): an `a(uss)` with the #InfActivityKind and the two peer ids of each
 *   link. The id "" stands for this node. A link can occur several times.
 */
GVariant *
inf_grid_activity_list_links (InfGridActivity *self)
{
  GVariantBuilder all = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(uss)"));
  GHashTableIter iter;
  gpointer links;

  g_hash_table_iter_init (&iter, self->links);
  while (g_hash_table_iter_next (&iter, NULL, &links))
    for (gsize i = 0; i < g_variant_n_children (links); i++)
      {
        g_autoptr (GVariant) link = g_variant_get_child_value (links, i);

        g_variant_builder_add_value (&all, link);
      }
  return g_variant_builder_end (&all);
}
