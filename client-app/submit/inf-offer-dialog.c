#include "client-app/submit/inf-offer-dialog.h"

#include "client-app/submit/inf-offer-text.h"
#include "common/inf-error.h"
#include "libinfinity/client/inf-reply.h"
#include "widgets/inf-message-dialog.h"

#include <glib/gi18n.h>

/* The one question about the paths that a job would get besides its folder: Jobs1.Preview, then the
 * dialog, then Jobs1.Approve. A host can make a path appear in the list, so no key answers it by
 * default, and the list is plain text that is never shortened. */

#define MAX_LIST_HEIGHT 280
#define LIST_WIDTH_CHARS 30

typedef struct
{
  GtkWidget *parent; /* weak */
  InfClientModel *model;
  InfJobSpec *spec;
  GPtrArray *offers; /* those that the dialog lists */
  gboolean is_approved;
  InfOfferDialogDone done;
  gpointer user_data;
} Question;

/* Reports the outcome, and frees @self. */
static void
question_end (Question *self)
{
  self->done (self->is_approved, self->user_data);
  g_clear_weak_pointer (&self->parent);
  g_object_unref (self->model);
  inf_record_unref (self->spec);
  g_ptr_array_unref (self->offers);
  g_free (self);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Question, question_end)

static void
on_approved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Question) self = user_data;
  g_autoptr (GError) error = NULL;

  self->is_approved = inf_dbus_jobs1_call_approve_finish (INF_DBUS_JOBS1 (source), result, &error);
  if (!self->is_approved)
    inf_client_model_show_error (self->model, error);
}

static void
on_response (GObject *dialog, const char *response)
{
  g_autoptr (Question) self = g_object_steal_data (dialog, "question");

  if (!self || !g_str_equal (response, "confirm"))
    return;
  if (!inf_client_model_is_up (self->model))
    {
      inf_client_model_show_toast (self->model, _ ("The job was not started"));
      return;
    }
  InfDBusJobs1 *jobs = inf_service_get_jobs (inf_client_model_get_service (self->model));
  GCancellable *cancellable = inf_client_model_get_cancellable (self->model);
  GVariant *spec = inf_job_spec_to_dictionary (self->spec);
  GVariant *offers = inf_record_list_to_variant (&inf_offer_view_type, self->offers);

  inf_dbus_jobs1_call_approve (jobs, spec, offers, cancellable, on_approved,
                               g_steal_pointer (&self));
}

static void
append_label (GtkWidget *box, const char *text, const char *css_class)
{
  g_autoptr (PangoAttrList) attributes = pango_attr_list_new ();

  /* A hyphen at the end of a line would look like a part of the path. */
  pango_attr_list_insert (attributes, pango_attr_insert_hyphens_new (FALSE));
  GtkWidget *label = g_object_new (GTK_TYPE_LABEL, "label", text, "xalign", 0.0, "wrap", TRUE,
                                   "wrap-mode", PANGO_WRAP_WORD_CHAR, "max-width-chars",
                                   LIST_WIDTH_CHARS, "attributes", attributes, NULL);
  gtk_widget_add_css_class (label, css_class);
  gtk_box_append (GTK_BOX (box), label);
}

static GtkWidget *
create_list (const GPtrArray *offers)
{
  GtkWidget *list = g_object_new (GTK_TYPE_BOX, "orientation", GTK_ORIENTATION_VERTICAL, "spacing",
                                  12, "margin-top", 12, "margin-bottom", 12, "margin-start", 12,
                                  "margin-end", 12, NULL);

  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];
      g_autofree char *path = inf_offer_text_format_path (offer->path);
      g_autofree char *description = inf_offer_text_describe (offer);
      GtkWidget *item = gtk_box_new (GTK_ORIENTATION_VERTICAL, 3);

      append_label (item, path, "heading");
      append_label (item, description, "caption");
      gtk_box_append (GTK_BOX (list), item);
    }
  /* Without the natural height, the viewport would squeeze labels that wrap. */
  GtkWidget *viewport
      = g_object_new (GTK_TYPE_VIEWPORT, "child", list, "vscroll-policy", GTK_SCROLL_NATURAL, NULL);
  GtkWidget *scroller = g_object_new (
      GTK_TYPE_SCROLLED_WINDOW, "child", viewport, "hscrollbar-policy", GTK_POLICY_NEVER,
      "overlay-scrolling", FALSE, "propagate-natural-height", TRUE, "max-content-height",
      MAX_LIST_HEIGHT, "accessible-role", GTK_ACCESSIBLE_ROLE_GROUP, NULL);

  gtk_widget_add_css_class (scroller, "card");
  gtk_widget_set_overflow (scroller, GTK_OVERFLOW_HIDDEN);
  gtk_accessible_update_property (GTK_ACCESSIBLE (scroller), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Paths to Send"), -1);
  return scroller;
}

