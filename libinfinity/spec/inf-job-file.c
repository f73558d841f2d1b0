#include "libinfinity/spec/inf-job-file.h"

#include "common/inf-error.h"
#include "common/inf-text-file.h"
#include "common/record/inf-record-key-file.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <errno.h>
#include <glib/gi18n.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Reads and writes job files (docs/reference/job-file.md). A job file is untrusted, so parsing
 * one only produces a specification and runs nothing. */

#define GROUP "Infinity Job"
#define INPUT_GROUP "Input "
#define PROGRAM_GROUP "Program "
#define VERSION 1
#define MAX_TEXT_BYTES 4096

typedef struct
{
  GKeyFile *file;
  const char *folder;
  /* GKeyFile knows no line numbers. This has that of each "GROUP\nKEY", and of each "GROUP\n". */
  GHashTable *line_numbers;
  guint line_number; /* of the entry that is being read, or 0 */
} Parser;

/* @key: empty for the group itself */
static void
move_to (Parser *parser, const char *group, const char *key)
{
  g_autofree char *entry = g_strconcat (group, "\n", key, NULL);

  parser->line_number = GPOINTER_TO_UINT (g_hash_table_lookup (parser->line_numbers, entry));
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

/* Returns the strings of a string field or a list field, to be changed in place. */
static char **
get_strings (const InfField *field, gpointer record, guint *ret_n_strings)
{
  char **member = G_STRUCT_MEMBER_P (record, field->offset);

  if (field->type != &inf_field_strv)
    {
      *ret_n_strings = 1;
      return member;
    }
  char **list = *(char ***)member;
  *ret_n_strings = g_strv_length (list);
  return list;
}

/* Checks the text or the paths that were read into @field, and makes the paths absolute. */
static gboolean
resolve_field (const InfField *field, gpointer record, const char *folder)
{
  /* A program or a package without '/' is a name. */
  gboolean may_be_name = g_str_equal (field->key, "Program") || g_str_equal (field->key, "With");
  guint n_strings;

  if (field->type != &inf_field_string && !(field->flags & INF_FIELD_PATH))
    return TRUE;
  char **strings = get_strings (field, record, &n_strings);
  for (guint i = 0; i < n_strings; i++)
    {
      if (!is_printable (strings[i]))
        return FALSE;

      gboolean is_name = may_be_name && !strchr (strings[i], '/');
      if (!(field->flags & INF_FIELD_PATH) || is_name)
        continue;
      if (inf_path_is_within (strings[i], "~"))
        inf_set_string (&strings[i], g_strconcat (g_get_home_dir (), strings[i] + 1, NULL));
      inf_set_string (&strings[i], g_canonicalize_filename (strings[i], folder));
    }
  return TRUE;
}

static gboolean
refuse_entry (const char *name, GError **error)
{
  return inf_field_reject (error, _ ("Unknown entry “%s” in a version %d job file."), name,
                           VERSION);
}

static gboolean
read_key (GKeyFile *file, const char *group, const InfField *field, gpointer record,
          const char *folder, GError **error)
{
  /* The codec's message lists the choices or the range, which the user cannot guess. */
  if (field->names || field->min)
    return inf_field_read_key (field, record, file, group, error);
  if (inf_field_read_key (field, record, file, group, NULL)
      && resolve_field (field, record, folder))
    return TRUE;

  g_autofree char *place = g_strdup_printf ("[%s] %s", group, field->key);
  return inf_field_reject (error, _ ("Invalid value for “%s”."),
                           g_str_equal (group, GROUP) ? field->key : place);
}

static gboolean
read_group (Parser *parser, const char *group, const InfRecordType *type, gpointer record,
            GError **error)
{
  g_auto (GStrv) keys = g_key_file_get_keys (parser->file, group, NULL, NULL);

  for (char **key = keys; *key; key++)
    {
      if (g_str_equal (group, GROUP) && g_str_equal (*key, "Version"))
        continue;

      move_to (parser, group, *key);
      const InfField *field = inf_record_find_key (type, group, *key);
      if (!field)
        return refuse_entry (*key, error);
      if (!read_key (parser->file, group, field, record, parser->folder, error))
        return FALSE;
    }
  move_to (parser, group, "");
  return TRUE;
}

static gboolean
read_input (Parser *parser, const char *group, InfJobSpec *spec, GError **error)
{
  InfJobInput *input = inf_record_new (&inf_job_input_type);

  g_ptr_array_add (spec->inputs, input);
  if (spec->inputs->len > INF_JOB_SPEC_MAX_INPUTS)
    return inf_field_reject (error, _ ("A job file can list at most %d inputs."),
                             INF_JOB_SPEC_MAX_INPUTS);
  if (!read_group (parser, group, &inf_job_input_type, input, error))
    return FALSE;
  if (!input->path)
    return inf_field_reject (error, _ ("“%s” has a missing or invalid path."), group);
  if (!input->name)
    input->name = inf_job_folder_name_input (spec->working_dir ?: parser->folder, input->path);
  return TRUE;
}

static gboolean
read_command (Parser *parser, const char *group, InfJobSpec *spec, GError **error)
{
  InfJobCommand *command = inf_record_new (&inf_job_command_type);

  g_ptr_array_add (spec->commands, command);
  if (!read_group (parser, group, &inf_job_command_type, command, error))
    return FALSE;
  if (!*command->program || command->ranks == 0 || spec->commands->len > INF_JOB_SPEC_MAX_COMMANDS)
    return inf_field_reject (error, _ ("Invalid value for “%s”."), group);
  return TRUE;
}

/* Reads a group other than the main one. */
static gboolean
read_further_group (Parser *parser, const char *group, InfJobSpec *spec, GError **error)
{
  move_to (parser, group, "");
  if (g_str_has_prefix (group, INPUT_GROUP))
    return read_input (parser, group, spec, error);
  if (g_str_has_prefix (group, PROGRAM_GROUP))
    return read_command (parser, group, spec, error);
  return refuse_entry (group, error);
}

static gboolean
read_groups (Parser *parser, InfJobSpec *spec, GError **error)
{
  g_auto (GStrv) groups = g_key_file_get_groups (parser->file, NULL);

  if (!read_group (parser, GROUP, &inf_job_spec_type, spec, error))
    return FALSE;
  for (char **group = groups; *group; group++)
    if (!g_str_equal (*group, GROUP) && !read_further_group (parser, *group, spec, error))
      return FALSE;
  parser->line_number = 0;
  if (!*spec->program)
    return inf_field_reject (error, _ ("The job file does not specify a program."));
  /* Saving a job must not turn the repository above its folder into an input that needs no yes. */
  spec->is_project_implied = spec->project_dir && inf_job_spec_has_input (spec, spec->project_dir);
  return TRUE;
}

/* @line: "[NAME]" */
static gboolean
load_group (Parser *parser, const char *line, char **group, GError **error)
{
  inf_set_string (group, g_strndup (line + 1, strlen (line) - 2));
  /* Merging two groups would silently drop an input or a program. */
  if (g_key_file_has_group (parser->file, *group))
    return inf_field_reject (error, _ ("The group “%s” appears more than once."), line);
  /* GKeyFile has no other way to add an empty group. */
  g_key_file_set_value (parser->file, *group, "Key", "");
  g_key_file_remove_key (parser->file, *group, "Key", NULL);
  g_hash_table_insert (parser->line_numbers, g_strconcat (*group, "\n", NULL),
                       GUINT_TO_POINTER (parser->line_number));
  return TRUE;
}

/* @group: (nullable): that of @line, which is "KEY=VALUE" */
static gboolean
load_key (Parser *parser, const char *line, const char *group, GError **error)
{
  g_auto (GStrv) pair = g_strsplit (line, "=", 2);
  const char *key = g_strchomp (pair[0]);
  const char *value = g_strchug (pair[1]);

  if (!group)
    return inf_field_reject (error, _ ("A job file must start with “[%s]”."), GROUP);
  g_autofree char *earlier = g_key_file_get_value (parser->file, group, key, NULL);
  if (earlier && !g_str_equal (earlier, value))
    return inf_field_reject (error, _ ("“%s” already has another value."), key);
  if (!g_regex_match_simple ("^[\\w-]+$", key, 0, 0))
    return refuse_entry (key, error);
  g_key_file_set_value (parser->file, group, key, value);
  g_hash_table_insert (parser->line_numbers, g_strconcat (group, "\n", key, NULL),
                       GUINT_TO_POINTER (parser->line_number));
  return TRUE;
}

static gboolean
load_line (Parser *parser, const char *line, char **group, GError **error)
{
  if (*line == '\0' || *line == '#')
    return TRUE;
  if (*line == '[' && g_regex_match_simple ("^\\[[^][\\p{Cc}]+\\]$", line, 0, 0))
    return load_group (parser, line, group, error);
  if (*line != '=' && strchr (line, '='))
    return load_key (parser, line, *group, error);
  return inf_field_reject (error, _ ("Expected “Key=value”, “[Group]” or a comment with “#”."));
}

static gboolean
load (Parser *parser, const char *data, gsize length_bytes, GError **error)
{
  g_autofree char *group = NULL;

  if (length_bytes > INF_JOB_FILE_MAX_BYTES)
    return inf_error_set (error, INF_ERROR_TOO_LARGE, _ ("A job file can have at most %d KiB."),
                          INF_JOB_FILE_MAX_BYTES >> 10);
  g_autofree char *text = inf_text_file_decode (data, length_bytes, error);
  if (!text)
    return FALSE;
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
  for (char **line = lines; *line; line++)
    {
      parser->line_number++;
      if (!load_line (parser, g_strstrip (*line), &group, error))
        return FALSE;
    }

  move_to (parser, GROUP, "");
  if (parser->line_number == 0)
    return inf_field_reject (error, _ ("A job file must start with “[%s]”."), GROUP);
  if (!g_key_file_has_key (parser->file, GROUP, "Version", NULL))
    return inf_field_reject (error, _ ("The group lacks “Version=%d”."), VERSION);
  move_to (parser, GROUP, "Version");
  int version = g_key_file_get_integer (parser->file, GROUP, "Version", NULL);
  if (version == 0)
    return inf_field_reject (error, _ ("Invalid value for “%s”."), "Version");
  if (version != VERSION)
    return inf_field_reject (error, _ ("This job file version is not supported."));
  return TRUE;
}

/**
 * inf_job_file_parse:
 * @data: untrusted file content
 * @folder: the absolute path against which relative paths are resolved
 * @error: %INF_ERROR_TOO_LARGE or %INF_ERROR_INVALID, with a translated sentence and its line
 *
 * Parses a job file. Reads no other files, and does not check whether the job can run.
 *
 * Returns: (transfer full) (nullable): a job spec with absolute paths
 */
InfJobSpec *
inf_job_file_parse (const char *data, gsize length_bytes, const char *folder, GError **error)
{
  g_autoptr (InfJobSpec) spec = inf_record_new (&inf_job_spec_type);
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autoptr (GHashTable) line_numbers
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  Parser parser = { file, folder, line_numbers };

  if (load (&parser, data, length_bytes, error) && read_groups (&parser, spec, error))
    return g_steal_pointer (&spec);
  if (parser.line_number > 0)
    g_prefix_error (error, _ ("Line %u: "), parser.line_number);
  return NULL;
}

static gboolean
set_file_error (int number, GError **error)
{
  g_set_error_literal (error, G_FILE_ERROR, g_file_error_from_errno (number), g_strerror (number));
  return FALSE;
}

/* Reads up to @max_bytes of the file @path into @buffer. */
static gboolean
read_start (const char *path, char *buffer, gsize max_bytes, gsize *ret_size_bytes, GError **error)
{
  FILE *file = fopen (path, "re");

  if (!file)
    return set_file_error (errno, error);
  *ret_size_bytes = fread (buffer, 1, max_bytes, file);
  int saved = errno;
  gboolean has_failed = ferror (file);
  fclose (file);
  if (has_failed)
    return set_file_error (saved, error);
  return TRUE;
}

static InfJobSpec *
read_file (const char *path, GError **error)
{
  g_autofree char *real = realpath (path, NULL);

  if (!real)
    {
      set_file_error (errno, error);
      return NULL;
    }
  if (!g_utf8_validate (real, -1, NULL))
    {
      inf_error_set (error, INF_ERROR_INVALID, "its path is not valid UTF-8");
      return NULL;
    }
  /* One extra byte lets the parser detect a file that is too large. */
  g_autofree char *data = g_malloc (INF_JOB_FILE_MAX_BYTES + 1);
  g_autofree char *folder = g_path_get_dirname (real);
  gsize size_bytes = 0;
  if (!read_start (real, data, INF_JOB_FILE_MAX_BYTES + 1, &size_bytes, error))
    return NULL;
  InfJobSpec *spec = inf_job_file_parse (data, size_bytes, folder, error);
  if (!spec)
    return NULL;
  if (!spec->working_dir)
    spec->working_dir = g_steal_pointer (&folder);
  spec->job_file = g_steal_pointer (&real);
  return spec;
}

static void
mark_as_foreign (InfJobSpec *spec)
{
  for (char **entry = spec->env; *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));

      inf_job_spec_mark_script_variable (spec, name);
    }
  spec->has_script_outputs = spec->outputs[0] != NULL;
}

