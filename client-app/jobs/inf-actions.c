#include "client-app/jobs/inf-actions.h"

#include "client-app/jobs/inf-extend-dialog.h"
#include "client-app/submit/inf-offer-dialog.h"
#include "client-app/submit/inf-submit-call.h"
#include "common/inf-display.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-result-view.h"
#include "widgets/inf-message-dialog.h"

#include <glib/gi18n.h>

/**
 * InfJobActions:
 *
 * The `job.*` actions, which apply to the job that is open or selected.
 */
struct _InfJobActions
{
  GSimpleActionGroup parent_instance;

  GtkWidget *widget; /* weak */
  InfClientModel *model;
  InfJobItem *job; /* nullable */
};

G_DEFINE_FINAL_TYPE (InfJobActions, inf_job_actions, G_TYPE_SIMPLE_ACTION_GROUP)

static InfService *
get_service (InfJobActions *self)
{
  return inf_client_model_get_service (self->model);
}

/* Calls a method that takes one string. @callback gets a reference to @self. */
static void
call (InfJobActions *self, gpointer proxy, const char *method, const char *argument,
      GAsyncReadyCallback callback)
{
  if (proxy)
    g_dbus_proxy_call (proxy, method, g_variant_new ("(s)", argument), G_DBUS_CALL_FLAGS_NONE,
                       G_MAXINT, inf_client_model_get_cancellable (self->model), callback,
                       g_object_ref (self));
}

/* Returns (transfer full) the reply, or shows the error and returns %NULL. */
static GVariant *
finish_call (InfJobActions *self, GObject *proxy, GAsyncResult *result)
{
  g_autoptr (GError) error = NULL;
  GVariant *reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (proxy), result, &error);

  if (!reply)
    inf_client_model_show_error (self->model, error);
  return reply;
}

static void
on_called (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobActions) self = user_data;
  GVariant *reply = finish_call (self, proxy, result);

  g_clear_pointer (&reply, g_variant_unref);
}

typedef struct
{
  InfJobActions *actions;
  InfJobItem *job;
} Removal;

/* A job has one more result for each time that the user retried it. */
static void
remove_earlier_results (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autofree Removal *removal = user_data;
  g_autoptr (InfJobActions) self = removal->actions;
  g_autoptr (InfJobItem) job = removal->job;
  g_autoptr (GVariant) reply = finish_call (self, proxy, result);
  g_autoptr (GVariant) list = reply ? g_variant_get_child_value (reply, 0) : NULL;
  g_autoptr (GPtrArray) results
      = list ? inf_record_list_from_variant (&inf_result_view_type, list, NULL) : NULL;

  for (guint i = 0; results && i < results->len; i++)
    {
      const InfResultView *view = results->pdata[i];

      if (g_str_equal (view->job, job->view.id) && !g_str_equal (view->name, job->view.name))
        call (self, proxy, "Remove", view->name, on_called);
    }
}

/* A retry or a new submission of a job, which is repeated after each approval. */
typedef struct
{
  InfJobActions *actions;
  char *retried_id;    /* NULL for a new submission */
  InfJobSpec *spec;    /* NULL until a retry needs approval */
  InfJobLimits limits; /* of a retry */
  InfJobItem *job;     /* while its remedy waits for the spec; otherwise NULL */
} Start;

static void
start_free (Start *start)
{
  g_object_unref (start->actions);
  g_free (start->retried_id);
  inf_record_unref (start->spec);
  g_clear_object (&start->job);
  g_free (start);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Start, start_free)

static void call_retry (Start *start);
static void call_submit (Start *start);

static void
edit (InfJobActions *self, const InfJobSpec *spec)
{
  gtk_widget_activate_action_variant (self->widget, "win.submit-again",
                                      inf_job_spec_to_dictionary (spec));
}

