#include "host-app/inf-request-item.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* A submitter's request to run a job on this node. */
struct _InfRequestItem
{
  InfItem parent_instance;
};

G_DEFINE_FINAL_TYPE (InfRequestItem, inf_request_item, INF_TYPE_ITEM)

static GVariant *
derive_title (InfItem *self)
{
  const char *submitter = inf_item_get_string (self, "submitter-name");
  const char *program = inf_item_get_string (self, "program");

  if (*program)
    /* Translators: submitter name, program name */
    return g_variant_new_printf (_ ("%s wants to run %s"), submitter, program);
  return g_variant_new_printf (_ ("%s wants to run a custom program"), submitter);
}

static GVariant *
derive_terms (InfItem *self)
{
  guint slots = inf_item_get_integer (self, "slots");
  g_autofree char *slots_text = g_strdup_printf (ngettext ("%u slot", "%u slots", slots), slots);
  g_autofree char *duration
      = inf_ui_format_duration (inf_item_get_integer (self, "seconds") * G_USEC_PER_SEC);
  g_autofree char *amount = inf_ui_format_credits (inf_item_get_integer (self, "max-earnings"));

  /* Translators: number of slots ("2 slots"), duration, amount of credits */
  return g_variant_new_printf (_ ("%s for up to %s, earning up to %s credits"), slots_text,
                               duration, amount);
}

static const InfItemField fields[] = {
  { "id", "s" },
  { "submitter-name", "s" },
  { "program", "s" },
  { "slots", "u" },
  { "seconds", "u" },
  { "max-earnings", "t" },
  { "title", "s", .derive = derive_title },
  { "terms", "s", .derive = derive_terms },
};

static void
inf_request_item_class_init (InfRequestItemClass *klass)
{
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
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