/**
 * inf_job_file_read:
 *
 * Reads the job file @path, which someone else may have written. The spec says so, and marks its
 * variables and outputs like those of a script. Blocks.
 *
 * Returns: (transfer full) (nullable): the spec. Its working directory is the file's real folder,
 *   unless the file names another
 */
InfJobSpec *
inf_job_file_read (const char *path, GError **error)
{
  InfJobSpec *spec = read_file (path, error);

  if (!spec)
    {
      g_prefix_error (error, "cannot read job file '%s': ", path);
      return NULL;
    }
  mark_as_foreign (spec);
  return spec;
}

/* Like inf_job_file_read(), for a job file that arrives without a path. It has no folder of its
 * own, and uses the answers of the jobs that have no working directory. */
InfJobSpec *
inf_job_file_read_data (const char *data, gsize length_bytes, GError **error)
{
  InfJobSpec *spec = inf_job_file_parse (data, length_bytes, "/", error);

  if (!spec)
    return NULL;
  spec->job_file = g_strdup (INF_JOB_FOLDER_DEFAULT_DIR);
  mark_as_foreign (spec);
  return spec;
}

/* Makes paths under the job file's folder relative, so that the folder can be moved. */
static char *
make_relative (const char *path, const char *folder)
{
  const char *below = inf_path_get_below (path, folder);

  if (g_str_equal (path, folder))
    return g_strdup ("./");
  if (below && *below && !g_str_equal (folder, "/"))
    return g_strconcat ("./", below, NULL);
  return g_strdup (path);
}

