#include "common/inf-job-file.h"

#include "common/inf-activation.h"
#include "common/inf-error.h"
#include "common/inf-job-folder.h"

#include <glib/gi18n.h>
#include <string.h>

/* Reads and writes job files (docs/reference/job-file.md). A job file is untrusted, so parsing
 * one only produces a specification and runs nothing. */

#define GROUP "Infinity Job"
#define INPUT_GROUP "Input "
#define PROGRAM_GROUP "Program "
#define VERSION 1
#define MAX_INPUTS 1000
#define MAX_LIST_ITEMS 256
#define MAX_TEXT_BYTES 4096

typedef enum
{
  TEXT,
  PATH,
  STRING_LIST,
  PATH_LIST, /* an item without '/' is a name */
  NUMBER,
  BIG_NUMBER,
  BOOLEAN,
} ValueType;

typedef struct
{
  const char *key;  /* key in the job file */
  const char *name; /* key in the job specification dictionary */
  ValueType type;
  guint64 max; /* largest allowed value of a numeric entry */
} Entry;

static const Entry entries[] = {
  { "Kind", "kind", TEXT, 0 },
  { "Program", "program", PATH, 0 },
  { "Arguments", "args", STRING_LIST, 0 },
  { "Environment", "env", STRING_LIST, 0 },
  { "Outputs", "outputs", STRING_LIST, 0 },
  { "Name", "name", TEXT, 0 },
  { "SaveTo", "to", PATH, 0 },
  { "CheckpointFiles", "checkpoint-files", STRING_LIST, 0 },
  { "Put", "put", STRING_LIST, 0 },
  { "Hosts", "hosts", STRING_LIST, 0 },
  { "Exclude", "exclude", STRING_LIST, 0 },
  { "Ranks", "ranks", NUMBER, 250 * 1024 },
  { "Nodes", "nodes", NUMBER, 250 },
  { "Slots", "slots", NUMBER, 1024 },
  { "AllSlots", "all-slots", BOOLEAN, 0 },
  { "CpusPerRank", "cpus-per-rank", NUMBER, 1024 },
  { "Retries", "retries", NUMBER, 10 },
  { "MemoryBytes", "memory-bytes", BIG_NUMBER, G_MAXINT64 },
  { "TimeLimitMicroseconds", "time-limit-us", BIG_NUMBER,
    G_GUINT64_CONSTANT (30) * 24 * 3600 * G_USEC_PER_SEC },
  { "MaxPrice", "max-price-ucredits", BIG_NUMBER, G_MAXINT64 },
  { "WaitForHosts", "wait-for-hosts", BOOLEAN, 0 },
  { "SeparateFolders", "separate-folders", BOOLEAN, 0 },
  { "Internet", "internet", TEXT, 0 },
  { "WorkingDirectory", "working-dir", PATH, 0 },
  { "Activate", "activate", PATH, 0 },
  { "With", "with", PATH_LIST, 0 },
  { "Image", "image", PATH, 0 },
  { "NoSoftware", "no-software", BOOLEAN, 0 },
};

static gboolean G_GNUC_PRINTF (2, 3) refuse (GError **error, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  if (error)
    *error = g_error_new_valist (INF_ERROR, INF_ERROR_INVALID, format, arguments);
  va_end (arguments);
  return FALSE;
}

static const Entry *
find_entry (const char *key)
{
  for (guint i = 0; i < G_N_ELEMENTS (entries); i++)
    if (g_str_equal (entries[i].key, key))
      return &entries[i];
  return NULL;
}

/* Rejects empty, overlong and unprintable text, which the user could not review before running
 * the job. */
static gboolean
is_printable (const char *text)
{
  if (!text || !*text || strlen (text) >= MAX_TEXT_BYTES)
    return FALSE;
  for (const char *c = text; *c; c = g_utf8_next_char (c))
    if (!g_unichar_isprint (g_utf8_get_char (c)))
      return FALSE;
  return TRUE;
}

