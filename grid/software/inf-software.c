#include "grid/software/inf-software.h"

#define MAX_SUMMARY_WARNINGS 16

static void
part_free (gpointer data)
{
  InfSoftwarePart *part = data;

  g_free (part->name);
  g_free (part->version);
  g_free (part);
}

InfSoftware *
inf_software_new (InfManifest *manifest)
{
  InfSoftware *software = g_new0 (InfSoftware, 1);

  g_atomic_ref_count_init (&software->ref_count);
  software->manifest = inf_manifest_ref (manifest);
  software->parts = g_ptr_array_new_with_free_func (part_free);
  software->env = g_new0 (char *, 1);
  software->warnings = g_new0 (char *, 1);
  return software;
}

InfSoftware *
inf_software_ref (InfSoftware *software)
{
  g_atomic_ref_count_inc (&software->ref_count);
  return software;
}

void
inf_software_unref (InfSoftware *software)
{
  if (!software || !g_atomic_ref_count_dec (&software->ref_count))
    return;
  inf_manifest_unref (software->manifest);
  g_ptr_array_unref (software->parts);
  g_free (software->content_dir);
  inf_image_pin_free (software->pin);
  g_strfreev (software->env);
  g_free (software->launcher);
  g_strfreev (software->warnings);
  g_free (software);
}

/**
 * inf_software_add_part:
 * @version: (nullable): a package's version
 *
 * Returns: (transfer none): the new part, whose counts the caller fills in
 */
InfSoftwarePart *
inf_software_add_part (InfSoftware *software, InfSoftwarePartKind kind, const char *name,
                       const char *version)
{
  InfSoftwarePart *part = g_new0 (InfSoftwarePart, 1);

  part->kind = kind;
  part->name = g_strdup (name);
  part->version = g_strdup (version ? version : "");
  g_ptr_array_add (software->parts, part);
  return part;
}

/**
 * inf_software_set_content_dir:
 * @software: an environment without a content directory
 *
 * Sets the content directory, and pins it in the image cache.
 *
 * Returns: whether the directory exists
 */
gboolean
inf_software_set_content_dir (InfSoftware *software, const char *dir)
{
  software->content_dir = g_strdup (dir);
  software->pin = inf_image_pin_new (dir);
  return software->pin != NULL;
}

/**
 * inf_software_dup_source:
 * @entry: a file in the environment's manifest
 *
 * Returns: (transfer full): the local path from which to read @entry. The file may have changed
 *   since it was hashed
 */
char *
inf_software_dup_source (const InfSoftware *software, const InfManifestEntry *entry)
{
  if (!software->content_dir)
    return g_strdup (entry->path);
  g_autofree char *name = inf_sha256_to_hex (entry->sha256);
  return g_build_filename (software->content_dir, name, NULL);
}

/* Returns: (transfer full): a phrase such as "conda environment /opt/sim and 85 packages" */
static char *
describe (const InfSoftware *software)
{
  static const struct
  {
    InfSoftwarePartKind kind;
    const char *singular;
    const char *plural;
  } labels[] = {
    { INF_SOFTWARE_PART_IMAGE, "image", "images" },
    { INF_SOFTWARE_PART_CONDA, "conda environment", "conda environments" },
    { INF_SOFTWARE_PART_VENV, "virtual environment", "virtual environments" },
    { INF_SOFTWARE_PART_DIRECTORY, "directory", "directories" },
    { INF_SOFTWARE_PART_FILE, "file", "files" },
    { INF_SOFTWARE_PART_PACKAGE, "package", "packages" },
  };
  g_autoptr (GString) text = g_string_new (NULL);

  for (guint i = 0; i < G_N_ELEMENTS (labels); i++)
    {
      const char *separator = text->len > 0 ? ", " : "", *name = NULL, *main_name = NULL;
      guint n = 0;

      for (guint k = 0; k < software->parts->len; k++)
        {
          const InfSoftwarePart *part = software->parts->pdata[k];

          if (part->kind != labels[i].kind)
            continue;
          name = part->name;
          main_name = part->has_program ? part->name : main_name;
          n++;
        }
      if (text->len > 0 && labels[i].kind == INF_SOFTWARE_PART_PACKAGE && !(n > 2 && main_name))
        separator = " and ";
      if (n == 1)
        g_string_append_printf (text, "%s%s %s", separator, labels[i].singular, name);
      else if (n > 2 && main_name)
        g_string_append_printf (text, "%s%s and %u other packages", separator, main_name, n - 1);
      else if (n > 1)
        g_string_append_printf (text, "%s%u %s", separator, n, labels[i].plural);
    }
  return g_utf8_make_valid (text->str, -1);
}

