#pragma once

#include "libinfinity/spec/inf-findings.h"

GPtrArray *inf_code_label_jobs (const GPtrArray *findings);
