#pragma once

#include "libinfinity/spec/inf-file-list.h"
#include "libinfinity/views/inf-cause.h"

InfCause *inf_missing_cause_new (InfMissingReason reason);
