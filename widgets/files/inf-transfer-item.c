#include "widgets/files/inf-transfer-item.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfTransferItem:
 *
 * A transfer of Files1, whose `kind` is "download", or an operation that this app started: "send",
 * "add" or "save". An operation starts in the state "copying". A file that is sent then goes
 * through "waiting" (for the peer to accept it) and "sending". All end like a download.
 */
struct _InfTransferItem
{
  InfItem parent_instance;
};

G_DEFINE_FINAL_TYPE (InfTransferItem, inf_transfer_item, INF_TYPE_ITEM)

gboolean
inf_transfer_item_has_state (gpointer item, const char *state)
{
  return g_str_equal (inf_item_get_string (item, "state"), state);
}

gboolean
inf_transfer_item_has_kind (gpointer item, const char *kind)
{
  return g_str_equal (inf_item_get_string (item, "kind"), kind);
}

static GVariant *
derive_title (InfItem *record)
{
  const char *name = inf_item_get_string (record, "name");

  return g_variant_new_string (*name ? name : _ ("Unnamed File"));
}

static GVariant *
derive_icon_name (InfItem *record)
{
  if (inf_transfer_item_has_state (record, "failed"))
    return g_variant_new_string ("dialog-warning-symbolic");
  if (inf_transfer_item_has_state (record, "done"))
    return g_variant_new_string ("emblem-ok-symbolic");
  if (inf_transfer_item_has_kind (record, "download")
      || inf_transfer_item_has_kind (record, "save"))
    return g_variant_new_string ("folder-download-symbolic");
  return g_variant_new_string ("send-to-symbolic");
}

static GVariant *
format_progress (InfItem *record)
{
  gint64 size_bytes = inf_item_get_integer (record, "size");
  gint64 done_bytes = MIN (inf_item_get_integer (record, "received"), size_bytes);
  gint64 rate = inf_item_get_integer (record, "rate");
  const char *peer = inf_item_get_string (record, "from");
  g_autofree char *size = inf_ui_format_size (size_bytes);
  g_autofree char *done = inf_ui_format_size (done_bytes);

  if (inf_transfer_item_has_state (record, "copying"))
    /* Translators: copied size, total size */
    return size_bytes ? g_variant_new_printf (_ ("Copying %s of %s"), done, size)
                      : g_variant_new_string (_ ("Copying…"));
  if (inf_transfer_item_has_state (record, "sending"))
    /* Translators: sent size, total size, node name */
    return g_variant_new_printf (_ ("%s of %s to %s"), done, size, peer);
  if (rate == 0)
    /* Translators: downloaded size, total size, node name */
    return g_variant_new_printf (_ ("%s of %s from %s"), done, size, peer);

  gint64 left_s = MIN ((size_bytes - done_bytes) / rate, 365 * 24 * 3600) + 1;
  g_autofree char *left = inf_ui_format_duration (left_s * G_USEC_PER_SEC);
  g_autofree char *speed = inf_ui_format_size (rate);
  /* Translators: downloaded size, total size, node name, size per second, remaining time */
  return g_variant_new_printf (_ ("%s of %s from %s · %s/s · %s left"), done, size, peer, speed,
                               left);
}

static GVariant *
format_success (InfItem *record)
{
  const char *peer = inf_item_get_string (record, "from");
  const char *to = inf_item_get_string (record, "to");

  if (inf_transfer_item_has_kind (record, "send"))
    /* Translators: %s is a node name */
    return g_variant_new_printf (_ ("Sent to %s"), peer);
  if (inf_transfer_item_has_kind (record, "add"))
    return g_variant_new_string (_ ("Shared with the grid"));
  if (*to)
    /* Translators: %s is a path */
    return g_variant_new_printf (_ ("Saved as %s"), to);
  /* Translators: %s is a node name */
  return *peer ? g_variant_new_printf (_ ("Downloaded from %s"), peer)
               : g_variant_new_string (_ ("Downloaded"));
}

static GVariant *
derive_status (InfItem *record)
{
  const char *peer = inf_item_get_string (record, "from");
  g_autofree char *size = inf_ui_format_size (inf_item_get_integer (record, "size"));

  if (inf_transfer_item_has_state (record, "offered"))
    /* Translators: node name, file size */
    return g_variant_new_printf (_ ("Offered by %s · %s"), peer, size);
  if (inf_transfer_item_has_state (record, "waiting"))
    /* Translators: %s is a node name */
    return g_variant_new_printf (_ ("Waiting for %s"), peer);
  if (inf_transfer_item_has_state (record, "searching"))
    return g_variant_new_string (_ ("Searching for the file…"));
  if (inf_transfer_item_has_state (record, "cancelled"))
    return g_variant_new_string (_ ("Cancelled"));
  if (inf_transfer_item_has_state (record, "failed"))
    return g_variant_new_printf (_ ("Failed: %s"), inf_item_get_string (record, "message"));
  return inf_transfer_item_has_state (record, "done") ? format_success (record)
                                                      : format_progress (record);
}

static GVariant *
derive_fraction (InfItem *record)
{
  double size_bytes = (double)inf_item_get_integer (record, "size");
  double done_bytes = (double)inf_item_get_integer (record, "received");

  return g_variant_new_double (size_bytes > 0 ? MIN (done_bytes / size_bytes, 1) : 0);
}

static GVariant *
derive_is_offer (InfItem *record)
{
  return g_variant_new_boolean (inf_transfer_item_has_state (record, "offered"));
}

static GVariant *
derive_has_ended (InfItem *record)
{
  return g_variant_new_boolean (inf_transfer_item_has_state (record, "done")
                                || inf_transfer_item_has_state (record, "failed")
                                || inf_transfer_item_has_state (record, "cancelled"));
}

static GVariant *
derive_is_running (InfItem *record)
{
  return g_variant_new_boolean (!inf_item_get_boolean (record, "is-offer")
                                && !inf_item_get_boolean (record, "has-ended"));
}

static GVariant *
derive_is_saved (InfItem *record)
{
  return g_variant_new_boolean (inf_transfer_item_has_state (record, "done")
                                && *inf_item_get_string (record, "to"));
}

static GVariant *
derive_target (InfItem *record)
{
  return g_variant_new ("(s)", inf_item_get_string (record, "id"));
}

static const InfItemField fields[] = {
  { "id", "s" },
  { "kind", "s", "'download'" },
  { "name", "s" },
  { "size", "t" },
  { "received", "t" }, /* or sent, or copied */
  { "rate", "t" },
  { "from", "s" }, /* the other node, also when sending */
  { "state", "s" },
  { "message", "s" },
  { "to", "s" },

  { "title", "s", .derive = derive_title },
  { "icon-name", "s", .derive = derive_icon_name },
  { "status", "s", .derive = derive_status },
  { "fraction", "d", .derive = derive_fraction },
  { "is-offer", "b", .derive = derive_is_offer },
  { "has-ended", "b", .derive = derive_has_ended },
  { "is-running", "b", .derive = derive_is_running },
  { "is-saved", "b", .derive = derive_is_saved },
  { "target", "(s)", .derive = derive_target }, /* the parameter of the row's actions */
};

static void
inf_transfer_item_class_init (InfTransferItemClass *klass)
{
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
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
