#pragma once

#include "grid/submit/job/inf-job-status.h"

/* A job on hosts named oak, ash and elm, with a fake clock and the latest actions as text, such
 * as "stop-meter oak ash, stop-program". It connects the job and its runs like #InfActiveJob. */
typedef struct
{
  InfJob *job;
  InfRun *run; /* the latest, which still gets replies after its end; or NULL */
  gint64 now_us;
  char *actions;
  gboolean is_underfunded; /* plans pay for half of the time */
  gboolean holds_end_run;  /* the job does not hear of the end of its run */
  InfJobStatus status;
} JobFixture;

InfPeerId job_fixture_peer (const char *name);
void job_fixture_init (JobFixture *fixture, guint nodes, guint retries, gboolean wait_for_hosts);
void job_fixture_clear (JobFixture *fixture);

const InfJobStatus *job_fixture_get_status (JobFixture *fixture);
const char *job_fixture_send (JobFixture *fixture, InfJobEvent event);
const char *job_fixture_emit_text (JobFixture *fixture, InfJobEventType type, const char *host,
                                   InfError code, const char *text);
const char *job_fixture_emit (JobFixture *fixture, InfJobEventType type, const char *host);
const char *job_fixture_lose (JobFixture *fixture, InfJobLossKind kind, const char *host,
                              const char *detail);
const char *job_fixture_plan (JobFixture *fixture, const char *names);
const char *job_fixture_expire (JobFixture *fixture);
void job_fixture_advance (JobFixture *fixture, InfJobState state);
void job_fixture_restart (JobFixture *fixture);

#define assert_actions(got, wanted) g_assert_cmpstr (got, ==, wanted)
#define assert_state(fixture, wanted)                                                              \
  g_assert_cmpstr (inf_job_state_to_text (inf_job_get_state ((fixture)->job)), ==, wanted)
#define assert_cause(fixture, wanted)                                                              \
  G_STMT_START                                                                                     \
  {                                                                                                \
    g_autoptr (GVariant) cause_value                                                               \
        = g_variant_ref_sink (inf_cause_to_variant (job_fixture_get_status (fixture)->cause));     \
    g_autofree char *cause_text = g_variant_print (cause_value, FALSE);                            \
    g_assert_cmpstr (cause_text, ==, wanted);                                                      \
  }                                                                                                \
  G_STMT_END

#define assert_reason(fixture, wanted)                                                             \
  g_assert_cmpstr (job_fixture_get_status (fixture)->reason, ==, wanted)

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (JobFixture, job_fixture_clear)
