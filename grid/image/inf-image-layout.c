/* Reads manifest.json as in the Docker Image Specification 1.3. */

#include "grid/image/inf-image-layout.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-json.h"

#include <elf.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define MAX_JSON_BYTES (4 * 1024 * 1024)
#define MAX_JSON_DEPTH 64
#define MAX_LAYERS 512
#define DIGEST_PREFIX "sha256:"

static const struct
{
  const char *oci_name;
  const char *uname;
  guint16 elf_machine;
} architectures[] = {
  { "amd64", "x86_64", EM_X86_64 },   { "arm64", "aarch64", EM_AARCH64 },
  { "386", "i686", EM_386 },          { "arm", "armv7l", EM_ARM },
  { "ppc64le", "ppc64le", EM_PPC64 }, { "riscv64", "riscv64", EM_RISCV },
  { "s390x", "s390x", EM_S390 },      { "loong64", "loongarch64", EM_LOONGARCH },
};

typedef struct
{
  const InfImageUnpacker *unpacker;
  const InfManifest *archive;
} Source;

static const char *
get_uname (const char *oci_name)
{
  for (guint i = 0; i < G_N_ELEMENTS (architectures); i++)
    if (g_strcmp0 (oci_name, architectures[i].oci_name) == 0)
      return architectures[i].uname;
  return oci_name;
}

