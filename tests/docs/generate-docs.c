#include "cli/inf-cli.h"
#include "common/inf-slurm-options.h"
#include "common/record/inf-field-text.h"
#include "libinfinity/spec/inf-builtin.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/views/host/inf-host-views.h"
#include "libinfinity/views/host/inf-remote.h"
#include "libinfinity/views/host/inf-settings.h"
#include "libinfinity/views/inf-cause-code.h"
#include "libinfinity/views/inf-chat-view.h"
#include "libinfinity/views/inf-core-time-view.h"
#include "libinfinity/views/inf-credits-view.h"
#include "libinfinity/views/inf-dht-view.h"
#include "libinfinity/views/inf-difference-view.h"
#include "libinfinity/views/inf-file-view.h"
#include "libinfinity/views/inf-identity-view.h"
#include "libinfinity/views/inf-job-view.h"
#include "libinfinity/views/inf-lease-view.h"
#include "libinfinity/views/inf-member-view.h"
#include "libinfinity/views/inf-node-view.h"
#include "libinfinity/views/inf-peer-view.h"
#include "libinfinity/views/inf-place-view.h"
#include "libinfinity/views/inf-plan-view.h"
#include "libinfinity/views/inf-result-view.h"
#include "libinfinity/views/inf-script-view.h"
#include "libinfinity/views/inf-software-view.h"
#include "libinfinity/views/inf-web-view.h"

#include <stdio.h>
#include <string.h>

/* Writes the parts of the documentation that come from field tables and command-line options.
 * `./dev docs` runs it. With --check, it changes nothing and fails if a file is out of date.
 *
 * A generated region lies between a line that contains "BEGIN GENERATED FORM: SUBJECT" and one that
 * contains "END GENERATED". The forms are:
 *
 *   options: COMMAND        a Markdown table of the command's options
 *   manual: COMMAND         the same in roff. Lines after the description of an option are written
 *                           by hand, and are kept.
 *   key-file: RECORD        a Markdown table of the record's keys, with their limits
 *   settings: GROUP         a Markdown table of all keys in this group of a key file
 *   dictionary: RECORD      the record's D-Bus keys and types
 *   tools: KEY...           a Markdown table of the tools that have these keys in assets/tools.ini
 *   causes: all             the table of all causes and notices
 *   slurm: options          the table of the options of sbatch and srun, and lists of the others
 *   slurm: differences      the reasons of the cases that differ from Slurm on purpose
 */

#define WIDTH 100

static const InfRecordType *const records[] = {
  &inf_cache_entry_view_type,
  &inf_gpu_view_type,
  &inf_sensors_view_type,
  &inf_settings_type,
  &inf_sharing_view_type,
  &inf_builtin_parameter_type,
  &inf_builtin_type,
  &inf_job_view_type,
  &inf_usage_view_type,
  &inf_host_cost_view_type,
  &inf_state_times_view_type,
  &inf_job_file_view_type,
  &inf_array_view_type,
  &inf_step_counts_type,
  &inf_remedy_type,
  &inf_array_task_view_type,
  &inf_software_view_type,
  &inf_software_part_view_type,
  &inf_plan_view_type,
  &inf_plan_host_view_type,
  &inf_input_view_type,
  &inf_offer_view_type,
  &inf_preview_view_type,
  &inf_script_view_type,
  &inf_difference_view_type,
  &inf_place_view_type,
  &inf_result_view_type,
  &inf_output_file_view_type,
  &inf_missing_output_view_type,
  &inf_output_check_view_type,
  &inf_export_view_type,
  &inf_output_offer_view_type,
  &inf_offered_output_view_type,
  &inf_output_delivery_view_type,
  &inf_job_spec_type,
  &inf_neighbor_view_type,
  &inf_peer_view_type,
  &inf_file_view_type,
  &inf_transfer_view_type,
  &inf_finding_view_type,
  &inf_folders_view_type,
  &inf_chat_event_view_type,
  &inf_chat_member_view_type,
  &inf_resource_view_type,
  &inf_live_node_view_type,
  &inf_grid_options_type,
  &inf_member_view_type,
  &inf_member_change_view_type,
  &inf_dismiss_options_type,
  &inf_unlock_options_type,
  &inf_export_options_type,
  &inf_credits_view_type,
  &inf_account_view_type,
  &inf_core_time_view_type,
  &inf_given_time_view_type,
  &inf_share_view_type,
  &inf_transaction_view_type,
  &inf_lease_view_type,
  &inf_remote_request_type,
  &inf_remote_reply_type,
  &inf_remote_change_type,
  &inf_node_view_type,
  &inf_connection_view_type,
  &inf_capability_view_type,
  &inf_standby_view_type,
  &inf_standby_need_view_type,
  &inf_guest_view_type,
  &inf_dht_entry_view_type,
  &inf_dht_page_view_type,
  &inf_dht_key_view_type,
  &inf_dht_replica_view_type,
  &inf_dht_put_options_type,
  &inf_dht_delete_options_type,
  &inf_dht_exported_key_type,
  &inf_dht_stats_view_type,
  /* Add new records above. */
  NULL,
};

