#include "grid/software/inf-software.h"

#include "common/record/inf-field-filename.h"

static const InfField part_fields[] = {
  { "kind", INF_UINT32 (InfSoftwarePart, kind), .max = INF_SOFTWARE_PART_IMAGE },
  { "name", INF_FILENAME (InfSoftwarePart, name) },
  { "version", INF_FILENAME (InfSoftwarePart, version) },
  { "files", INF_UINT32 (InfSoftwarePart, n_files) },
  { "size-bytes", INF_UINT64 (InfSoftwarePart, size_bytes) },
};
static const InfRecordType part_type
    = { "software part", INF_FIELDS (InfSoftwarePart, part_fields) };

static void
clear_software (gpointer record)
{
  InfSoftware *software = record;

  inf_manifest_unref (software->manifest);
  inf_store_pins_free (software->pins);
  g_strfreev (software->unapproved);
  g_strfreev (software->private_files);
  g_clear_pointer (&software->unhashed, g_ptr_array_unref);
  g_strfreev (software->named_files);
  g_strfreev (software->guessed_files);
}

static const InfField software_fields[] = {
  { "parts", INF_LIST (InfSoftware, parts, part_type) },
  { "origins", INF_BYTES (InfSoftware, origins), .flags = INF_FIELD_NULLABLE },
  { "content-dir", INF_FILENAME (InfSoftware, content_dir), .flags = INF_FIELD_NULLABLE },
  { "environment", INF_FILENAMES (InfSoftware, env) },
  { "functions", INF_FILENAME (InfSoftware, functions), .flags = INF_FIELD_NULLABLE },
  { "activated-environment", INF_FILENAMES (InfSoftware, activated_env) },
  { "launcher", INF_FILENAME (InfSoftware, launcher), .flags = INF_FIELD_NULLABLE },
  { "warnings", INF_FILENAMES (InfSoftware, old_warnings) },
  { "uses-mpi", INF_BOOLEAN (InfSoftware, uses_mpi), .flags = INF_FIELD_OPTIONAL },
  { "notice-lists", INF_LIST (InfSoftware, old_lists, inf_notice_list_view_type), .max = G_MAXINT32,
    .flags = INF_FIELD_OPTIONAL },
  { "notices", INF_NOTICES (InfSoftware, notices), .flags = INF_FIELD_OPTIONAL },
};
const InfRecordType inf_software_type
    = { "software environment", INF_FIELDS (InfSoftware, software_fields),
        .max_size_bytes = INF_MANIFEST_MAX_SIZE_BYTES, .clear = clear_software };

