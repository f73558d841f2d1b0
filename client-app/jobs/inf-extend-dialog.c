#include "client-app/jobs/inf-extend-dialog.h"

#include "common/inf-credits.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "widgets/inf-message-dialog.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

#define DEFAULT_MINUTES 60
#define STEP_MINUTES 15
#define EXPLAIN_AFTER_S 2

typedef struct
{
  InfClientModel *model;
  InfJobItem *job;
  GtkSpinButton *minutes;
  GtkLabel *preview;
} Form;

typedef struct
{
  InfClientModel *model;
  guint timer;
} Call;

static void
form_free (gpointer data)
{
  Form *form = data;

  g_object_unref (form->model);
  g_object_unref (form->job);
  g_free (form);
}

static char *
describe_limit (guint64 limit_us, double most_ucredits)
{
  g_autofree char *limit = inf_ui_format_duration ((gint64)MIN (limit_us, G_MAXINT64));
  g_autofree char *most = inf_ui_format_cost (
      (gint64)inf_credits_round_up ((guint64)MIN (most_ucredits, G_MAXINT64 / 2)));

  if (most_ucredits < 1)
    /* Translators: %s is a duration */
    return g_strdup_printf (_ ("New time limit: %s"), limit);
  /* Translators: a duration, and an amount of credits */
  return g_strdup_printf (_ ("New time limit: %s · at most %s"), limit, most);
}

static guint64
get_extra_us (const Form *form)
{
  return (guint64)gtk_spin_button_get_value_as_int (form->minutes) * G_TIME_SPAN_MINUTE;
}

/* The maximum cost grows in proportion to the limit. */
static void
update_preview (Form *form)
{
  const InfJobView *job = &form->job->view;
  guint64 limit_us = job->time_limit_us + get_extra_us (form);
  g_autofree char *text = describe_limit (limit_us, (double)job->worst_case * (double)limit_us
                                                        / (double)MAX (job->time_limit_us, 1));

  gtk_label_set_label (form->preview, text);
}

static gboolean
on_slow (gpointer user_data)
{
  Call *call = user_data;

  call->timer = 0;
  inf_client_model_show_toast (call->model, _ ("Waiting for the nodes to agree…"));
  return G_SOURCE_REMOVE;
}

static void
on_extended (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  g_autofree Call *call = user_data;
  g_autoptr (InfClientModel) model = call->model;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (proxy), result, &error);
  g_autoptr (GVariant) info = reply ? g_variant_get_child_value (reply, 0) : NULL;
  g_autoptr (InfJobView) job = info ? inf_reply_decode (&inf_job_view_type, info) : NULL;
  g_autofree char *text = job ? describe_limit (job->time_limit_us, (double)job->worst_case) : NULL;

  g_clear_handle_id (&call->timer, g_source_remove);
  if (error)
    inf_client_model_show_error (model, error);
  else if (text)
    inf_client_model_show_toast (model, text);
}

static void
on_confirmed (Form *form)
{
  InfDBusJobs1 *jobs = inf_service_get_jobs (inf_client_model_get_service (form->model));

  if (!jobs)
    return;
  Call *call = g_new (Call, 1);
  *call = (Call){ g_object_ref (form->model),
                  g_timeout_add_seconds (EXPLAIN_AFTER_S, on_slow, call) };
  gtk_spin_button_update (form->minutes);
  g_dbus_proxy_call (G_DBUS_PROXY (jobs), "Extend",
                     g_variant_new ("(st)", form->job->view.id, get_extra_us (form)),
                     G_DBUS_CALL_FLAGS_NONE, G_MAXINT,
                     inf_client_model_get_cancellable (form->model), on_extended, call);
}

/* Asks how much time to add to the limit of @job, and reports the outcome in a toast. */
void
inf_extend_dialog_show (GtkWindow *parent, InfClientModel *model, InfJobItem *job)
{
  g_autofree char *heading = g_strdup_printf (_ ("Extend “%s”?"), job->view.name);
  AdwMessageDialog *dialog = inf_message_dialog_new_question (
      parent, heading, _ ("All of the job’s nodes must agree. You pay only for the time used."),
      _ ("_Extend"), ADW_RESPONSE_SUGGESTED);
  GtkWidget *minutes = gtk_spin_button_new_with_range (
      1, (double)(INF_JOB_SPEC_MAX_TIME_US / G_TIME_SPAN_MINUTE), 1);
  GtkWidget *label = g_object_new (GTK_TYPE_LABEL, "label", _ ("_Minutes to Add"), "use-underline",
                                   TRUE, "mnemonic-widget", minutes, NULL);
  GtkWidget *preview = g_object_new (GTK_TYPE_LABEL, "wrap", TRUE, "justify", GTK_JUSTIFY_CENTER,
                                     "max-width-chars", 30, NULL);
  GtkBox *box = GTK_BOX (gtk_box_new (GTK_ORIENTATION_VERTICAL, 6));
  Form *form = g_new (Form, 1);

  *form = (Form){ g_object_ref (model), g_object_ref (job), GTK_SPIN_BUTTON (minutes),
                  GTK_LABEL (preview) };
  g_object_set_data_full (G_OBJECT (dialog), "form", form, form_free);
  gtk_widget_set_halign (minutes, GTK_ALIGN_CENTER);
  gtk_widget_add_css_class (label, "heading");
  gtk_widget_add_css_class (preview, "dim-label");
  gtk_spin_button_set_increments (form->minutes, STEP_MINUTES, DEFAULT_MINUTES);
  gtk_box_append (box, label);
  gtk_box_append (box, minutes);
  gtk_box_append (box, preview);
  adw_message_dialog_set_extra_child (dialog, GTK_WIDGET (box));
  g_signal_connect_swapped (minutes, "value-changed", G_CALLBACK (update_preview), form);
  g_signal_connect_swapped (dialog, "response::confirm", G_CALLBACK (on_confirmed), form);
  gtk_spin_button_set_value (form->minutes, DEFAULT_MINUTES);
  gtk_window_present (GTK_WINDOW (dialog));
}
