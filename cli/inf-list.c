#include "cli/inf-list.h"

#include "cli/inf-terminal.h"
#include "common/record/inf-record-json.h"

#include <unistd.h>

InfListOptions inf_list_options;
const GOptionEntry inf_list_entries[] = { INF_LIST_ENTRIES, G_OPTION_ENTRY_NULL };
const GOptionEntry inf_json_entries[] = { INF_JSON_ENTRY, G_OPTION_ENTRY_NULL };

static void
print_ids (const InfColumn *columns, const char *id_key, GVariant *rows)
{
  for (gsize i = 0; i < g_variant_n_children (rows); i++)
    {
      g_autoptr (GVariant) row = g_variant_get_child_value (rows, i);
      g_autofree char *id = inf_table_get_text (columns, id_key, row);

      inf_terminal_print (id);
      inf_terminal_print ("\n");
    }
}

static int
print_column_help (const InfColumn *columns)
{
  for (; columns->title; columns++)
    {
      g_autofree char *line = g_strdup_printf ("%-18s %s%s\n", columns->title, columns->key,
                                               columns->is_extra ? " (hidden by default)" : "");
      inf_terminal_print (line);
    }
  return INF_EXIT_SUCCESS;
}

/**
 * inf_list_begin:
 * @ret_status: (out): the exit status, if %FALSE is returned
 * @error: %G_OPTION_ERROR_BAD_VALUE
 *
 * Validates the listing options and handles `--columns help`. Call it before connecting, so that
 * neither needs infinityd.
 *
 * Returns: whether the command should continue
 */
gboolean
inf_list_begin (const InfColumn *columns, int *ret_status, GError **error)
{
  g_autoptr (GVariant) no_rows = g_variant_ref_sink (g_variant_new ("aa{sv}", NULL));
  g_autofree char *titles = NULL;

  if (g_strcmp0 (inf_list_options.columns, "help") == 0)
    {
      *ret_status = print_column_help (columns);
      return FALSE;
    }
  *ret_status = INF_EXIT_USAGE;
  if (inf_list_options.is_json + inf_list_options.is_quiet + (inf_list_options.columns != NULL) > 1)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "use only one of --json, --quiet and --columns");
      return FALSE;
    }
  titles = inf_table_render (columns, no_rows, inf_list_options.columns, 0, error);
  return titles != NULL;
}

/**
 * inf_list_print:
 * @id_key: the key of the value that `--quiet` prints
 * @rows: as for inf_table_render(), but not floating
 * @empty_text: the message to print if there are no rows
 * @error: %G_OPTION_ERROR_BAD_VALUE for an unknown column
 *
 * Prints @rows in the format selected by the listing options.
 *
 * Returns: the exit status
 */
int
inf_list_print (const InfColumn *columns, const char *id_key, GVariant *rows,
                const char *empty_text, GError **error)
{
  g_autofree char *text = NULL;

  if (inf_list_options.is_quiet)
    {
      print_ids (columns, id_key, rows);
      return INF_EXIT_SUCCESS;
    }
  if (inf_list_options.is_json)
    text = inf_record_json_write (inf_table_get_row_type (columns), rows);
  else if (g_variant_n_children (rows) == 0)
    {
      inf_terminal_message ("%s", empty_text);
      return INF_EXIT_SUCCESS;
    }
  else
    text = inf_table_render (columns, rows, inf_list_options.columns,
                             inf_terminal_get_width (STDOUT_FILENO), error);
  if (!text)
    return INF_EXIT_USAGE;
  inf_terminal_print (text);
  return INF_EXIT_SUCCESS;
}

/**
 * inf_list_print_record:
 *
 * Prints the fields of @row (`a{sv}`) that are listed in @columns, or the whole row with `--json`.
 *
 * Returns: the exit status
 */
int
inf_list_print_record (const InfColumn *columns, GVariant *row)
{
  g_autofree char *text = inf_list_options.is_json
                              ? inf_record_json_write (inf_table_get_row_type (columns), row)
                              : inf_table_render_record (columns, row);

  inf_terminal_print (text);
  return INF_EXIT_SUCCESS;
}

/* Prints an empty line and a table of the records in @rows, unless there are none. */
void
inf_list_print_section (const InfColumn *columns, const GPtrArray *rows)
{
  if (rows->len == 0)
    return;
  g_autofree char *table = inf_table_render (
      columns, inf_record_list_to_variant (inf_table_get_row_type (columns), rows), NULL,
      inf_terminal_get_width (STDOUT_FILENO), NULL);
  inf_terminal_print ("\n");
  inf_terminal_print (table);
}