/* Makes a path absolute. A program or a package without '/' is a name, and is left as it is. */
static char *
resolve (const Entry *entry, const char *text, const char *folder)
{
  if ((g_str_equal (entry->name, "program") || entry->type == PATH_LIST) && !strchr (text, '/'))
    return g_strdup (text);
  return g_canonicalize_filename (text, folder);
}

/* Returns: (transfer floating) (nullable): the entry's string value, or %NULL if it is invalid */
static GVariant *
read_text (GKeyFile *file, const Entry *entry, const char *folder)
{
  g_autofree char *text = g_key_file_get_string (file, GROUP, entry->key, NULL);

  if (!is_printable (text))
    return NULL;
  return g_variant_new_take_string (entry->type == PATH ? resolve (entry, text, folder)
                                                        : g_steal_pointer (&text));
}

static GVariant *
read_list (GKeyFile *file, const Entry *entry, const char *folder)
{
  gsize n_items = 0;
  g_auto (GStrv) items = g_key_file_get_string_list (file, GROUP, entry->key, &n_items, NULL);

  if (!items || n_items > MAX_LIST_ITEMS)
    return NULL;
  for (gsize i = 0; entry->type == PATH_LIST && i < n_items; i++)
    {
      if (!is_printable (items[i]))
        return NULL;
      g_autofree char *written = items[i];
      items[i] = resolve (entry, written, folder);
    }
  return g_variant_new_strv ((const char *const *)items, (gssize)n_items);
}

static GVariant *
read_number (GKeyFile *file, const Entry *entry)
{
  g_autofree char *text = g_key_file_get_string (file, GROUP, entry->key, NULL);
  guint64 number;

  if (!text || !g_ascii_string_to_unsigned (text, 10, 0, entry->max, &number, NULL))
    return NULL;
  return entry->type == NUMBER ? g_variant_new_uint32 ((guint32)number)
                               : g_variant_new_uint64 (number);
}

static GVariant *
read_boolean (GKeyFile *file, const Entry *entry)
{
  g_autoptr (GError) error = NULL;
  gboolean value = g_key_file_get_boolean (file, GROUP, entry->key, &error);

  return error ? NULL : g_variant_new_boolean (value);
}

static GVariant *
read_value (GKeyFile *file, const Entry *entry, const char *folder)
{
  switch (entry->type)
    {
    case STRING_LIST:
    case PATH_LIST:
      return read_list (file, entry, folder);
    case NUMBER:
    case BIG_NUMBER:
      return read_number (file, entry);
    case BOOLEAN:
      return read_boolean (file, entry);
    default:
      return read_text (file, entry, folder);
    }
}

static gboolean
read_keys (GKeyFile *file, const char *folder, GVariantDict *spec, GError **error)
{
  g_auto (GStrv) keys = g_key_file_get_keys (file, GROUP, NULL, NULL);

  for (char **key = keys; key && *key; key++)
    {
      const Entry *entry = find_entry (*key);
      GVariant *value;

      if (g_str_equal (*key, "Version"))
        continue;
      if (!entry)
        return refuse (error, _ ("Unknown entry “%s” in a version %d job file."), *key, VERSION);
      value = read_value (file, entry, folder);
      if (!value)
        return refuse (error, _ ("Invalid value for “%s”."), *key);
      g_variant_dict_insert_value (spec, entry->name, value);
    }
  return TRUE;
}

static gboolean
check_keys (GKeyFile *file, const char *group, const char *const *known, GError **error)
{
  g_auto (GStrv) keys = g_key_file_get_keys (file, group, NULL, NULL);

  for (char **key = keys; key && *key; key++)
    if (!g_strv_contains (known, *key))
      return refuse (error, _ ("Unknown entry “%s” in a version %d job file."), *key, VERSION);
  return TRUE;
}

