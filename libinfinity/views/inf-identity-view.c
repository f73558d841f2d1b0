#include "libinfinity/views/inf-identity-view.h"

static const InfField grid_options_fields[] = {
  { "grant", INF_UINT64 (InfGridOptions, grant_ucredits), .unit = INF_UNIT_MICROCREDITS,
    INF_PRESENCE (InfGridOptions, has_grant),
    .help = "The welcome grant for every member (default: 1,000,000 credits)" },
  { "allowance", INF_UINT64 (InfGridOptions, allowance_ucredits), .unit = INF_UNIT_MICROCREDITS,
    INF_PRESENCE (InfGridOptions, has_allowance),
    .help = "What those members receive every day (default: the welcome grant)" },
  { "force", INF_BOOLEAN (InfGridOptions, is_forced), .flags = INF_FIELD_OPTIONAL,
    .help = "Replace a one-member grid even if its DHT has keys" },
};
const InfRecordType inf_grid_options_type
    = { "grid options", INF_FIELDS (InfGridOptions, grid_options_fields), INF_RECORD_DICTIONARY };

static const InfField unlock_options_fields[] = {
  { "reclaim", INF_BOOLEAN (InfUnlockOptions, reclaims), .flags = INF_FIELD_OPTIONAL,
    .help = "Take back an identity that was moved to another machine" },
};
const InfRecordType inf_unlock_options_type
    = { "unlock options", INF_FIELDS (InfUnlockOptions, unlock_options_fields),
        INF_RECORD_STRICT_DICTIONARY };

static const InfField export_options_fields[] = {
  { "move", INF_BOOLEAN (InfExportOptions, moves), .flags = INF_FIELD_OPTIONAL,
    .help = "Disconnect and enter the state 'moved', instead of making a backup copy. Fails with "
            "Refused while jobs or leases are active" },
};
const InfRecordType inf_export_options_type
    = { "export options", INF_FIELDS (InfExportOptions, export_options_fields),
        INF_RECORD_STRICT_DICTIONARY };
