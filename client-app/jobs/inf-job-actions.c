#include "client-app/jobs/inf-job-actions.h"

#include "client-app/submit/inf-submit-call.h"
#include "widgets/inf-message-dialog.h"

#include <adwaita.h>
#include <glib/gi18n.h>

/* What can be done with a job, wherever it is shown. */

typedef struct
{
  GWeakRef origin; /* what was used: its window goes to where the job leads */
  InfClientModel *model;
  char *id;
} Request;

static Request *
request_new (GtkWidget *origin, InfClientModel *model, InfJobItem *item)
{
  Request *request = g_new0 (Request, 1);

  g_weak_ref_init (&request->origin, origin);
  request->model = g_object_ref (model);
  request->id = g_strdup (inf_job_item_get_id (item));
  return request;
}

static void
request_free (Request *request)
{
  g_weak_ref_clear (&request->origin);
  g_object_unref (request->model);
  g_free (request->id);
  g_free (request);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Request, request_free)

/* Whether it can still be stopped. */
gboolean
inf_job_actions_can_cancel (InfJobItem *item)
{
  const InfJobFacts *facts = inf_job_item_get_facts (item);

  return !inf_job_facts_is_over (facts) && !g_str_equal (facts->state, "settling")
         && !g_str_equal (facts->state, "saving");
}

/* Whether it left something behind. */
gboolean
inf_job_actions_has_result (InfJobItem *item)
{
  return *inf_job_item_get_facts (item)->result != '\0';
}

/* Whether what it left behind is still to be written to the disk. */
gboolean
inf_job_actions_can_keep (InfJobItem *item)
{
  const InfJobFacts *facts = inf_job_item_get_facts (item);

  return inf_job_facts_is_over (facts) && *facts->unkept;
}

static InfDBusJobs1 *
get_jobs (Request *request)
{
  return inf_service_get_jobs (inf_client_model_get_service (request->model));
}

/* Returns: whether @error is NULL; who used it is told otherwise */
static gboolean
report_outcome (Request *request, GError *error)
{
  if (error)
    inf_client_model_show_error (request->model, error);
  return !error;
}

static void
on_cancelled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientModel) model = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_jobs1_call_cancel_finish (INF_DBUS_JOBS1 (source), result, &error))
    inf_client_model_show_error (model, error);
}

static void
on_removed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientModel) model = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_jobs1_call_remove_finish (INF_DBUS_JOBS1 (source), result, &error))
    inf_client_model_show_error (model, error);
}

static void
on_answer (AdwMessageDialog *dialog, const char *answer, gpointer user_data)
{
  Request *request = user_data;
  InfDBusJobs1 *jobs = get_jobs (request);

  if (g_str_equal (answer, "cancel-job") && jobs)
    inf_dbus_jobs1_call_cancel (jobs, request->id,
                                inf_client_model_get_cancellable (request->model), on_cancelled,
                                g_object_ref (request->model));
  else if (g_str_equal (answer, "remove-job") && jobs)
    inf_dbus_jobs1_call_remove (jobs, request->id,
                                inf_client_model_get_cancellable (request->model), on_removed,
                                g_object_ref (request->model));
}

static void
on_dialog_gone (gpointer data, GClosure *closure)
{
  request_free (data);
}

/* Asks whether to do with the job what @answer stands for.
 * @keep, @act: what the buttons say */
static void
ask_to_confirm (GtkWidget *origin, InfClientModel *model, InfJobItem *item, const char *heading,
                const char *body, const char *keep, const char *answer, const char *act)
{
  GtkWindow *window = GTK_WINDOW (gtk_widget_get_root (origin));
  GtkWidget *dialog = inf_message_dialog_new (window, heading, body);

  adw_message_dialog_add_responses (ADW_MESSAGE_DIALOG (dialog), "keep", keep, answer, act, NULL);
  adw_message_dialog_set_response_appearance (ADW_MESSAGE_DIALOG (dialog), answer,
                                              ADW_RESPONSE_DESTRUCTIVE);
  adw_message_dialog_set_default_response (ADW_MESSAGE_DIALOG (dialog), "keep");
  adw_message_dialog_set_close_response (ADW_MESSAGE_DIALOG (dialog), "keep");
  g_signal_connect_data (dialog, "response", G_CALLBACK (on_answer),
                         request_new (origin, model, item), on_dialog_gone, 0);
  gtk_window_present (GTK_WINDOW (dialog));
}

/**
 * inf_job_actions_cancel:
 * @origin: what was used
 * @model: whose job it is
 * @item: a job that is not over
 *
 * Asks, and then stops the job on all its hosts.
 */
void
inf_job_actions_cancel (GtkWidget *origin, InfClientModel *model, InfJobItem *item)
{
  g_autofree char *heading
      = g_strdup_printf (_ ("Cancel “%s”?"), inf_job_item_get_facts (item)->name);

  ask_to_confirm (origin, model, item, heading,
                  _ ("The job will be stopped on all hosts. Its output so far will be saved, but "
                     "credits already spent will not be refunded."),
                  _ ("_Keep Running"), "cancel-job", _ ("_Cancel Job"));
}

