#include "client-app/jobs/inf-delivery-dialog.h"

#include "client-app/submit/inf-path-dialog.h"
#include "common/inf-display.h"
#include "common/inf-sanitize.h"
#include "libinfinity/client/inf-copy-op.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-result-view.h"
#include "widgets/inf-message-dialog.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* Asks whether to put the files that a job wrote outside its folders at their paths:
 * Results1.GetOffer, then the dialog, then Results1.Deliver. Cancelling is no answer. */

typedef struct
{
  GtkWindow *window; /* weak */
  InfClientModel *model;
  char *result;
  char *code; /* of the list that the dialog shows */
} Question;

static void
question_free (Question *self)
{
  g_clear_weak_pointer (&self->window);
  g_object_unref (self->model);
  g_free (self->result);
  g_free (self->code);
  g_free (self);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Question, question_free)

/* Returns: (transfer full) (nullable): the record in @reply. Otherwise @error has been shown */
static gpointer
decode (Question *self, const InfRecordType *type, GVariant *reply, GError *error)
{
  if (!reply)
    {
      inf_client_model_show_error (self->model, error);
      return NULL;
    }
  g_autoptr (GVariant) value = g_variant_get_child_value (reply, 0);
  return inf_reply_decode (type, value);
}

static void
on_delivered (InfCopyOp *copy, GVariant *reply, GError *error, gpointer user_data)
{
  g_autoptr (Question) self = user_data;
  g_autoptr (InfOutputDeliveryView) report
      = decode (self, &inf_output_delivery_view_type, reply, error);

  if (!report)
    return;
  if (report->n_failed > 0)
    {
      if (self->window)
        inf_message_dialog_show (self->window, _ ("Some Files Were Not Saved"), report->error);
      return;
    }
  g_autofree char *folders
      = inf_display_paths ((const char *const *)report->folders, g_strv_length (report->folders));
  g_autofree char *message = g_strdup_printf (_ ("Saved to %s"), folders);
  inf_client_model_show_toast (self->model, message);
}

/* The first progress report means that the files will not appear at once. */
static void
on_progress (InfCopyOp *copy, InfClientModel *model)
{
  g_signal_handlers_disconnect_by_func (copy, on_progress, model);
  inf_client_model_show_toast (model, _ ("Saving…"));
}

static void
on_answered (gboolean is_approved, gpointer user_data)
{
  g_autoptr (Question) self = user_data;
  InfService *service = inf_client_model_get_service (self->model);

  if (!is_approved || !inf_client_model_is_up (self->model))
    return;
  g_autoptr (InfCopyOp) copy = inf_copy_op_new (service);
  GVariant *arguments
      = g_variant_new ("(sss)", self->result, self->code, inf_copy_op_get_id (copy));

  g_signal_connect_object (copy, "changed", G_CALLBACK (on_progress), self->model, 0);
  inf_copy_op_begin (copy, inf_service_get_results (service), "Deliver", arguments, on_delivered,
                     g_steal_pointer (&self));
}

static char *
describe_file (const InfOfferedOutputView *file)
{
  g_autofree char *size = inf_ui_format_size (file->size_bytes);
  g_autofree char *old_size = inf_ui_format_size (file->old_size_bytes);

  if (file->replaces)
    /* Translators: both are sizes */
    return g_strdup_printf (_ ("%s, replaces your file of %s"), size, old_size);
  if (file->is_in_new_folder)
    /* Translators: %s is a size */
    return g_strdup_printf (_ ("%s, new file in a new folder"), size);
  /* Translators: %s is a size */
  return g_strdup_printf (_ ("%s, new file"), size);
}

/* Takes @self. */
static void
show_dialog (Question *self, const InfOutputOfferView *offer)
{
  guint n_files = offer->files->len;
  g_autofree char *heading
      = g_strdup_printf (ngettext ("Put %u File There?", "Put %u Files There?", n_files), n_files);
  g_autofree char *body = g_strdup_printf (
      /* Translators: %s is the name of a job */
      _ ("“%s” wrote these files outside its folders. Its result keeps the old version of any file "
         "that is replaced."),
      self->result);
  g_auto (GStrv) paths = g_new0 (char *, n_files + 1);
  g_auto (GStrv) notes = g_new0 (char *, n_files + 1);

  for (guint i = 0; i < n_files; i++)
    {
      const InfOfferedOutputView *file = offer->files->pdata[i];
      g_autofree char *abbreviated = inf_display_path (file->path);

      paths[i] = inf_sanitize_path (abbreviated);
      notes[i] = describe_file (file);
    }
  self->code = g_strdup (offer->code);
  const InfPathQuestion question
      = { .heading = heading, .body = body, .verb = _ ("_Save"), .paths = paths, .notes = notes };
  inf_path_dialog_ask (self->window, &question, on_answered, self);
}

static void
on_offered (InfCopyOp *copy, GVariant *reply, GError *error, gpointer user_data)
{
  g_autoptr (Question) self = user_data;
  g_autoptr (InfOutputOfferView) offer = decode (self, &inf_output_offer_view_type, reply, error);

  if (!offer || !self->window)
    return;
  if (offer->files->len > 0)
    show_dialog (g_steal_pointer (&self), offer);
  else
    inf_client_model_show_toast (self->model, _ ("No files are left to save"));
}

/* Asks about the files of @result, and delivers them after a yes. */
void
inf_delivery_dialog_begin (GtkWindow *window, InfClientModel *model, const char *result)
{
  InfService *service = inf_client_model_get_service (model);

  if (!inf_client_model_is_up (model))
    return;
  g_autoptr (InfCopyOp) copy = inf_copy_op_new (service);
  Question *self = g_new0 (Question, 1);

  g_set_weak_pointer (&self->window, window);
  self->model = g_object_ref (model);
  self->result = g_strdup (result);
  inf_copy_op_begin (copy, inf_service_get_results (service), "GetOffer",
                     g_variant_new ("(ss)", result, inf_copy_op_get_id (copy)), on_offered, self);
}
