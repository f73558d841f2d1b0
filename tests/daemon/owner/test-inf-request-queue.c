#include "daemon/owner/inf-request-queue.h"

#define NOW_US G_GINT64_CONSTANT (1700000000)

static InfRequest
make_request (guint8 submitter, guint8 job)
{
  return (InfRequest){ .submitter.bytes = { submitter },
                       .submitter_name = (char *)"oak",
                       .job_id = { job },
                       .program = (char *)"",
                       .slots = 2,
                       .memory_bytes = 1 << 30,
                       .duration_us = 60 * (gint64)G_USEC_PER_SEC };
}

static void
decide (InfRequestQueue *queue, InfRequest request, gboolean accepts)
{
  guint64 id = inf_request_queue_add (queue, &request, NOW_US)->id;

  g_assert_true (inf_request_queue_decide (queue, id, accepts, NOW_US));
  inf_request_queue_remove (queue, id);
  g_assert_false (inf_request_queue_decide (queue, id, accepts, NOW_US));
}

static InfRequestVerdict
check (InfRequestQueue *queue, InfRequest request, gint64 after_us)
{
  return inf_request_queue_check (queue, &request, NOW_US + after_us);
}

static void
test_approval_is_valid_for_one_run (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  InfRequest request = make_request (1, 1);

  decide (queue, request, TRUE);
  decide (queue, make_request (1, 2), TRUE);
  g_assert_cmpint (check (queue, request, 0), ==, INF_REQUEST_APPROVED);
  g_assert_cmpint (check (queue, request, INF_REQUEST_APPROVAL_US - 1), ==, INF_REQUEST_APPROVED);
  inf_request_queue_consume_approval (queue, &request.submitter, request.job_id);
  g_assert_cmpint (check (queue, request, 0), ==, INF_REQUEST_UNDECIDED);
  g_assert_cmpint (check (queue, make_request (1, 2), 0), ==, INF_REQUEST_APPROVED);
  g_assert_cmpint (check (queue, make_request (1, 2), INF_REQUEST_APPROVAL_US), ==,
                   INF_REQUEST_UNDECIDED);
}

static void
test_approval_does_not_cover_other_terms (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  InfRequest approved = make_request (1, 1);
  InfRequest others[] = { approved,           approved, approved,
                          approved,           approved, make_request (1, 2),
                          make_request (2, 1) };

  decide (queue, approved, TRUE);
  others[0].slots++;
  others[1].duration_us++;
  others[2].memory_bytes++;
  others[3].memory_bytes = 0;
  others[4].program = (char *)"lmp";
  for (guint i = 0; i < G_N_ELEMENTS (others); i++)
    g_assert_cmpint (check (queue, others[i], 0), ==, INF_REQUEST_UNDECIDED);
  approved.slots--;
  g_assert_cmpint (check (queue, approved, 0), ==, INF_REQUEST_APPROVED);
}

static void
test_refusal_is_remembered (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();

  decide (queue, make_request (1, 3), TRUE);
  decide (queue, make_request (1, 1), FALSE);
  g_assert_cmpint (check (queue, make_request (1, 3), 0), ==, INF_REQUEST_APPROVED);
  g_assert_cmpint (check (queue, make_request (2, 1), 0), ==, INF_REQUEST_UNDECIDED);
  g_assert_cmpint (check (queue, make_request (1, 2), INF_REQUEST_REFUSAL_US - 1), ==,
                   INF_REQUEST_DECLINED);
  g_assert_cmpint (check (queue, make_request (1, 1), INF_REQUEST_REFUSAL_US), ==,
                   INF_REQUEST_UNDECIDED);
}

static void
test_pending_requests_expire_and_are_limited (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  InfRequest request = make_request (1, 1);

  g_assert_cmpint (inf_request_queue_next_expiry_us (queue), ==, 0);
  for (guint i = 0; i < INF_REQUEST_MAX_OPEN; i++)
    g_assert_nonnull (inf_request_queue_add (queue, &request, NOW_US + i));
  g_assert_null (inf_request_queue_add (queue, &request, NOW_US));
  g_assert_cmpint (inf_request_queue_next_expiry_us (queue), ==,
                   NOW_US + INF_JOB_APPROVAL_TIMEOUT_US);
}

static void
test_array_is_approved_once (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  InfRequest first = make_request (1, 1), second = make_request (1, 2), other = make_request (2, 3);

  first.array_id = second.array_id = other.array_id = (char *)"a";
  inf_request_queue_add (queue, &first, NOW_US);
  decide (queue, second, TRUE);
  g_assert_cmpuint (inf_request_queue_list (queue)->len, ==, 0);
  inf_request_queue_consume_approval (queue, &first.submitter, first.job_id);
  g_assert_cmpint (check (queue, other, 0), ==, INF_REQUEST_UNDECIDED);
  first.internet = (char *)"example.org";
  g_assert_cmpint (check (queue, first, 0), ==, INF_REQUEST_UNDECIDED);
  first.internet = NULL;
  first.program = (char *)"another";
  g_assert_cmpint (check (queue, first, 0), ==, INF_REQUEST_UNDECIDED);
  for (guint day = 0; day < 10; day++)
    g_assert_cmpint (check (queue, second, day * G_TIME_SPAN_DAY), ==,
                     day < 7 ? INF_REQUEST_APPROVED : INF_REQUEST_UNDECIDED);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add_func ("/request-queue/" path, func)
  ADD ("approval-is-valid-for-one-run", test_approval_is_valid_for_one_run);
  ADD ("approval-does-not-cover-other-terms", test_approval_does_not_cover_other_terms);
  ADD ("refusal-is-remembered", test_refusal_is_remembered);
  ADD ("pending-requests-expire-and-are-limited", test_pending_requests_expire_and_are_limited);
  g_test_add_func ("/request-queue/array", test_array_is_approved_once);
  return g_test_run ();
}