static void
on_answered (gboolean is_approved, gpointer user_data)
{
  g_autoptr (Start) start = user_data;

  if (!is_approved || !inf_client_model_is_up (start->actions->model))
    return;
  if (start->retried_id)
    call_retry (g_steal_pointer (&start));
  else if (start->spec->needs_stdin)
    edit (start->actions, start->spec);
  else
    call_submit (g_steal_pointer (&start));
}

/* The first progress report means that the job will not appear at once. */
static void
on_copy_progress (InfCopyOp *copy, InfClientModel *model)
{
  g_signal_handlers_disconnect_by_func (copy, on_copy_progress, model);
  inf_client_model_show_toast (model, _ ("Preparing files"));
}

/* Takes @start. */
static void
ask (Start *start)
{
  InfJobActions *self = start->actions;

  if (!start->spec || !self->widget || !inf_client_model_is_up (self->model))
    {
      start_free (start);
      return;
    }
  g_autoptr (InfCopyOp) copy
      = inf_offer_dialog_begin (self->widget, self->model, start->spec, on_answered, start);

  g_signal_connect_object (copy, "changed", G_CALLBACK (on_copy_progress), self->model, 0);
}

static void
on_spec_to_approve (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  Start *start = user_data;
  g_autoptr (GVariant) reply = finish_call (start->actions, proxy, result);
  g_autoptr (GVariant) dictionary = reply ? g_variant_get_child_value (reply, 0) : NULL;

  inf_record_unref (start->spec);
  start->spec = reply ? inf_reply_decode (&inf_job_spec_type, dictionary) : NULL;
  ask (start);
}

static void
report_retry (InfJobActions *self, GVariant *reply)
{
  g_autoptr (GVariant) info = g_variant_get_child_value (reply, 0);
  g_autoptr (InfJobView) job = inf_record_from_variant (&inf_job_view_type, info, NULL);

  if (!job || job->state == INF_JOB_SAVING)
    return;
  g_autofree char *names = inf_display_paths ((const char *const *)job->changed, job->n_changed);
  g_autofree char *message
      = !*names ? g_strdup (_ ("Retrying with the same files"))
                : g_strdup_printf (job->array.n_done > 0
                                       ? _ ("Changed files: %s. Finished tasks used the old files.")
                                       : _ ("Changed files: %s"),
                                   names);
  inf_client_model_show_toast (self->model, message);

  /* A toast would cut off the names, and disappear before the user has checked the files. */
  g_autofree char *failed_outputs = inf_job_view_describe_failed_outputs (job);
  if (failed_outputs && self->widget)
    inf_message_dialog_show (GTK_WINDOW (gtk_widget_get_root (self->widget)),
                             _ ("Earlier Output Is Kept"), failed_outputs);
}

static void
on_retried (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Start) start = user_data;
  InfJobActions *self = start->actions;
  const char *id = start->retried_id;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (proxy), result, &error);

  if (reply)
    report_retry (self, reply);
  else if (inf_offer_dialog_is_needed (error))
    inf_dbus_jobs1_call_get_spec (INF_DBUS_JOBS1 (proxy), id,
                                  inf_client_model_get_cancellable (self->model),
                                  on_spec_to_approve, g_steal_pointer (&start));
  else
    inf_client_model_show_error (self->model, error);
}

/* Takes @start. */
static void
call_retry (Start *start)
{
  InfJobActions *self = start->actions;

  g_dbus_proxy_call (G_DBUS_PROXY (inf_service_get_jobs (get_service (self))), "Retry",
                     g_variant_new ("(s@a{sv}s)", start->retried_id,
                                    inf_record_to_variant (&inf_job_limits_type, &start->limits),
                                    ""),
                     G_DBUS_CALL_FLAGS_NONE, G_MAXINT,
                     inf_client_model_get_cancellable (self->model), on_retried, start);
}

static void
retry (InfJobActions *self, InfJobItem *job, InfJobLimits limits)
{
  if (!inf_client_model_is_up (self->model))
    return;
  Start *start = g_new0 (Start, 1);

  start->actions = g_object_ref (self);
  start->retried_id = g_strdup (job->view.id);
  start->limits = limits;
  call_retry (start);
}

