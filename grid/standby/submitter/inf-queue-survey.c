#include "grid/standby/submitter/inf-queue-survey.h"

#include "discovery/identity/inf-node-name.h"
#include "grid/lease/inf-price.h"
#include "grid/submit/plan/inf-job-planner.h"
#include "libinfinity/spec/inf-dependency.h"

#include <string.h>

/* A job that starts at once is copied only when it has run for this long. */
#define SHORT_RUN_US (10 * G_TIME_SPAN_SECOND)
/* Or when it has neither ended nor been sending its files after this time. */
#define MAX_UNCOPIED_US G_TIME_SPAN_MINUTE
#define REPLAN_US (5 * G_TIME_SPAN_SECOND)
#define FAILURE_RETRY_US (2 * G_TIME_SPAN_MINUTE)

static void
clear_job (gpointer data)
{
  InfSurveyedJob *self = data;

  if (self->copy)
    self->copy_free (self->copy);
  g_hash_table_unref (self->announcements);
  g_object_unref (self->active);
}

InfSurveyedJob *
inf_surveyed_job_ref (InfSurveyedJob *self)
{
  return g_rc_box_acquire (self);
}

void
inf_surveyed_job_unref (gpointer job)
{
  g_rc_box_release_full (job, clear_job);
}

/* Returns whether the standby should have it. */
bool
inf_surveyed_job_is_wanted (const InfSurveyedJob *self)
{
  if (self->need != INF_NEED_NONE || self->is_ending)
    return false;
  return self->is_changing ? self->copy != NULL : self->is_due;
}

/* Makes @failure its need for a while, or until its stamp is no longer @essential_stamp. */
void
inf_surveyed_job_fail (InfSurveyedJob *self, InfStandbyNeed failure, guint64 essential_stamp)
{
  self->failure = failure;
  self->failure_stamp = essential_stamp;
  self->failed_us = g_get_monotonic_time ();
}

InfAnnouncement *
inf_surveyed_job_get_announcement (InfSurveyedJob *self, const InfBatch *batch)
{
  gpointer key = GUINT_TO_POINTER (batch->run->batch.number);

  if (!g_hash_table_contains (self->announcements, key))
    g_hash_table_insert (self->announcements, key, g_new0 (InfAnnouncement, 1));
  return g_hash_table_lookup (self->announcements, key);
}

/* Returns whether another node could follow @run to its end. */
bool
inf_run_can_be_shared (const InfRun *run, const InfPeerId *own_id)
{
  bool is_running = run->state == INF_JOB_RUNNING || run->state == INF_JOB_COLLECTING;

  return is_running && run->is_metered && run->outcome <= INF_JOB_OUTCOME_FAILED && !run->is_kept
         && !inf_run_get_host (run, own_id);
}

/* @queue: must outlive the survey */
InfQueueSurvey *
inf_queue_survey_new (InfJobQueue *queue)
{
  InfQueueSurvey *self = g_new0 (InfQueueSurvey, 1);

  self->queue = queue;
  self->jobs = g_ptr_array_new ();
  self->leases = inf_record_list_new ();
  self->folders = g_object_new (INF_TYPE_FOLDER_WATCH, NULL);
  self->by_id = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, inf_surveyed_job_unref);
  return self;
}

void
inf_queue_survey_free (InfQueueSurvey *self)
{
  g_hash_table_unref (self->by_id);
  g_object_unref (self->folders);
  g_ptr_array_unref (self->leases);
  g_ptr_array_unref (self->jobs);
  g_free (self);
}

InfSurveyedJob *
inf_queue_survey_lookup (InfQueueSurvey *self, const char *id)
{
  return g_hash_table_lookup (self->by_id, id);
}

static const InfPeerId *
get_own_id (InfQueueSurvey *self)
{
  return inf_keypair_get_peer_id (inf_job_queue_get_context (self->queue)->keypair);
}

