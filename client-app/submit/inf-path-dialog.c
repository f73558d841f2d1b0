#include "client-app/submit/inf-path-dialog.h"

#include "widgets/inf-message-dialog.h"

#include <glib/gi18n.h>

/* Asks for the approval of paths that a host may have chosen. A click approves only what the user
 * can see, so nothing scrolls and no path is shortened. Each screenful gets a dialog of its own. */

#define LIST_WIDTH_CHARS 30
/* Pango takes seconds to wrap a much longer word, if it tries word boundaries first. */
#define MAX_WORD_WRAP_BYTES 300
#define PANELS_HEIGHT 96 /* the part of a screen that a desktop may cover, in pixels */
#define DEFAULT_SCREEN_HEIGHT 720
/* Longer than a double click, whose second half would approve a page that has just appeared. */
#define CONFIRM_DELAY_MS 600

typedef struct
{
  GtkWindow *parent; /* weak */
  char *heading;
  char *body;
  char *verb;
  char **paths;
  char **notes;
  InfPathChoice *choices; /* borrowed; nullable */
  guint n_shown;          /* on this page and the earlier ones */
  gboolean is_approved;
  InfPathDialogDone done;
  gpointer user_data;
} Pages;

/* Reports the outcome, and frees @self. */
static void
pages_end (Pages *self)
{
  self->done (self->is_approved, self->user_data);
  g_clear_weak_pointer (&self->parent);
  g_free (self->heading);
  g_free (self->body);
  g_free (self->verb);
  g_strfreev (self->paths);
  g_strfreev (self->notes);
  g_free (self);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Pages, pages_end)

static GtkLabel *
append_label (GtkWidget *box, const char *text, const char *css_class)
{
  g_autoptr (PangoAttrList) attributes = pango_attr_list_new ();
  PangoWrapMode mode = strlen (text) > MAX_WORD_WRAP_BYTES ? PANGO_WRAP_CHAR : PANGO_WRAP_WORD_CHAR;

  /* A hyphen at the end of a line would look like a part of the path. */
  pango_attr_list_insert (attributes, pango_attr_insert_hyphens_new (FALSE));
  GtkWidget *label
      = g_object_new (GTK_TYPE_LABEL, "label", text, "xalign", 0.0, "wrap", TRUE, "wrap-mode", mode,
                      "max-width-chars", LIST_WIDTH_CHARS, "attributes", attributes, NULL);
  gtk_widget_add_css_class (label, css_class);
  gtk_box_append (GTK_BOX (box), label);
  return GTK_LABEL (label);
}

static void
on_send_toggled (GtkCheckButton *send, GObject *dialog)
{
  const Pages *self = g_object_get_data (dialog, "pages");
  guint index = GPOINTER_TO_UINT (g_object_get_data (G_OBJECT (send), "index"));

  if (self)
    self->choices[index] = gtk_check_button_get_active (send) ? INF_PATH_SENT : INF_PATH_LEFT_OUT;
}

static void
append_choice (Pages *self, guint index, GtkWidget *item, AdwMessageDialog *dialog)
{
  GtkWidget *box = g_object_new (GTK_TYPE_BOX, "spacing", 12, "accessible-role",
                                 GTK_ACCESSIBLE_ROLE_RADIO_GROUP, NULL);
  GtkWidget *leave_out = gtk_check_button_new_with_label (_ ("Leave Out"));
  GtkWidget *send = gtk_check_button_new_with_label (_ ("Send It"));
  GtkWidget *chosen = self->choices[index] == INF_PATH_SENT ? send : leave_out;

  gtk_accessible_update_property (GTK_ACCESSIBLE (box), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  self->paths[index], -1);
  gtk_check_button_set_group (GTK_CHECK_BUTTON (send), GTK_CHECK_BUTTON (leave_out));
  gtk_check_button_set_active (GTK_CHECK_BUTTON (chosen), TRUE);
  g_object_set_data (G_OBJECT (send), "index", GUINT_TO_POINTER (index));
  g_signal_connect_object (send, "toggled", G_CALLBACK (on_send_toggled), dialog, 0);
  gtk_box_append (GTK_BOX (box), leave_out);
  gtk_box_append (GTK_BOX (box), send);
  gtk_box_append (GTK_BOX (item), box);
}

/* Returns: (transfer none): an empty list in @dialog */
static GtkWidget *
add_list (AdwMessageDialog *dialog)
{
  GtkWidget *list = g_object_new (GTK_TYPE_BOX, "orientation", GTK_ORIENTATION_VERTICAL, "spacing",
                                  12, "margin-top", 12, "margin-bottom", 12, "margin-start", 12,
                                  "margin-end", 12, NULL);
  GtkWidget *card = g_object_new (ADW_TYPE_BIN, "child", list, "focusable", TRUE, "accessible-role",
                                  GTK_ACCESSIBLE_ROLE_GROUP, NULL);

  gtk_widget_add_css_class (card, "card");
  gtk_accessible_update_property (GTK_ACCESSIBLE (card), GTK_ACCESSIBLE_PROPERTY_LABEL, _ ("Paths"),
                                  -1);
  adw_message_dialog_set_extra_child (dialog, card);
  /* Enter or Space would activate a button that has the focus. */
  gtk_window_set_focus (GTK_WINDOW (dialog), card);
  return list;
}

