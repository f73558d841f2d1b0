#include "client-app/reports/inf-fetch-tally.h"
#include "client-app/reports/inf-ping-matrix.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autoptr (InfPingMatrix) matrix = inf_ping_matrix_parse ((const char *)data, size_bytes);
  g_autoptr (InfFetchTally) tally = inf_fetch_tally_new ();
  gint64 span_us;

  if (matrix)
    g_assert_cmpuint (matrix->hosts->len, <=, INF_PING_MATRIX_MAX_HOSTS);
  if (inf_fetch_tally_feed (tally, (const char *)data, size_bytes) && tally->times_us->len > 0)
    g_object_unref (inf_fetch_tally_make_rates (tally, &span_us));
  return 0;
}
