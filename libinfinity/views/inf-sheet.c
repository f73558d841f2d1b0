#include "libinfinity/views/inf-sheet.h"

#include "common/inf-error.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

const char *const inf_sheet_role_names[] = { "text", "number", "parameter", "answer", NULL };
const char *const inf_sheet_format_names[] = { "csv", "json", "tsv", NULL };

struct _InfSheet
{
  GArray *columns;
  guint n_rows;
  guint *order; /* the row at each position, or NULL until the sheet is sorted */
};

InfSheet *
inf_sheet_new (guint n_rows)
{
  InfSheet *self = g_new0 (InfSheet, 1);

  self->columns = g_array_new (FALSE, FALSE, sizeof (InfSheetColumn));
  self->n_rows = n_rows;
  return self;
}

void
inf_sheet_free (InfSheet *self)
{
  g_array_unref (self->columns);
  g_free (self->order);
  g_free (self);
}

void
inf_sheet_add_column (InfSheet *self, const InfSheetColumn *column)
{
  g_array_append_val (self->columns, *column);
}

static const InfSheetColumn *
get_column (const InfSheet *self, guint index)
{
  return &g_array_index (self->columns, InfSheetColumn, index);
}

static const char *
skip_digits (const char *text)
{
  while (g_ascii_isdigit (*text))
    text++;
  return text;
}

static const char *
skip_sign (const char *text)
{
  return *text == '-' || *text == '+' ? text + 1 : text;
}

/* Returns: whether @text is a decimal number, "nan" or "inf" */
gboolean
inf_sheet_is_number (const char *text)
{
  const char *start = skip_sign (text);
  const char *end = skip_digits (start);
  gboolean has_digits = end > start;

  if (g_ascii_isalpha (*start))
    return g_ascii_strcasecmp (text, "nan") == 0 || g_ascii_strcasecmp (start, "inf") == 0;
  if (*end == '.')
    {
      has_digits |= g_ascii_isdigit (end[1]);
      end = skip_digits (end + 1);
    }
  gboolean has_exponent = g_ascii_tolower (*end) == 'e' && g_ascii_isdigit (*skip_sign (end + 1));
  if (has_exponent)
    end = skip_digits (skip_sign (end + 1));
  return has_digits && *end == '\0';
}

/* In the order of the rows, whichever way they are sorted. */
typedef enum
{
  KEY_NUMBER,
  KEY_TEXT,
  KEY_NAN,
  KEY_EMPTY,
} KeyKind;

typedef struct
{
  double number;
  const char *text;
  KeyKind kind;
  guint row;
} Key;

static Key
make_key (const char *text, guint row)
{
  if (!text || !*text)
    return (Key){ .kind = KEY_EMPTY, .row = row };
  if (!inf_sheet_is_number (text))
    return (Key){ .text = text, .kind = KEY_TEXT, .row = row };
  double number = g_ascii_strtod (text, NULL);
  return (Key){ .number = number, .kind = isnan (number) ? KEY_NAN : KEY_NUMBER, .row = row };
}

static int
compare_keys (const void *a, const void *b, void *user_data)
{
  const Key *one = a;
  const Key *other = b;
  const gboolean *is_descending = user_data;
  int order = 0;

  if (one->kind != other->kind)
    return one->kind < other->kind ? -1 : 1;
  if (one->kind == KEY_NUMBER)
    order = (one->number > other->number) - (one->number < other->number);
  else if (one->kind == KEY_TEXT)
    order = strverscmp (one->text, other->text);
  if (order == 0)
    order = one->row < other->row ? -1 : 1;
  return *is_descending ? -order : order;
}

/**
 * inf_sheet_order_cells:
 *
 * Sorts numbers by their value, and texts so that "sim-2" is before "sim-10". In both directions,
 * numbers come first, and "nan" and empty cells last. Equal cells are sorted by their position.
 *
 * Returns: (transfer full): the index in @cells for each position
 */
guint *
inf_sheet_order_cells (const char *const *cells, guint n_cells, gboolean is_descending)
{
  g_autofree Key *keys = g_new (Key, n_cells + 1);
  guint *order = g_new (guint, n_cells + 1);

  for (guint i = 0; i < n_cells; i++)
    keys[i] = make_key (cells[i], i);
  qsort_r (keys, n_cells, sizeof *keys, compare_keys, &is_descending);
  for (guint i = 0; i < n_cells; i++)
    order[i] = keys[i].row;
  return order;
}