static const char *const paths[] = {
  "cli/infinity.1",
  "docs/how-to/from-slurm.md",
  "docs/reference/slurm.md",
  "docs/reference/commands.md",
  "docs/reference/messages.md",
  "docs/reference/file-rules.md",
  "docs/reference/job-file.md",
  "docs/reference/settings.md",
  "docs/reference/software.md",
  "libinfinity/views/KEYS.md",
};

static const InfRecordType *
find_record (const char *name)
{
  for (guint i = 0; records[i]; i++)
    if (g_str_equal (records[i]->name, name))
      return records[i];
  g_error ("the record '%s' is not listed in " __FILE__, name);
}

static char *
replace (const char *text, const char *pattern, const char *replacement)
{
  g_autoptr (GRegex) regex = g_regex_new (pattern, 0, 0, NULL);

  return g_regex_replace (regex, text, -1, 0, replacement, 0, NULL);
}

/* Appends a cell of a Markdown table. Options and 'quoted text' become code. */
static void G_GNUC_PRINTF (2, 3) append_cell (GString *out, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  g_autofree char *text = g_strdup_vprintf (format, arguments);
  va_end (arguments);
  g_autofree char *code = replace (
      text, "`([^`]*)`|(?<!\\w)'([^']*)'(?!\\w)|(?<![\\w-])(--?[a-zA-Z][a-z-]*(?:=\\w+)?)",
      "`\\1\\2\\3`");
  g_autofree char *escaped = replace (code, "\\|", "\\\\|");
  g_string_append_printf (out, " %s%s|", escaped, *escaped ? " " : "");
}

static void
write_options (GString *out, const char *command)
{
  g_autofree GOptionEntry *entries = inf_command_dup_options (inf_command_lookup (command));

  g_string_append (out, "| option | purpose | default |\n| --- | --- | --- |\n");
  for (const GOptionEntry *entry = entries; entry->long_name; entry++)
    {
      g_autofree char *letter = g_strdup_printf ("`-%c`, ", entry->short_name);
      g_auto (GStrv) parts
          = g_regex_split_simple (" \\(default: (.*)\\)$", entry->description, 0, 0);

      g_string_append_c (out, '|');
      append_cell (out, "%s`--%s%s%s`", entry->short_name ? letter : "", entry->long_name,
                   entry->arg_description && !inf_argv_has_optional_value (entry) ? " " : "",
                   entry->arg_description ?: "");
      append_cell (out, "%s", parts[0]);
      append_cell (out, "%s", parts[1] ?: "");
      g_string_append_c (out, '\n');
    }
}

/* Sets options in bold, and the words of @placeholder in italics. */
static char *
format_roff (const char *text, const char *placeholder)
{
  g_autofree char *words = replace (placeholder ?: "", "[^A-Z]+", "|");
  g_autofree char *pattern = g_strdup_printf ("(?<![\\w-])(?=[A-Z])(%s)(?<=[A-Z])\\b", words);
  g_autofree char *italic = replace (text, pattern, "\\\\fI\\1\\\\fR");
  g_autofree char *bold = replace (italic, "(?<![\\w-])--?[a-zA-Z][a-z-]*", "\\\\fB\\0\\\\fR");
  GString *roff = g_string_new (bold);

  g_string_replace (roff, "-", "\\-", 0);
  g_string_replace (roff, "…", "...", 0);
  g_string_replace (roff, "'", "\\(aq", 0);
  return g_string_free (roff, FALSE);
}