static void
on_response (InfJobActions *self, const char *response, GObject *dialog)
{
  InfJobItem *job = g_object_get_data (dialog, "job");
  InfDBusJobs1 *jobs = inf_service_get_jobs (get_service (self));
  InfDBusResults1 *results = inf_service_get_results (get_service (self));
  gboolean removes_all = g_str_equal (response, "remove-all");

  if (g_str_equal (response, "cancel-job"))
    call (self, jobs, "Cancel", job->view.id, on_called);
  if (g_str_equal (response, "retry-job"))
    retry (self, job, (InfJobLimits){ 0 });
  if ((removes_all || g_str_equal (response, "remove-job")) && !job->is_removed)
    call (self, jobs, "Remove", job->view.id, on_called);
  if (removes_all && results)
    {
      Removal removal = { g_object_ref (self), g_object_ref (job) };

      call (self, results, "Remove", job->view.name, on_called);
      inf_dbus_results1_call_list_summaries (
          results, inf_client_model_get_cancellable (self->model), remove_earlier_results,
          g_memdup2 (&removal, sizeof removal));
    }
}

static AdwMessageDialog *
create_dialog (InfJobActions *self, const char *heading, const char *body, const char *close_label)
{
  GtkWindow *window = GTK_WINDOW (gtk_widget_get_root (self->widget));
  AdwMessageDialog *dialog = inf_message_dialog_new (window, heading, body);

  adw_message_dialog_add_response (dialog, "close", close_label);
  adw_message_dialog_set_default_response (dialog, "close");
  g_object_set_data_full (G_OBJECT (dialog), "job", g_object_ref (self->job), g_object_unref);
  g_signal_connect_object (dialog, "response", G_CALLBACK (on_response), self, G_CONNECT_SWAPPED);
  return dialog;
}