/* Makes the paths in @record relative. Omits empty values, and limits that are 0 (unset). */
static void
write_group (GKeyFile *file, const char *group, const InfRecordType *type, gpointer record,
             const char *folder)
{
  const InfField *end = type->fields + type->n_fields;

  for (const InfField *field = type->fields; field < end; field++)
    {
      guint n_paths = 0;
      char **paths = field->flags & INF_FIELD_PATH ? get_strings (field, record, &n_paths) : NULL;

      for (guint i = 0; i < n_paths && paths[i]; i++)
        inf_set_string (&paths[i], make_relative (paths[i], folder));
    }
  inf_record_write_key_file (type, record, file, group);
  for (const InfField *field = type->fields; field < end; field++)
    {
      g_autofree char *raw
          = field->key ? g_key_file_get_value (file, group, field->key, NULL) : NULL;

      if (!raw)
        continue;
      gboolean is_unset_limit = field->unit && !field->initial && g_str_equal (raw, "0");
      if (!*raw || is_unset_limit)
        g_key_file_remove_key (file, group, field->key, NULL);
    }
}

/**
 * inf_job_file_format:
 * @spec: within the limits of its table
 * @folder: the absolute path of the folder that will hold the file; paths under it become relative
 *
 * Returns: (transfer full): file content that inf_job_file_parse() converts back to @spec
 */
