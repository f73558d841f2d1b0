#include "host-app/inf-request-item.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfRequestItem:
 *
 * A submitter's request to run a job on this node.
 */
struct _InfRequestItem
{
  GObject parent_instance;

  GVariant *request;
};

G_DEFINE_FINAL_TYPE (InfRequestItem, inf_request_item, G_TYPE_OBJECT)

static void
inf_request_item_finalize (GObject *object)
{
  g_clear_pointer (&INF_REQUEST_ITEM (object)->request, g_variant_unref);
  G_OBJECT_CLASS (inf_request_item_parent_class)->finalize (object);
}

static void
inf_request_item_class_init (InfRequestItemClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_request_item_finalize;
}

static void
inf_request_item_init (InfRequestItem *self)
{
}

static const char *
get_text (InfRequestItem *self, const char *key)
{
  const char *text = "";

  g_variant_lookup (self->request, key, "&s", &text);
  return text;
}

/* Creates an item from @request, an `a{sv}` from the D-Bus interface Host1. */
InfRequestItem *
inf_request_item_new (GVariant *request)
{
  InfRequestItem *self = g_object_new (INF_TYPE_REQUEST_ITEM, NULL);

  self->request = g_variant_ref_sink (request);
  return self;
}

const char *
inf_request_item_get_id (InfRequestItem *self)
{
  return get_text (self, "id");
}

/* Returns (transfer full) a title such as "elm wants to run taskadd". */
char *
inf_request_item_describe (InfRequestItem *self)
{
  const char *submitter = get_text (self, "submitter-name");
  const char *program = get_text (self, "program");

  if (*program)
    /* Translators: submitter name, program name */
    return g_strdup_printf (_ ("%s wants to run %s"), submitter, program);
  return g_strdup_printf (_ ("%s wants to run a custom program"), submitter);
}

/* Returns (transfer full) a subtitle such as "2 slots for up to 1 h 0 min, earning up to 7.20
 * credits". */
char *
inf_request_item_describe_terms (InfRequestItem *self)
{
  guint32 slots = 0;
  guint32 seconds = 0;
  guint64 max_earnings = 0;
  g_autofree char *length = NULL;
  g_autofree char *amount = NULL;
  g_autofree char *slots_text = NULL;

  g_variant_lookup (self->request, "slots", "u", &slots);
  g_variant_lookup (self->request, "seconds", "u", &seconds);
  g_variant_lookup (self->request, "max-earnings", "t", &max_earnings);
  length = inf_ui_format_duration (seconds * (gint64)G_USEC_PER_SEC);
  amount = inf_ui_format_credits ((gint64)max_earnings);
  slots_text = g_strdup_printf (ngettext ("%u slot", "%u slots", slots), slots);
  /* Translators: number of slots ("2 slots"), duration, amount of credits */
  return g_strdup_printf (_ ("%s for up to %s, earning up to %s credits"), slots_text, length,
                          amount);
}
