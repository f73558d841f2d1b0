#include "cli/chat/inf-line-editor.h"

#include "cli/inf-text.h"

#include <string.h>

/* Input consists of control bytes, UTF-8 characters and escape sequences (ECMA-48, with xterm's
 * key codes and bracketed paste). */

#define ESCAPE 0x1b
#define MAX_HISTORY 100
#define MAX_SEQUENCE_BYTES 16

struct _InfLineEditor
{
  GString *text;
  gsize cursor;       /* byte offset, always at a character boundary */
  GString *sequence;  /* the bytes of an incomplete escape sequence or character */
  gboolean is_pasted; /* inside a paste, where newlines are text */
  gsize max_size_bytes;
  GPtrArray *history; /* previously entered lines */
  /* The index in @history of the line being shown. Equals history->len while the user edits a new
   * line. */
  guint position;
  char *draft; /* the unsent line, saved while the user browses history */
  char *entered;
};

/**
 * inf_line_editor_new:
 *
 * Creates an editor that drops input beyond @max_size_bytes per line.
 */
InfLineEditor *
inf_line_editor_new (gsize max_size_bytes)
{
  InfLineEditor *editor = g_new0 (InfLineEditor, 1);

  editor->text = g_string_new (NULL);
  editor->sequence = g_string_new (NULL);
  editor->max_size_bytes = max_size_bytes;
  editor->history = g_ptr_array_new_with_free_func (g_free);
  return editor;
}

void
inf_line_editor_free (InfLineEditor *editor)
{
  if (!editor)
    return;
  g_string_free (editor->text, TRUE);
  g_string_free (editor->sequence, TRUE);
  g_ptr_array_unref (editor->history);
  g_free (editor->draft);
  g_free (editor->entered);
  g_free (editor);
}

static void
set_text (InfLineEditor *editor, const char *text)
{
  g_string_assign (editor->text, text);
  editor->cursor = editor->text->len;
}

static gsize
before_cursor (const InfLineEditor *editor)
{
  const char *text = editor->text->str;

  return editor->cursor ? (gsize)(g_utf8_prev_char (text + editor->cursor) - text) : 0;
}

static gsize
after_cursor (const InfLineEditor *editor)
{
  const char *text = editor->text->str;

  return editor->cursor < editor->text->len
             ? (gsize)(g_utf8_next_char (text + editor->cursor) - text)
             : editor->cursor;
}

static gsize
word_before_cursor (const InfLineEditor *editor)
{
  gsize position = editor->cursor;
  const char *text = editor->text->str;

  while (position > 0 && text[position - 1] == ' ')
    position--;
  while (position > 0 && text[position - 1] != ' ')
    position--;
  return position;
}

static InfLineKey
erase (InfLineEditor *editor, gsize from, gsize to)
{
  g_string_erase (editor->text, (gssize)from, (gssize)(to - from));
  editor->cursor = from;
  return INF_LINE_CHANGED;
}

static InfLineKey
insert (InfLineEditor *editor, const char *text, gsize size)
{
  if (editor->text->len + size > editor->max_size_bytes)
    return INF_LINE_NOTHING;
  g_string_insert_len (editor->text, (gssize)editor->cursor, text, (gssize)size);
  editor->cursor += size;
  return INF_LINE_CHANGED;
}

static InfLineKey
show_history (InfLineEditor *editor, int step)
{
  if ((step < 0 && editor->position == 0) || (step > 0 && editor->position == editor->history->len))
    return INF_LINE_NOTHING;
  if (editor->position == editor->history->len)
    {
      g_free (editor->draft);
      editor->draft = g_strdup (editor->text->str);
    }
  editor->position += (guint)step;
  set_text (editor, editor->position < editor->history->len
                        ? editor->history->pdata[editor->position]
                        : editor->draft);
  return INF_LINE_CHANGED;
}

static InfLineKey
enter (InfLineEditor *editor)
{
  if (editor->text->len == 0)
    return INF_LINE_NOTHING;
  g_free (editor->entered);
  editor->entered = g_strdup (editor->text->str);
  if (editor->history->len >= MAX_HISTORY)
    g_ptr_array_remove_index (editor->history, 0);
  g_ptr_array_add (editor->history, g_strdup (editor->text->str));
  editor->position = editor->history->len;
  set_text (editor, "");
  return INF_LINE_ENTERED;
}

static InfLineKey
move_to (InfLineEditor *editor, gsize position)
{
  editor->cursor = position;
  return INF_LINE_CHANGED;
}

static InfLineKey
press_control (InfLineEditor *editor, guint8 byte)
{
  if (editor->is_pasted)
    return byte == '\r' || byte == '\n' ? insert (editor, "\n", 1)
           : byte == '\t'               ? insert (editor, "\t", 1)
                                        : INF_LINE_NOTHING;
  switch (byte)
    {
    case '\r':
    case '\n':
      return enter (editor);
    case '\t':
      return insert (editor, " ", 1);
    case 'C' - '@':
      return INF_LINE_QUIT;
    case 'D' - '@':
      return editor->text->len ? erase (editor, editor->cursor, after_cursor (editor))
                               : INF_LINE_QUIT;
    case 'H' - '@':
    case 0x7f:
      return erase (editor, before_cursor (editor), editor->cursor);
    case 'A' - '@':
      return move_to (editor, 0);
    case 'E' - '@':
      return move_to (editor, editor->text->len);
    case 'U' - '@':
      return erase (editor, 0, editor->cursor);
    case 'K' - '@':
      return erase (editor, editor->cursor, editor->text->len);
    case 'W' - '@':
      return erase (editor, word_before_cursor (editor), editor->cursor);
    case 'L' - '@':
      return INF_LINE_CHANGED;
    default:
      return INF_LINE_NOTHING;
    }
}

