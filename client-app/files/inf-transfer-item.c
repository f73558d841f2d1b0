#include "client-app/files/inf-transfer-item.h"

/**
 * InfTransferItem:
 *
 * A list item for a transfer. It is updated in place and emits "changed".
 */
struct _InfTransferItem
{
  GObject parent_instance;

  InfTransferDetails details;
};

enum
{
  CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

G_DEFINE_FINAL_TYPE (InfTransferItem, inf_transfer_item, G_TYPE_OBJECT)

static void
inf_transfer_item_finalize (GObject *object)
{
  InfTransferDetails *details = &INF_TRANSFER_ITEM (object)->details;

  g_free (details->id);
  g_free (details->sha256);
  g_free (details->name);
  g_free (details->from);
  g_free (details->state);
  g_free (details->message);
  G_OBJECT_CLASS (inf_transfer_item_parent_class)->finalize (object);
}

static void
inf_transfer_item_class_init (InfTransferItemClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_transfer_item_finalize;

  signals[CHANGED] = g_signal_new ("changed", INF_TYPE_TRANSFER_ITEM, G_SIGNAL_RUN_LAST, 0, NULL,
                                   NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_transfer_item_init (InfTransferItem *self)
{
}

/* Creates an item from @transfer, an `a{sv}` from the D-Bus interface Files1. */
InfTransferItem *
inf_transfer_item_new (GVariant *transfer)
{
  InfTransferItem *self = g_object_new (INF_TYPE_TRANSFER_ITEM, NULL);

  inf_transfer_item_update (self, transfer);
  return self;
}

const InfTransferDetails *
inf_transfer_item_get_details (InfTransferItem *self)
{
  return &self->details;
}

static void
read_string (GVariant *transfer, const char *key, char **text)
{
  const char *value = "";

  g_variant_lookup (transfer, key, "&s", &value);
  g_free (*text);
  *text = g_strdup (value);
}

/* Updates the item from @transfer, an `a{sv}` from the D-Bus interface Files1. Missing keys
 * reset their fields. */
void
inf_transfer_item_update (InfTransferItem *self, GVariant *transfer)
{
  InfTransferDetails *details = &self->details;

  read_string (transfer, "id", &details->id);
  read_string (transfer, "sha256", &details->sha256);
  read_string (transfer, "name", &details->name);
  read_string (transfer, "from", &details->from);
  read_string (transfer, "state", &details->state);
  read_string (transfer, "message", &details->message);
  details->size_bytes = details->received_bytes = details->rate = details->n_sources = 0;
  details->started_unix = details->ended_unix = 0;
  g_variant_lookup (transfer, "size", "t", &details->size_bytes);
  g_variant_lookup (transfer, "received", "t", &details->received_bytes);
  g_variant_lookup (transfer, "rate", "t", &details->rate);
  g_variant_lookup (transfer, "sources", "u", &details->n_sources);
  g_variant_lookup (transfer, "started-unix", "x", &details->started_unix);
  g_variant_lookup (transfer, "ended-unix", "x", &details->ended_unix);
  g_signal_emit (self, signals[CHANGED], 0);
}