/* Counts the items of @names, each NAME or NAME:SLOTS, that stand for @id. */
static guint
count_named (InfQueueSurvey *self, char **names, const InfPeerId *id)
{
  InfGossip *gossip = inf_job_queue_get_context (self->queue)->gossip;
  guint n = 0;

  for (; *names; names++)
    {
      g_autofree char *name = g_strndup (*names, strcspn (*names, ":"));
      InfPeerId named;

      if (inf_node_name_resolve (inf_gossip_get_membership (gossip), name, &named, NULL)
          && inf_peer_id_equal (&named, id))
        n++;
    }
  return n;
}

/* A name that has become ambiguous no longer says which node the user distrusts. */
static bool
has_ambiguous_name (InfQueueSurvey *self, char **names)
{
  InfGossip *gossip = inf_job_queue_get_context (self->queue)->gossip;

  for (; *names; names++)
    {
      g_autoptr (GError) error = NULL;
      InfPeerId named;

      if (!inf_node_name_resolve (inf_gossip_get_membership (gossip), *names, &named, &error)
          && !inf_error_is_not_found (error))
        return true;
    }
  return false;
}

/* A standby gets the job's files, so it must be a node that the user trusts with them. */
static bool
may_hold (InfQueueSurvey *self, const InfJobSpec *spec, const InfPeerId *standby, bool is_named)
{
  if (count_named (self, spec->excluded, standby) > 0 || has_ambiguous_name (self, spec->excluded))
    return false;
  return is_named || !spec->hosts[0] || count_named (self, spec->hosts, standby) > 0;
}

static bool
fits_only_here (InfQueueSurvey *self, InfSurveyedJob *surveyed)
{
  const InfJob *job = surveyed->job;
  gint64 now_us = g_get_monotonic_time ();

  if (now_us - surveyed->planned_us > REPLAN_US)
    {
      surveyed->planned_us = now_us;
      surveyed->fits_only_here = inf_job_planner_needs_submitter (
          inf_job_queue_get_context (self->queue), job->spec, job->findings);
    }
  return surveyed->fits_only_here;
}

static bool
needs_own_slots (InfQueueSurvey *self, InfSurveyedJob *surveyed)
{
  const InfRun *run = inf_job_get_run (surveyed->job);
  const InfJobSpec *spec = surveyed->job->spec;

  if (run)
    return inf_run_get_host (run, get_own_id (self)) != NULL;
  if (!spec->hosts[0])
    return !surveyed->job->avoids_submitter && fits_only_here (self, surveyed);
  guint n_others = g_strv_length (spec->hosts) - count_named (self, spec->hosts, get_own_id (self));
  return n_others < MAX (spec->nodes, 1);
}

static bool
names_dht (char **words)
{
  for (; *words; words++)
    if (strstr (*words, "INFINITY_DHT"))
      return true;
  return false;
}

static InfStandbyNeed
find_need (InfQueueSurvey *self, InfSurveyedJob *surveyed, const InfSurveyRules *rules)
{
  const InfJob *job = surveyed->job;

  if (job->spec->is_attached)
    return INF_NEED_ATTACHED;
  if (inf_job_needs_stdin (job) || surveyed->active->streams->in)
    return INF_NEED_STDIN;
  if (rules->refusal == INF_NEED_STANDBY_OFF)
    return rules->refusal;
  if (needs_own_slots (self, surveyed))
    return INF_NEED_OWN_SLOTS;
  if (names_dht (job->spec->args))
    return INF_NEED_DHT;
  if (rules->standby && !may_hold (self, job->spec, rules->standby, rules->is_named))
    return INF_NEED_EXCLUDED;
  return rules->refusal;
}

/* The finalizer of SplitMix64. */
static guint64
mix (guint64 stamp, guint64 value)
{
  guint64 z = (stamp ^ value) + 0x9e3779b97f4a7c15;

  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
  z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
  return z ^ (z >> 31);
}

static guint64
mix_id (guint64 stamp, const guint8 id[INF_JOB_ID_SIZE_BYTES])
{
  guint64 halves[2];

  memcpy (halves, id, sizeof halves);
  return mix (mix (stamp, halves[0]), halves[1]);
}

