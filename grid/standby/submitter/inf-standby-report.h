#pragma once

#include "grid/standby/inf-standby-protocol.h"
#include "grid/standby/submitter/inf-queue-survey.h"

/**
 * InfAwayReport:
 *
 * The jobs that have ended while this node was away, until the user submits another.
 */
typedef struct
{
  guint n_done;
  GPtrArray *failed;
  gint64 unix_us;
} InfAwayReport;

void inf_away_report_add (InfAwayReport *self, const GPtrArray *jobs);
void inf_away_report_clear (InfAwayReport *self);

InfStandbyView *inf_standby_report_make (const InfQueueSurvey *survey, const InfAwayReport *away,
                                         const InfStandbyStatus *status);
