#pragma once

#include "common/record/inf-record.h"

typedef enum
{
  INF_ROLE_MEMBER,
  INF_ROLE_ADMINISTRATOR,
  INF_ROLE_FOUNDER,
} InfRole;

typedef struct
{
  const char *id;
  const char *name;
  InfRole role;
  gboolean is_online;
  guint64 granted_ucredits;
  gint64 last_seen_unix_us;
} InfMemberView;

typedef struct
{
  const char *kind;
  const char *name;
  gint64 received_unix_us;
} InfMemberChangeView;

typedef struct
{
  gboolean removes;
  gboolean has_since;
  gint64 since_unix_us;
  gboolean is_forced;
} InfDismissOptions;

extern const InfRecordType inf_member_view_type, inf_member_change_view_type,
    inf_dismiss_options_type;
