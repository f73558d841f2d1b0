#include "daemon/owner/inf-request-queue.h"

#define NOW_UNIX_US G_GINT64_CONSTANT (1700000000000000)

static InfRequest
question_of (guint8 submitter)
{
  return (InfRequest){ .submitter.bytes = { submitter },
                       .submitter_name = (char *)"oak",
                       .program = (char *)"",
                       .slots = 2,
                       .duration_us = 60 * (gint64)G_USEC_PER_SEC };
}

static InfRequestVerdict
ask (InfRequestQueue *queue, InfRequest asked, gint64 now_unix_us, const InfRequest **ret_request,
     gboolean *ret_is_new)
{
  return inf_request_queue_submit (queue, &asked, now_unix_us, ret_request, ret_is_new);
}

static guint64
open_one (InfRequestQueue *queue, guint8 submitter)
{
  const InfRequest *request;
  gboolean is_new;

  g_assert_cmpint (ask (queue, question_of (submitter), NOW_UNIX_US, &request, &is_new), ==,
                   INF_REQUEST_OPEN);
  g_assert_true (is_new);
  return request->id;
}

static InfRequestVerdict
ask_again (InfRequestQueue *queue, guint8 submitter, gint64 now_unix_us)
{
  const InfRequest *request;
  gboolean is_new = FALSE;
  InfRequestVerdict verdict = ask (queue, question_of (submitter), now_unix_us, &request, &is_new);

  g_assert_false (verdict == INF_REQUEST_OPEN && is_new);
  return verdict;
}

static void
test_retry_is_not_a_new_request (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();

  open_one (queue, 1);
  g_assert_cmpint (ask_again (queue, 1, NOW_UNIX_US + G_USEC_PER_SEC), ==, INF_REQUEST_OPEN);
  g_assert_cmpuint (inf_request_queue_list (queue)->len, ==, 1);
  open_one (queue, 2);
  g_assert_cmpuint (inf_request_queue_list (queue)->len, ==, 2);
}

static void
test_different_size_is_a_new_request (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  InfRequest larger = question_of (1);
  const InfRequest *request;
  gboolean is_new;

  open_one (queue, 1);
  larger.slots = 3;
  g_assert_cmpint (ask (queue, larger, NOW_UNIX_US, &request, &is_new), ==, INF_REQUEST_OPEN);
  g_assert_true (is_new);
}

static void
test_approval_is_valid_for_one_lease (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  guint64 id = open_one (queue, 1);
  const InfPeerId submitter = { { 1 } };
  gint64 later = NOW_UNIX_US + INF_REQUEST_APPROVAL_US - 1;

  g_assert_true (inf_request_queue_decide (queue, id, TRUE, NOW_UNIX_US));
  inf_request_queue_remove (queue, id);
  g_assert_cmpint (ask_again (queue, 1, later), ==, INF_REQUEST_APPROVED);
  inf_request_queue_consume_approval (queue, &submitter);
  open_one (queue, 1);
}

static void
test_approval_does_not_cover_larger_terms (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  InfRequest approved = question_of (1);
  const InfRequest *request;
  gboolean is_new;

  approved.memory_bytes = 1 << 30;
  ask (queue, approved, NOW_UNIX_US, &request, &is_new);
  inf_request_queue_decide (queue, request->id, TRUE, NOW_UNIX_US);
  inf_request_queue_remove (queue, request->id);

  InfRequest others[] = { approved, approved, approved, approved, approved };
  others[0].slots++;
  others[1].duration_us++;
  others[2].memory_bytes++;
  others[3].memory_bytes = 0;
  others[4].program = (char *)"lmp";
  for (guint i = 0; i < G_N_ELEMENTS (others); i++)
    g_assert_cmpint (ask (queue, others[i], NOW_UNIX_US, &request, &is_new), ==, INF_REQUEST_OPEN);
  approved.slots--;
  g_assert_cmpint (ask (queue, approved, NOW_UNIX_US, &request, &is_new), ==, INF_REQUEST_APPROVED);
}

static void
test_approval_expires (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  guint64 id = open_one (queue, 1);
  const InfRequest *request;
  gboolean is_new;

  inf_request_queue_decide (queue, id, TRUE, NOW_UNIX_US);
  inf_request_queue_remove (queue, id);
  g_assert_cmpint (
      ask (queue, question_of (1), NOW_UNIX_US + INF_REQUEST_APPROVAL_US, &request, &is_new), ==,
      INF_REQUEST_OPEN);
}

static void
test_refusal_is_remembered (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  guint64 id = open_one (queue, 1);
  const InfRequest *request;
  gboolean is_new;

  inf_request_queue_decide (queue, id, FALSE, NOW_UNIX_US);
  inf_request_queue_remove (queue, id);
  g_assert_cmpint (ask_again (queue, 1, NOW_UNIX_US + INF_REQUEST_REFUSAL_US - 1), ==,
                   INF_REQUEST_DECLINED);
  g_assert_cmpint (
      ask (queue, question_of (1), NOW_UNIX_US + INF_REQUEST_REFUSAL_US, &request, &is_new), ==,
      INF_REQUEST_OPEN);
}

static void
test_removed_request_cannot_be_decided (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  guint64 id = open_one (queue, 1);

  inf_request_queue_remove (queue, id);
  g_assert_false (inf_request_queue_decide (queue, id, TRUE, NOW_UNIX_US));
  g_assert_false (inf_request_queue_decide (queue, 0, TRUE, NOW_UNIX_US));
}

static void
test_the_oldest_expires_first (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();

  g_assert_cmpint (inf_request_queue_next_expiry_us (queue), ==, 0);
  open_one (queue, 1);
  g_assert_cmpint (inf_request_queue_next_expiry_us (queue), ==,
                   NOW_UNIX_US + INF_REQUEST_LIFETIME_US);
}

static void
test_pending_requests_are_limited (void)
{
  g_autoptr (InfRequestQueue) queue = inf_request_queue_new ();
  const InfRequest *request;
  gboolean is_new;

  for (guint i = 0; i < INF_REQUEST_MAX_OPEN; i++)
    open_one (queue, (guint8)i);
  g_assert_cmpint (ask (queue, question_of (200), NOW_UNIX_US, &request, &is_new), ==,
                   INF_REQUEST_TOO_MANY);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add_func ("/request-queue/" path, func)
  ADD ("retry-is-not-a-new-request", test_retry_is_not_a_new_request);
  ADD ("different-size-is-a-new-request", test_different_size_is_a_new_request);
  ADD ("approval-is-valid-for-one-lease", test_approval_is_valid_for_one_lease);
  ADD ("approval-does-not-cover-larger-terms", test_approval_does_not_cover_larger_terms);
  ADD ("approval-expires", test_approval_expires);
  ADD ("refusal-is-remembered", test_refusal_is_remembered);
  ADD ("removed-request-cannot-be-decided", test_removed_request_cannot_be_decided);
  ADD ("the-oldest-expires-first", test_the_oldest_expires_first);
  ADD ("pending-requests-are-limited", test_pending_requests_are_limited);
  return g_test_run ();
}
