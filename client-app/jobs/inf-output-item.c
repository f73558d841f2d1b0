#include "client-app/jobs/inf-output-item.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfOutputItem, inf_output_item, INF_TYPE_ITEM)

static void
derive (gpointer item)
{
  static const char *const labels[] = {
    /* Translators: this and the next two describe an output file */
    [INF_RESULT_VERIFIED] = N_ ("checksum matches"),
    [INF_RESULT_CHANGED] = N_ ("checksum mismatch"),
    [INF_RESULT_MISSING] = N_ ("missing"),
  };
  InfOutputItem *self = item;
  g_autofree char *size = inf_ui_format_size (self->view.size_bytes);
  const char *check = self->is_verified    ? _ (labels[self->check])
                      : self->is_verifying ? _ ("verifying…")
                                           : _ ("not verified");

  self->is_damaged = self->is_verified && self->check != INF_RESULT_VERIFIED;
  /* Translators: a size, a node, and a text such as “checksum matches” */
  self->description = g_strdup_printf (_ ("%s · from %s · %s"), size, self->view.host, check);
}

/* The name as the parameter of the actions for this file. */
static GVariant *
pack_target (const InfField *field, gconstpointer name)
{
  return g_variant_new ("(s)", *(char *const *)name);
}

static const InfFieldType target_type = { "(s)", pack_target };

static const InfField derived[] = {
  { "damaged", INF_BOOLEAN (InfOutputItem, is_damaged) },
  { "description", INF_STRING (InfOutputItem, description) },
  { "target", INF_MEMBER (InfOutputItem, view.name, target_type, TRUE) },
};

static void
inf_output_item_class_init (InfOutputItemClass *klass)
{
  inf_item_class_set_record (klass, &inf_output_file_view_type, offsetof (InfOutputItem, view));
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
}

static void
inf_output_item_init (InfOutputItem *self)
{
}

InfOutputItem *
inf_output_item_new (const InfOutputFileView *output)
{
  InfOutputItem *self = g_object_new (INF_TYPE_OUTPUT_ITEM, NULL);

  self->is_verifying = TRUE;
  inf_item_set_record (self, output);
  return self;
}
