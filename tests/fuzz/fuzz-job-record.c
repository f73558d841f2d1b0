#include "common/record/inf-message.h"
#include "grid/submit/job/inf-defaults.h"
#include "grid/submit/job/inf-job-status.h"

/* Fuzzes a job's spec and record as stored on disk, and a spec as sent over D-Bus. The first
 * byte selects the decoder. Any accepted job must also handle events. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

static GVariant *
load (const char *type, GBytes *bytes)
{
  g_autoptr (GVariant) value
      = g_variant_ref_sink (g_variant_new_from_bytes (G_VARIANT_TYPE (type), bytes, FALSE));

  return g_variant_is_normal_form (value) ? g_steal_pointer (&value) : NULL;
}

static void
try_spec (GBytes *bytes)
{
  g_autoptr (InfJobSpec) spec = inf_message_decode (&inf_job_spec_stored_type, bytes, NULL);

  if (!spec || !inf_job_spec_check (spec, NULL))
    return;
  g_autofree char *base = inf_job_spec_base_name (spec);
  g_assert_true (inf_record_validate (&inf_job_spec_stored_type, spec, NULL));
}

static void
try_dictionary (GBytes *bytes)
{
  g_autoptr (GVariant) value = load ("a{sv}", bytes);
  g_autoptr (InfJobSpec) spec = value ? inf_job_spec_from_dictionary (value, NULL) : NULL;

  if (spec && inf_job_spec_complete (spec, NULL, NULL))
    g_assert_true (inf_job_spec_validate (spec, NULL));
}

static void
drive (InfJob *job)
{
  const InfJobEventType types[]
      = { INF_JOB_EVENT_RESTARTED, INF_JOB_EVENT_CANCEL_REQUESTED, INF_JOB_EVENT_TICK };
  g_autoptr (InfRun) run = job->runs->len > 0 ? inf_record_ref (job->runs->pdata[0]) : NULL;
  g_auto (InfJobStatus) status;

  for (guint i = 0; i < G_N_ELEMENTS (types); i++)
    {
      const InfJobEvent event = { .type = types[i] };

      g_ptr_array_unref (inf_job_handle (job, i * G_USEC_PER_SEC, 0, &event));
      if (run)
        g_ptr_array_unref (inf_run_handle (run, i * G_USEC_PER_SEC, 0, &event));
    }
  if (run && !inf_run_is_active (run))
    g_ptr_array_unref (
        inf_job_handle (job, 0, 0, &(InfJobEvent){ INF_JOB_EVENT_RUN_ENDED, .run = run }));
  inf_job_status_init (&status, job, 0);
}

/* @indices: (nullable): make the run's job an array */
static void
try_run (GBytes *bytes, const char *indices)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_BUILTIN, "taskadd");

  if (indices)
    inf_set_string (&spec->array, g_strdup (indices));
  g_autoptr (InfJob) job = inf_job_new ((guint8[INF_JOB_ID_SIZE_BYTES]){ 1 }, "a-1", spec, 1);
  InfRun *run = inf_run_decode (bytes, job);
  if (!run)
    return;
  job->stage = INF_JOB_STAGE_ACTIVE;
  g_ptr_array_add (job->runs, run);
  drive (job);
}

static void
try_record (GBytes *bytes)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_BUILTIN, "taskadd");
  g_autoptr (InfJob) job = inf_job_decode (bytes, spec, NULL);

  if (job)
    drive (job);
  try_run (bytes, NULL);
  try_run (bytes, "1-4");
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  static void (*const readers[]) (GBytes *) = { try_spec, try_dictionary, try_record };

  if (size_bytes == 0)
    return 0;
  g_autoptr (GBytes) bytes = g_bytes_new (data + 1, size_bytes - 1);
  readers[data[0] % G_N_ELEMENTS (readers)](bytes);
  return 0;
}