static void
present_dialog (AdwMessageDialog *dialog, const char *response, const char *label)
{
  adw_message_dialog_add_response (dialog, response, label);
  adw_message_dialog_set_response_appearance (dialog, response, ADW_RESPONSE_DESTRUCTIVE);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
activate_cancel (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfJobActions *self = user_data;
  g_autofree char *heading = g_strdup_printf (_ ("Cancel “%s”?"), self->job->view.name);
  const char *body = _ ("The job will be stopped on all nodes. Its output so far will be saved, "
                        "but credits already spent will not be refunded.");
  InfJobState state = self->job->view.state;

  if (self->job->view.is_blocked && (state == INF_JOB_RUNNING || state == INF_JOB_COLLECTING))
    body = _ ("The job’s output files cannot be downloaded right now. If you cancel the job, they "
              "can be lost, even if the program has finished.");
  present_dialog (create_dialog (self, heading, body, _ ("_Keep Running")), "cancel-job",
                  _ ("_Cancel Job"));
}

static void
activate_extend (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfJobActions *self = user_data;

  inf_extend_dialog_show (GTK_WINDOW (gtk_widget_get_root (self->widget)), self->model, self->job);
}

static void
activate_remove (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfJobActions *self = user_data;
  gboolean has_result = *self->job->view.result != '\0';
  g_autofree char *heading = g_strdup_printf (_ ("Remove “%s”?"), self->job->view.name);
  const char *body = has_result ? _ ("The job and its output files will be permanently deleted. "
                                     "Files that you downloaded are not affected.")
                                : _ ("The job and its log will be permanently deleted.");
  AdwMessageDialog *dialog = create_dialog (self, heading, body, _ ("_Cancel"));

  if (has_result && !self->job->is_removed)
    adw_message_dialog_add_response (dialog, "remove-job", _ ("Remove but _Keep Files"));
  present_dialog (dialog, has_result ? "remove-all" : "remove-job", _ ("_Remove"));
}

static void
activate_retry (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfJobActions *self = user_data;
  g_autofree char *heading = g_strdup_printf (_ ("Retry “%s”?"), self->job->view.name);
  const char *body = _ ("The job will start again on other nodes. All work since its last "
                        "checkpoint will be lost, even if the program has finished.");

  if (inf_cause_is (self->job->view.cause, INF_CAUSE_HOST_SILENT))
    present_dialog (create_dialog (self, heading, body, _ ("_Keep Waiting")), "retry-job",
                    _ ("Re_try"));
  else
    retry (self, self->job, (InfJobLimits){ 0 });
}

static void
on_submitted (InfCopyOp *copy, GVariant *reply, GError *error, gpointer user_data)
{
  g_autoptr (Start) start = user_data;
  InfJobActions *self = start->actions;

  if (inf_offer_dialog_is_needed (error))
    {
      ask (g_steal_pointer (&start));
      return;
    }
  const char *id = inf_submit_call_report (self->model, reply, error);

  if (id && self->widget)
    gtk_widget_activate_action (self->widget, "win.show-job", "s", id);
}

/* Takes @start. */
static void
call_submit (Start *start)
{
  InfClientModel *model = start->actions->model;
  g_autoptr (InfCopyOp) copy = inf_submit_call_begin (model, start->spec, on_submitted, start);

  g_signal_connect_object (copy, "changed", G_CALLBACK (on_copy_progress), model, 0);
}

static InfJobSpec *
finish_get_spec (InfJobActions *self, GObject *proxy, GAsyncResult *result)
{
  g_autoptr (GVariant) reply = finish_call (self, proxy, result);
  g_autoptr (GVariant) dictionary = reply ? g_variant_get_child_value (reply, 0) : NULL;

  return reply && self->widget ? inf_reply_decode (&inf_job_spec_type, dictionary) : NULL;
}

static void
on_spec_to_submit (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobActions) self = user_data;
  g_autoptr (InfJobSpec) spec = finish_get_spec (self, proxy, result);

  if (!spec)
    return;
  /* Standard input is not stored, so such a job opens in the form, which explains that. */
  if (spec->needs_stdin)
    {
      edit (self, spec);
      return;
    }
  Start *start = g_new0 (Start, 1);
  start->actions = g_object_ref (self);
  start->spec = g_steal_pointer (&spec);
  call_submit (start);
}

static void
on_spec_to_edit (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfJobActions) self = user_data;
  g_autoptr (InfJobSpec) spec = finish_get_spec (self, proxy, result);

  if (spec)
    edit (self, spec);
}

/* Asks about the paths of the remedy, or opens the form with its settings. */
static void
on_spec_to_remedy (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Start) start = user_data;
  InfJobActions *self = start->actions;
  const InfJobView *job = &start->job->view;
  g_autoptr (GVariant) settings = inf_remedy_dup_settings (&job->remedy);

  start->spec = finish_get_spec (self, proxy, result);
  if (!start->spec || !inf_client_model_is_up (self->model))
    return;
  if (inf_remedy_sends_more (&job->remedy))
    {
      const InfJobSpec *spec = start->spec;

      start->retried_id = job->remedy.is_retry ? g_strdup (job->id) : NULL;
      inf_offer_dialog_begin_missing (self->widget, self->model, spec, job->id, on_answered,
                                      g_steal_pointer (&start));
      return;
    }
  for (guint i = 0; i < inf_job_spec_type.n_fields; i++)
    {
      const InfField *field = &inf_job_spec_type.fields[i];
      g_autoptr (GVariant) value = g_variant_lookup_value (settings, field->name, NULL);

      if (value)
        inf_field_set (field, start->spec, value, NULL);
    }
  edit (self, start->spec);
}

static void
activate_run_again (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfJobActions *self = user_data;

  call (self, inf_service_get_jobs (get_service (self)), "GetSpec", self->job->view.id,
        on_spec_to_submit);
}

static void
activate_edit (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfJobActions *self = user_data;

  call (self, inf_service_get_jobs (get_service (self)), "GetSpec", self->job->view.id,
        on_spec_to_edit);
}

