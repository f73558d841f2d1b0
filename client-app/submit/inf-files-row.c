#include "client-app/submit/inf-files-row.h"

#include "client-app/submit/inf-offer-text.h"
#include "widgets/inf-accessible.h"

#include <glib/gi18n.h>

#define MAX_SKIPPED 50

/**
 * InfFilesRow:
 *
 * Expands to the user's saved answers that apply to a job, and to its skipped paths.
 * It is hidden if there are neither.
 *
 * Emits "withdraw" with the path of an answer that the user asks to withdraw.
 */
struct _InfFilesRow
{
  AdwExpanderRow parent_instance;

  GPtrArray *rows;
};

G_DEFINE_FINAL_TYPE (InfFilesRow, inf_files_row, ADW_TYPE_EXPANDER_ROW)

static AdwActionRow *
add_row (InfFilesRow *self, const char *title, const char *subtitle)
{
  GtkWidget *row = g_object_new (ADW_TYPE_ACTION_ROW, "use-markup", FALSE, NULL);

  g_object_set (row, "title", title, "subtitle", subtitle, NULL);
  adw_expander_row_add_row (ADW_EXPANDER_ROW (self), row);
  g_ptr_array_add (self->rows, row);
  return ADW_ACTION_ROW (row);
}

static void
on_withdraw_clicked (InfFilesRow *self, GObject *button)
{
  g_signal_emit_by_name (self, "withdraw", g_object_get_data (button, "path"));
}

static const char *
describe_answer (const InfOfferView *offer)
{
  if (offer->is_left_out)
    return offer->is_for_all_projects ? _ ("Left out in all projects") : _ ("Left out");
  return offer->is_for_all_projects ? _ ("Approved for all projects") : _ ("Approved");
}

static void
add_answers (InfFilesRow *self, const GPtrArray *offers)
{
  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (!offer->is_approved)
        continue;
      g_autofree char *path = inf_offer_text_format_path (offer->path);
      AdwActionRow *row = add_row (self, path, describe_answer (offer));
      GtkWidget *button = g_object_new (GTK_TYPE_BUTTON, "label", _ ("Withdraw"), "valign",
                                        GTK_ALIGN_CENTER, NULL);

      g_object_set_data_full (G_OBJECT (button), "path", g_strdup (offer->path), g_free);
      g_signal_connect_swapped (button, "clicked", G_CALLBACK (on_withdraw_clicked), self);
      adw_action_row_add_suffix (row, button);
    }
}

static void
add_skipped (InfFilesRow *self, char **skipped)
{
  g_autoptr (GString) paths = g_string_new (NULL);
  guint n_skipped = g_strv_length (skipped);

  for (guint i = 0; i < MIN (n_skipped, MAX_SKIPPED); i++)
    {
      g_autofree char *path = inf_offer_text_format_path (skipped[i]);

      g_string_append_printf (paths, "%s%s", i > 0 ? ", " : "", path);
    }
  if (n_skipped > MAX_SKIPPED)
    g_string_append (paths, ", …");
  if (n_skipped > 0)
    add_row (self, _ ("Not Sent"), paths->str);
}

static void
inf_files_row_finalize (GObject *object)
{
  g_ptr_array_unref (INF_FILES_ROW (object)->rows);
  G_OBJECT_CLASS (inf_files_row_parent_class)->finalize (object);
}

static void
inf_files_row_class_init (InfFilesRowClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_files_row_finalize;
  g_signal_new ("withdraw", INF_TYPE_FILES_ROW, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                1, G_TYPE_STRING);
}

static void
inf_files_row_init (InfFilesRow *self)
{
  self->rows = g_ptr_array_new ();
  adw_preferences_row_set_title (ADW_PREFERENCES_ROW (self), _ ("File Details"));
  inf_accessible_name_inner (GTK_WIDGET (self), GTK_TYPE_SWITCH, _ ("File Details"));
  gtk_widget_set_visible (GTK_WIDGET (self), FALSE);
}

/* @preview: (nullable): the reply of Jobs1.Preview */
void
inf_files_row_set_preview (InfFilesRow *self, const InfPreviewView *preview)
{
  for (guint i = 0; i < self->rows->len; i++)
    adw_expander_row_remove (ADW_EXPANDER_ROW (self), self->rows->pdata[i]);
  g_ptr_array_set_size (self->rows, 0);
  if (preview)
    {
      add_answers (self, preview->offers);
      add_skipped (self, preview->skipped);
    }
  gtk_widget_set_visible (GTK_WIDGET (self), self->rows->len > 0);
}
