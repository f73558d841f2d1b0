#include "host-app/history/inf-host-week.h"

#include "host-app/inf-usage.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-core-time-view.h"
#include "widgets/inf-closures.h"
#include "widgets/inf-credits-account.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

#define RELOAD_INTERVAL_S 5

/* The last seven days: the core time that this node gave and used, whose jobs it ran, and what it
 * earned. It follows infinityd only while it is mapped. */
struct _InfHostWeek
{
  GtkBox parent_instance;

  InfService *service;
  GCancellable *loading; /* set while a request for the core time is pending */
  guint timer;

  InfUsage *usage;
  InfCreditsAccount *account;
  GtkLabel *given;
  GtkLabel *used;
  GtkLabel *earned;
  GtkLabel *note;
  GtkWidget *jobs;
  GtkWidget *days_card;
  GtkGrid *days;
};

G_DEFINE_FINAL_TYPE (InfHostWeek, inf_host_week, GTK_TYPE_BOX)

/* Screen readers skip the bar, because a label next to it has the amount. */
static GtkWidget *
create_bar (const char *css_class)
{
  GtkWidget *bar
      = g_object_new (GTK_TYPE_PROGRESS_BAR, "accessible-role", GTK_ACCESSIBLE_ROLE_PRESENTATION,
                      "hexpand", TRUE, "valign", GTK_ALIGN_CENTER, NULL);

  gtk_widget_add_css_class (bar, "week-bar");
  gtk_widget_add_css_class (bar, css_class);
  return bar;
}

static char *
format_core_time (gint64 core_time_us)
{
  return inf_ui_format_hours ((double)core_time_us / G_USEC_PER_SEC);
}

static void
add_job (InfHostWeek *self, const char *markup, double fraction)
{
  GtkWidget *label = g_object_new (GTK_TYPE_LABEL, "label", markup, "use-markup", TRUE, "xalign",
                                   0.0, "ellipsize", PANGO_ELLIPSIZE_END, NULL);
  GtkWidget *bar = create_bar ("given");

  gtk_progress_bar_set_fraction (GTK_PROGRESS_BAR (bar), fraction);
  gtk_box_append (GTK_BOX (self->jobs), label);
  gtk_box_append (GTK_BOX (self->jobs), bar);
}

static void
show_core_time (InfHostWeek *self, const InfCoreTimeView *view)
{
  g_autofree char *given = format_core_time (view->given_us);
  g_autofree char *used = format_core_time (view->used_us);
  double whole_us = MAX (view->given_us, 1);
  gint64 rest_us = view->given_us;

  gtk_label_set_text (self->given, given);
  gtk_label_set_text (self->used, used);
  gtk_label_set_text (self->note, view->largest->len > 0
                                      ? ""
                                      : _ ("Jobs that this node runs for others will appear here"));
  while (gtk_widget_get_first_child (self->jobs))
    gtk_box_remove (GTK_BOX (self->jobs), gtk_widget_get_first_child (self->jobs));
  for (guint i = 0; i < view->largest->len; i++)
    {
      const InfGivenTimeView *part = view->largest->pdata[i];
      g_autofree char *time = format_core_time (part->given_us);
      /* Translators: an amount such as “41 hours”, a node's name, a job's name */
      g_autofree char *markup = g_markup_printf_escaped (_ ("<b>%s</b> for %s’s %s"), time,
                                                         part->submitter_name, part->job_name);

      add_job (self, markup, part->given_us / whole_us);
      rest_us -= part->given_us;
    }
  if (rest_us >= G_TIME_SPAN_SECOND)
    {
      g_autofree char *time = format_core_time (rest_us);
      /* Translators: an amount such as “41 hours” */
      g_autofree char *markup = g_markup_printf_escaped (_ ("<b>%s</b> for other jobs"), time);

      add_job (self, markup, rest_us / whole_us);
    }
  gtk_widget_set_visible (self->jobs, view->largest->len > 0);
}

static void
on_core_time (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfHostWeek *self = user_data; /* invalid after cancellation */
  g_autoptr (GVariant) reply = NULL;
  g_autoptr (GError) error = NULL;

  inf_dbus_credits1_call_get_core_time_finish (INF_DBUS_CREDITS1 (source), &reply, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->loading);
  g_autoptr (InfCoreTimeView) view
      = reply ? inf_reply_decode (&inf_core_time_view_type, reply) : NULL;
  if (view)
    show_core_time (self, view);
  else
    gtk_label_set_text (self->note, _ ("Could not load this week’s core time"));
}

static gboolean
load_core_time (gpointer user_data)
{
  InfHostWeek *self = user_data;
  InfDBusCredits1 *credits = inf_service_get_credits (self->service);

  if (credits && !self->loading)
    {
      self->loading = g_cancellable_new ();
      inf_dbus_credits1_call_get_core_time (credits, INF_USAGE_DAYS, self->loading, on_core_time,
                                            self);
    }
  return G_SOURCE_CONTINUE;
}