static void
note_leases (InfQueueSurvey *self, const InfRun *run)
{
  if (!run->is_foreign || run->is_kept || run->state > INF_JOB_COLLECTING)
    return;
  for (guint i = 0; i < run->hosts->len; i++)
    {
      const InfJobHost *host = run->hosts->pdata[i];
      InfLeaseName name = { .host = host->peer_id };

      memcpy (name.id, host->lease_id, sizeof name.id);
      inf_record_list_add (self->leases, &inf_lease_name_type, &name);
      self->stamp.full += mix_id (0, name.id);
    }
}

static void
stamp_batches (InfSurveyedJob *surveyed, InfArray *array)
{
  const GPtrArray *batches = inf_array_get_batches (array);

  surveyed->progress_stamp = mix (surveyed->progress_stamp, surveyed->job->tasks.n_batches);
  for (guint i = 0; i < batches->len; i++)
    {
      const InfBatch *batch = batches->pdata[i];

      surveyed->stamp.full = mix (mix (surveyed->stamp.full, batch->run->batch.number),
                                  inf_surveyed_job_get_announcement (surveyed, batch)->n_wanted);
      surveyed->stamp.full = mix (surveyed->stamp.full, batch->verdict == INF_BATCH_DISCARDED);
      surveyed->progress_stamp = mix (surveyed->progress_stamp, batch->n_committed);
    }
  if (batches->len == 0)
    g_hash_table_remove_all (surveyed->announcements);
}

static void
stamp_job (InfQueueSurvey *self, InfSurveyedJob *surveyed)
{
  const InfJob *job = surveyed->job;
  const guint64 values[] = { job->attempt,
                             job->awaits_release,
                             job->n_software_retries,
                             job->spec->time_limit_us,
                             job->max_cost_ucredits,
                             job->tasks.counts.n_cancelled,
                             surveyed->n_unannounced };
  guint64 stamp = mix_id (0, job->id);

  surveyed->progress_stamp = mix (stamp, job->attempt);
  for (guint i = 0; i < G_N_ELEMENTS (values); i++)
    stamp = mix (stamp, values[i]);
  for (guint i = 0; i < job->runs->len; i++)
    {
      const InfRun *run = job->runs->pdata[i];

      if (inf_run_can_be_shared (run, get_own_id (self)))
        stamp = mix_id (stamp, ((InfJobHost *)run->hosts->pdata[0])->lease_id);
    }
  surveyed->stamp = (InfStamp){ stamp, stamp };
  InfArray *array = inf_job_queue_lookup_array (self->queue, job);
  if (array)
    stamp_batches (surveyed, array);
}

static bool
is_sending_files (const InfJob *job)
{
  for (guint i = 0; i < job->runs->len; i++)
    if (((InfRun *)job->runs->pdata[i])->state >= INF_JOB_RUNNING)
      return false;
  return job->runs->len > 0;
}

static bool
is_worth_copying (const InfJob *job)
{
  const InfRun *run = inf_job_get_run (job);
  gint64 unix_us = g_get_real_time ();

  if (job->stage == INF_JOB_STAGE_HELD || job->is_queued)
    return true;
  if (is_sending_files (job))
    return false;
  const InfStateTimes *times = run ? run->state_times : job->state_times;
  bool is_running = run ? run->state == INF_JOB_RUNNING : job->stage == INF_JOB_STAGE_ACTIVE;
  gint64 began_unix_us = times[INF_JOB_RUNNING].began_unix_us ?: job->submitted_unix_us;
  return (is_running && unix_us - began_unix_us > SHORT_RUN_US)
         || ABS (unix_us - job->submitted_unix_us) > MAX_UNCOPIED_US;
}

static void survey_job (InfQueueSurvey *self, InfSurveyedJob *surveyed,
                        const InfSurveyRules *rules);

