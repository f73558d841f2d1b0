#pragma once

#include <glib-object.h>

/**
 * InfFileDetails:
 * @sha256: the hash of the contents, in hexadecimal
 * @name: the file name; "" for files that were only cached from jobs
 * @added_unix: when the file was added to this node, in microseconds
 * @is_shared: whether the user added the file, so that it is kept until the user removes it
 * @is_in_use: whether a job or a transfer is using the file
 * @source: the nearest node that shares the file, or "" for a local file
 * @n_sources: the number of nodes that share the file, or 0 for a local file
 *
 * A local or remote file, as reported by the D-Bus interface Files1.
 */
typedef struct
{
  char *sha256;
  char *name;
  guint64 size_bytes;
  gint64 added_unix;
  gboolean is_shared;
  gboolean is_in_use;
  char *source;
  guint n_sources;
} InfFileDetails;

#define INF_TYPE_FILE_ITEM (inf_file_item_get_type ())

G_DECLARE_FINAL_TYPE (InfFileItem, inf_file_item, INF, FILE_ITEM, GObject)

InfFileItem *inf_file_item_new (GVariant *file);

const InfFileDetails *inf_file_item_get_details (InfFileItem *self);
gboolean inf_file_item_matches (InfFileItem *self, const char *folded);

void inf_file_item_update (InfFileItem *self, GVariant *file);
void inf_file_item_add_source (InfFileItem *self);
