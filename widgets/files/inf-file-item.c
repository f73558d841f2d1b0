#include "widgets/files/inf-file-item.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfFileItem:
 *
 * A row of the Files page: a folder that this node shares, or a file. A file combines this node's
 * copy with the search results for the same hash, so its row stays in place when it is downloaded.
 */
struct _InfFileItem
{
  InfItem parent_instance;
};

G_DEFINE_FINAL_TYPE (InfFileItem, inf_file_item, INF_TYPE_ITEM)

static gboolean
is_folder (InfItem *record)
{
  return *inf_item_get_string (record, "path") != '\0';
}

gboolean
inf_file_item_is_local (InfFileItem *self)
{
  return is_folder (INF_ITEM (self)) || inf_item_get_boolean (self, "shared")
         || inf_item_get_boolean (self, "local");
}

static GVariant *
derive_title (InfItem *record)
{
  const char *name = inf_item_get_string (record, "name");

  if (is_folder (record))
    return g_variant_new_take_string (
        g_filename_display_basename (inf_item_get_string (record, "path")));
  return g_variant_new_string (*name ? name : _ ("Unnamed File"));
}

static GVariant *
derive_subtitle (InfItem *record)
{
  g_autofree char *size = inf_ui_format_size (inf_item_get_integer (record, "size"));
  const char *peer = inf_item_get_string (record, "peer-name");
  guint n_others = MAX (inf_item_get_integer (record, "sources"), 1) - 1;

  if (is_folder (record))
    return g_variant_new_printf ("%s · %s", inf_item_get_string (record, "folder-state"),
                                 inf_item_get_string (record, "path"));
  if (inf_file_item_is_local (INF_FILE_ITEM (record)))
    /* Translators: %s is a file size */
    return g_variant_new_printf (_ ("%s · on this node"), size);
  if (n_others == 0)
    /* Translators: file size, node name */
    return g_variant_new_printf (_ ("%s · on %s"), size, peer);
  /* Translators: file size, node name, number of nodes */
  return g_variant_new_printf (
      ngettext ("%s · on %s and %u other node", "%s · on %s and %u other nodes", n_others), size,
      peer, n_others);
}

static GVariant *
derive_icon_name (InfItem *record)
{
  return g_variant_new_string (is_folder (record) ? "folder-symbolic" : "text-x-generic-symbolic");
}

static GVariant *
derive_target (InfItem *record)
{
  return g_variant_new ("(s)",
                        inf_item_get_string (record, is_folder (record) ? "path" : "sha256"));
}

static GVariant *
derive_is_folder (InfItem *record)
{
  return g_variant_new_boolean (is_folder (record));
}

static GVariant *
derive_is_file (InfItem *record)
{
  return g_variant_new_boolean (!is_folder (record));
}

static GVariant *
derive_can_download (InfItem *record)
{
  return g_variant_new_boolean (!inf_file_item_is_local (INF_FILE_ITEM (record)));
}

static GVariant *
derive_can_save (InfItem *record)
{
  return g_variant_new_boolean (!is_folder (record)
                                && inf_file_item_is_local (INF_FILE_ITEM (record)));
}

static const InfItemField fields[] = {
  /* A stored file of Files1 */
  { "sha256", "s" },
  { "name", "s" },
  { "size", "t" },
  { "added-unix", "x" },
  { "shared", "b" },
  { "removing", "b" }, /* its removal can still be undone */
  /* The search results for the file */
  { "local", "b" },
  { "sources", "u" },   /* the number of other nodes that have it */
  { "peer-name", "s" }, /* the nearest of them */
  { "all-names", "s" }, /* its names on all nodes, one per line */
  /* A shared folder */
  { "path", "s" },
  { "folder-state", "s" },

  { "title", "s", .derive = derive_title },
  { "subtitle", "s", .derive = derive_subtitle },
  { "icon-name", "s", .derive = derive_icon_name },
  { "target", "(s)", .derive = derive_target }, /* the parameter of the row's actions */
  { "is-folder", "b", .derive = derive_is_folder },
  { "is-file", "b", .derive = derive_is_file },
  { "can-download", "b", .derive = derive_can_download },
  { "can-save", "b", .derive = derive_can_save },
};

static void
inf_file_item_class_init (InfFileItemClass *klass)
{
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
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

/* Returns whether the casefolded text is part of a name or the start of the hash. */
gboolean
inf_file_item_matches (InfFileItem *self, const char *folded)
{
  g_autofree char *names = g_strconcat (inf_item_get_string (self, "title"), "\n",
                                        inf_item_get_string (self, "all-names"), NULL);
  g_autofree char *folded_names = g_utf8_casefold (names, -1);

  return strstr (folded_names, folded)
         || (strlen (folded) >= 4
             && g_str_has_prefix (inf_item_get_string (self, "sha256"), folded));
}
