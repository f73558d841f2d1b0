#include "grid/job/inf-job-private.h"

#include "common/inf-sanitize.h"

#include <string.h>
#include <sys/wait.h>

/* Builds the reason why a job failed, as a message for users and as a machine-readable cause.
 * Both name the host at fault, if there is one. */

/* EX_DATAERR and EX_IOERR from sysexits.h. Built-in tasks use them, and other programs may too. */
#define EXIT_BAD_DATA 65
#define EXIT_IO 74

#define MAX_DETAIL_BYTES 500
#define MAX_REASON_BYTES 1000

/**
 * inf_job_reason_of_host:
 * @host: (nullable): the host at fault
 * @text: (nullable): the message, without the host's name
 * @fallback: used if @text is %NULL or empty
 *
 * Returns: (transfer full): the message, prefixed with the host's name
 */
char *
inf_job_reason_of_host (const InfJobHost *host, const char *text, const char *fallback)
{
  if (!text || !*text)
    text = fallback;
  if (!host)
    return g_strdup (text);
  return g_strdup_printf ("%s: %s", host->name, text);
}

static const char *
phase (const InfJob *job)
{
  switch (job->state)
    {
    case INF_JOB_LEASING:
      return "during leasing";
    case INF_JOB_STAGING:
      return "while receiving the input files";
    case INF_JOB_CHECKING:
      return "during the pre-launch check";
    case INF_JOB_LAUNCHING:
      return "while the program was starting";
    case INF_JOB_RUNNING:
      return "while the program was running";
    default:
      return "before its output files were downloaded";
    }
}

/**
 * inf_job_reason_of_loss:
 * @event: HOST_DEAD, LINK_LOST or HOST_STOPPED
 *
 * Returns: (transfer full): a message that says what happened to @host, and in which step
 */
char *
inf_job_reason_of_loss (const InfJob *job, const InfJobHost *host, const InfJobEvent *event)
{
  const char *detail = event->text && *event->text ? event->text : NULL;
  const char *before = detail ? " (" : "", *after = detail ? ")" : "";

  if (!detail)
    detail = "";
  if (event->type == INF_JOB_EVENT_HOST_DEAD)
    return g_strdup_printf ("host %s died %s%s%s%s", host->name, phase (job), before, detail,
                            after);
  if (event->type == INF_JOB_EVENT_LINK_LOST)
    return g_strdup_printf ("lost the connection to host %s %s%s%s%s", host->name, phase (job),
                            before, detail, after);
  /* Leave out "before its output files were downloaded", because a host that stops a job still
   * provides its output files. */
  if (job->state > INF_JOB_RUNNING)
    return g_strdup_printf ("host %s stopped the job%s%s%s", host->name, before, detail, after);
  return g_strdup_printf ("host %s stopped the job %s%s%s%s", host->name, phase (job), before,
                          detail, after);
}

/**
 * inf_job_reason_of_exit:
 * @status: the wait status of a failed program
 * @last_output: (nullable): an explanation taken from the program's output
 * @ret_code: (out): the error code for this failure
 *
 * Returns: (transfer full): a message that says how the program ended
 */
char *
inf_job_reason_of_exit (int status, const char *last_output, InfError *ret_code)
{
  const char *colon = last_output && *last_output ? ": " : "";

  if (!last_output)
    last_output = "";
  *ret_code = INF_ERROR_JOB_FAILED;
  if (WIFSIGNALED (status))
    return g_strdup_printf ("the program was killed by signal %d (%s)%s%s", WTERMSIG (status),
                            g_strsignal (WTERMSIG (status)), colon, last_output);
  if (WEXITSTATUS (status) == EXIT_BAD_DATA)
    {
      *ret_code = INF_ERROR_BAD_DATA;
      return g_strdup_printf ("the program rejected its input (exit status %d)%s%s", EXIT_BAD_DATA,
                              colon, last_output);
    }
  if (WEXITSTATUS (status) == EXIT_IO)
    {
      *ret_code = INF_ERROR_BAD_DATA;
      return g_strdup_printf ("the program could not read or write its files (exit status %d)%s%s",
                              EXIT_IO, colon, last_output);
    }
  return g_strdup_printf ("the program exited with status %d%s%s", WEXITSTATUS (status), colon,
                          last_output);
}