/* Takes @self. */
static void
show_dialog (Question *self, GtkWindow *window)
{
  guint n_paths = self->offers->len;
  /* The number reveals the paths that are scrolled out of view. */
  g_autofree char *heading
      = g_strdup_printf (ngettext ("Send %u Path?", "Send %u Paths?", n_paths), n_paths);
  g_autofree char *name = inf_job_spec_base_name (self->spec);
  g_autofree char *body = g_strdup_printf (
      /* Translators: %s is the name of a job */
      _ ("“%s” would also get these files. Its hosts can read them, and change their data. If you "
         "send them, later jobs of this project can get them without asking."),
      name);
  AdwMessageDialog *dialog = inf_message_dialog_new (window, heading, body);
  GtkWidget *list = create_list (self->offers);

  adw_message_dialog_add_responses (dialog, "cancel", _ ("_Cancel"), "confirm", _ ("_Send"), NULL);
  adw_message_dialog_set_close_response (dialog, "cancel");
  adw_message_dialog_set_extra_child (dialog, list);
  /* Enter or Space would activate a button that has the focus. */
  gtk_window_set_focus (GTK_WINDOW (dialog), list);
  /* There is no response if the dialog is destroyed with its parent. */
  g_object_set_data_full (G_OBJECT (dialog), "question", self, (GDestroyNotify)question_end);
  g_signal_connect (dialog, "response", G_CALLBACK (on_response), NULL);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_previewed (InfCopyOp *copy, GVariant *reply, GError *error, gpointer user_data)
{
  g_autoptr (Question) self = user_data;
  GtkRoot *root = self->parent ? gtk_widget_get_root (self->parent) : NULL;

  if (!root || g_error_matches (error, INF_ERROR, INF_ERROR_CANCELLED))
    return;
  if (!reply)
    {
      inf_client_model_show_error (self->model, error);
      return;
    }
  g_autoptr (GVariant) dictionary = g_variant_get_child_value (reply, 0);
  g_autoptr (InfPreviewView) preview = inf_reply_decode (&inf_preview_view_type, dictionary);

  for (guint i = 0; preview && i < preview->offers->len; i++)
    {
      const InfOfferView *offer = preview->offers->pdata[i];

      if (!offer->is_approved)
        inf_record_list_add (self->offers, &inf_offer_view_type, offer);
    }
  if (self->offers->len > 0)
    show_dialog (g_steal_pointer (&self), GTK_WINDOW (root));
  else
    inf_client_model_show_toast (self->model, _ ("The job’s files have changed. Try again."));
}

/* @error: (nullable): of Jobs1.Submit or Jobs1.Retry */
gboolean
inf_offer_dialog_is_needed (const GError *error)
{
  return g_error_matches (error, INF_ERROR, INF_ERROR_NEEDS_APPROVAL);
}

/**
 * inf_offer_dialog_begin:
 * @model: infinityd must be running
 * @done: called once, after this function has returned
 *
 * Asks about the paths of @spec that lack approval, and saves a yes for exactly those. The next
 * attempt may need another question, because an approved script can name further paths.
 *
 * Returns: (transfer full): the progress of finding those paths
 */
InfCopyOp *
inf_offer_dialog_begin (GtkWidget *parent, InfClientModel *model, const InfJobSpec *spec,
                        InfOfferDialogDone done, gpointer user_data)
{
  InfService *service = inf_client_model_get_service (model);
  InfCopyOp *copy = inf_copy_op_new (service);
  Question *self = g_new0 (Question, 1);

  g_set_weak_pointer (&self->parent, parent);
  self->model = g_object_ref (model);
  self->spec = inf_record_copy (&inf_job_spec_type, spec);
  self->offers = inf_record_list_new ();
  self->done = done;
  self->user_data = user_data;
  inf_copy_op_begin (
      copy, inf_service_get_jobs (service), "Preview",
      g_variant_new ("(@a{sv}s)", inf_job_spec_to_dictionary (spec), inf_copy_op_get_id (copy)),
      on_previewed, self);
  return copy;
}
