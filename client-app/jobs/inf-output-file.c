#include "client-app/jobs/inf-output-file.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfOutputFile:
 *
 * An output file of a job. Its `check` is "verifying", a reply of Results1.Verify, or "".
 */
struct _InfOutputFile
{
  InfItem parent_instance;
};

G_DEFINE_FINAL_TYPE (InfOutputFile, inf_output_file, INF_TYPE_ITEM)

static GVariant *
derive_damaged (InfItem *file)
{
  const char *check = inf_item_get_string (file, "check");

  return g_variant_new_boolean (g_str_equal (check, "changed") || g_str_equal (check, "missing"));
}

static GVariant *
derive_description (InfItem *file)
{
  static const char *const labels[][2] = {
    /* Translators: this and the next three describe an output file */
    { "verifying", N_ ("verifying…") },
    { "verified", N_ ("checksum matches") },
    { "changed", N_ ("checksum mismatch") },
    { "missing", N_ ("missing") },
  };
  g_autofree char *size = inf_ui_format_size (inf_item_get_integer (file, "size"));
  const char *check = _ ("not verified");

  for (guint i = 0; i < G_N_ELEMENTS (labels); i++)
    if (g_str_equal (labels[i][0], inf_item_get_string (file, "check")))
      check = _ (labels[i][1]);
  /* Translators: a size, a node, and a text such as “checksum matches” */
  return g_variant_new_printf (_ ("%s · from %s · %s"), size, inf_item_get_string (file, "host"),
                               check);
}

/* The parameter of the actions for this file. */
static GVariant *
derive_target (InfItem *file)
{
  return g_variant_new ("(s)", inf_item_get_string (file, "name"));
}

static const InfItemField fields[] = {
  { "name", "s" },
  { "size", "t" },
  { "host", "s" },
  { "check", "s" },
  { "damaged", "b", NULL, derive_damaged },
  { "description", "s", NULL, derive_description },
  { "target", "(s)", NULL, derive_target },
};

static void
inf_output_file_class_init (InfOutputFileClass *klass)
{
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
}

static void
inf_output_file_init (InfOutputFile *self)
{
}

InfOutputFile *
inf_output_file_new (const char *name, guint64 size_bytes, const char *host)
{
  InfOutputFile *self = g_object_new (INF_TYPE_OUTPUT_FILE, NULL);
  GVariantDict dict;

  g_variant_dict_init (&dict, NULL);
  g_variant_dict_insert (&dict, "name", "s", name);
  g_variant_dict_insert (&dict, "size", "t", size_bytes);
  g_variant_dict_insert (&dict, "host", "s", host);
  g_variant_dict_insert (&dict, "check", "s", "verifying");
  inf_item_update (self, g_variant_dict_end (&dict));
  return self;
}