static gboolean
read_input (GKeyFile *file, const char *group, const char *folder, const char *working_dir,
            GVariantBuilder *inputs, GError **error)
{
  static const char *const keys[] = { "Path", "Name", NULL };
  g_autofree char *path = g_key_file_get_string (file, group, "Path", NULL);
  g_autofree char *name = g_key_file_get_string (file, group, "Name", NULL);
  g_autofree char *absolute = NULL;

  if (!check_keys (file, group, keys, error))
    return FALSE;
  if (!is_printable (path))
    return refuse (error, _ ("“%s” has a missing or invalid path."), group);
  if (name && !is_printable (name))
    return refuse (error, _ ("“%s” has an invalid name."), group);
  absolute = g_canonicalize_filename (path, folder);
  if (!name)
    name = inf_job_folder_name_input (working_dir, absolute);
  g_variant_builder_add (inputs, "(ss)", name, absolute);
  return TRUE;
}

static gboolean
read_command (GKeyFile *file, const char *group, const char *folder, GVariantBuilder *commands,
              GError **error)
{
  static const char *const keys[] = { "Program", "Arguments", "Ranks", NULL };
  g_autofree char *program = g_key_file_get_string (file, group, "Program", NULL);
  gsize n_args = 0;
  g_auto (GStrv) args = g_key_file_get_string_list (file, group, "Arguments", &n_args, NULL);
  int ranks = g_key_file_get_integer (file, group, "Ranks", NULL);

  if (!check_keys (file, group, keys, error))
    return FALSE;
  if (!is_printable (program) || ranks < 1 || n_args > MAX_LIST_ITEMS
      || (!args && g_key_file_has_key (file, group, "Arguments", NULL)))
    return refuse (error, _ ("Invalid value for “%s”."), group);
  g_autofree char *resolved = resolve (find_entry ("Program"), program, folder);
  g_variant_builder_add (commands, "(us@as)", ranks, resolved,
                         g_variant_new_strv ((const char *const *)args, (gssize)n_args));
  return TRUE;
}

static gboolean
read_groups (GKeyFile *file, const char *folder, GVariantDict *spec, GError **error)
{
  g_auto (GVariantBuilder) inputs = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(ss)"));
  g_auto (GVariantBuilder) commands = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(usas)"));
  gboolean has_commands = FALSE;
  gsize n_groups = 0;
  g_auto (GStrv) groups = g_key_file_get_groups (file, &n_groups);
  const char *working_dir = folder;

  g_variant_dict_lookup (spec, "working-dir", "&s", &working_dir);
  if (n_groups > MAX_INPUTS + 1)
    return refuse (error, _ ("A job file can list at most %d inputs."), MAX_INPUTS);
  for (char **group = groups; *group; group++)
    {
      if (g_str_equal (*group, GROUP))
        continue;
      if (g_str_has_prefix (*group, PROGRAM_GROUP))
        {
          if (!read_command (file, *group, folder, &commands, error))
            return FALSE;
          has_commands = TRUE;
          continue;
        }
      if (!g_str_has_prefix (*group, INPUT_GROUP))
        return refuse (error, _ ("Unknown entry “%s” in a version %d job file."), *group, VERSION);
      if (!read_input (file, *group, folder, working_dir, &inputs, error))
        return FALSE;
    }
  if (has_commands)
    g_variant_dict_insert_value (spec, "commands", g_variant_builder_end (&commands));
  g_variant_dict_insert_value (spec, "inputs", g_variant_builder_end (&inputs));
  return TRUE;
}

/* GKeyFile merges groups of the same name, which would silently drop an input or a program. */
static gboolean
check_groups_are_unique (const char *data, gsize length_bytes, GError **error)
{
  g_autofree char *text = g_strndup (data, length_bytes);
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
  g_autoptr (GHashTable) seen = g_hash_table_new (g_str_hash, g_str_equal);

  for (char **line = lines; *line; line++)
    if (*g_strstrip (*line) == '[' && !g_hash_table_add (seen, *line))
      return refuse (error, _ ("The group “%s” appears more than once."), *line);
  return TRUE;
}

