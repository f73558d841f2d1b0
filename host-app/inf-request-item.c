#include "host-app/inf-request-item.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfRequestItem, inf_request_item, INF_TYPE_ITEM)

static const InfField derived[] = {
  { "heading", INF_STRING (InfRequestItem, heading) },
  { "terms", INF_STRING (InfRequestItem, terms) },
};

static void
derive (gpointer item)
{
  InfRequestItem *self = item;
  const InfRequestView *view = &self->view;
  const char *name = *view->title ? _ (view->title) : view->program;
  g_autofree char *cores
      = g_strdup_printf (ngettext ("%u core", "%u cores", view->slots), view->slots);
  g_autofree char *duration = inf_ui_format_duration (view->duration_s * G_TIME_SPAN_SECOND);
  g_autofree char *amount = inf_ui_format_cost (MIN (view->max_earnings_ucredits, G_MAXINT64));
  g_autofree char *price = inf_ui_format_price (view->price_ucredits);

  if (view->is_extension)
    /* Translators: submitter name, program name */
    self->heading = g_strdup_printf (_ ("%s wants more time for %s"), view->submitter_name, name);
  else if (*name)
    /* Translators: submitter name, program name */
    self->heading = g_strdup_printf (_ ("%s wants to run %s"), view->submitter_name, name);
  else
    self->heading = g_strdup_printf (_ ("%s wants to run a custom program"), view->submitter_name);
  g_autofree char *terms
      = view->is_array
            /* Translators: number of cores, price per second */
            ? g_strdup_printf (_ ("Up to %s until all of its tasks are done · %s"), cores, price)
            /* Translators: number of cores ("2 cores"), duration, amount of credits */
            : g_strdup_printf (_ ("%s for up to %s, earning up to %s"), cores, duration, amount);
  /* The submitter supplies the executable and the commands, even those of a built-in task. */
  self->terms = g_strjoin (
      "\n", terms,
      *name ? _ ("The name is not verified: an accepted job can run any program in its sandbox")
            : NULL,
      NULL);
}

static void
inf_request_item_class_init (InfRequestItemClass *klass)
{
  inf_item_class_set_record (klass, &inf_request_view_type, offsetof (InfRequestItem, view));
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
}

static void
inf_request_item_init (InfRequestItem *self)
{
}

/* Creates an item from @request, an `a{sv}` from the D-Bus interface Host1. */
gpointer
inf_request_item_new (GVariant *request)
{
  InfRequestItem *self = g_object_new (INF_TYPE_REQUEST_ITEM, NULL);

  inf_item_update (self, request);
  return self;
}
