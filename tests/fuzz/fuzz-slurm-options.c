#include "common/inf-slurm-options.h"

#include <glib.h>

#define MAX_INDICES 1000

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* The table leaves these two values to its callers. */
static void
parse_lists (const InfSlurmOptions *options)
{
  const char *list = options->exported ? options->exported : "";
  g_autofree char *item = g_strdup (list);
  g_autofree guint32 *indices = NULL;
  guint max_running = 0;

  while (*list)
    inf_slurm_read_export_item (&list, item);
  if (options->array)
    inf_slurm_parse_range (options->array, MAX_INDICES, &indices, &max_running);
}

static void
read_words (char **words, InfSlurmContext context)
{
  InfSlurmReader reader = { .context = context };

  if (!inf_slurm_read_directive (&reader, words))
    {
      g_assert_cmpstr (reader.problem, !=, "");
      return;
    }
  g_assert_cmpuint (reader.options.min_nodes, <=, reader.options.max_nodes);
  g_assert_cmpuint (reader.options.n_ranks, <=, INF_SLURM_MAX_COUNT);
  parse_lists (&reader.options);
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autofree char *script = g_strndup ((const char *)data, size);
  InfDirectiveLines lines = { .rest = script };
  InfDirectiveKind kind;

  while ((kind = inf_directive_lines_next (&lines)) != INF_DIRECTIVE_END)
    {
      if (kind != INF_DIRECTIVE_SBATCH)
        continue;
      g_autofree char **words = inf_directive_lines_split (&lines);
      for (int context = 0; words && context < INF_SLURM_N_CONTEXTS; context++)
        read_words (words, context);
    }
  return 0;
}