static void
write_manual (GString *out, const char *command, const char *old)
{
  g_autofree GOptionEntry *entries = inf_command_dup_options (inf_command_lookup (command));
  g_auto (GStrv) old_entries = g_strsplit (old, ".TP\n", -1);

  for (const GOptionEntry *entry = entries; entry->long_name; entry++)
    {
      g_autofree char *letter = g_strdup_printf ("-%c, ", entry->short_name);
      g_autofree char *option = g_strconcat ("--", entry->long_name, NULL);
      g_autofree char *text = g_strdup_printf (
          "%s%s%s%s\n%s.\n", entry->short_name ? letter : "", option,
          entry->arg_description && !inf_argv_has_optional_value (entry) ? " " : "",
          entry->arg_description ?: "", entry->description);
      g_autofree char *roff = format_roff (text, entry->arg_description);
      g_autofree char *name = format_roff (option, NULL);

      g_string_append_printf (out, ".TP\n%s", roff);
      for (char **old_entry = old_entries; *old_entry; old_entry++)
        {
          g_auto (GStrv) lines = g_strsplit (*old_entry, "\n", 3);

          if (g_strv_length (lines) == 3 && strstr (lines[0], name))
            g_string_append (out, lines[2]);
        }
    }
}

static const char *
get_unit (const InfField *field)
{
  static const char *const units[] = {
    [INF_UNIT_BYTES] = "bytes",
    [INF_UNIT_BYTES_PER_SECOND] = "bytes per second",
    [INF_UNIT_SECONDS] = "seconds",
    [INF_UNIT_MICROSECONDS] = "microseconds",
    [INF_UNIT_UNIX_MICROSECONDS] = "microseconds since 1970",
    [INF_UNIT_MICROCREDITS] = "micro-credits",
  };

  return field->unit < G_N_ELEMENTS (units) ? units[field->unit] : NULL;
}

/* Returns: (transfer full): an enum's @value as it is written in a key file, in backquotes */
static char *
format_name (const InfField *field, guint value)
{
  g_autoptr (GVariant) name = g_variant_ref_sink (g_variant_new_string (field->names[value]));
  g_autofree char *text = field->format_key ? field->format_key (name) : NULL;

  return g_strdup_printf ("`%s`", text ?: field->names[value]);
}

/* Describes the values that a key accepts, such as "5 to 90 seconds". */
static char *
format_values (const InfField *field)
{
  const char *signature = field->type->signature ?: "a";
  gboolean has_max = field->max > 0 && field->max != G_MAXINT32 && field->max != G_MAXINT64;
  GString *text = g_string_new (NULL);

  for (guint i = 0; field->names && field->names[i]; i++)
    {
      g_autofree char *name = format_name (field, i);
      g_string_append_printf (text, "%s%s", i ? ", " : "", name);
    }
  if (*signature == 'b')
    g_string_append (text, "boolean");
  else if (*signature == 'a')
    g_string_append_printf (text, has_max ? "list of up to %" G_GINT64_FORMAT : "list", field->max);
  else if (*signature != 's' && has_max)
    g_string_append_printf (text, "%" G_GINT64_FORMAT " to %" G_GINT64_FORMAT, field->min,
                            field->max);
  else if (*signature != 's' && field->min > 0)
    g_string_append_printf (text, "at least %" G_GINT64_FORMAT, field->min);
  if (get_unit (field))
    g_string_append_printf (text, "%s%s", text->len ? " " : "", get_unit (field));
  return g_string_free (text, FALSE);
}

/* Returns: (transfer full): the default as it is written in a key file, or in words */
static char *
format_default (const InfField *field)
{
  if (!field->default_help && field->type == &inf_field_boolean)
    return g_strdup (field->initial ? "`true`" : "`false`");
  if (field->zero_help && !field->initial && strchr ("ut", *field->type->signature))
    return g_strconcat ("0: ", field->zero_help, NULL);
  if (field->names)
    return format_name (field, field->initial);
  if (!field->default_help && field->unit)
    return g_strdup_printf ("%" G_GINT64_FORMAT, field->initial);
  return inf_field_format_default (field);
}

