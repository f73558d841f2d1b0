#pragma once

#include "grid/standby/inf-job-copy.h"
#include "grid/standby/submitter/inf-folder-watch.h"
#include "grid/submit/array/inf-array.h"
#include "grid/submit/inf-job-queue.h"
#include "libinfinity/views/inf-standby-view.h"

/**
 * InfStamp:
 * @essential: changes when a copy would no longer lead to the same results
 * @full: also changes when another copy would only be better
 */
typedef struct
{
  guint64 essential;
  guint64 full;
} InfStamp;

/**
 * InfAnnouncement:
 *
 * How many of a batch's tasks this node is about to commit, has put into a copy, and knows to be
 * in the standby's. The standby keeps those in batches of their own, so that their duplicates
 * cannot take a night's work with them.
 */
typedef struct
{
  guint n_wanted;
  guint n_copied;
  guint n_confirmed;
  gint64 since_us;
} InfAnnouncement;

/**
 * InfSurveyedJob:
 * @is_ending: it will start no more runs, so no standby needs it
 * @is_changing: it has no state that could be copied, but soon will. Its last copy stays
 * @is_due: it has been copied before or has not just started, so it is worth copying
 * @has_had_choice: whether a standby has been looked for on its behalf
 * @draft_stamp: of the files of a held job
 * @announcements: batch number → #InfAnnouncement
 * @n_unannounced: counts the commits that could not wait for the standby
 * @failure: why the last attempt to copy it has failed
 * @copy: (nullable): belongs to the #InfQueueCopier
 */
typedef struct
{
  InfActiveJob *active;
  InfJob *job;
  InfStandbyNeed need;
  bool is_ending;
  bool is_changing;
  bool is_due;
  bool has_dependents;
  bool has_had_choice;
  InfStamp stamp;
  guint64 draft_stamp;
  GHashTable *announcements;
  guint n_unannounced;
  InfStandbyNeed failure;
  gpointer copy;
  GDestroyNotify copy_free;

  /*< private >*/
  guint number; /* of the last survey that has seen it */
  guint64 progress_stamp;
  guint64 failure_stamp;
  gint64 failed_us;
  bool fits_only_here;
  gint64 planned_us; /* when that was last found out */
} InfSurveyedJob;

/**
 * InfQueueSurvey:
 * @jobs: (element-type InfSurveyedJob): all active ones, each after its dependencies
 * @leases: (element-type InfLeaseName): those that a standby pays, and this node still reads
 * @stamp: of the copy that the standby should have
 * @n_wanted: the jobs in that
 * @cost_ucredits: what they may still cost
 * @is_incomplete: whether other jobs should be in it soon
 * @is_releasing: whether a dependency has just ended, so that a copy would lack it
 *
 * Finds out which jobs a standby can run, and whether its copy is current. The fields are
 * read-only, and are those of the last update.
 */
typedef struct
{
  GPtrArray *jobs;
  GPtrArray *leases;
  InfStamp stamp;
  guint n_wanted;
  guint64 cost_ucredits;
  bool is_incomplete;
  bool is_releasing;
  InfFolderWatch *folders;

  /*< private >*/
  InfJobQueue *queue;
  GHashTable *by_id;
  guint number;
} InfQueueSurvey;

/**
 * InfSurveyRules:
 * @standby: (nullable)
 * @is_named: whether the user has chosen it, so that it may hold jobs that cannot run on it
 * @refusal: the need of every job, if no job may be copied
 * @is_urgent: whether this node is about to stop
 * @copied_ids: the set of the jobs that the standby may have. They stay in its copy
 */
typedef struct
{
  const InfPeerId *standby;
  bool is_named;
  InfStandbyNeed refusal;
  bool is_urgent;
  GHashTable *copied_ids;
} InfSurveyRules;

InfQueueSurvey *inf_queue_survey_new (InfJobQueue *queue);
void inf_queue_survey_free (InfQueueSurvey *self);
void inf_queue_survey_update (InfQueueSurvey *self, const InfSurveyRules *rules);
InfSurveyedJob *inf_queue_survey_lookup (InfQueueSurvey *self, const char *id);
guint inf_queue_survey_count_allowed (InfQueueSurvey *self, const InfPeerId *standby,
                                      bool is_named);

InfSurveyedJob *inf_surveyed_job_ref (InfSurveyedJob *self);
void inf_surveyed_job_unref (gpointer job);
bool inf_surveyed_job_is_wanted (const InfSurveyedJob *self);
void inf_surveyed_job_fail (InfSurveyedJob *self, InfStandbyNeed failure, guint64 essential_stamp);
InfAnnouncement *inf_surveyed_job_get_announcement (InfSurveyedJob *self, const InfBatch *batch);
bool inf_run_can_be_shared (const InfRun *run, const InfPeerId *own_id);
