#include "grid/standby/submitter/inf-standby-report.h"

#include "grid/lease/inf-price.h"

#define MIN_FUNDED_S 60

/* @jobs: (element-type InfJob): finished ones */
void
inf_away_report_add (InfAwayReport *self, const GPtrArray *jobs)
{
  if (!self->failed)
    self->failed = g_ptr_array_new_with_free_func (g_free);
  for (guint i = 0; i < jobs->len; i++)
    {
      const InfJob *job = jobs->pdata[i];
      InfJobState state = inf_job_get_state (job);

      /* An interrupted handback lists its jobs again. */
      if (job->ended_unix_us <= self->unix_us || job->is_salvaged)
        continue;
      if (state == INF_JOB_DONE)
        self->n_done++;
      else if (state == INF_JOB_FAILED)
        g_ptr_array_add (self->failed, g_strdup (job->name));
    }
  self->unix_us = g_get_real_time ();
}

void
inf_away_report_clear (InfAwayReport *self)
{
  self->n_done = 0;
  g_clear_pointer (&self->failed, g_ptr_array_unref);
}

/* Returns what the first minute of the job's next run costs on the dearest hosts. */
static guint64
estimate_start (const InfJob *job)
{
  const guint64 one_credit = 1000000;
  gint64 time_us = (gint64)job->spec->time_limit_us;
  guint64 total_s = inf_job_spec_quote (job->spec, one_credit, time_us) / one_credit
                    * MAX (job->findings->n_tasks, 1);
  guint64 needed_ucredits = job->max_cost_ucredits / MAX (total_s, 1)
                            * MIN (MIN_FUNDED_S, MAX (time_us / G_USEC_PER_SEC, 1));

  return inf_job_get_run (job) ? 0 : MIN (needed_ucredits, inf_job_get_unspent_ucredits (job));
}

static void
add_away (InfStandbyView *view, const InfAwayReport *away)
{
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();

  view->n_away_done = away->n_done;
  view->n_away_failed = away->failed ? away->failed->len : 0;
  for (guint i = 0; i < MIN (view->n_away_failed, INF_STANDBY_VIEW_MAX_NAMES); i++)
    g_strv_builder_add (names, away->failed->pdata[i]);
  inf_set_strv (&view->away_failed, g_strv_builder_end (names));
}

/**
 * inf_standby_report_make:
 * @status: (nullable): of a standby whose copy is current
 *
 * Returns: (transfer full): a view without the standby's state and name
 */
InfStandbyView *
inf_standby_report_make (const InfQueueSurvey *survey, const InfAwayReport *away,
                         const InfStandbyStatus *status)
{
  InfStandbyView *view = inf_record_new (&inf_standby_view_type);
  guint64 needed_ucredits = 0;

  for (guint i = 0; i < survey->jobs->len; i++)
    {
      const InfSurveyedJob *surveyed = survey->jobs->pdata[i];
      const InfJob *job = surveyed->job;
      InfStandbyNeed need = surveyed->need;

      if (inf_job_is_finished (job))
        continue;
      if (job->stage >= INF_JOB_STAGE_ACTIVE)
        view->n_running++;
      else
        view->n_waiting++;
      if (status && inf_surveyed_job_is_wanted (surveyed))
        {
          guint64 start_ucredits = estimate_start (job);

          needed_ucredits = inf_ucredits_add (needed_ucredits, start_ucredits);
          if (status->lacks_space)
            need = INF_NEED_SPACE;
          else if (start_ucredits > 0 && needed_ucredits > status->available_ucredits)
            need = INF_NEED_CREDITS;
        }
      if (need == INF_NEED_NONE)
        continue;
      if (view->n_needs < INF_STANDBY_VIEW_MAX_NAMES)
        inf_record_list_add (view->needs, &inf_standby_need_view_type,
                             &(InfStandbyNeedView){ job->name, need });
      view->n_needs++;
    }
  add_away (view, away);
  return view;
}