static void
append_name_cell (GString *out, const char *name)
{
  append_cell (out, name ? "`%s`" : "%s", name ?: "");
}

/* A field with an option refers to it, because the command reference describes that. */
static void
write_key_file (GString *out, const InfRecordType *type)
{
  g_string_append (out, "| key | spec key | meaning | values |\n| --- | --- | --- | --- |\n");
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    {
      g_autofree char *values = format_values (field);

      if (!field->help)
        continue;
      g_string_append_c (out, '|');
      append_name_cell (out, field->key);
      append_name_cell (out, field->name);
      if (field->option)
        append_cell (out, "--%s", field->option);
      else
        append_cell (out, field->default_help ? "%s (default: %s)" : "%s", field->help,
                     field->default_help);
      append_cell (out, "%s", values);
      g_string_append_c (out, '\n');
    }
}

static void
write_settings (GString *out, const char *group)
{
  g_autofree char *prefix = g_strconcat (group, "/", NULL);

  g_string_append (out, "| key | option | meaning | values | default |\n"
                        "| --- | --- | --- | --- | --- |\n");
  for (const InfRecordType *const *type = records; *type; type++)
    for (const InfField *field = (*type)->fields; field < (*type)->fields + (*type)->n_fields;
         field++)
      if (field->key && g_str_has_prefix (field->key, prefix))
        {
          g_autofree char *values = format_values (field), *initial = format_default (field);

          g_string_append_c (out, '|');
          append_name_cell (out, field->key + strlen (prefix));
          append_cell (out, "%s%s", field->option ? "--" : "", field->option ?: "");
          append_cell (out, "%s", field->help);
          append_cell (out, "%s", values);
          append_cell (out, "%s", initial);
          g_string_append_c (out, '\n');
        }
}

/* Continues the current line with @text, wrapped to start at @column. */
static void
append_wrapped (GString *out, const char *text, int column)
{
  g_auto (GStrv) words = g_strsplit (text, " ", -1);

  for (char **word = words; *word; word++)
    {
      const char *newline = strrchr (out->str, '\n');
      int used = (int)g_utf8_strlen (newline ? newline + 1 : out->str, -1);

      if (used + 1 + g_utf8_strlen (*word, -1) > WIDTH)
        g_string_append_printf (out, "\n%*s%s", column, "", *word);
      else
        g_string_append_printf (out, "%*s%s", MAX (column - used, 1), "", *word);
    }
  g_string_append_c (out, '\n');
}

static void
write_dictionary (GString *out, const InfRecordType *type)
{
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    {
      g_autofree char *signature = inf_field_dup_signature (field);
      g_autofree char *names = field->names ? g_strjoinv (", ", (char **)field->names) : NULL;
      const char *values = names ?: get_unit (field);
      g_autoptr (GString) text = g_string_new (field->help);

      if (field->flags & INF_FIELD_KEY_FILE_ONLY)
        continue;
      if (values)
        g_string_append_printf (text, text->len ? " (%s)" : "%s", values);
      if (field->zero_help && !field->initial)
        g_string_append_printf (text, "; %s: %s", strchr ("as", *signature) ? "empty" : "0",
                                field->zero_help);
      g_string_append_printf (out, "%s %s", field->name, signature);
      append_wrapped (out, text->str, 22);
    }
}

static void
write_tools (GString *out, const char *key_names)
{
  g_auto (GStrv) keys = g_strsplit (key_names, " ", -1);

  g_string_append (out, "| tool | entries |\n| --- | --- |\n");
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    {
      g_autoptr (GString) values = g_string_new (NULL);

      for (char **key = keys; *key; key++)
        for (const char *const *value = tool->values[inf_tool_key_from_name (*key)]; *value;
             value++)
          g_string_append_printf (values, "%s`%s`", values->len > 0 ? ", " : "", *value);
      if (values->len == 0)
        continue;
      g_string_append_c (out, '|');
      append_cell (out, "%s", tool->name);
      append_cell (out, "%s", values->str);
      g_string_append_c (out, '\n');
    }
}