/* Handles an escape sequence. @keys is the part after ESC. */
static InfLineKey
press_sequence (InfLineEditor *editor, const char *keys)
{
  static const struct
  {
    const char *keys;
    char key;
  } known[] = {
    { "[A", 'A' },    { "OA", 'A' },    { "[B", 'B' }, { "OB", 'B' },  { "[C", 'C' },
    { "OC", 'C' },    { "[D", 'D' },    { "OD", 'D' }, { "[H", 'H' },  { "OH", 'H' },
    { "[1~", 'H' },   { "[F", 'F' },    { "OF", 'F' }, { "[4~", 'F' }, { "[3~", 'X' },
    { "[200~", '(' }, { "[201~", ')' },
  };
  char key = 0;

  for (guint i = 0; i < G_N_ELEMENTS (known); i++)
    if (g_str_equal (known[i].keys, keys))
      key = known[i].key;
  if (key == '(' || key == ')')
    editor->is_pasted = key == '(';
  switch (editor->is_pasted ? 0 : key)
    {
    case 'A':
      return show_history (editor, -1);
    case 'B':
      return show_history (editor, 1);
    case 'C':
      return move_to (editor, after_cursor (editor));
    case 'D':
      return move_to (editor, before_cursor (editor));
    case 'H':
      return move_to (editor, 0);
    case 'F':
      return move_to (editor, editor->text->len);
    case 'X':
      return erase (editor, editor->cursor, after_cursor (editor));
    default:
      return INF_LINE_NOTHING;
    }
}

static gboolean
ends_sequence (const GString *sequence)
{
  char last = sequence->str[sequence->len - 1];

  if (sequence->len >= MAX_SEQUENCE_BYTES)
    return TRUE;
  if (sequence->len == 2)
    return last != '[' && last != 'O';
  return sequence->len > 2 && last >= '@' && last <= '~';
}

/* Returns whether @sequence is a complete character or is invalid. */
static gboolean
ends_character (const GString *sequence)
{
  return g_utf8_get_char_validated (sequence->str, (gssize)sequence->len) != (gunichar)-2;
}

/**
 * inf_line_editor_feed:
 *
 * Processes the next @byte from the terminal and returns its effect.
 */
InfLineKey
inf_line_editor_feed (InfLineEditor *editor, guint8 byte)
{
  GString *sequence = editor->sequence;
  InfLineKey key = INF_LINE_NOTHING;

  if (sequence->len == 0 && byte != ESCAPE && (byte < ' ' || byte == 0x7f))
    return press_control (editor, byte);
  g_string_append_c (sequence, (char)byte);
  gboolean is_key = sequence->str[0] == ESCAPE;
  if (is_key ? !ends_sequence (sequence) : !ends_character (sequence))
    return INF_LINE_NOTHING;
  if (is_key)
    key = press_sequence (editor, sequence->str + 1);
  else if (g_utf8_validate (sequence->str, (gssize)sequence->len, NULL))
    key = insert (editor, sequence->str, sequence->len);
  g_string_truncate (sequence, 0);
  return key;
}

/* Tells the editor that no more input is pending. A trailing ESC byte was then the Esc key, not
 * the start of a sequence. It is discarded so that it does not swallow the next key. */
void
inf_line_editor_pause (InfLineEditor *editor)
{
  if (!editor->is_pasted && g_str_equal (editor->sequence->str, "\033"))
    g_string_truncate (editor->sequence, 0);
}

/**
 * inf_line_editor_take:
 *
 * Returns: (transfer full) (nullable): the entered line
 */
char *
inf_line_editor_take (InfLineEditor *editor)
{
  return g_steal_pointer (&editor->entered);
}

const char *
inf_line_editor_get_text (InfLineEditor *editor)
{
  return editor->text->str;
}

/* Returns @text escaped and on one line, with a symbol for each pasted newline (transfer full). */
static char *
make_visible (const char *text, gsize size)
{
  g_autofree char *part = g_strndup (text, size);
  g_auto (GStrv) lines = g_strsplit (part, "\n", -1);
  g_autofree char *joined = g_strjoinv ("⏎", lines);

  return inf_text_make_safe (joined);
}

/**
 * inf_line_editor_render:
 * @width: the available columns, at least 2
 * @ret_cursor: (out): the cursor's column, starting at 0
 *
 * Returns: (transfer full): the escaped part of the line that fits around the cursor
 */
char *
inf_line_editor_render (InfLineEditor *editor, gsize width, gsize *ret_cursor)
{
  g_autofree char *before = make_visible (editor->text->str, editor->cursor);
  g_autofree char *after
      = make_visible (editor->text->str + editor->cursor, editor->text->len - editor->cursor);
  const char *start = inf_text_get_end (before, width - 1);

  *ret_cursor = inf_text_get_width (start);
  g_autofree char *rest = inf_text_fit (after, width - *ret_cursor);
  return g_strconcat (start, rest, NULL);
}
