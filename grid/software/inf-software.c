#include "grid/software/inf-software.h"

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
  GString *path = g_string_new (software->content_dir);
  g_string_append_c (path, '/');
  for (guint i = 0; i < sizeof entry->sha256; i++)
    g_string_append_printf (path, "%02x", entry->sha256[i]);
  return g_string_free (path, FALSE);
}
