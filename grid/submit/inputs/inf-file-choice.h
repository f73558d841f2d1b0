#pragma once

#include "grid/inf-job-context.h"
#include "grid/submit/inputs/inf-input-check.h"
#include "grid/submit/inputs/inf-input-scan.h"
#include "libinfinity/views/inf-remedy.h"

/**
 * InfFileChoice:
 * @software: (nullable): the job's software environment. While an offer is open, it has no hashes,
 *   and an image is not read
 * @scan: its inputs
 * @offers: (element-type InfOfferView): the paths that need the user's approval, with or without it
 * @unsent: (element-type filename): the paths that arguments name, but that are neither sent nor
 *   offered
 * @task_values: (nullable): from inf_array_list_values()
 * @approval_file: as in #InfApprovals
 * @ignores_number: see inf_input_names_ignore_number()
 * @partly_read: (nullable): see inf_input_names_list_partly_read()
 *
 * The user's files that a job gets. Nothing else may add a path to a job, except packages.
 */
typedef struct
{
  InfSoftware *software;
  InfInputScan *scan;
  GPtrArray *offers;
  GPtrArray *unsent;
  GPtrArray *task_values;
  char *approval_file;
  gboolean ignores_number;
  GPtrArray *partly_read;
} InfFileChoice;

/**
 * InfChoiceRequest:
 * @task_values: (nullable): from inf_array_list_values()
 * @assumed: (nullable) (element-type InfOfferView): offers that count as approved
 * @reads_image: whether to find the software of a job that has an image, which unpacks that
 *
 * The other members are the arguments of inf_file_choice_make().
 */
typedef struct
{
  const InfJobSpec *spec;
  InfJobFindings *findings;
  const InfJobContext *context;
  InfCopy *copy;
  GPtrArray *task_values;
  gboolean has_old_matches;
  const char *const *added;
  const GPtrArray *assumed;
  gboolean reads_image;
} InfChoiceRequest;

InfFileChoice *inf_file_choice_make (const InfJobSpec *spec, InfJobFindings *findings,
                                     GPtrArray *old_matches, const InfJobContext *context,
                                     const char *const *added, InfCopy *copy, GError **error);
GPtrArray *inf_file_choice_list_offers_after (const GPtrArray *assumed, const InfJobSpec *spec,
                                              InfJobFindings *findings,
                                              const InfJobContext *context, InfCopy *copy);
void inf_file_choice_free (InfFileChoice *self);

GPtrArray *inf_file_choice_offer_missing (const InfRemedy *remedy, const InfJobSpec *spec,
                                          const InfJobFindings *findings, GError **error);
void inf_file_choice_measure_offers (GPtrArray *offers, const InfJobSpec *spec,
                                     const InfJobFindings *findings);
gboolean inf_file_choice_commit (const InfFileChoice *self, const InfJobSpec *spec,
                                 InfJobFindings *findings, const InfJobContext *context,
                                 GError **error);
gboolean inf_file_choice_count (const InfJobSpec *spec, InfJobFindings *findings,
                                const InfJobContext *context, InfInputCheck *check, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFileChoice, inf_file_choice_free)
