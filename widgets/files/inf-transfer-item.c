#include "widgets/files/inf-transfer-item.h"

#include "common/inf-display.h"
#include "common/inf-hint.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfTransferItem, inf_transfer_item, INF_TYPE_ITEM)

static const char *
get_icon_name (const InfTransferItem *self)
{
  if (self->view.state == INF_TRANSFER_FAILED)
    return "dialog-warning-symbolic";
  if (self->view.state == INF_TRANSFER_DONE)
    return "emblem-ok-symbolic";
  if (self->kind == INF_TRANSFER_KIND_DOWNLOAD || self->kind == INF_TRANSFER_KIND_SAVE)
    return "folder-download-symbolic";
  return "send-to-symbolic";
}

static char *
format_progress (const InfTransferItem *self)
{
  const InfTransferView *view = &self->view;
  guint64 done_bytes = MIN (view->received_bytes, view->size_bytes);
  g_autofree char *size = inf_ui_format_size (view->size_bytes);
  g_autofree char *done = inf_ui_format_size (done_bytes);

  if (self->is_waiting)
    /* Translators: %s is a node name */
    return g_strdup_printf (_ ("Waiting for %s"), view->from);
  if (self->is_sent)
    /* Translators: sent size, total size, node name */
    return g_strdup_printf (_ ("%s of %s to %s"), done, size, view->from);
  if (self->kind != INF_TRANSFER_KIND_DOWNLOAD)
    /* Translators: copied size, total size */
    return view->size_bytes ? g_strdup_printf (_ ("Copying %s of %s"), done, size)
                            : g_strdup (_ ("Copying…"));
  if (view->rate == 0)
    /* Translators: downloaded size, total size, node name */
    return g_strdup_printf (_ ("%s of %s from %s"), done, size, view->from);

  gint64 left_s = MIN ((view->size_bytes - done_bytes) / view->rate, 365 * 24 * 3600) + 1;
  g_autofree char *left = inf_ui_format_duration (left_s * G_USEC_PER_SEC);
  g_autofree char *speed = inf_ui_format_size (view->rate);
  /* Translators: downloaded size, total size, node name, size per second, remaining time */
  return g_strdup_printf (_ ("%s of %s from %s · %s/s · %s left"), done, size, view->from, speed,
                          left);
}

static char *
format_success (const InfTransferItem *self)
{
  const char *peer = self->view.from;

  if (self->kind == INF_TRANSFER_KIND_SEND)
    /* Translators: %s is a node name */
    return g_strdup_printf (_ ("Sent to %s"), peer);
  if (self->kind == INF_TRANSFER_KIND_ADD)
    return g_strdup (_ ("Shared with the grid"));
  g_autofree char *path = inf_display_path (self->view.to);
  if (*path)
    /* Translators: %s is a path */
    return g_strdup_printf (_ ("Saved as %s"), path);
  /* Translators: %s is a node name */
  return *peer ? g_strdup_printf (_ ("Downloaded from %s"), peer) : g_strdup (_ ("Downloaded"));
}

static char *
format_status (const InfTransferItem *self)
{
  g_autofree char *size = inf_ui_format_size (self->view.size_bytes);
  g_autofree char *message = inf_hint_remove (self->view.message);

  switch (self->view.state)
    {
    case INF_TRANSFER_OFFERED:
      /* Translators: node name, file size */
      return g_strdup_printf (_ ("Offered by %s · %s"), self->view.from, size);
    case INF_TRANSFER_SEARCHING:
      return g_strdup (_ ("Searching for the file…"));
    case INF_TRANSFER_CANCELLED:
      return g_strdup (_ ("Cancelled"));
    case INF_TRANSFER_FAILED:
      return g_strdup_printf (_ ("Failed: %s"), message);
    case INF_TRANSFER_DONE:
      return format_success (self);
    default:
      return format_progress (self);
    }
}

static void
derive (gpointer item)
{
  InfTransferItem *self = item;
  const InfTransferView *view = &self->view;

  self->is_offer = view->state == INF_TRANSFER_OFFERED;
  self->has_ended = view->state >= INF_TRANSFER_DONE;
  self->is_running = !self->is_offer && !self->has_ended;
  self->is_waiting = self->is_running && self->is_sent && view->received_bytes == 0;
  self->is_saved = view->state == INF_TRANSFER_DONE && *view->to;
  self->title = g_strdup (*view->name ? view->name : _ ("Unnamed File"));
  self->icon_name = g_strdup (get_icon_name (self));
  self->status = format_status (self);
  self->fraction = view->size_bytes ? MIN ((double)view->received_bytes / view->size_bytes, 1) : 0;
  self->target = view->id;
}

static const InfField derived_fields[] = {
  { "title", INF_STRING (InfTransferItem, title) },
  { "icon-name", INF_STRING (InfTransferItem, icon_name) },
  { "status", INF_STRING (InfTransferItem, status) },
  { "fraction", INF_DOUBLE (InfTransferItem, fraction) },
  { "is-offer", INF_BOOLEAN (InfTransferItem, is_offer) },
  { "is-waiting", INF_BOOLEAN (InfTransferItem, is_waiting) },
  { "is-running", INF_BOOLEAN (InfTransferItem, is_running) },
  { "is-saved", INF_BOOLEAN (InfTransferItem, is_saved) },
  { "target", INF_ACTION_TARGET (InfTransferItem, target) },
};

static void
inf_transfer_item_class_init (InfTransferItemClass *klass)
{
  inf_item_class_set_record (klass, &inf_transfer_view_type, offsetof (InfTransferItem, view));
  inf_item_class_set_derived (klass, derived_fields, G_N_ELEMENTS (derived_fields), derive);
}

static void
inf_transfer_item_init (InfTransferItem *self)
{
}

gpointer
inf_transfer_item_new (GVariant *info)
{
  InfTransferItem *self = g_object_new (INF_TYPE_TRANSFER_ITEM, NULL);

  inf_item_update (self, info);
  return self;
}
