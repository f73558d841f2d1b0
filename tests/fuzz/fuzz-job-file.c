#include "libinfinity/spec/inf-job-file.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Any accepted job file can be written and parsed again, with the same inputs. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (InfJobSpec) spec
      = inf_job_file_parse ((const char *)data, size, "/home/user/jobs", NULL);

  if (!spec)
    return 0;
  g_autofree char *text = inf_job_file_format (spec, "/home/user/jobs");
  g_autoptr (InfJobSpec) copy = inf_job_file_parse (text, strlen (text), "/home/user/jobs", NULL);
  g_assert_nonnull (copy);
  g_autoptr (GVariant) inputs = inf_record_list_to_variant (&inf_job_input_type, spec->inputs);
  g_autoptr (GVariant) copied = inf_record_list_to_variant (&inf_job_input_type, copy->inputs);
  g_assert_true (g_variant_equal (inputs, copied));
  return 0;
}
