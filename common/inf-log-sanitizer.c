#include "common/inf-log-sanitizer.h"

/* Sanitizes program output for display. The result is valid UTF-8 without escape sequences
 * (ECMA-48) or bidirectional control characters. For a terminal, it keeps the sequences that set
 * colors or erase the current line. Those cannot change earlier lines or make the terminal reply.
 *
 *   TEXT ──ESC──▶ ESCAPE ──[──▶ SEQUENCE ──(final byte)──▶ TEXT
 *                   │  └──],P,X,^,_──▶ STRING ──BEL──▶ TEXT
 *                   └──(final byte)──▶ TEXT   └──ESC──▶ STRING_ESCAPE ──(any)──▶ TEXT
 *
 * A line break or an excessive length ends any sequence, so a truncated sequence cannot swallow
 * the rest of the log. */
enum
{
  TEXT,
  ESCAPE,
  SEQUENCE,
  STRING,
  STRING_ESCAPE
};

#define MAX_STRING_BYTES 4096
#define REPLACEMENT 0xFFFD
#define CONTROL_PICTURES 0x2400

/* Emits the pending carriage return, unless the next character is a newline (@is_line_end). */
static void
flush_return (InfLogSanitizer *self, GString *out, gboolean is_line_end)
{
  if (self->has_return && !is_line_end && !self->is_for_terminal)
    g_string_append_c (out, '\r');
  self->is_inside_line = !is_line_end;
  self->has_return = FALSE;
}

static void
put (InfLogSanitizer *self, GString *out, gunichar character)
{
  /* C1 controls, line separators, and bidirectional marks, overrides and isolates */
  gboolean is_hidden = (character >= 0x80 && character < 0xA0)
                       || (character >= 0x2028 && character <= 0x202E)
                       || (character >= 0x2066 && character <= 0x2069) || character == 0x200E
                       || character == 0x200F || character == 0x061C;

  flush_return (self, out, FALSE);
  g_string_append_unichar (out, is_hidden ? REPLACEMENT : character);
}

static void
parse_control (InfLogSanitizer *self, guint8 byte, GString *out)
{
  if (byte == '\n')
    {
      flush_return (self, out, TRUE);
      g_string_append_c (out, '\n');
    }
  else if (byte == '\r')
    {
      self->has_return = TRUE;
      if (self->is_for_terminal)
        g_string_append_c (out, '\r');
    }
  else if (byte == '\t')
    put (self, out, '\t');
  else if (byte == 0x1B)
    {
      self->state = ESCAPE;
      self->n_escape = 0;
    }
  /* Some progress bars print a line of backspaces before each carriage return. */
  else if (!self->is_for_terminal || (byte != '\b' && byte != '\a'))
    put (self, out, byte == 0x7F ? CONTROL_PICTURES + 0x21 : (gunichar)(CONTROL_PICTURES + byte));
}

static void
drop_character (InfLogSanitizer *self, GString *out)
{
  if (self->n_character)
    put (self, out, REPLACEMENT);
  self->n_character = 0;
}

static void
parse_text (InfLogSanitizer *self, guint8 byte, GString *out)
{
  gunichar character;

  if (byte < 0x80 || (byte & 0xC0) == 0xC0)
    drop_character (self, out);
  if (byte < 0x20 || byte == 0x7F)
    {
      parse_control (self, byte, out);
      return;
    }
  if (byte < 0x80)
    {
      put (self, out, byte);
      return;
    }
  self->character[self->n_character++] = byte;
  character = g_utf8_get_char_validated ((const char *)self->character, self->n_character);
  if (character == (gunichar)-2 && self->n_character < 4)
    return;
  self->n_character = 0;
  put (self, out, character >= (gunichar)-2 ? REPLACEMENT : character);
}