/* A terminal shows the names in capitals, and a program may have printed one with a space. */
static const InfSheetColumn *
find_column (const InfSheet *self, const char *name)
{
  g_autofree char *joined = g_strdelimit (g_strdup (name), " ", '_');

  for (guint i = 0; i < self->columns->len; i++)
    if (g_str_equal (get_column (self, i)->name, name))
      return get_column (self, i);
  for (guint i = 0; i < self->columns->len; i++)
    if (g_ascii_strcasecmp (get_column (self, i)->name, joined) == 0)
      return get_column (self, i);
  return NULL;
}

/**
 * inf_sheet_sort:
 * @order: a column's name, with a "-" before it for descending order
 * @error: #INF_ERROR_INVALID
 */
gboolean
inf_sheet_sort (InfSheet *self, const char *order, GError **error)
{
  gboolean is_descending = *order == '-';
  const char *name = is_descending ? order + 1 : order;
  const InfSheetColumn *column = find_column (self, name);

  if (column)
    {
      g_free (self->order);
      self->order = inf_sheet_order_cells (column->cells, self->n_rows, is_descending);
      return TRUE;
    }
  g_autoptr (GString) names = g_string_new (NULL);
  for (guint i = 0; i < self->columns->len; i++)
    g_string_append_printf (names, "%s%s", i > 0 ? ", " : "", get_column (self, i)->name);
  return inf_error_set (error, INF_ERROR_INVALID, "cannot sort by '%s': the columns are %s", name,
                        names->str);
}

/* See OWASP, "CSV Injection". Some spreadsheets also accept the wide forms. */
static gboolean
starts_formula (const char *text)
{
  if (g_ascii_isalnum (*text))
    return FALSE;
  while (*text == '"' || g_unichar_isspace (g_utf8_get_char (text)))
    text = g_utf8_next_char (text);
  gunichar first = g_utf8_get_char (text);

  return first != 0 && g_utf8_strchr ("=+-@＝＋－＠", -1, first) != NULL;
}

/* Appends @text (nullable) and a comma, as in RFC 4180. An apostrophe keeps a text from being a
 * formula. In many countries, spreadsheets also start a cell at a semicolon. */
static void
append_csv_cell (GString *csv, const char *text)
{
  const char *rest = text ? text : "";
  gboolean is_quoted = strpbrk (rest, ",;\"") != NULL;

  if (!is_quoted && (!starts_formula (rest) || inf_sheet_is_number (rest)))
    {
      g_string_append (csv, rest);
      g_string_append_c (csv, ',');
      return;
    }
  if (is_quoted)
    g_string_append_c (csv, '"');
  for (const char *c = rest; *c; c++)
    {
      gboolean starts_cell = c == rest || c[-1] == ';';

      if (starts_cell && starts_formula (c))
        g_string_append_c (csv, '\'');
      if (*c == '"')
        g_string_append_c (csv, '"');
      g_string_append_c (csv, *c);
    }
  if (is_quoted)
    g_string_append_c (csv, '"');
  g_string_append_c (csv, ',');
}

/* Replaces the separator after the last cell. */
static void
end_line (GString *text)
{
  text->str[text->len - 1] = '\n';
}

/* The units come last, so that they never shift another column. */
static void
append_csv_header (const InfSheet *self, GString *csv)
{
  for (guint i = 0; i < self->columns->len; i++)
    append_csv_cell (csv, get_column (self, i)->name);
  for (guint i = 0; i < self->columns->len; i++)
    if (get_column (self, i)->units)
      append_csv_cell (csv, get_column (self, i)->unit_name);
  end_line (csv);
}

static void
append_csv_row (const InfSheet *self, GString *csv, guint row)
{
  for (guint i = 0; i < self->columns->len; i++)
    append_csv_cell (csv, get_column (self, i)->cells[row]);
  for (guint i = 0; i < self->columns->len; i++)
    if (get_column (self, i)->units)
      append_csv_cell (csv, get_column (self, i)->units[row]);
  end_line (csv);
}

static void
append_tsv_header (const InfSheet *self, GString *tsv)
{
  for (guint i = 0; i < self->columns->len; i++)
    g_string_append_printf (tsv, "%s\t", inf_sheet_role_names[get_column (self, i)->role]);
  end_line (tsv);
  for (guint i = 0; i < self->columns->len; i++)
    g_string_append_printf (tsv, "%s\t", get_column (self, i)->name);
  end_line (tsv);
}

/* This format is for people, so a unit follows its number. */
static void
append_tsv_row (const InfSheet *self, GString *tsv, guint row)
{
  for (guint i = 0; i < self->columns->len; i++)
    {
      const InfSheetColumn *column = get_column (self, i);

      if (column->cells[row])
        g_string_append (tsv, column->cells[row]);
      if (column->units && column->units[row])
        {
          g_string_append_c (tsv, ' ');
          g_string_append (tsv, column->units[row]);
        }
      g_string_append_c (tsv, '\t');
    }
  end_line (tsv);
}

