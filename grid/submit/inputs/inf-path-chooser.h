#pragma once

#include "grid/submit/inputs/inf-file-choice.h"

InfFileChoice *inf_path_chooser_choose (const InfChoiceRequest *request, GError **error);
gboolean inf_path_chooser_count (const InfChoiceRequest *request, InfInputCheck *check,
                                 GError **error);
