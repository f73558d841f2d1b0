#pragma once

#include "grid/submit/inputs/inf-file-choice.h"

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

InfFileChoice *inf_path_chooser_choose (const InfChoiceRequest *request, GError **error);
gboolean inf_path_chooser_count (const InfChoiceRequest *request, InfInputCheck *check,
                                 GError **error);
