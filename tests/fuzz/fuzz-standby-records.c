#include "grid/standby/guest/inf-guest.h"
#include "grid/standby/submitter/inf-standby-client.h"

/* Fuzzes what a submitter and its standby send each other, and what they save in standby.db. The
 * `kept.*` calls have the messages of `lease.*`, which fuzz-job-messages.c covers. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

/* The receivers of a run use these without further checks. */
static void
check_run (const InfSharedRun *run)
{
  gsize n_tasks = run->positions ? g_bytes_get_size (run->positions) / sizeof (guint32) : 0;

  g_assert_cmpuint (run->leases->len, >, 0);
  g_assert_cmpuint (MAX (run->n_allowed, run->n_prior), <=, n_tasks);
  for (guint i = 0; i < run->leases->len; i++)
    g_assert_cmpuint (inf_shared_run_get_terms (run, i)->slots, >, 0);
}

static void
check_runs (const GPtrArray *runs)
{
  for (guint i = 0; i < runs->len; i++)
    check_run (runs->pdata[i]);
}

static void
check_invariants (const InfRecordType *type, gconstpointer record)
{
  const InfJobCopy *job = record;
  const InfRunList *list = record;
  const InfKeptRun *kept = record;

  if (type == &inf_shared_run_type)
    check_run (record);
  if (type == &inf_run_list_type)
    check_runs (list->runs);
  if (type == &inf_kept_run_type)
    {
      check_run (&kept->shared);
      g_assert_cmpuint (kept->leases->len, ==, kept->shared.leases->len);
    }
  if (type == &inf_job_copy_type)
    {
      check_runs (job->runs);
      g_assert_false (job->spec->is_attached || job->spec->needs_stdin);
      g_assert_cmpuint (job->findings->n_tasks, ==, job->tasks ? g_bytes_get_size (job->tasks) : 0);
    }
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  static const InfRecordType *const types[] = {
    &inf_job_copy_type,       &inf_queue_copy_type,    &inf_run_list_type,
    &inf_shared_run_type,     &inf_kept_run_type,      &inf_guest_record_type,
    &inf_standby_record_type, &inf_standby_offer_type, &inf_standby_sync_type,
    &inf_standby_status_type, &inf_standby_put_type,   &inf_standby_runs_type,
    &inf_standby_bill_type,
  };
  g_autoptr (GBytes) bytes = g_bytes_new (data, size_bytes);

  for (guint i = 0; i < G_N_ELEMENTS (types); i++)
    {
      gpointer record = inf_message_decode (types[i], bytes, NULL);

      if (!record)
        continue;
      check_invariants (types[i], record);
      g_assert_true (inf_record_validate (types[i], record, NULL));
      inf_record_unref (record);
    }
  return 0;
}