static void
end_sequence (InfLogSanitizer *self, guint8 final_byte, GString *out, GArray *runs)
{
  static const char *const erase_modes[] = { "", "0", "1", "2", NULL };

  self->state = TEXT;
  self->parameters[self->n_escape - 1] = '\0';
  if (final_byte == 'm')
    {
      inf_log_style_apply_sgr (&self->style, self->parameters, self->is_for_terminal ? out : NULL);
      if (runs)
        g_array_append_vals (runs, &(InfLogRun){ (guint32)out->len, self->style }, 1);
    }
  else if (final_byte == 'K' && self->is_for_terminal
           && g_strv_contains (erase_modes, self->parameters))
    {
      g_string_append_printf (out, "\033[%sK", self->parameters);
      if (self->has_return && *self->parameters != '1')
        self->is_inside_line = FALSE;
    }
}

/* Consumes one byte of an escape sequence. */
static void
parse_escape (InfLogSanitizer *self, guint8 byte, GString *out, GArray *runs)
{
  guint max_bytes = self->state == STRING ? MAX_STRING_BYTES : INF_LOG_MAX_SEQUENCE_BYTES;

  if (byte == '\n' || byte == '\r' || ++self->n_escape > max_bytes)
    {
      self->state = TEXT;
      parse_text (self, byte, out);
      return;
    }
  switch (self->state)
    {
    case ESCAPE:
      if (byte == '[')
        {
          self->state = SEQUENCE;
          self->n_escape = 0;
        }
      else if (byte == ']' || byte == 'P' || byte == 'X' || byte == '^' || byte == '_')
        self->state = STRING;
      else if (byte < 0x20 || byte > 0x2F)
        self->state = TEXT;
      break;
    case SEQUENCE:
      if (byte >= 0x40 && byte <= 0x7E)
        end_sequence (self, byte, out, runs);
      else
        self->parameters[self->n_escape - 1] = (char)byte;
      break;
    case STRING:
      if (byte == 0x07)
        self->state = TEXT;
      else if (byte == 0x1B)
        self->state = STRING_ESCAPE;
      break;
    default:
      self->state = TEXT;
    }
}

static gsize
count_plain (const guint8 *data, gsize size_bytes)
{
  gsize n = 0;

  while (n < size_bytes && data[n] >= 0x20 && data[n] < 0x7F)
    n++;
  return n;
}

/**
 * inf_log_sanitizer_feed:
 * @data: (array length=size_bytes): the next chunk of untrusted output
 * @out: receives the text; `\n` ends a line, and `\r` means that the following text replaces the
 *   current line
 * @runs: (nullable) (element-type InfLogRun): receives the offsets in @out at which the style
 *   changes
 */
void
inf_log_sanitizer_feed (InfLogSanitizer *self, const guint8 *data, gsize size_bytes, GString *out,
                        GArray *runs)
{
  gsize at = 0;

  while (at < size_bytes)
    {
      gsize n_plain = 0;

      if (self->state == TEXT && !self->n_character && !self->has_return)
        n_plain = count_plain (data + at, size_bytes - at);
      g_string_append_len (out, (const char *)data + at, (gssize)n_plain);
      self->is_inside_line |= n_plain > 0;
      at += n_plain;
      if (at == size_bytes)
        break;
      if (self->state == TEXT)
        parse_text (self, data[at], out);
      else
        parse_escape (self, data[at], out, runs);
      at++;
    }
}

/* Ends the output. An incomplete character is replaced, and an incomplete sequence dropped. */
void
inf_log_sanitizer_finish (InfLogSanitizer *self, GString *out)
{
  drop_character (self, out);
  self->state = TEXT;
}

/* Returns: (transfer full): all of @text, sanitized and without colors */
char *
inf_log_sanitize (const char *text, gsize size_bytes)
{
  InfLogSanitizer sanitizer = { 0 };
  GString *out = g_string_new (NULL);

  inf_log_sanitizer_feed (&sanitizer, (const guint8 *)text, size_bytes, out, NULL);
  inf_log_sanitizer_finish (&sanitizer, out);
  return g_string_free (out, FALSE);
}
