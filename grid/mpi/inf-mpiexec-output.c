#include "grid/mpi/inf-mpiexec-output.h"

#include "grid/mpi/inf-open-mpi-private.h"

#include <string.h>

/* Filters out a harmless warning. mpiexec sets each agent's process group twice, in the child and
 * in the parent, and the parent fails if the child has already called exec. No parameter silences
 * that. All agents start before any rank prints, so the filter stops at the first other line and
 * leaves the program's output alone.
 *
 * mpiexec 5.0 frames its other messages with lines of dashes, and sends the NUL along that ends the
 * string: whoever reads text would find its end there. */

#define MAX_LINE_BYTES 256
#define N_DASHES 74 /* in each of these lines */

struct _InfMpiexecOutput
{
  GRegex *warning;
  GByteArray *line; /* so far, while it may still become a warning */
  gboolean has_begun;
  gsize n_frame; /* dashes passed on last, at most N_DASHES; one more when the line has ended */
};

/**
 * inf_mpiexec_output_new:
 * @mpi: whose mpiexec it is
 *
 * Returns: (transfer full): the output of an mpiexec that has printed nothing
 */
InfMpiexecOutput *
inf_mpiexec_output_new (const InfOpenMpi *mpi)
{
  InfMpiexecOutput *output = g_new0 (InfMpiexecOutput, 1);

  output->warning = g_regex_new (mpi->warning, G_REGEX_RAW | G_REGEX_DOLLAR_ENDONLY,
                                 G_REGEX_MATCH_ANCHORED, NULL);
  output->line = g_byte_array_new ();
  return output;
}

/**
 * inf_mpiexec_output_free:
 * @output: (nullable) (transfer full): an output
 */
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

/* Whether no more of it has to come to know what it is. */
static gboolean
is_decided (const GByteArray *line)
{
  return line->len > 0
         && (line->data[0] != '[' || line->data[line->len - 1] == '\n'
             || line->len >= MAX_LINE_BYTES);
}

static void
follow_frame (InfMpiexecOutput *output, char c)
{
  gboolean has_ended = output->n_frame > N_DASHES;

  if (c == '-')
    output->n_frame = has_ended ? 1 : MIN (output->n_frame + 1, N_DASHES);
  else
    output->n_frame = c == '\n' && output->n_frame == N_DASHES ? N_DASHES + 1 : 0;
}

/* Takes NULs out that follow a frame. */
static GBytes *
pass_on (InfMpiexecOutput *output, GBytes *data)
{
  gsize size_bytes;
  const char *bytes = g_bytes_get_data (data, &size_bytes);
  gboolean has_nul = size_bytes > 0 && memchr (bytes, '\0', size_bytes);
  GByteArray *passed;

  if (!has_nul)
    {
      for (gsize i = size_bytes - MIN (size_bytes, N_DASHES + 1); i < size_bytes; i++)
        follow_frame (output, bytes[i]);
      return g_bytes_ref (data);
    }
  passed = g_byte_array_sized_new ((guint)size_bytes);
  for (gsize i = 0; i < size_bytes; i++)
    {
      if (bytes[i] != '\0' || output->n_frame <= N_DASHES)
        g_byte_array_append (passed, (const guint8 *)bytes + i, 1);
      follow_frame (output, bytes[i]);
    }
  return g_byte_array_free_to_bytes (passed);
}

/**
 * inf_mpiexec_output_feed:
 * @data: what was read of it; may begin and end anywhere
 *
 * Returns: (transfer full): what can be passed on by now; may be empty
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
      g_byte_array_append (output->line, bytes + used++, 1);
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
 * @output: an output, which has ended
 *
 * Returns: (transfer full): the rest; may be empty
 */
GBytes *
inf_mpiexec_output_finish (InfMpiexecOutput *output)
{
  g_autoptr (GBytes) rest = g_bytes_new (output->line->data, output->line->len);

  g_byte_array_set_size (output->line, 0);
  return pass_on (output, rest);
}
