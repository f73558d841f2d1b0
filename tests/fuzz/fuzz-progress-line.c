#include "grid/runtime/mpi/inf-epilogue.h"
#include "libinfinity/views/inf-progress-line.h"

#include <string.h>

/* The first byte sets the size of the chunks in which the rest is fed. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

static void
check (const InfProgressLine *line, gpointer user_data)
{
  g_assert_true (g_utf8_validate (line->text, -1, NULL));
  for (const char *c = line->text; *c; c = g_utf8_next_char (c))
    g_assert_true (g_unichar_isprint (g_utf8_get_char (c)));
  if (line->kind != INF_PROGRESS_PLAIN && line->kind != INF_PROGRESS_STEP)
    g_assert_cmpuint (strlen (line->text), <=, INF_PROGRESS_TEXT_MAX_BYTES);
  g_assert_true (line->fraction >= 0 && line->fraction <= 1);
  inf_epilogue_add_line (user_data, line->text, TRUE);
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_auto (InfEpilogue) epilogue = { 0 };
  g_autoptr (InfProgressParser) parser = inf_progress_parser_new (check, &epilogue);
  gsize piece = size_bytes > 0 ? (gsize)data[0] + 1 : 1;

  for (gsize i = 1; i < size_bytes; i += piece)
    inf_progress_parser_feed (parser, data + i, MIN (piece, size_bytes - i));
  inf_progress_parser_finish (parser);
  g_assert_cmpint (inf_epilogue_find_lost_daemon ((const char *)data, size_bytes), <,
                   (gssize)size_bytes);
  g_autoptr (InfCause) cause = inf_epilogue_explain (&epilogue, (guint)piece, "ash", TRUE);
  g_autofree char *text = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
  g_assert_true (!text || g_utf8_validate (text, -1, NULL));
  return 0;
}
