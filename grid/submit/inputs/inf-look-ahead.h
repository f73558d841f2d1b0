#pragma once

#include "grid/submit/inputs/inf-file-choice.h"

void inf_look_ahead_complete_offers (InfFileChoice *choice, const InfJobSpec *spec,
                                     const InfJobFindings *findings, const InfJobContext *context,
                                     InfCopy *copy);