static void
survey_dependencies (InfQueueSurvey *self, InfSurveyedJob *surveyed, const InfSurveyRules *rules)
{
  bool is_waiting = false;

  for (char **item = surveyed->job->spec->after; *item; item++)
    {
      InfSurveyedJob *earlier = inf_queue_survey_lookup (self, inf_dependency_get_job (*item));

      if (!earlier)
        continue;
      survey_job (self, earlier, rules);
      is_waiting = true;
      earlier->has_dependents = true;
      if (earlier->need != INF_NEED_NONE && !earlier->is_ending && surveyed->need == INF_NEED_NONE)
        surveyed->need = INF_NEED_DEPENDENCY;
      surveyed->is_changing |= earlier->is_ending || earlier->is_changing;
      surveyed->progress_stamp = mix (surveyed->progress_stamp, earlier->progress_stamp);
      surveyed->stamp.essential = mix_id (surveyed->stamp.essential, earlier->job->id);
      surveyed->stamp.full
          = mix (mix (surveyed->stamp.full, earlier->stamp.full), earlier->progress_stamp);
    }
  surveyed->is_changing |= !is_waiting;
  surveyed->stamp.essential = mix (surveyed->stamp.essential, self->folders->n_edits);
  surveyed->stamp.full = mix (surveyed->stamp.full, self->folders->n_changes);
  surveyed->draft_stamp = mix (surveyed->progress_stamp, self->folders->n_changes);
}

static void
survey_job (InfQueueSurvey *self, InfSurveyedJob *surveyed, const InfSurveyRules *rules)
{
  const InfJob *job = surveyed->job;
  const InfRun *run = inf_job_get_run (job);

  if (surveyed->number == self->number)
    return;
  surveyed->number = self->number;
  surveyed->has_dependents = false;
  surveyed->is_ending = job->stage > INF_JOB_STAGE_ACTIVE || job->outcome != INF_JOB_OUTCOME_NONE;
  surveyed->is_changing
      = run && run->state >= INF_JOB_RUNNING && !inf_run_can_be_shared (run, get_own_id (self));
  bool was_copied = surveyed->copy || g_hash_table_contains (rules->copied_ids, job->id_text);
  surveyed->is_due = was_copied || rules->is_urgent || is_worth_copying (job);
  surveyed->need = surveyed->is_ending ? INF_NEED_NONE : find_need (self, surveyed, rules);
  stamp_job (self, surveyed);
  if (job->stage == INF_JOB_STAGE_HELD)
    survey_dependencies (self, surveyed, rules);

  bool has_failed = surveyed->failure_stamp == surveyed->stamp.essential
                    && g_get_monotonic_time () - surveyed->failed_us < FAILURE_RETRY_US;
  if (surveyed->need == INF_NEED_NONE && has_failed && !surveyed->is_ending)
    surveyed->need = surveyed->failure;
  g_ptr_array_add (self->jobs, surveyed);
}

static gboolean
is_inactive (gpointer id, gpointer value, gpointer queue)
{
  const InfSurveyedJob *surveyed = value;

  return inf_job_queue_lookup (queue, surveyed->job) != surveyed->active;
}

static int
compare_ages (gconstpointer a, gconstpointer b)
{
  const InfJob *one = (*(InfActiveJob *const *)a)->job;
  const InfJob *other = (*(InfActiveJob *const *)b)->job;

  if (one->submitted_unix_us != other->submitted_unix_us)
    return one->submitted_unix_us < other->submitted_unix_us ? -1 : 1;
  return memcmp (one->id, other->id, sizeof one->id);
}

static void
add_job (InfQueueSurvey *self, InfActiveJob *active)
{
  InfSurveyedJob *surveyed = g_rc_box_new0 (InfSurveyedJob);

  surveyed->active = g_object_ref (active);
  surveyed->job = active->job;
  surveyed->announcements = g_hash_table_new_full (NULL, NULL, NULL, g_free);
  g_hash_table_insert (self->by_id, g_strdup (active->job->id_text), surveyed);
}