/* A job without a remedy runs again. */
static void
activate_remedy (GSimpleAction *action, GVariant *parameter, gpointer user_data)
{
  InfJobActions *self = user_data;
  const InfRemedy *remedy = &self->job->view.remedy;
  InfDBusJobs1 *jobs = inf_service_get_jobs (get_service (self));

  if (!jobs)
    return;
  if (inf_remedy_needs_edit (remedy) || inf_remedy_sends_more (remedy))
    {
      Start *start = g_new0 (Start, 1);

      start->actions = g_object_ref (self);
      start->job = g_object_ref (self->job);
      inf_dbus_jobs1_call_get_spec (jobs, self->job->view.id,
                                    inf_client_model_get_cancellable (self->model),
                                    on_spec_to_remedy, start);
    }
  else if (remedy->code == INF_REMEDY_MEMORY)
    retry (self, self->job, (InfJobLimits){ .memory_bytes = remedy->value });
  else if (remedy->code == INF_REMEDY_TIME_LIMIT)
    retry (self, self->job, (InfJobLimits){ .time_limit_us = remedy->value });
  else if (remedy->is_retry)
    activate_retry (action, parameter, self);
  else
    activate_run_again (action, parameter, self);
}

static void
enable (InfJobActions *self, const char *name, gboolean is_enabled)
{
  g_simple_action_set_enabled (
      G_SIMPLE_ACTION (g_action_map_lookup_action (G_ACTION_MAP (self), name)), is_enabled);
}

static void
update_enabled (InfJobActions *self)
{
  InfJobItem *job = self->job;
  gboolean is_active = job && job->is_active;
  gboolean exists = job && !job->is_removed;

  enable (self, "cancel",
          is_active && job->view.state != INF_JOB_SETTLING && job->view.state != INF_JOB_SAVING);
  enable (self, "extend", is_active && job->view.can_extend);
  enable (self, "remove", job && !is_active);
  enable (self, "retry", exists && job->view.can_retry);
  enable (self, "remedy", exists);
  enable (self, "run-again", exists);
  enable (self, "edit", exists);
}

static void
inf_job_actions_finalize (GObject *object)
{
  InfJobActions *self = INF_JOB_ACTIONS (object);

  g_clear_weak_pointer (&self->widget);
  g_clear_object (&self->job);
  g_clear_object (&self->model);
  G_OBJECT_CLASS (inf_job_actions_parent_class)->finalize (object);
}

static void
inf_job_actions_class_init (InfJobActionsClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_actions_finalize;
}

static void
inf_job_actions_init (InfJobActions *self)
{
  static const GActionEntry entries[] = {
    { "cancel", activate_cancel }, { "edit", activate_edit },
    { "remove", activate_remove }, { "run-again", activate_run_again },
    { "extend", activate_extend }, { "retry", activate_retry },
    { "remedy", activate_remedy },
  };

  g_action_map_add_action_entries (G_ACTION_MAP (self), entries, G_N_ELEMENTS (entries), self);
  update_enabled (self);
}

/* Returns (transfer full) the actions, which are also inserted into @widget. */
InfJobActions *
inf_job_actions_new (GtkWidget *widget, InfClientModel *model)
{
  InfJobActions *self = g_object_new (INF_TYPE_JOB_ACTIONS, NULL);

  g_set_weak_pointer (&self->widget, widget);
  self->model = g_object_ref (model);
  gtk_widget_insert_action_group (widget, "job", G_ACTION_GROUP (self));
  return self;
}

/* @job: (nullable): %NULL disables all actions */
void
inf_job_actions_set_job (InfJobActions *self, InfJobItem *job)
{
  if (self->job)
    g_signal_handlers_disconnect_by_data (self->job, self);
  g_set_object (&self->job, job);
  if (job)
    g_signal_connect_object (job, "changed", G_CALLBACK (update_enabled), self, G_CONNECT_SWAPPED);
  update_enabled (self);
}
