#pragma once

#include "common/record/inf-record.h"

typedef struct
{
  guint64 grant_ucredits;
  gboolean has_grant;
  guint64 allowance_ucredits;
  gboolean has_allowance;
  gboolean is_forced;
} InfGridOptions;

typedef struct
{
  gboolean reclaims;
} InfUnlockOptions;

typedef struct
{
  gboolean moves;
} InfExportOptions;

extern const InfRecordType inf_grid_options_type, inf_unlock_options_type, inf_export_options_type;
