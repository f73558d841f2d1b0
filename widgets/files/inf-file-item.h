#pragma once

#include "libinfinity/client/inf-item.h"

/* A stored file has the keys of #InfFileView, and a search sets the others. */
typedef struct
{
  const char *sha256;
  const char *name;
  const char *folder;
  guint64 size_bytes;
  gboolean is_size_unknown;
  gint64 added_unix;
  gboolean is_shared;
  gboolean is_local;
  gboolean is_only_on_guests;
  guint n_sources;
  const char *peer_name;
  const char *all_names;
  const char *path;
  const char *folder_state;
} InfFileRow;

extern const InfRecordType inf_file_row_type;

#define INF_TYPE_FILE_ITEM (inf_file_item_get_type ())
G_DECLARE_FINAL_TYPE (InfFileItem, inf_file_item, INF, FILE_ITEM, InfItem)

/**
 * InfFileItem:
 *
 * A row of the Files page: a folder that this node shares, or a file. A file combines this node's
 * copy with the search results for the same hash, so its row stays in place when it is downloaded.
 */
struct _InfFileItem
{
  InfItem parent_instance;

  InfFileRow row;
  gboolean is_removing; /* its removal can still be undone */

  char *title;
  char *subtitle;
  char *icon_name;
  const char *target;
  gboolean is_folder;
  gboolean is_file;
  gboolean can_download;
  gboolean can_save;
};

gpointer inf_file_item_new (GVariant *info);
char *inf_file_item_fold (const char *text);
gboolean inf_file_item_matches (InfFileItem *self, const char *folded);
