#include "grid/runtime/mpi/inf-mpiexec-output.h"

#include <string.h>

/* Filters out a harmless warning. mpiexec sets each remote shell's process group twice, in the
 * child and in the parent, and the parent fails if the child has already called exec. No parameter
 * silences that. All remote shells start before any rank prints, so the filter stops at the first
 * other line and leaves the program's output alone.
 *
 * mpiexec 5.0 frames its other messages with lines of dashes, followed by a NUL. The NUL is
 * removed, because it would truncate the text for programs that read the log. */

#define WARNING_PATTERN                                                                            \
  "\\[[^]\\s]+:\\d+\\] plm:[rs]sh: Warning: setpgid\\((\\d+),\\1\\) failed in parent with "        \
  "errno=Permission denied\\(13\\)\\n$"
#define MAX_LINE_BYTES 256
#define FRAME_LINE_BYTES (INF_MPIEXEC_N_DASHES + 1)

struct _InfMpiexecOutput
{
  GRegex *warning;
  GByteArray *line;   /* held back while it may be the start of a warning */
  gboolean has_begun; /* whether a line other than the warning has arrived */
  gsize n_frame;      /* how much of a frame line, with its newline, the output so far ends with */
};

InfMpiexecOutput *
inf_mpiexec_output_new (void)
{
  InfMpiexecOutput *output = g_new0 (InfMpiexecOutput, 1);

  output->warning = g_regex_new (WARNING_PATTERN, G_REGEX_RAW | G_REGEX_DOLLAR_ENDONLY,
                                 G_REGEX_MATCH_ANCHORED, NULL);
  output->line = g_byte_array_new ();
  return output;
}

void
inf_mpiexec_output_free (InfMpiexecOutput *output)
{
  if (!output)
    return;
  g_regex_unref (output->warning);
  g_byte_array_unref (output->line);
  g_free (output);
}

static gboolean
is_warning (InfMpiexecOutput *output)
{
  return g_regex_match_full (output->warning, (const char *)output->line->data,
                             (gssize)output->line->len, 0, 0, NULL, NULL);
}

/* Returns whether enough of the line has arrived to classify it. */
static gboolean
is_decided (const GByteArray *line)
{
  g_assert (line->len > 0);
  return line->data[0] != '[' || line->data[line->len - 1] == '\n' || line->len >= MAX_LINE_BYTES;
}

static void
follow_frame (InfMpiexecOutput *output, char c)
{
  if (output->n_frame == FRAME_LINE_BYTES)
    output->n_frame = 0;

  if (c == '-')
    output->n_frame = MIN (output->n_frame + 1, INF_MPIEXEC_N_DASHES);
  else if (c == '\n' && output->n_frame == INF_MPIEXEC_N_DASHES)
    output->n_frame = FRAME_LINE_BYTES;
  else
    output->n_frame = 0;
}

/* Removes the NULs that follow a frame line. */
static GBytes *
pass_on (InfMpiexecOutput *output, GBytes *data)
{
  gsize size_bytes;
  const char *bytes = g_bytes_get_data (data, &size_bytes);
  gboolean has_nul = size_bytes > 0 && memchr (bytes, '\0', size_bytes);
  GByteArray *passed;

  if (!has_nul)
    {
      /* Only the end matters for the next piece. */
      for (gsize i = size_bytes - MIN (size_bytes, FRAME_LINE_BYTES); i < size_bytes; i++)
        follow_frame (output, bytes[i]);
      return g_bytes_ref (data);
    }
  passed = g_byte_array_sized_new ((guint)size_bytes);
  for (gsize i = 0; i < size_bytes; i++)
    {
      if (bytes[i] != '\0' || output->n_frame != FRAME_LINE_BYTES)
        g_byte_array_append (passed, (const guint8 *)bytes + i, 1);
      follow_frame (output, bytes[i]);
    }
  return g_byte_array_free_to_bytes (passed);
}

/**
 * inf_mpiexec_output_feed:
 * @data: the next part of the output, split at any point
 *
 * Returns: (transfer full): the output that can be shown so far; may be empty
 */
GBytes *
inf_mpiexec_output_feed (InfMpiexecOutput *output, GBytes *data)
{
  gsize size_bytes;
  const guint8 *bytes = g_bytes_get_data (data, &size_bytes);
  gsize used = 0;

  if (output->has_begun)
    return pass_on (output, data);
  while (used < size_bytes && !output->has_begun)
    {
      g_byte_array_append (output->line, bytes + used, 1);
      used++;
      if (!is_decided (output->line))
        continue;
      if (is_warning (output))
        g_byte_array_set_size (output->line, 0);
      else
        output->has_begun = TRUE;
    }
  if (!output->has_begun)
    return g_bytes_new (NULL, 0);
  g_byte_array_append (output->line, bytes + used, (guint)(size_bytes - used));
  return inf_mpiexec_output_finish (output);
}

/**
 * inf_mpiexec_output_finish:
 *
 * Returns: (transfer full): the output that was held back; may be empty
 */
GBytes *
inf_mpiexec_output_finish (InfMpiexecOutput *output)
{
  g_autoptr (GBytes) rest = g_bytes_new (output->line->data, output->line->len);

  g_byte_array_set_size (output->line, 0);
  return pass_on (output, rest);
}
