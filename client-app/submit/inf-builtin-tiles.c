#include "client-app/submit/inf-builtin-tiles.h"

#include "libinfinity/views/inf-peer-view.h"
#include "widgets/inf-accessible.h"

#include <glib/gi18n.h>
#include <string.h>

#define MAX_BUILTIN_TILES 2
#define MAX_OFFERS 50

/**
 * InfBuiltinTiles:
 *
 * Selects what an #InfJobDraft runs. The first tasks that can generate their own input get a tile,
 * because they run with one click. The other tasks and the programs that hosts offer are in the
 * menu of the last tile, which shows the choice made there.
 */
struct _InfBuiltinTiles
{
  GtkBox parent_instance;

  InfJobDraft *draft;
  GSimpleAction *select;
  GtkWidget *own_tile;
  GtkWidget *more_tile;
  GMenu *builtin_menu;
  GMenu *offer_menu;
  char *offers; /* the names in offer_menu, to detect changes */
};

G_DEFINE_FINAL_TYPE (InfBuiltinTiles, inf_builtin_tiles, GTK_TYPE_BOX)

static void
fill_tile (GtkWidget *tile, const char *icon, const char *title, const char *description)
{
  GtkWidget *box = inf_accessible_new_hidden (GTK_TYPE_BOX);

  g_object_set (box, "orientation", GTK_ORIENTATION_VERTICAL, "spacing", 6, "valign",
                GTK_ALIGN_CENTER, "hexpand", TRUE, NULL);
  gtk_box_append (GTK_BOX (box),
                  g_object_new (GTK_TYPE_IMAGE, "icon-name", *icon ? icon : "system-run-symbolic",
                                "pixel-size", 24, NULL));
  gtk_box_append (GTK_BOX (box),
                  g_object_new (GTK_TYPE_LABEL, "label", title, "wrap", TRUE, "wrap-mode",
                                PANGO_WRAP_WORD_CHAR, "justify", GTK_JUSTIFY_CENTER, NULL));
  g_object_set (tile, "child", box, "tooltip-text", description, NULL);
  /* A menu button centers its child, which would wrap the title too early. */
  gtk_widget_set_halign (gtk_widget_get_parent (box), GTK_ALIGN_FILL);
  gtk_widget_add_css_class (tile, "task-tile");
  gtk_accessible_update_property (GTK_ACCESSIBLE (tile), GTK_ACCESSIBLE_PROPERTY_LABEL, title, -1);
  inf_accessible_name_inner (tile, GTK_TYPE_TOGGLE_BUTTON, title);
}

static GtkWidget *
create_tile (const char *id, const char *icon, const char *title, const char *description)
{
  GtkWidget *tile = gtk_toggle_button_new ();

  gtk_actionable_set_action_target (GTK_ACTIONABLE (tile), "s", id);
  gtk_actionable_set_action_name (GTK_ACTIONABLE (tile), "task.select");
  fill_tile (tile, icon, title, description);
  return tile;
}

static void
append_item (GMenu *menu, const char *id, const char *title)
{
  g_autoptr (GString) label = g_string_new (title);

  g_string_replace (label, "_", "__", 0);
  g_autoptr (GMenuItem) item = g_menu_item_new (label->str, NULL);
  g_menu_item_set_action_and_target (item, "task.select", "s", id);
  g_menu_append_item (menu, item);
}

static gboolean
has_tile (InfBuiltinTiles *self, const char *id)
{
  for (GtkWidget *tile = gtk_widget_get_first_child (GTK_WIDGET (self)); tile != self->more_tile;
       tile = gtk_widget_get_next_sibling (tile))
    if (g_str_equal (g_variant_get_string (
                         gtk_actionable_get_action_target_value (GTK_ACTIONABLE (tile)), NULL),
                     id))
      return TRUE;
  return FALSE;
}

static void
show_selection (InfBuiltinTiles *self)
{
  const char *id = self->draft->id;
  const InfBuiltin *builtin = inf_job_draft_get_builtin (self->draft);

  g_simple_action_set_state (self->select, g_variant_new_string (id));
  if (!*id || has_tile (self, id))
    {
      fill_tile (self->more_tile, "view-more-horizontal-symbolic", _ ("More"),
                 _ ("Other tasks, and programs that are installed on the nodes"));
      gtk_widget_remove_css_class (self->more_tile, "selected");
      return;
    }
  fill_tile (self->more_tile, builtin ? builtin->icon : "",
             builtin ? builtin->title : strchr (id, ':') + 1,
             builtin ? builtin->description : NULL);
  gtk_widget_add_css_class (self->more_tile, "selected");
}

