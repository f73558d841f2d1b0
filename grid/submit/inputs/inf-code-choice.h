#pragma once

#include "grid/submit/inputs/inf-job-snapshot.h"

GPtrArray *inf_code_choice_make (const InfJobSpec *spec, const InfJobSnapshot *snapshot,
                                 InfStore *store);