static int
get_screen_height (GtkWindow *window)
{
  GdkSurface *surface = gtk_native_get_surface (GTK_NATIVE (window));
  GdkDisplay *display = gtk_widget_get_display (GTK_WIDGET (window));
  GdkMonitor *monitor = surface ? gdk_display_get_monitor_at_surface (display, surface) : NULL;
  GdkRectangle geometry = { .height = DEFAULT_SCREEN_HEIGHT };

  if (monitor)
    gdk_monitor_get_geometry (monitor, &geometry);
  return geometry.height;
}

/* Returns: the height of @dialog where it is as narrow as it can get */
static int
measure_greatest_height (GtkWidget *dialog)
{
  int width;
  int height;

  gtk_widget_measure (dialog, GTK_ORIENTATION_HORIZONTAL, -1, &width, NULL, NULL, NULL);
  gtk_widget_measure (dialog, GTK_ORIENTATION_VERTICAL, width, &height, NULL, NULL, NULL);
  return height;
}

static void
show_position (GtkLabel *label, guint first, guint last, guint n_paths)
{
  /* Translators: the paths that a page shows, as in "Paths 1–9 of 42" */
  g_autofree char *text = g_strdup_printf (_ ("Paths %u–%u of %u"), first, last, n_paths);

  gtk_label_set_text (label, text);
  gtk_widget_set_visible (GTK_WIDGET (label), first > 1 || last < n_paths);
}

/* Adds the next paths to @dialog while it fits on the screen. Returns whether any does. */
static gboolean
fill_page (Pages *self, AdwMessageDialog *dialog)
{
  int max_height = get_screen_height (self->parent) - PANELS_HEIGHT;
  guint n_paths = g_strv_length (self->paths);
  guint n_earlier = self->n_shown;
  GtkWidget *list = add_list (dialog);
  GtkLabel *position = append_label (list, "", "dim-label");

  for (; self->n_shown < n_paths; self->n_shown++)
    {
      GtkWidget *item = gtk_box_new (GTK_ORIENTATION_VERTICAL, 3);

      append_label (item, self->paths[self->n_shown], "heading");
      append_label (item, self->notes[self->n_shown], "caption");
      if (self->choices && self->choices[self->n_shown] != INF_PATH_REQUIRED)
        append_choice (self, self->n_shown, item, dialog);
      gtk_box_append (GTK_BOX (list), item);
      show_position (position, n_earlier + 1, self->n_shown + 1, n_paths);
      if (measure_greatest_height (GTK_WIDGET (dialog)) > max_height)
        {
          gtk_box_remove (GTK_BOX (list), item);
          break;
        }
    }
  show_position (position, n_earlier + 1, self->n_shown, n_paths);
  return self->n_shown > n_earlier;
}

static gboolean
on_delay_over (AdwMessageDialog *dialog)
{
  adw_message_dialog_set_response_enabled (dialog, "confirm", TRUE);
  return G_SOURCE_REMOVE;
}

static void
on_mapped (GObject *dialog)
{
  g_autoptr (GSource) timeout = g_timeout_source_new (CONFIRM_DELAY_MS);

  /* The closure removes the source if the dialog goes first. */
  g_source_set_closure (timeout, g_cclosure_new_object (G_CALLBACK (on_delay_over), dialog));
  g_source_attach (timeout, NULL);
}

static void show_page (Pages *self);

static void
on_response (GObject *dialog, const char *response)
{
  g_autoptr (Pages) self = g_object_steal_data (dialog, "pages");

  if (!self || !self->parent || !g_str_equal (response, "confirm"))
    return;
  if (self->paths[self->n_shown])
    show_page (g_steal_pointer (&self));
  else
    self->is_approved = TRUE;
}

/* Takes @self. */
static void
show_page (Pages *self)
{
  AdwMessageDialog *dialog = inf_message_dialog_new (self->parent, self->heading, self->body);

  adw_message_dialog_add_responses (dialog, "cancel", _ ("_Cancel"), "confirm", self->verb, NULL);
  adw_message_dialog_set_close_response (dialog, "cancel");
  adw_message_dialog_set_response_enabled (dialog, "confirm", FALSE);
  if (!fill_page (self, dialog))
    {
      gtk_window_destroy (GTK_WINDOW (dialog));
      inf_message_dialog_show (self->parent, _ ("Path Too Long"),
                               _ ("The job uses a path that does not fit on the screen, so it "
                                  "cannot be approved. Rename or remove it."));
      pages_end (self);
      return;
    }
  /* There is no response if the dialog is destroyed with its parent. */
  g_object_set_data_full (G_OBJECT (dialog), "pages", self, (GDestroyNotify)pages_end);
  g_signal_connect (dialog, "response", G_CALLBACK (on_response), NULL);
  g_signal_connect (dialog, "map", G_CALLBACK (on_mapped), NULL);
  gtk_window_present (GTK_WINDOW (dialog));
}

/**
 * inf_path_dialog_ask:
 * @question: is copied
 * @done: called once, possibly before this function returns. The paths are approved only if the
 *   user has confirmed every page. If one is too long for a page, the user has been told so
 */
void
inf_path_dialog_ask (GtkWindow *parent, const InfPathQuestion *question, InfPathDialogDone done,
                     gpointer user_data)
{
  Pages *self = g_new0 (Pages, 1);

  g_set_weak_pointer (&self->parent, parent);
  self->heading = g_strdup (question->heading);
  self->body = g_strdup (question->body);
  self->verb = g_strdup (question->verb);
  self->paths = g_strdupv (question->paths);
  self->notes = g_strdupv (question->notes);
  self->choices = question->choices;
  self->done = done;
  self->user_data = user_data;
  show_page (self);
}