InfSoftware *
inf_software_new (InfManifest *manifest)
{
  InfSoftware *software = inf_record_new (&inf_software_type);

  software->manifest = inf_manifest_ref (manifest);
  return software;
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
  InfSoftwarePart *part
      = inf_record_copy (&part_type, &(InfSoftwarePart){ kind, (char *)name, (char *)version });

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
inf_software_dup_source (const InfSoftware *software, const InfTreeEntry *entry)
{
  return software->content_dir ? inf_store_build_path (software->content_dir, &entry->object.id)
                               : g_strdup (entry->path);
}

/* @index: a position in the manifest's entries */
InfOrigin
inf_software_get_origin (const InfSoftware *software, guint index)
{
  const guint8 *origin
      = software->origins ? g_bytes_get_region (software->origins, 1, index, 1) : NULL;

  return origin ? *origin : INF_ORIGIN_ENVIRONMENT;
}

/* Returns: whether the entry at @index is a file that is copied to the store at submission */
gboolean
inf_software_is_saved (const InfSoftware *software, guint index)
{
  InfOrigin origin = inf_software_get_origin (software, index);

  return (origin == INF_ORIGIN_GENERATED || origin == INF_ORIGIN_OWN)
         && inf_tree_get (software->manifest->entries, index)->kind == INF_ENTRY_FILE;
}

/* Returns: whether a package upgrade replaces the entry at @index */
gboolean
inf_software_is_from_system (const InfSoftware *software, guint index)
{
  InfOrigin origin = inf_software_get_origin (software, index);

  return origin == INF_ORIGIN_PACKAGE || origin == INF_ORIGIN_GENERATED;
}

/**
 * inf_software_restore_user_files:
 * @software: the result of a later search for the job that has @old
 * @error: as for inf_manifest_finish()
 *
 * Gives @software the user's own files, conda environments and venvs as they are in @old.
 */
gboolean
inf_software_restore_user_files (InfSoftware *software, const InfSoftware *old, GError **error)
{
  g_autoptr (InfManifest) manifest
      = inf_manifest_new (software->manifest->arch, software->manifest->release);
  g_autoptr (GHashTable) origins = g_hash_table_new (g_str_hash, g_str_equal);
  const InfSoftware *sources[] = { old, software };

  for (guint k = 0; k < G_N_ELEMENTS (sources); k++)
    {
      const InfManifest *from = sources[k]->manifest;

      for (guint i = 0; i < from->entries->len; i++)
        {
          const InfTreeEntry *entry = inf_tree_get (from->entries, i);
          InfOrigin origin = inf_software_get_origin (sources[k], i);

          if (sources[k] == old ? inf_software_is_from_system (old, i)
                                : origin == INF_ORIGIN_ENVIRONMENT
                                      || g_hash_table_contains (origins, entry->path))
            continue;
          inf_manifest_add (manifest, entry);
          g_hash_table_insert (origins, (char *)entry->path, GUINT_TO_POINTER (origin));
        }
      for (guint i = 0; i < from->mount_points->len; i++)
        if (g_hash_table_contains (origins, from->mount_points->pdata[i]))
          inf_manifest_add_mount_point (manifest, from->mount_points->pdata[i]);
    }
  if (!inf_manifest_finish (manifest, error))
    return FALSE;

  guint8 *bytes = g_malloc (manifest->entries->len);
  for (guint i = 0; i < manifest->entries->len; i++)
    bytes[i] = GPOINTER_TO_UINT (
        g_hash_table_lookup (origins, inf_tree_get (manifest->entries, i)->path));
  g_bytes_unref (software->origins);
  inf_manifest_unref (software->manifest);
  software->origins = g_bytes_new_take (bytes, manifest->entries->len);
  software->manifest = g_steal_pointer (&manifest);
  return TRUE;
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
  if (g_environ_getenv (software->env, "UV_NO_SYNC")
      || g_environ_getenv (software->env, "PIXI_NO_INSTALL"))
    g_string_append (text, ", with the project's environment as it is");
  return g_utf8_make_valid (text->str, -1);
}

/* Returns: (transfer floating): an #InfSoftwareView */
GVariant *
inf_software_summarize (const InfSoftware *software)
{
  const InfManifest *manifest = software->manifest;
  g_autoptr (GPtrArray) notices = inf_record_list_new ();
  g_autofree char *description = describe (software);
  InfSoftwareView view = { description, manifest->arch, 0, manifest->content_bytes, notices };

  for (guint i = 0; i < manifest->entries->len; i++)
    view.n_files += inf_tree_get (manifest->entries, i)->kind == INF_ENTRY_FILE;
  inf_notices_add_abridged (notices, software->notices);
  return inf_record_to_variant (&inf_software_view_type, &view);
}

/**
 * inf_software_decode:
 * @bytes: a message of #inf_software_type
 * @error: as for inf_message_decode()
 *
 * Returns: (transfer full) (nullable): the environment
 */
InfSoftware *
inf_software_decode (GBytes *bytes, InfManifest *manifest, GError **error)
{
  InfSoftware *software = inf_message_decode (&inf_software_type, bytes, error);

  if (!software)
    return NULL;
  software->manifest = inf_manifest_ref (manifest);
  return software;
}

/* Returns whether the launcher is MPICH's. */
gboolean
inf_software_has_hydra (const InfSoftware *software)
{
  return software->launcher && g_str_has_suffix (software->launcher, "/mpiexec.hydra");
}
