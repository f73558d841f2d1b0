#pragma once

#include "grid/submit/job/inf-job.h"
#include "results/inf-export-summary.h"
#include "results/inf-output-offer.h"

gboolean inf_job_delivery_update (const InfExportSummary *report, InfJob *job, gboolean is_first);
void inf_job_delivery_update_early (const InfExportSummary *report, InfJob *job);
void inf_job_delivery_set_losses (InfJob *job, const InfExportSummary *report,
                                  gboolean has_lost_data, gboolean has_conflict);

gboolean inf_job_delivery_is_visible (const InfJob *job, const char *path);
char **inf_job_delivery_list_pending (const InfJob *job);
void inf_job_delivery_set_folders (InfJob *job, gboolean has_outputs, char **unsent_folders);
char **inf_job_delivery_list_folders (const InfJob *job, guint *ret_n_folders);

InfOutputOffer *inf_job_delivery_make_offer (InfResults *results, const char *state_dir,
                                             const InfResultManifest *manifest,
                                             const InfJobSpec *spec, InfCopy *copy, GError **error);
void inf_job_delivery_set_offered (InfJob *job, guint n_offered);
void inf_job_delivery_decline (InfJob *job);
void inf_job_delivery_withhold_all (InfJob *job);
void inf_job_delivery_add_accepted (InfJob *job, const InfExportSummary *report);
