#include "libinfinity/views/inf-member-view.h"

static const char *const role_names[] = { "member", "administrator", "founder", NULL };

static const InfField member_fields[] = {
  { "id", INF_STRING (InfMemberView, id), .help = "The peer id" },
  { "name", INF_STRING (InfMemberView, name), .help = "Unique in the grid" },
  { "role", INF_ENUM (InfMemberView, role, role_names), .help = "A dismissed founder is a member" },
  { "online", INF_BOOLEAN (InfMemberView, is_online), .help = "Whether the node is connected" },
  { "last-seen-unix", INF_INT64 (InfMemberView, last_seen_unix_us),
    .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When it was last seen; 0 if never, or while this node is disconnected" },
  { "granted", INF_UINT64 (InfMemberView, granted_ucredits), .unit = INF_UNIT_MICROCREDITS,
    .help = "The sum of its grants" },
};
const InfRecordType inf_member_view_type
    = { "grid member", INF_FIELDS (InfMemberView, member_fields), INF_RECORD_DICTIONARY };

static const InfField change_fields[] = {
  { "kind", INF_STRING (InfMemberChangeView, kind),
    .help = "admission, removal, appointment or grant" },
  { "name", INF_STRING (InfMemberChangeView, name), .help = "The affected node" },
  { "received", INF_INT64 (InfMemberChangeView, received_unix_us),
    .unit = INF_UNIT_UNIX_MICROSECONDS, .help = "When this node received the change" },
};
const InfRecordType inf_member_change_view_type
    = { "membership change", INF_FIELDS (InfMemberChangeView, change_fields),
        INF_RECORD_DICTIONARY };

static const InfField dismiss_options_fields[] = {
  { "remove", INF_BOOLEAN (InfDismissOptions, removes), .flags = INF_FIELD_OPTIONAL,
    .help = "Also remove the node from the grid, permanently" },
  { "since", INF_INT64 (InfDismissOptions, since_unix_us), .unit = INF_UNIT_UNIX_MICROSECONDS,
    INF_PRESENCE (InfDismissOptions, has_since),
    .help = "Discard the administrator's changes that this node has received since this time" },
  { "force", INF_BOOLEAN (InfDismissOptions, is_forced), .flags = INF_FIELD_OPTIONAL,
    .help = "Do not fail with NeedsApproval if earlier members may be lost" },
};
const InfRecordType inf_dismiss_options_type
    = { "dismiss options", INF_FIELDS (InfDismissOptions, dismiss_options_fields),
        INF_RECORD_STRICT_DICTIONARY };