static char *
format_day (guint age_days)
{
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();
  g_autoptr (GDateTime) day = g_date_time_add_days (now, -(int)age_days);

  return age_days == 0 ? g_strdup (_ ("Today")) : g_date_time_format (day, "%A");
}

static void
show_earnings (InfHostWeek *self)
{
  guint64 total = 0;
  guint64 highest = 1;

  for (guint age = 0; age < INF_USAGE_DAYS; age++)
    {
      total += inf_usage_get_earned (self->usage, age);
      highest = MAX (highest, inf_usage_get_earned (self->usage, age));
    }
  for (guint age = 0; age < INF_USAGE_DAYS; age++)
    {
      guint64 earned = inf_usage_get_earned (self->usage, age);
      g_autofree char *day = format_day (age);
      g_autofree char *amount = inf_ui_format_balance ((gint64)earned);

      g_object_set (gtk_grid_get_child_at (self->days, 0, age), "label", day, NULL);
      g_object_set (gtk_grid_get_child_at (self->days, 1, age), "fraction",
                    (double)earned / highest, NULL);
      g_object_set (gtk_grid_get_child_at (self->days, 2, age), "label", amount, NULL);
    }
  g_autofree char *total_text = inf_ui_format_cost ((gint64)total);
  gtk_label_set_text (self->earned, total_text);
  gtk_widget_set_visible (self->days_card, total > 0);
}

static void
inf_host_week_map (GtkWidget *widget)
{
  InfHostWeek *self = INF_HOST_WEEK (widget);

  GTK_WIDGET_CLASS (inf_host_week_parent_class)->map (widget);
  inf_usage_start (self->usage, self->service);
  inf_credits_account_load_usual_price (self->account);
  load_core_time (self);
  self->timer = g_timeout_add_seconds (RELOAD_INTERVAL_S, load_core_time, self);
}

static void
inf_host_week_unmap (GtkWidget *widget)
{
  InfHostWeek *self = INF_HOST_WEEK (widget);

  g_clear_handle_id (&self->timer, g_source_remove);
  g_cancellable_cancel (self->loading);
  g_clear_object (&self->loading);
  inf_usage_stop (self->usage);
  GTK_WIDGET_CLASS (inf_host_week_parent_class)->unmap (widget);
}

static void
inf_host_week_dispose (GObject *object)
{
  g_clear_object (&INF_HOST_WEEK (object)->service);
  G_OBJECT_CLASS (inf_host_week_parent_class)->dispose (object);
}

static void
inf_host_week_class_init (InfHostWeekClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_host_week_dispose;
  widget_class->map = inf_host_week_map;
  widget_class->unmap = inf_host_week_unmap;
  g_type_ensure (INF_TYPE_CREDITS_ACCOUNT);
  g_type_ensure (INF_TYPE_USAGE);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-host-week.ui");
  gtk_widget_class_bind_template_child (widget_class, InfHostWeek, usage);
  gtk_widget_class_bind_template_child (widget_class, InfHostWeek, account);
  gtk_widget_class_bind_template_child (widget_class, InfHostWeek, given);
  gtk_widget_class_bind_template_child (widget_class, InfHostWeek, used);
  gtk_widget_class_bind_template_child (widget_class, InfHostWeek, earned);
  gtk_widget_class_bind_template_child (widget_class, InfHostWeek, note);
  gtk_widget_class_bind_template_child (widget_class, InfHostWeek, jobs);
  gtk_widget_class_bind_template_child (widget_class, InfHostWeek, days_card);
  gtk_widget_class_bind_template_child (widget_class, InfHostWeek, days);
  inf_closures_bind (widget_class);
  gtk_widget_class_bind_template_callback (widget_class, show_earnings);
}

static void
inf_host_week_init (InfHostWeek *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  for (int row = 0; row < INF_USAGE_DAYS; row++)
    {
      GtkWidget *amount = g_object_new (GTK_TYPE_LABEL, "xalign", 1.0, NULL);

      gtk_widget_add_css_class (amount, "numeric");
      gtk_grid_attach (self->days, g_object_new (GTK_TYPE_LABEL, "xalign", 0.0, NULL), 0, row, 1,
                       1);
      gtk_grid_attach (self->days, create_bar ("earned"), 1, row, 1, 1);
      gtk_grid_attach (self->days, amount, 2, row, 1, 1);
    }
}

/* Call this once, before the widget is mapped. */
void
inf_host_week_set_service (InfHostWeek *self, InfService *service)
{
  self->service = g_object_ref (service);
  inf_credits_account_follow (self->account, service);
}
