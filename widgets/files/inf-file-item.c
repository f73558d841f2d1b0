#include "widgets/files/inf-file-item.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfFileItem, inf_file_item, INF_TYPE_ITEM)

static const InfField file_row_fields[] = {
  { "sha256", INF_STRING (InfFileRow, sha256) },
  { "name", INF_STRING (InfFileRow, name) },
  { "folder", INF_STRING (InfFileRow, folder), .help = "Its folder on the nearest node" },
  { "size", INF_UINT64 (InfFileRow, size_bytes) },
  { "size-unknown", INF_BOOLEAN (InfFileRow, is_size_unknown) },
  { "added-unix", INF_INT64 (InfFileRow, added_unix) },
  { "shared", INF_BOOLEAN (InfFileRow, is_shared) },
  { "local", INF_BOOLEAN (InfFileRow, is_local), .help = "Whether a search found it on this node" },
  { "only-on-guests", INF_BOOLEAN (InfFileRow, is_only_on_guests) },
  { "sources", INF_UINT32 (InfFileRow, n_sources),
    .help = "The number of other nodes that have it" },
  { "peer-name", INF_STRING (InfFileRow, peer_name), .help = "The nearest of them" },
  { "all-names", INF_STRING (InfFileRow, all_names),
    .help = "Its paths on all nodes, one per line" },
  { "path", INF_STRING (InfFileRow, path), .help = "Set for a folder" },
  { "folder-state", INF_STRING (InfFileRow, folder_state) },
};
const InfRecordType inf_file_row_type
    = { "file row", INF_FIELDS (InfFileRow, file_row_fields), INF_RECORD_DICTIONARY };

static char *
format_subtitle (const InfFileItem *self)
{
  const InfFileRow *row = &self->row;
  g_autofree char *size = row->is_size_unknown && !self->can_save
                              ? g_strdup (_ ("Unknown size"))
                              : inf_ui_format_size (row->size_bytes);
  guint n_others = MAX (row->n_sources, 1) - 1;

  if (self->is_folder)
    return g_strdup_printf ("%s · %s", row->folder_state, row->path);
  if (self->can_save)
    /* Translators: %s is a file size */
    return g_strdup_printf (_ ("%s · on this node"), size);
  if (n_others == 0)
    /* Translators: file size, node name */
    return g_strdup_printf (_ ("%s · on %s"), size, row->peer_name);
  /* Translators: file size, node name, number of nodes */
  return g_strdup_printf (
      ngettext ("%s · on %s and %u other node", "%s · on %s and %u other nodes", n_others), size,
      row->peer_name, n_others);
}

static void
derive (gpointer item)
{
  InfFileItem *self = item;
  const InfFileRow *row = &self->row;

  self->is_folder = *row->path != '\0';
  self->is_file = !self->is_folder;
  self->can_save = self->is_file && (row->is_shared || row->is_local);
  self->can_download = self->is_file && !self->can_save && !row->is_only_on_guests;
  self->title = self->is_folder ? g_filename_display_basename (row->path)
                                : g_strdup (*row->name ? row->name : _ ("Unnamed File"));
  g_autofree char *subtitle = format_subtitle (self);
  /* A downloaded copy is not in the folder that it came from. */
  self->subtitle = *row->folder && !row->is_shared
                       ? g_strconcat (subtitle, " · ", row->folder, NULL)
                       : g_steal_pointer (&subtitle);
  self->icon_name = g_strdup (self->is_folder ? "folder-symbolic" : "text-x-generic-symbolic");
  self->target = self->is_folder ? row->path : row->sha256;
}

static const InfField derived_fields[] = {
  { "title", INF_STRING (InfFileItem, title) },
  { "subtitle", INF_STRING (InfFileItem, subtitle) },
  { "icon-name", INF_STRING (InfFileItem, icon_name) },
  { "target", INF_ACTION_TARGET (InfFileItem, target) },
  { "is-folder", INF_BOOLEAN (InfFileItem, is_folder) },
  { "is-file", INF_BOOLEAN (InfFileItem, is_file) },
  { "can-download", INF_BOOLEAN (InfFileItem, can_download) },
  { "can-save", INF_BOOLEAN (InfFileItem, can_save) },
};

static void
inf_file_item_class_init (InfFileItemClass *klass)
{
  inf_item_class_set_record (klass, &inf_file_row_type, offsetof (InfFileItem, row));
  inf_item_class_set_derived (klass, derived_fields, G_N_ELEMENTS (derived_fields), derive);
}

static void
inf_file_item_init (InfFileItem *self)
{
}

gpointer
inf_file_item_new (GVariant *info)
{
  InfFileItem *self = g_object_new (INF_TYPE_FILE_ITEM, NULL);

  inf_item_update (self, info);
  return self;
}

/* Returns a copy of @text for comparisons that ignore case and the encoding of accents. */
char *
inf_file_item_fold (const char *text)
{
  g_autofree char *folded = g_utf8_casefold (text, -1);

  return g_utf8_normalize (folded, -1, G_NORMALIZE_NFC);
}

/* Returns whether the folded text is part of a path or the start of the hash. */
gboolean
inf_file_item_matches (InfFileItem *self, const char *folded)
{
  g_autofree char *names = g_strconcat (self->title, "\n", self->row.all_names, NULL);
  g_autofree char *folded_names = inf_file_item_fold (names);

  return strstr (folded_names, folded)
         || (strlen (folded) >= 4 && g_str_has_prefix (self->row.sha256, folded));
}