static void
add_to_totals (InfQueueSurvey *self, InfSurveyedJob *surveyed)
{
  const InfJob *job = surveyed->job;

  for (guint i = 0; i < job->runs->len; i++)
    note_leases (self, job->runs->pdata[i]);
  surveyed->is_due |= surveyed->has_dependents;
  if (self->n_wanted == INF_QUEUE_COPY_MAX_JOBS && inf_surveyed_job_is_wanted (surveyed))
    surveyed->need = INF_NEED_SPACE;
  if (surveyed->need == INF_NEED_NONE && !surveyed->is_ending)
    self->is_incomplete |= surveyed->is_changing || !surveyed->is_due;
  if (!inf_surveyed_job_is_wanted (surveyed))
    return;

  /* A copy that was made while the job was changing is not that of its next state. */
  self->n_wanted++;
  self->is_releasing |= surveyed->is_changing && job->stage == INF_JOB_STAGE_HELD;
  self->cost_ucredits = inf_ucredits_add (self->cost_ucredits, inf_job_get_unspent_ucredits (job));
  self->stamp.essential += mix (surveyed->stamp.essential, surveyed->is_changing);
  self->stamp.full
      += mix (surveyed->stamp.full, surveyed->is_changing | surveyed->has_dependents << 1);
}

void
inf_queue_survey_update (InfQueueSurvey *self, const InfSurveyRules *rules)
{
  g_autoptr (GPtrArray) list = inf_job_queue_list_active (self->queue);
  bool has_held_jobs = false;

  g_ptr_array_set_size (self->jobs, 0);
  g_ptr_array_set_size (self->leases, 0);
  g_hash_table_foreach_remove (self->by_id, is_inactive, self->queue);
  self->number++;
  self->stamp = (InfStamp){ 0 };
  self->n_wanted = 0;
  self->cost_ucredits = 0;
  self->is_incomplete = self->is_releasing = false;

  g_ptr_array_sort (list, compare_ages);
  for (guint i = 0; i < list->len; i++)
    {
      InfActiveJob *active = list->pdata[i];

      has_held_jobs |= active->job->stage == INF_JOB_STAGE_HELD;
      if (!inf_queue_survey_lookup (self, active->job->id_text))
        add_job (self, active);
    }
  for (guint i = 0; i < list->len; i++)
    survey_job (self, inf_queue_survey_lookup (self, INF_ACTIVE_JOB (list->pdata[i])->job->id_text),
                rules);
  for (guint i = 0; i < self->jobs->len; i++)
    add_to_totals (self, self->jobs->pdata[i]);
  if (!has_held_jobs)
    inf_folder_watch_clear (self->folders);
}

/* @jobs: a set of #InfSurveyedJob */
static bool
waits_for_any (InfQueueSurvey *self, const InfJob *job, GHashTable *jobs)
{
  for (char **item = job->spec->after; job->stage == INF_JOB_STAGE_HELD && *item; item++)
    if (g_hash_table_contains (jobs,
                               inf_queue_survey_lookup (self, inf_dependency_get_job (*item))))
      return true;
  return false;
}

/* Counts the wanted jobs that @standby may hold. @is_named is as in #InfSurveyRules. */
guint
inf_queue_survey_count_allowed (InfQueueSurvey *self, const InfPeerId *standby, bool is_named)
{
  g_autoptr (GHashTable) barred = g_hash_table_new (NULL, NULL);
  guint n = 0;

  /* Each job comes after its dependencies. */
  for (guint i = 0; i < self->jobs->len; i++)
    {
      InfSurveyedJob *surveyed = self->jobs->pdata[i];

      if (surveyed->is_ending)
        continue;
      if (!may_hold (self, surveyed->job->spec, standby, is_named)
          || waits_for_any (self, surveyed->job, barred))
        g_hash_table_add (barred, surveyed);
      else if (inf_surveyed_job_is_wanted (surveyed))
        n++;
    }
  return n;
}
