#include "common/inf-job-file.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Any accepted job file can be written and parsed again, with the same inputs. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GVariant) spec
      = inf_job_file_parse ((const char *)data, size, "/home/user/jobs", NULL);
  g_autoptr (GVariant) round_trip = NULL;
  g_autoptr (GVariant) inputs = NULL;
  g_autoptr (GVariant) round_trip_inputs = NULL;
  g_autofree char *text = NULL;

  if (!spec)
    return 0;
  text = inf_job_file_format (spec, "/home/user/jobs");
  round_trip = inf_job_file_parse (text, strlen (text), "/home/user/jobs", NULL);
  g_assert_nonnull (round_trip);
  inputs = g_variant_lookup_value (spec, "inputs", NULL);
  round_trip_inputs = g_variant_lookup_value (round_trip, "inputs", NULL);
  g_assert_true (g_variant_equal (inputs, round_trip_inputs));
  return 0;
}
