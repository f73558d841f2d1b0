#include "client-app/files/inf-file-item.h"

#include <string.h>

/**
 * InfFileItem:
 *
 * A list item for a local or remote file. It is updated in place and emits "changed".
 */
struct _InfFileItem
{
  GObject parent_instance;

  InfFileDetails details;
};

enum
{
  CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

G_DEFINE_FINAL_TYPE (InfFileItem, inf_file_item, G_TYPE_OBJECT)

static void
inf_file_item_finalize (GObject *object)
{
  g_free (INF_FILE_ITEM (object)->details.sha256);
  g_free (INF_FILE_ITEM (object)->details.name);
  g_free (INF_FILE_ITEM (object)->details.source);
  G_OBJECT_CLASS (inf_file_item_parent_class)->finalize (object);
}

static void
inf_file_item_class_init (InfFileItemClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_file_item_finalize;

  signals[CHANGED] = g_signal_new ("changed", INF_TYPE_FILE_ITEM, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                   NULL, G_TYPE_NONE, 0);
}

static void
inf_file_item_init (InfFileItem *self)
{
}

/* Creates an item from @file, an `a{sv}` from the D-Bus interface Files1. */
InfFileItem *
inf_file_item_new (GVariant *file)
{
  InfFileItem *self = g_object_new (INF_TYPE_FILE_ITEM, NULL);

  inf_file_item_update (self, file);
  return self;
}

const InfFileDetails *
inf_file_item_get_details (InfFileItem *self)
{
  return &self->details;
}

/* Returns whether the casefolded text @folded is part of the name or a prefix of the hash. */
gboolean
inf_file_item_matches (InfFileItem *self, const char *folded)
{
  g_autofree char *name = g_utf8_casefold (self->details.name, -1);

  return strstr (name, folded) || g_str_has_prefix (self->details.sha256, folded);
}

static void
read_string (GVariant *file, const char *key, char **text)
{
  const char *value = "";

  g_variant_lookup (file, key, "&s", &value);
  g_free (*text);
  *text = g_strdup (value);
}

/* Updates the item from @file, an `a{sv}` from the D-Bus interface Files1. Missing keys reset
 * their fields. */
void
inf_file_item_update (InfFileItem *self, GVariant *file)
{
  InfFileDetails *details = &self->details;

  read_string (file, "sha256", &details->sha256);
  read_string (file, "name", &details->name);
  read_string (file, "peer-name", &details->source);
  details->n_sources = *details->source ? 1 : 0;
  details->size_bytes = 0;
  details->added_unix = 0;
  details->is_shared = details->is_in_use = FALSE;
  g_variant_lookup (file, "size", "t", &details->size_bytes);
  g_variant_lookup (file, "added-unix", "x", &details->added_unix);
  g_variant_lookup (file, "shared", "b", &details->is_shared);
  g_variant_lookup (file, "in-use", "b", &details->is_in_use);
  g_signal_emit (self, signals[CHANGED], 0);
}

/* Records that one more node shares this file. The node shown as the nearest source stays the
 * same. */
void
inf_file_item_add_source (InfFileItem *self)
{
  self->details.n_sources++;
  g_signal_emit (self, signals[CHANGED], 0);
}
