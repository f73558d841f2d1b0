#include "common/inf-log-sanitizer.h"

#include <string.h>

/* Any output becomes valid UTF-8 without escapes, whose styles change between characters. The first
 * byte sets the chunk size. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autoptr (GString) text = g_string_new (NULL);
  g_autoptr (GArray) runs = g_array_new (FALSE, FALSE, sizeof (InfLogRun));
  InfLogSanitizer sanitizer = { 0 };

  for (gsize i = 1; i < size_bytes; i += data[0] + 1u)
    inf_log_sanitizer_feed (&sanitizer, data + i, MIN (data[0] + 1u, size_bytes - i), text, runs);
  g_assert (g_utf8_validate_len (text->str, text->len, NULL) && !strchr (text->str, '\033'));
  for (guint i = 0; i < runs->len; i++)
    {
      guint32 start = g_array_index (runs, InfLogRun, i).start;

      g_assert (start <= text->len && (text->str[start] & 0xC0) != 0x80);
    }

  /* A terminal gets only colors and erase-line. */
  g_string_truncate (text, 0);
  inf_log_sanitizer_feed (&(InfLogSanitizer){ .is_for_terminal = TRUE }, data, size_bytes, text,
                          NULL);
  g_assert (!g_regex_match_simple ("\\e(?!\\[([0-9;]*m|[012]?K))", text->str, G_REGEX_RAW, 0));
  return 0;
}