/**
 * inf_job_file_parse:
 * @data: untrusted file content
 * @folder: the absolute path against which relative paths are resolved
 * @error: %INF_ERROR_TOO_LARGE or %INF_ERROR_INVALID, with a translated sentence
 *
 * Parses a job file. Reads no other files, and does not check whether the job can run.
 *
 * Returns: (transfer full) (nullable): a job specification, `a{sv}`, with absolute paths
 */
GVariant *
inf_job_file_parse (const char *data, gsize length_bytes, const char *folder, GError **error)
{
  g_auto (GVariantDict) spec = G_VARIANT_DICT_INIT (NULL);
  g_autoptr (GKeyFile) file = g_key_file_new ();

  if (length_bytes > INF_JOB_FILE_MAX_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE, "%s",
                   _ ("The file is too large to be a job file."));
      return NULL;
    }
  if (!g_utf8_validate (data, (gssize)length_bytes, NULL)
      || !g_key_file_load_from_data (file, data, length_bytes, G_KEY_FILE_NONE, NULL)
      || !g_key_file_has_group (file, GROUP))
    {
      refuse (error, "%s", _ ("This is not a job file."));
      return NULL;
    }
  if (g_key_file_get_integer (file, GROUP, "Version", NULL) != VERSION)
    {
      refuse (error, "%s", _ ("This job file version is not supported."));
      return NULL;
    }
  if (!check_groups_are_unique (data, length_bytes, error)
      || !read_keys (file, folder, &spec, error) || !read_groups (file, folder, &spec, error))
    return NULL;
  if (!g_variant_dict_contains (&spec, "program"))
    {
      refuse (error, "%s", _ ("The job file does not specify a program."));
      return NULL;
    }
  return g_variant_ref_sink (g_variant_dict_end (&spec));
}

/* Makes paths under the job file's folder relative, so that the folder can be moved. */
static char *
make_relative (const char *path, const char *folder)
{
  gsize length = strlen (folder);

  if (g_str_equal (path, folder))
    return g_strdup ("./");
  if (length > 1 && g_str_has_prefix (path, folder) && path[length] == '/' && path[length + 1])
    return g_strconcat (".", path + length, NULL);
  return g_strdup (path);
}

/* Escapes a trailing space, which GKeyFile would otherwise drop. */
static void
set_text (GKeyFile *file, const char *group, const char *key, const char *text)
{
  g_autofree char *value = NULL;
  g_autofree char *escaped = NULL;

  g_key_file_set_string (file, group, key, text);
  value = g_key_file_get_value (file, group, key, NULL);
  if (!g_str_has_suffix (value, " "))
    return;
  value[strlen (value) - 1] = '\0';
  escaped = g_strconcat (value, "\\s", NULL);
  g_key_file_set_value (file, group, key, escaped);
}

static void
write_text (GKeyFile *file, const Entry *entry, const char *text, const char *folder)
{
  g_autofree char *path = NULL;

  if (!*text)
    return;
  path = entry->type == PATH ? make_relative (text, folder) : g_strdup (text);
  set_text (file, GROUP, entry->key, path);
}

static void
write_list (GKeyFile *file, const Entry *entry, GVariant *value, const char *folder)
{
  gsize n_items;
  g_auto (GStrv) items = g_variant_dup_strv (value, &n_items);

  for (gsize i = 0; entry->type == PATH_LIST && i < n_items; i++)
    {
      g_autofree char *absolute = items[i];
      items[i] = make_relative (absolute, folder);
    }
  if (n_items)
    g_key_file_set_string_list (file, GROUP, entry->key, (const char *const *)items, n_items);
}