/**
 * inf_job_actions_remove:
 * @origin: what was used
 * @model: whose job it is
 * @item: a job that is over
 *
 * Asks, and then has the job forgotten.
 */
void
inf_job_actions_remove (GtkWidget *origin, InfClientModel *model, InfJobItem *item)
{
  g_autofree char *heading
      = g_strdup_printf (_ ("Remove “%s”?"), inf_job_item_get_facts (item)->name);

  ask_to_confirm (origin, model, item, heading,
                  _ ("The job and its log will be permanently deleted. Its results will be kept."),
                  _ ("_Cancel"), "remove-job", _ ("_Remove"));
}

static void
on_keeping (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientModel) model = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_dbus_jobs1_call_retry_save_finish (INF_DBUS_JOBS1 (source), result, &error))
    inf_client_model_show_error (model, error);
}

/* Tries again to write the result. */
void
inf_job_actions_keep (InfClientModel *model, InfJobItem *item)
{
  InfDBusJobs1 *jobs = inf_service_get_jobs (inf_client_model_get_service (model));

  if (jobs)
    inf_dbus_jobs1_call_retry_save (jobs, inf_job_item_get_id (item),
                                    inf_client_model_get_cancellable (model), on_keeping,
                                    g_object_ref (model));
}

static void
on_submitted (InfCopyOp *copying, GVariant *reply, GError *error, gpointer user_data)
{
  g_autoptr (Request) request = user_data;
  g_autoptr (GtkWidget) origin = g_weak_ref_get (&request->origin);
  const char *id = inf_submit_call_report (request->model, reply, error);

  if (id && origin)
    gtk_widget_activate_action (origin, "win.show-job", "s", id);
}

/* The first report of progress means that the job won't appear at once. */
static void
on_copy_progress (InfCopyOp *copying, InfClientModel *model)
{
  g_signal_handlers_disconnect_by_func (copying, on_copy_progress, model);
  inf_client_model_show_toast (model, _ ("Copying input files"));
}

static void
on_spec_to_submit (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Request) request = user_data;
  g_autoptr (GVariant) spec = NULL;
  g_autoptr (GError) error = NULL;

  inf_dbus_jobs1_call_get_spec_finish (INF_DBUS_JOBS1 (source), &spec, result, &error);
  if (!report_outcome (request, error) || !get_jobs (request))
    return;
  /* Standard input is not stored, so open the form, which explains that. */
  if (g_variant_lookup (spec, "needs-stdin", "b", NULL))
    {
      g_autoptr (GtkWidget) origin = g_weak_ref_get (&request->origin);
      if (origin)
        gtk_widget_activate_action_variant (origin, "win.submit-again", spec);
      return;
    }
  InfClientModel *model = request->model;
  g_autoptr (InfCopyOp) copying
      = inf_submit_call_begin (model, spec, on_submitted, g_steal_pointer (&request));
  g_signal_connect_object (copying, "changed", G_CALLBACK (on_copy_progress), model, 0);
}

static void
on_spec_to_change (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Request) request = user_data;
  g_autoptr (GtkWidget) origin = g_weak_ref_get (&request->origin);
  g_autoptr (GVariant) spec = NULL;
  g_autoptr (GError) error = NULL;

  inf_dbus_jobs1_call_get_spec_finish (INF_DBUS_JOBS1 (source), &spec, result, &error);
  if (report_outcome (request, error) && origin)
    gtk_widget_activate_action_variant (origin, "win.submit-again", spec);
}

static void
ask_for_spec (GtkWidget *origin, InfClientModel *model, InfJobItem *item,
              GAsyncReadyCallback callback)
{
  InfDBusJobs1 *jobs = inf_service_get_jobs (inf_client_model_get_service (model));

  if (jobs)
    inf_dbus_jobs1_call_get_spec (jobs, inf_job_item_get_id (item),
                                  inf_client_model_get_cancellable (model), callback,
                                  request_new (origin, model, item));
}

/* Submits the same once more, and goes to the new job. */
void
inf_job_actions_run_again (GtkWidget *origin, InfClientModel *model, InfJobItem *item)
{
  ask_for_spec (origin, model, item, on_spec_to_submit);
}

/* Opens a new submission that is filled in as this job was. */
void
inf_job_actions_duplicate (GtkWidget *origin, InfClientModel *model, InfJobItem *item)
{
  ask_for_spec (origin, model, item, on_spec_to_change);
}

/* Goes to what the job left behind. */
void
inf_job_actions_show_result (GtkWidget *origin, InfJobItem *item)
{
  /* a result has the name of its job */
  gtk_widget_activate_action (origin, "win.show-result", "s", inf_job_item_get_facts (item)->name);
}