/* Returns: (transfer floating): an #InfSoftwareView */
GVariant *
inf_software_summarize (const InfSoftware *software)
{
  const InfManifest *manifest = software->manifest;
  g_auto (GStrv) warnings = g_new0 (char *, MAX_SUMMARY_WARNINGS + 1);
  g_autofree char *description = describe (software);
  InfSoftwareView view = { description, manifest->arch, 0, manifest->content_bytes, warnings };

  for (guint i = 0; i < manifest->entries->len; i++)
    view.n_files
        += g_array_index (manifest->entries, InfManifestEntry, i).kind == INF_MANIFEST_FILE;
  for (guint i = 0; i < MAX_SUMMARY_WARNINGS && software->warnings[i]; i++)
    warnings[i] = g_utf8_make_valid (software->warnings[i], -1);
  return inf_record_to_variant (&inf_software_view_type, &view);
}

/* Returns: (transfer floating): everything but the manifest, as %INF_SOFTWARE_TYPE */
GVariant *
inf_software_to_variant (const InfSoftware *software)
{
  GVariantBuilder parts = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(yayayut)"));

  for (guint i = 0; i < software->parts->len; i++)
    {
      const InfSoftwarePart *part = software->parts->pdata[i];

      g_variant_builder_add (&parts, "(y^ay^ayut)", (guint8)part->kind, part->name, part->version,
                             part->n_files, part->size_bytes);
    }
  return g_variant_new ("(a(yayayut)^ay^aay^ay^aay)", &parts,
                        software->content_dir ? software->content_dir : "", software->env,
                        software->launcher ? software->launcher : "", software->warnings);
}

/**
 * inf_software_from_variant:
 * @value: from inf_software_to_variant()
 *
 * Returns: (transfer full): the environment
 */
InfSoftware *
inf_software_from_variant (GVariant *value, InfManifest *manifest)
{
  InfSoftware *software = inf_software_new (manifest);
  g_autoptr (GVariantIter) parts = NULL;
  const char *content_dir, *launcher, *name, *version;
  guint64 size_bytes;
  guint n_files;
  guint8 kind;

  g_strfreev (software->env);
  g_strfreev (software->warnings);
  g_variant_get (value, "(a(yayayut)^&ay^aay^&ay^aay)", &parts, &content_dir, &software->env,
                 &launcher, &software->warnings);
  if (*content_dir)
    inf_software_set_content_dir (software, content_dir);
  software->launcher = *launcher ? g_strdup (launcher) : NULL;
  while (
      g_variant_iter_next (parts, "(y^&ay^&ayut)", &kind, &name, &version, &n_files, &size_bytes))
    {
      InfSoftwarePart *part
          = inf_software_add_part (software, MIN (kind, INF_SOFTWARE_PART_IMAGE), name, version);

      part->n_files = n_files;
      part->size_bytes = size_bytes;
    }
  return software;
}

/**
 * inf_software_variant_pin_image:
 * @value: from inf_software_to_variant()
 *
 * Returns: (transfer full) (nullable): a pin, if the environment is an unpacked image
 */
InfImagePin *
inf_software_variant_pin_image (GVariant *value)
{
  const char *content_dir;

  g_variant_get_child (value, 1, "^&ay", &content_dir);
  return inf_image_pin_new (content_dir);
}