static void
on_select (InfBuiltinTiles *self, GVariant *id)
{
  inf_job_draft_select (self->draft, g_variant_get_string (id, NULL));
}

static void
inf_builtin_tiles_finalize (GObject *object)
{
  InfBuiltinTiles *self = INF_BUILTIN_TILES (object);

  g_clear_object (&self->draft);
  g_object_unref (self->select);
  g_object_unref (self->builtin_menu);
  g_object_unref (self->offer_menu);
  g_free (self->offers);
  G_OBJECT_CLASS (inf_builtin_tiles_parent_class)->finalize (object);
}

static void
inf_builtin_tiles_class_init (InfBuiltinTilesClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_builtin_tiles_finalize;
}

static void
inf_builtin_tiles_init (InfBuiltinTiles *self)
{
  g_autoptr (GSimpleActionGroup) actions = g_simple_action_group_new ();
  g_autoptr (GMenu) menu = g_menu_new ();

  self->select
      = g_simple_action_new_stateful ("select", G_VARIANT_TYPE_STRING, g_variant_new_string (""));
  g_signal_connect_swapped (self->select, "activate", G_CALLBACK (on_select), self);
  g_action_map_add_action (G_ACTION_MAP (actions), G_ACTION (self->select));
  gtk_widget_insert_action_group (GTK_WIDGET (self), "task", G_ACTION_GROUP (actions));

  self->builtin_menu = g_menu_new ();
  self->offer_menu = g_menu_new ();
  g_menu_append_section (menu, NULL, G_MENU_MODEL (self->builtin_menu));
  g_menu_append_section (menu, _ ("Installed on Nodes"), G_MENU_MODEL (self->offer_menu));
  self->own_tile = create_tile ("own", "infinity-program-symbolic", _ ("My Program"),
                                _ ("Run a program from this node"));
  self->more_tile = g_object_new (GTK_TYPE_MENU_BUTTON, "menu-model", menu, NULL);
  gtk_box_append (GTK_BOX (self), self->own_tile);
  gtk_box_append (GTK_BOX (self), self->more_tile);
}

/* Must be called once, before the other functions. */
void
inf_builtin_tiles_set_draft (InfBuiltinTiles *self, InfJobDraft *draft)
{
  self->draft = g_object_ref (draft);
  g_signal_connect_object (draft, "notify::task", G_CALLBACK (show_selection), self,
                           G_CONNECT_SWAPPED);
}

/* @builtins is an array of #InfBuiltin. */
void
inf_builtin_tiles_set_builtins (InfBuiltinTiles *self, GPtrArray *builtins)
{
  GtkWidget *tile;
  guint n_tiles = 0;

  while ((tile = gtk_widget_get_prev_sibling (self->own_tile)))
    gtk_box_remove (GTK_BOX (self), tile);
  g_menu_remove_all (self->builtin_menu);
  for (guint i = 0; i < builtins->len; i++)
    {
      const InfBuiltin *builtin = builtins->pdata[i];

      if (builtin->generator && n_tiles++ < MAX_BUILTIN_TILES)
        gtk_widget_insert_before (
            create_tile (builtin->id, builtin->icon, builtin->title, builtin->description),
            GTK_WIDGET (self), self->own_tile);
      else
        append_item (self->builtin_menu, builtin->id, builtin->title);
    }
  show_selection (self);
}

/* Lists the programs that @hosts, an array of #InfPeerView, offer. */
void
inf_builtin_tiles_set_hosts (InfBuiltinTiles *self, const GPtrArray *hosts)
{
  g_autoptr (GPtrArray) names = g_ptr_array_new_null_terminated (1, g_free, TRUE);

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfPeerView *host = hosts->pdata[i];

      for (char **name = host->offers; *name && names->len < MAX_OFFERS; name++)
        if (!g_ptr_array_find_with_equal_func (names, *name, g_str_equal, NULL))
          g_ptr_array_add (names, g_strdup (*name));
    }
  g_ptr_array_sort (names, inf_compare_strings);
  g_autofree char *previous = self->offers;
  self->offers = g_strjoinv ("/", (char **)names->pdata);
  /* Rebuilding an open menu would lose the focus. */
  if (g_strcmp0 (previous, self->offers) == 0)
    return;
  g_menu_remove_all (self->offer_menu);
  for (guint i = 0; i < names->len; i++)
    {
      g_autofree char *id = g_strconcat ("installed:", names->pdata[i], NULL);

      append_item (self->offer_menu, id, names->pdata[i]);
    }
}
