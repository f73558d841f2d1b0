#include "grid/software/inf-missing.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autofree char *output = g_strndup ((const char *)data, size);
  g_auto (GStrv) lines = g_strsplit (output ? output : "", "\n", 0);
  InfMissingMessages reports = { 0 };

  for (char **line = lines; *line; line++)
    inf_missing_messages_add_line (&reports, *line);

  g_auto (GStrv) items = inf_missing_messages_list (&reports, FALSE);
  for (char **item = items; *item; item++)
    {
      InfMissing missing;

      g_assert_true (inf_missing_from_text (*item, &missing));
      g_assert_true (g_str_is_ascii (missing.name)
                     && (missing.kind == INF_MISSING_PATH || !strchr (missing.name, '/')));
    }
  return 0;
}