/* Returns: (transfer floating): a machine-readable failure reason that contains only @code */
GVariant *
inf_job_cause (const char *code)
{
  return g_variant_new_parsed ("{'code': <%s>}", code);
}

/**
 * inf_job_cause_of_host:
 * @host: (nullable): the host at fault
 * @detail: (nullable): the underlying error message
 *
 * Returns: (transfer floating): a machine-readable failure reason with @code, the host's name and
 *   @detail
 */
GVariant *
inf_job_cause_of_host (const char *code, const InfJobHost *host, const char *detail)
{
  g_autofree char *clean = inf_sanitize_line (detail ? detail : "", -1, MAX_DETAIL_BYTES);

  return g_variant_new_parsed ("{'code': <%s>, 'host': <%s>, 'detail': <%s>}", code,
                               host ? host->name : "", clean);
}

/* Returns: (transfer floating): the machine-readable form of the message from
 *   inf_job_reason_of_loss() */
GVariant *
inf_job_cause_of_loss (const InfJob *job, const InfJobHost *host, const InfJobEvent *event)
{
  const char *code = event->type == INF_JOB_EVENT_HOST_DEAD   ? "host-died"
                     : event->type == INF_JOB_EVENT_LINK_LOST ? "link-lost"
                                                              : "host-stopped";
  g_autofree char *clean = inf_sanitize_line (event->text ? event->text : "", -1, MAX_DETAIL_BYTES);

  return g_variant_new_parsed ("{'code': <%s>, 'host': <%s>, 'phase': <%s>, 'detail': <%s>}", code,
                               host->name, inf_job_state_to_text (job->state), clean);
}

/* Returns: (transfer floating): the machine-readable form of the message from
 *   inf_job_reason_of_exit() */
GVariant *
inf_job_cause_of_exit (int status, const char *last_output)
{
  g_autofree char *clean = inf_sanitize_line (last_output ? last_output : "", -1, MAX_DETAIL_BYTES);

  if (WIFSIGNALED (status))
    return g_variant_new_parsed ("{'code': <'killed'>, 'signal': <%i>, 'detail': <%s>}",
                                 WTERMSIG (status), clean);
  return g_variant_new_parsed ("{'code': <%s>, 'status': <%i>, 'detail': <%s>}",
                               WEXITSTATUS (status) == EXIT_BAD_DATA ? "bad-data"
                               : WEXITSTATUS (status) == EXIT_IO     ? "io-error"
                                                                     : "exited",
                               WEXITSTATUS (status), clean);
}

/* @cause: (nullable): the new machine-readable failure reason; a floating reference is consumed */
static void
take_cause (GVariant **field, GVariant *cause)
{
  GVariant *old = *field;

  *field = cause ? g_variant_ref_sink (cause) : NULL;
  if (old)
    g_variant_unref (old);
}

/* @text: (nullable): why the job is queued, failed or was cancelled; %NULL clears the reason
 * @cause: (nullable): the machine-readable form of @text; a floating reference is consumed */
void
inf_job_set_reason (InfJob *job, InfError code, const char *text, GVariant *cause)
{
  char *clean = text ? inf_sanitize_line (text, -1, MAX_REASON_BYTES) : NULL;

  g_free (job->reason);
  job->reason = clean;
  job->error_code = text ? code : INF_ERROR_FAILED;
  inf_job_set_cause (job, cause);
}

/* Records the failure that makes the job choose new hosts. The arguments are as for
 * inf_job_set_reason(). */
void
inf_job_set_problem (InfJob *job, InfError code, const char *text, GVariant *cause)
{
  char *copy = g_strdup (text);

  g_free (job->problem);
  job->problem = copy;
  job->problem_code = code;
  take_cause (&job->problem_cause, cause);
}

/* @cause: (nullable): the new machine-readable failure reason; a floating reference is consumed */
void
inf_job_set_cause (InfJob *job, GVariant *cause)
{
  take_cause (&job->cause, cause);
}