static void
write_value (GKeyFile *file, const Entry *entry, GVariant *value, const char *folder)
{
  if (g_variant_is_of_type (value, G_VARIANT_TYPE_STRING))
    write_text (file, entry, g_variant_get_string (value, NULL), folder);
  else if (g_variant_is_of_type (value, G_VARIANT_TYPE_UINT32))
    g_key_file_set_uint64 (file, GROUP, entry->key, g_variant_get_uint32 (value));
  else if (g_variant_is_of_type (value, G_VARIANT_TYPE_UINT64))
    g_key_file_set_uint64 (file, GROUP, entry->key, g_variant_get_uint64 (value));
  else if (g_variant_is_of_type (value, G_VARIANT_TYPE_BOOLEAN))
    g_key_file_set_boolean (file, GROUP, entry->key, g_variant_get_boolean (value));
  else if (g_variant_is_of_type (value, G_VARIANT_TYPE_STRING_ARRAY))
    write_list (file, entry, value, folder);
}

static void
write_inputs (GKeyFile *file, GVariant *spec, const char *folder)
{
  g_autoptr (GVariant) inputs = g_variant_lookup_value (spec, "inputs", G_VARIANT_TYPE ("a(ss)"));

  for (gsize i = 0; inputs && i < g_variant_n_children (inputs); i++)
    {
      g_autofree char *group = g_strdup_printf (INPUT_GROUP "%" G_GSIZE_FORMAT, i + 1);
      g_autofree char *relative = NULL;
      const char *name, *path, *working_dir;

      g_variant_get_child (inputs, i, "(&s&s)", &name, &path);
      relative = make_relative (path, folder);
      /* An absolute name would not follow the input when the folder is moved. */
      if (!g_str_equal (name, path) || !g_variant_lookup (spec, "working-dir", "&s", &working_dir)
          || inf_path_get_below (path, working_dir))
        set_text (file, group, "Name", name);
      set_text (file, group, "Path", relative);
    }
}

static void
write_commands (GKeyFile *file, GVariant *spec, const char *folder)
{
  g_autoptr (GVariant) commands
      = g_variant_lookup_value (spec, "commands", G_VARIANT_TYPE ("a(usas)"));

  for (gsize i = 0; commands && i < g_variant_n_children (commands); i++)
    {
      g_autofree char *group = g_strdup_printf (PROGRAM_GROUP "%" G_GSIZE_FORMAT, i + 2);
      g_auto (GStrv) args = NULL;
      const char *program;
      guint32 ranks;

      g_variant_get_child (commands, i, "(u&s^as)", &ranks, &program, &args);
      g_autofree char *relative = make_relative (program, folder);
      set_text (file, group, "Program", relative);
      g_key_file_set_uint64 (file, group, "Ranks", ranks);
      g_key_file_set_string_list (file, group, "Arguments", (const char *const *)args,
                                  g_strv_length (args));
    }
}

/**
 * inf_job_file_format:
 * @spec: a job specification, `a{sv}`
 * @folder: the absolute path of the folder that will hold the file; paths under it become relative
 *
 * Returns: (transfer full): file content that inf_job_file_parse() converts back to @spec
 */
char *
inf_job_file_format (GVariant *spec, const char *folder)
{
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autofree const char **variables = NULL;

  g_key_file_set_integer (file, GROUP, "Version", VERSION);
  for (guint i = 0; i < G_N_ELEMENTS (entries); i++)
    {
      g_autoptr (GVariant) value = g_variant_lookup_value (spec, entries[i].name, NULL);
      if (value)
        write_value (file, &entries[i], value, folder);
    }
  /* The other variables belong to the shell that runs the job file. */
  if (g_variant_lookup (spec, "software-env", "^a&s", &variables))
    write_text (file, find_entry ("Activate"), inf_activation_get_prefix (variables) ?: "", folder);
  write_commands (file, spec, folder);
  write_inputs (file, spec, folder);
  return g_key_file_to_data (file, NULL, NULL);
}