/* A tree of JSON-GLib would take seconds for a large table. The texts have no control
 * characters. */
static void
append_json_string (GString *json, const char *text)
{
  g_string_append_c (json, '"');
  for (const char *c = text; *c; c++)
    {
      if (*c == '"' || *c == '\\')
        g_string_append_c (json, '\\');
      g_string_append_c (json, *c);
    }
  g_string_append_c (json, '"');
}

/* Returns: whether the number @text is valid as it is, unlike "+1", ".5", "1." and "007" */
static gboolean
is_json_number (const char *text)
{
  const char *start = *text == '-' ? text + 1 : text;
  const char *end = skip_digits (start);
  gboolean has_leading_zero = *start == '0' && end > start + 1;

  return end > start && !has_leading_zero && (*end != '.' || g_ascii_isdigit (end[1]));
}

/* JSON has no numbers for "nan" and "inf". A parameter such as "007" may be a name. */
static void
append_json_value (GString *json, InfSheetRole role, const char *text)
{
  gboolean is_number = text && role != INF_SHEET_TEXT && inf_sheet_is_number (text);
  gboolean is_padded
      = is_number && role == INF_SHEET_PARAMETER && *text == '0' && g_ascii_isdigit (text[1]);
  char number[G_ASCII_DTOSTR_BUF_SIZE];

  if (!text || !*text)
    g_string_append (json, "null");
  else if (is_number && is_json_number (text))
    g_string_append (json, text);
  else if (is_number && !is_padded && isfinite (g_ascii_strtod (text, NULL)))
    g_string_append (json, g_ascii_dtostr (number, sizeof number, g_ascii_strtod (text, NULL)));
  else
    append_json_string (json, text);
}

static void
append_json_key (GString *json, const char *key)
{
  if (json->str[json->len - 1] != '{')
    g_string_append (json, ", ");
  append_json_string (json, key);
  g_string_append (json, ": ");
}

/* Appends the cells of the columns that have either role. */
static void
append_json_members (const InfSheet *self, GString *json, guint row, InfSheetRole role,
                     InfSheetRole other_role)
{
  for (guint i = 0; i < self->columns->len; i++)
    {
      const InfSheetColumn *column = get_column (self, i);

      if (column->role != role && column->role != other_role)
        continue;
      append_json_key (json, column->name);
      append_json_value (json, column->role, column->cells[row]);
    }
}

static void
append_json_row (const InfSheet *self, GString *json, guint row)
{
  g_string_append (json, json->len > 1 ? ",\n  {" : "\n  {");
  append_json_members (self, json, row, INF_SHEET_TEXT, INF_SHEET_NUMBER);
  g_string_append (json, ", \"parameters\": {");
  append_json_members (self, json, row, INF_SHEET_PARAMETER, INF_SHEET_PARAMETER);
  g_string_append (json, "}, \"answers\": {");
  append_json_members (self, json, row, INF_SHEET_ANSWER, INF_SHEET_ANSWER);
  g_string_append (json, "}, \"units\": {");
  for (guint i = 0; i < self->columns->len; i++)
    {
      const InfSheetColumn *column = get_column (self, i);

      if (!column->units)
        continue;
      append_json_key (json, column->name);
      append_json_value (json, INF_SHEET_TEXT, column->units[row]);
    }
  g_string_append (json, "}}");
}

/* Returns: (transfer full): the first @max_rows rows. @self must have a column */
GBytes *
inf_sheet_write (const InfSheet *self, InfSheetFormat format, guint max_rows)
{
  static void (*const append_row[]) (const InfSheet *, GString *, guint) = {
    [INF_SHEET_CSV] = append_csv_row,
    [INF_SHEET_JSON] = append_json_row,
    [INF_SHEET_TSV] = append_tsv_row,
  };
  GString *text = g_string_new (NULL);

  g_assert (self->columns->len > 0);
  if (format == INF_SHEET_CSV)
    append_csv_header (self, text);
  else if (format == INF_SHEET_TSV)
    append_tsv_header (self, text);
  else
    g_string_append_c (text, '[');
  for (guint i = 0; i < MIN (self->n_rows, max_rows); i++)
    append_row[format](self, text, self->order ? self->order[i] : i);
  if (format == INF_SHEET_JSON)
    g_string_append (text, text->len > 1 ? "\n]\n" : "]\n");
  return g_string_free_to_bytes (text);
}