/* Returns: (transfer full) (nullable): the architecture of the file, if it is a known ELF file */
char *
inf_image_dup_elf_arch (const char *path)
{
  inf_autofd int fd = open (path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  Elf32_Ehdr header; /* The fields up to e_machine are the same in both classes. */

  if (fd < 0 || read (fd, &header, sizeof header) != sizeof header
      || memcmp (header.e_ident, ELFMAG, SELFMAG) != 0)
    return NULL;
  guint16 machine = header.e_ident[EI_DATA] == ELFDATA2MSB ? GUINT16_FROM_BE (header.e_machine)
                                                           : GUINT16_FROM_LE (header.e_machine);
  for (guint i = 0; i < G_N_ELEMENTS (architectures); i++)
    if (machine == architectures[i].elf_machine)
      return g_strdup (architectures[i].uname);
  return NULL;
}

/* The accessors accept any node and %NULL, unlike json-glib's. */
static JsonNode *
get_member (JsonNode *node, const char *name)
{
  return node && JSON_NODE_HOLDS_OBJECT (node)
             ? json_object_get_member (json_node_get_object (node), name)
             : NULL;
}

static guint
get_length (JsonNode *node)
{
  return node && JSON_NODE_HOLDS_ARRAY (node) ? json_array_get_length (json_node_get_array (node))
                                              : 0;
}

static JsonNode *
get_element (JsonNode *node, guint index)
{
  return index < get_length (node) ? json_array_get_element (json_node_get_array (node), index)
                                   : NULL;
}

static const char *
get_string (JsonNode *node)
{
  return node && JSON_NODE_HOLDS_VALUE (node) && json_node_get_value_type (node) == G_TYPE_STRING
             ? json_node_get_string (node)
             : NULL;
}

static gpointer
refuse (GError **error, InfError code, const char *name, const char *problem)
{
  g_autofree char *escaped = g_strescape (name, NULL);

  g_set_error (error, INF_ERROR, (int)code, "its file '%.200s' %s", escaped, problem);
  return NULL;
}

static gboolean
parse_digest (const char *digest, guint8 ret_sha256[INF_SHA256_SIZE_BYTES])
{
  return digest && g_str_has_prefix (digest, DIGEST_PREFIX)
         && inf_sha256_from_hex (digest + strlen (DIGEST_PREFIX), ret_sha256);
}

/* Finds a file, and verifies it if it is named after its hash: HASH, HASH.json or sha256:HASH. */
static const InfTreeEntry *
find_file (Source *source, const char *name, GError **error)
{
  const InfTreeEntry *file = inf_manifest_resolve (source->archive, name);
  g_autofree char *base = g_path_get_basename (name);
  guint8 sha256[INF_SHA256_SIZE_BYTES];

  if (!file || file->kind != INF_ENTRY_FILE)
    return refuse (error, INF_ERROR_INVALID, name, "is missing");
  if (g_str_has_suffix (base, ".json"))
    *strrchr (base, '.') = '\0';
  if ((inf_sha256_from_hex (base, sha256) || parse_digest (base, sha256))
      && memcmp (sha256, file->object.id.bytes, sizeof sha256) != 0)
    return refuse (error, INF_ERROR_CORRUPT, name, "does not match its digest");
  return file;
}

static JsonNode *
read_json (Source *source, const char *name, GError **error)
{
  const InfTreeEntry *file = find_file (source, name, error);
  g_autoptr (JsonParser) parser = json_parser_new ();
  g_autofree char *text = NULL;
  gsize size_bytes;

  if (!file)
    return NULL;
  g_autofree char *path = inf_image_unpacker_dup_path (source->unpacker, file);
  if (file->object.size_bytes > MAX_JSON_BYTES
      || !g_file_get_contents (path, &text, &size_bytes, NULL)
      || !inf_json_is_safe_to_parse (text, size_bytes, MAX_JSON_DEPTH)
      || !json_parser_load_from_data (parser, text, (gssize)size_bytes, NULL)
      || !json_parser_get_root (parser))
    return refuse (error, INF_ERROR_INVALID, name, "is not valid JSON");
  return json_node_copy (json_parser_get_root (parser));
}

static JsonNode *
read_docker_manifest (Source *source, GError **error)
{
  if (!inf_tree_lookup (source->archive->entries, "/manifest.json"))
    return refuse (error, INF_ERROR_UNSUPPORTED, "manifest.json",
                   "is missing; save the image with '--format docker-archive'");
  g_autoptr (JsonNode) images = read_json (source, "manifest.json", error);
  if (images && get_length (images) != 1)
    return refuse (error, INF_ERROR_INVALID, "manifest.json", "must list exactly one image");
  return images ? json_node_copy (get_element (images, 0)) : NULL;
}

/* @archive: the files of the outermost archive. Returns: whether it is not a root file system */
gboolean
inf_image_has_layout (const InfManifest *archive)
{
  return (inf_tree_lookup (archive->entries, "/manifest.json")
          || inf_tree_lookup (archive->entries, "/oci-layout"))
         && !inf_tree_lookup (archive->entries, "/usr")
         && !inf_tree_lookup (archive->entries, "/bin");
}

static char **
dup_strings (JsonNode *array)
{
  g_autoptr (GStrvBuilder) strings = g_strv_builder_new ();

  for (guint i = 0; i < get_length (array); i++)
    if (get_string (get_element (array, i)))
      g_strv_builder_add (strings, get_string (get_element (array, i)));
  return g_strv_builder_end (strings);
}

/**
 * inf_image_layout_read:
 * @archive: the files of the outermost archive; it must outlive the result
 * @error: #INF_ERROR_INVALID, #INF_ERROR_CORRUPT or #INF_ERROR_UNSUPPORTED
 *
 * Returns: (transfer full) (nullable): the layout of the archive's only image
 */
InfImageLayout *
inf_image_layout_read (const InfImageUnpacker *unpacker, const InfManifest *archive, GError **error)
{
  Source source = { unpacker, archive };
  g_autoptr (JsonNode) manifest = read_docker_manifest (&source, error);

  if (!manifest)
    return NULL;
  const char *config_name = get_string (get_member (manifest, "Config")) ?: "";
  g_autoptr (JsonNode) config = read_json (&source, config_name, error);
  if (!config)
    return NULL;
  const char *os = get_string (get_member (config, "os"));
  if (os && !g_str_equal (os, "linux"))
    return refuse (error, INF_ERROR_UNSUPPORTED, config_name, "is not for Linux");

  JsonNode *layers = get_member (manifest, "Layers");
  JsonNode *digests = get_member (get_member (config, "rootfs"), "diff_ids");
  const char *arch = get_uname (get_string (get_member (config, "architecture")));
  g_autoptr (InfImageLayout) layout = g_new0 (InfImageLayout, 1);
  layout->layers = g_array_new (FALSE, FALSE, sizeof (InfImageLayer));
  layout->arch = arch && *arch ? g_strdup (arch) : NULL;
  layout->env = dup_strings (get_member (get_member (config, "config"), "Env"));
  if (get_length (layers) != get_length (digests) || get_length (layers) > MAX_LAYERS)
    return refuse (error, INF_ERROR_INVALID, config_name, "has the wrong number of layers");
  for (guint i = 0; i < get_length (layers); i++)
    {
      const char *name = get_string (get_element (layers, i)) ?: "";
      InfImageLayer layer = { .file = find_file (&source, name, error) };

      if (!layer.file)
        return NULL;
      if (!parse_digest (get_string (get_element (digests, i)), layer.sha256))
        return refuse (error, INF_ERROR_INVALID, name, "has no SHA-256 digest");
      g_array_append_val (layout->layers, layer);
    }
  return g_steal_pointer (&layout);
}

void
inf_image_layout_free (InfImageLayout *layout)
{
  g_array_unref (layout->layers);
  g_free (layout->arch);
  g_strfreev (layout->env);
  g_free (layout);
}