char *
inf_job_file_format (const InfJobSpec *spec, const char *folder)
{
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autoptr (InfJobSpec) copy = inf_record_copy (&inf_job_spec_type, spec);
  const char *prefix = inf_activation_get_prefix ((const char *const *)spec->software_env);

  /* The other variables belong to the shell that runs the job file. */
  if (prefix)
    inf_set_string (&copy->activate, g_strdup (prefix));
  g_key_file_set_integer (file, GROUP, "Version", VERSION);
  write_group (file, GROUP, &inf_job_spec_type, copy, folder);
  for (guint i = 0; i < copy->commands->len; i++)
    {
      g_autofree char *group = g_strdup_printf (PROGRAM_GROUP "%u", i + 2);

      write_group (file, group, &inf_job_command_type, copy->commands->pdata[i], folder);
    }
  for (guint i = 0; i < copy->inputs->len; i++)
    {
      g_autofree char *group = g_strdup_printf (INPUT_GROUP "%u", i + 1);
      InfJobInput *input = copy->inputs->pdata[i];

      /* An absolute name would not follow the input when the folder is moved. */
      if (g_strcmp0 (input->name, input->path) == 0 && spec->working_dir
          && !inf_path_get_below (input->path, spec->working_dir))
        g_clear_pointer (&input->name, g_free);
      write_group (file, group, &inf_job_input_type, input, folder);
    }

  /* White space at the end of a line does not count. */
  g_autofree char *data = g_key_file_to_data (file, NULL, NULL);
  GString *text = g_string_new (data);
  g_string_replace (text, " \n", "\\s\n", 0);
  return g_string_free (text, FALSE);
}