/* Lists the fields that the text of @row doesn't show. */
static char *
list_other_fields (const InfCauseRow *row)
{
  GString *names = g_string_new (NULL);

  for (const InfCauseField *field = row->fields; *field != CODE; field++)
    {
      const char *name = inf_cause_fields[*field].name;
      g_autofree char *placeholder = g_strdup_printf ("{%s}", name);

      if (!strstr (row->text, placeholder))
        g_string_append_printf (names, "%s`%s`", names->len > 0 ? ", " : "", name);
    }
  return g_string_free (names, FALSE);
}

static void
write_causes (GString *out)
{
  g_string_append (out, "| code | severity | message | other keys | remedy |\n"
                        "| --- | --- | --- | --- | --- |\n");
  for (InfCauseCode code = INF_CAUSE_NONE + 1; code < INF_N_CAUSES; code++)
    {
      const InfCauseRow *row = &inf_cause_rows[code];
      g_autofree char *fields = list_other_fields (row);
      g_autofree char *help = row->help ? g_strdup_printf (". *%s*", row->help) : NULL;

      g_string_append_c (out, '|');
      append_cell (out, "`%s`", row->name);
      append_cell (out, "%s", inf_severity_names[row->severity]);
      append_cell (out, "%s%s", row->text, help ?: "");
      append_cell (out, "%s", fields);
      if (row->remedy != INF_REMEDY_NONE)
        append_cell (out, "`%s`", inf_remedy_names[row->remedy]);
      else
        append_cell (out, "%s", row->shell_remedy ?: "");
      g_string_append_c (out, '\n');
    }
}

static gboolean
is_supported_anywhere (const InfSlurmOption *option)
{
  for (int context = 0; context < INF_SLURM_N_CONTEXTS; context++)
    if (option->support[context] == INF_SLURM_SUPPORTED)
      return TRUE;
  return FALSE;
}

/* The manual gives one row to an option and those after it that only differ in their names. */
static gboolean
shares_row (const InfSlurmOption *first, const InfSlurmOption *next)
{
  return next->spelling.name && !next->note
         && memcmp (first->support, next->support, sizeof first->support) == 0;
}

static void
append_slurm_name (GString *names, const InfSlurmSpelling *spelling)
{
  if (names->len > 0)
    g_string_append (names, ", ");
  if (spelling->letter)
    g_string_append_printf (names, "`-%c`, ", spelling->letter);
  g_string_append_printf (names, "`--%s`", spelling->name);
}

/* Lists the options that have no row in the table, and this @support in sbatch and in srun. */
static void
write_slurm_list (GString *out, const char *title, InfSlurmSupport in_sbatch,
                  InfSlurmSupport in_srun)
{
  g_autoptr (GString) names = g_string_new (NULL);

  for (const InfSlurmOption *option = inf_slurm_options; option->spelling.name; option++)
    if (!is_supported_anywhere (option) && option->support[INF_SLURM_IN_JOB] == in_sbatch
        && option->support[INF_SLURM_IN_SRUN] == in_srun)
      g_string_append_printf (names, "%s`--%s`", names->len > 0 ? ", " : "", option->spelling.name);
  g_string_append_printf (out, "- %s:", title);
  append_wrapped (out, names->str, 2);
}

static void
write_slurm_options (GString *out)
{
  static const char *const support_names[] = {
    [INF_SLURM_SUPPORTED] = "yes",
    [INF_SLURM_IGNORED] = "ignored",
    [INF_SLURM_REFUSED] = "no",
    [INF_SLURM_ABSENT] = "ignored",
  };
  const InfSlurmOption *next = inf_slurm_options;

  g_string_append (out, "| option | job | step | `srun` | notes |\n"
                        "| --- | --- | --- | --- | --- |\n");
  while (next->spelling.name)
    {
      const InfSlurmOption *option = next;
      g_autoptr (GString) names = g_string_new (NULL);

      do
        {
          append_slurm_name (names, &next->spelling);
          next++;
        }
      while (shares_row (option, next));
      if (!is_supported_anywhere (option))
        continue;
      g_string_append_printf (out, "| %s |", names->str);
      for (int context = 0; context < INF_SLURM_N_CONTEXTS; context++)
        append_cell (out, "%s", support_names[option->support[context]]);
      append_cell (out, "%s", option->note ? option->note : "");
      g_string_append_c (out, '\n');
    }
  g_string_append_c (out, '\n');
  write_slurm_list (out, "Always ignored", INF_SLURM_IGNORED, INF_SLURM_IGNORED);
  write_slurm_list (out, "Ignored, but refused by `srun`", INF_SLURM_IGNORED, INF_SLURM_REFUSED);
  write_slurm_list (out, "Always refused", INF_SLURM_REFUSED, INF_SLURM_REFUSED);
}

