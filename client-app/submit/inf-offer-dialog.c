#include "client-app/submit/inf-offer-dialog.h"

#include "client-app/submit/inf-offer-text.h"
#include "client-app/submit/inf-path-dialog.h"
#include "common/inf-error.h"
#include "libinfinity/client/inf-reply.h"

#include <glib/gi18n.h>

/* The one question about the paths that a job would get besides its folder: Jobs1.Preview or
 * Jobs1.ListMissing, then the dialog, then Jobs1.Approve. */

typedef struct
{
  GtkWidget *parent; /* weak */
  InfClientModel *model;
  InfJobSpec *spec;
  GPtrArray *offers;      /* those that the dialog lists */
  InfPathChoice *choices; /* one for each of them */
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
  g_free (self->choices);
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
on_answered (gboolean is_approved, gpointer user_data)
{
  g_autoptr (Question) self = user_data;

  if (!is_approved)
    return;
  if (!inf_client_model_is_up (self->model))
    {
      inf_client_model_show_toast (self->model, _ ("The job was not started"));
      return;
    }
  for (guint i = 0; i < self->offers->len; i++)
    ((InfOfferView *)self->offers->pdata[i])->is_left_out = self->choices[i] == INF_PATH_LEFT_OUT;

  InfDBusJobs1 *jobs = inf_service_get_jobs (inf_client_model_get_service (self->model));
  GCancellable *cancellable = inf_client_model_get_cancellable (self->model);
  GVariant *spec = inf_job_spec_to_dictionary (self->spec);
  GVariant *offers = inf_record_list_to_variant (&inf_offer_view_type, self->offers);

  inf_dbus_jobs1_call_approve (jobs, spec, offers, cancellable, on_approved,
                               g_steal_pointer (&self));
}

/* Takes @self. */
static void
show_dialog (Question *self, GtkWindow *window)
{
  guint n_paths = self->offers->len;
  g_autofree char *heading
      = g_strdup_printf (ngettext ("Send %u Path?", "Send %u Paths?", n_paths), n_paths);
  g_autofree char *name = inf_job_spec_base_name (self->spec);
  g_autofree char *body = g_strdup_printf (
      self->spec->job_file
          /* Translators: %s is the name of a job */
          ? _ ("“%s” would also get these files. Its hosts can read them, and change their data. "
               "If you "
               "send them, later jobs of this job file can get them without asking.")
          /* Translators: %s is the name of a job */
          : _ ("“%s” would also get these files. Its hosts can read them, and change their data. "
               "If you "
               "send them, later jobs of this project can get them without asking."),
      name);
  g_auto (GStrv) paths = g_new0 (char *, n_paths + 1);
  g_auto (GStrv) notes = g_new0 (char *, n_paths + 1);
  const char *verb = _ ("_Send");

  self->choices = g_new0 (InfPathChoice, n_paths);
  for (guint i = 0; i < n_paths; i++)
    {
      const InfOfferView *offer = self->offers->pdata[i];

      paths[i] = inf_offer_text_format_path (offer->path);
      notes[i] = inf_offer_text_describe (offer);
      if (inf_offer_view_may_be_left_out (offer))
        {
          self->choices[i] = inf_offer_view_is_private (offer) ? INF_PATH_LEFT_OUT : INF_PATH_SENT;
          verb = _ ("C_ontinue");
        }
    }
  const InfPathQuestion question = { heading, body, verb, paths, notes, self->choices };
  inf_path_dialog_ask (window, &question, on_answered, self);
}

static void
add_open_offers (Question *self, const GPtrArray *offers)
{
  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (!offer->is_approved)
        inf_record_list_add (self->offers, &inf_offer_view_type, offer);
    }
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

  if (preview)
    add_open_offers (self, preview->offers);
  if (self->offers->len > 0)
    show_dialog (g_steal_pointer (&self), GTK_WINDOW (root));
  else
    inf_client_model_show_toast (self->model, _ ("The job’s files have changed. Try again."));
}

static void
on_missing_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Question) self = user_data;
  GtkRoot *root = self->parent ? gtk_widget_get_root (self->parent) : NULL;
  g_autoptr (GVariant) list = NULL;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_jobs1_call_list_missing_finish (INF_DBUS_JOBS1 (source), &list, result, &error))
    {
      inf_client_model_show_error (self->model, error);
      return;
    }
  g_autoptr (GPtrArray) offers = inf_reply_decode_list (&inf_offer_view_type, list);
  if (!root || !offers || offers->len == 0)
    return;
  add_open_offers (self, offers);
  if (self->offers->len > 0)
    show_dialog (g_steal_pointer (&self), GTK_WINDOW (root));
  else
    self->is_approved = TRUE;
}

static Question *
question_new (GtkWidget *parent, InfClientModel *model, const InfJobSpec *spec,
              InfOfferDialogDone done, gpointer user_data)
{
  Question *self = g_new0 (Question, 1);

  g_set_weak_pointer (&self->parent, parent);
  self->model = g_object_ref (model);
  self->spec = inf_record_copy (&inf_job_spec_type, spec);
  self->offers = inf_record_list_new ();
  self->done = done;
  self->user_data = user_data;
  return self;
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
  Question *self = question_new (parent, model, spec, done, user_data);

  inf_copy_op_begin (
      copy, inf_service_get_jobs (service), "Preview",
      g_variant_new ("(@a{sv}s)", inf_job_spec_to_dictionary (spec), inf_copy_op_get_id (copy)),
      on_previewed, self);
  return copy;
}

/* Like inf_offer_dialog_begin(), for the paths that a host has named for the job @id of @spec. */
void
inf_offer_dialog_begin_missing (GtkWidget *parent, InfClientModel *model, const InfJobSpec *spec,
                                const char *id, InfOfferDialogDone done, gpointer user_data)
{
  Question *self = question_new (parent, model, spec, done, user_data);

  inf_dbus_jobs1_call_list_missing (inf_service_get_jobs (inf_client_model_get_service (model)), id,
                                    inf_client_model_get_cancellable (model), on_missing_listed,
                                    self);
}
