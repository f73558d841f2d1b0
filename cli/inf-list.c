#include "cli/inf-list.h"

#include "cli/inf-terminal.h"
#include "common/record/inf-record-json.h"

#include <string.h>
#include <unistd.h>

/* What inf_record_json_write() puts around the items of an array. */
#define JSON_START "["
#define JSON_END "\n]\n"

struct _InfListPrinter
{
  const InfColumn *columns;
  const char *id_key;
  InfTable *table;
  GString *text; /* ids or JSON that are not printed yet */
  gboolean has_rows;
};

InfListOptions inf_list_options;
const GOptionEntry inf_list_entries[] = { INF_LIST_ENTRIES, G_OPTION_ENTRY_NULL };
const GOptionEntry inf_json_entries[] = { INF_JSON_ENTRY, G_OPTION_ENTRY_NULL };

static void
add_ids (InfListPrinter *self, GVariant *rows)
{
  for (gsize i = 0; i < g_variant_n_children (rows); i++)
    {
      g_autoptr (GVariant) row = g_variant_get_child_value (rows, i);
      g_autofree char *id = inf_table_get_text (self->columns, self->id_key, row);

      g_string_append (self->text, id);
      g_string_append_c (self->text, '\n');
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

/* The arguments are as for inf_list_print(). */
InfListPrinter *
inf_list_printer_new (const InfColumn *columns, const char *id_key, GError **error)
{
  InfTable *table = inf_table_new (columns, inf_list_options.columns,
                                   inf_terminal_get_width (STDOUT_FILENO), error);

  if (!table)
    return NULL;
  InfListPrinter *self = g_new (InfListPrinter, 1);
  *self = (InfListPrinter){ columns, id_key, table, g_string_new (NULL) };
  return self;
}

void
inf_list_printer_free (InfListPrinter *self)
{
  inf_table_free (self->table);
  g_string_free (self->text, TRUE);
  g_free (self);
}

/* Continues the one array that has the rows of all pages. */
static void
add_json_items (InfListPrinter *self, GVariant *rows)
{
  g_autofree char *array = inf_record_json_write (inf_table_get_row_type (self->columns), rows);

  g_assert (g_str_has_prefix (array, JSON_START) && g_str_has_suffix (array, JSON_END));
  array[strlen (array) - strlen (JSON_END)] = '\0';
  g_string_append (self->text, self->has_rows ? "," : JSON_START);
  g_string_append (self->text, array + strlen (JSON_START));
}

/* @rows: as for inf_list_print() */
void
inf_list_printer_add (InfListPrinter *self, GVariant *rows)
{
  if (g_variant_n_children (rows) == 0)
    return;
  if (inf_list_options.is_quiet)
    add_ids (self, rows);
  else if (inf_list_options.is_json)
    add_json_items (self, rows);
  else
    inf_table_add_rows (self->table, rows);
  self->has_rows = TRUE;
}

/* Adds a row as inf_table_add_record() does. The format must not be JSON. */
void
inf_list_printer_add_record (InfListPrinter *self, gpointer record)
{
  g_assert (!inf_list_options.is_json);
  if (inf_list_options.is_quiet)
    {
      g_autofree char *id = inf_table_get_record_text (self->columns, self->id_key, record);

      g_string_append (self->text, id);
      g_string_append_c (self->text, '\n');
    }
  else
    inf_table_add_record (self->table, record);
  self->has_rows = TRUE;
}

static void
print_added (InfListPrinter *self)
{
  gboolean is_table = !inf_list_options.is_quiet && !inf_list_options.is_json;

  if (!self->has_rows)
    return;
  g_autofree char *page = is_table ? inf_table_render_page (self->table) : NULL;
  inf_terminal_print (page ?: self->text->str);
  g_string_truncate (self->text, 0);
}

/* Prints the rows so far. Later ones may then need wider columns.
 * Returns: as for inf_terminal_flush() */
gboolean
inf_list_printer_flush (InfListPrinter *self)
{
  print_added (self);
  return inf_terminal_flush ();
}

/* Prints the rest. Don't call this after an error, so that a partial list is not valid JSON. */
void
inf_list_printer_finish (InfListPrinter *self, const char *empty_text)
{
  print_added (self);
  if (inf_list_options.is_quiet)
    return;
  if (inf_list_options.is_json)
    inf_terminal_print (self->has_rows ? JSON_END : "[]\n");
  else if (!self->has_rows)
    inf_terminal_message ("%s", empty_text);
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
  g_autoptr (InfListPrinter) printer = inf_list_printer_new (columns, id_key, error);

  if (!printer)
    return INF_EXIT_USAGE;
  inf_list_printer_add (printer, rows);
  inf_list_printer_finish (printer, empty_text);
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