static void
write_slurm_differences (GString *out, const char *source_dir)
{
  static const char prefix[] = ": differs ";
  g_autofree char *path = g_build_filename (source_dir, "tests/system/slurm/cases.txt", NULL);
  g_autoptr (GHashTable) written = g_hash_table_new (g_str_hash, g_str_equal);
  g_autofree char *text = NULL;

  if (!g_file_get_contents (path, &text, NULL, NULL))
    g_error ("cannot read '%s'", path);
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);
  for (char **line = lines; *line; line++)
    {
      if (!g_str_has_prefix (*line, prefix) || g_hash_table_contains (written, *line))
        continue;
      g_hash_table_add (written, *line);
      g_string_append_c (out, '-');
      append_wrapped (out, *line + strlen (prefix), 2);
    }
}

/* @user_data: the source directory */
static gboolean
write_region (const GMatchInfo *match, GString *out, gpointer user_data)
{
  g_auto (GStrv) parts = g_match_info_fetch_all (match);
  const char *begin = parts[1], *form = parts[2], *subject = parts[3], *old = parts[4];

  g_string_append (out, begin);
  if (g_str_equal (form, "options"))
    write_options (out, subject);
  else if (g_str_equal (form, "manual"))
    write_manual (out, subject, old);
  else if (g_str_equal (form, "key-file"))
    write_key_file (out, find_record (subject));
  else if (g_str_equal (form, "settings"))
    write_settings (out, subject);
  else if (g_str_equal (form, "dictionary"))
    write_dictionary (out, find_record (subject));
  else if (g_str_equal (form, "tools"))
    write_tools (out, subject);
  else if (g_str_equal (form, "causes"))
    write_causes (out);
  else if (g_str_equal (form, "slurm") && g_str_equal (subject, "differences"))
    write_slurm_differences (out, user_data);
  else if (g_str_equal (form, "slurm"))
    write_slurm_options (out);
  else
    g_error ("unknown form '%s'", form);
  g_string_append (out, parts[5]);
  return FALSE;
}

int
main (int argc, char **argv)
{
  gboolean is_check = argc == 3 && g_str_equal (argv[1], "--check");
  g_autoptr (GRegex) region = g_regex_new (
      "^(.*BEGIN GENERATED ([\\w-]+): (\\w+(?:[ -]\\w+)*).*\\n)((?:.*\\n)*?)(.*END GENERATED)",
      G_REGEX_MULTILINE, 0, NULL);
  int status = 0;

  inf_cli_register_commands ();
  if (argc != 2 && !is_check)
    {
      fputs ("Usage: generate-docs [--check] SOURCE_DIR\n", stderr);
      return 2;
    }
  for (guint i = 0; i < G_N_ELEMENTS (paths); i++)
    {
      g_autofree char *path = g_build_filename (argv[argc - 1], paths[i], NULL);
      g_autofree char *old = NULL, *text = NULL;
      g_autoptr (GError) error = NULL;

      if (g_file_get_contents (path, &old, NULL, &error))
        text = g_regex_replace_eval (region, old, -1, 0, 0, write_region, argv[argc - 1], &error);
      if (text && g_str_equal (old, text))
        continue;
      if (text && !is_check && g_file_set_contents (path, text, -1, &error))
        continue;
      fprintf (stderr, "%s: %s\n", paths[i],
               error ? error->message : "out of date; run ./dev docs");
      status = 1;
    }
  return status;
}
