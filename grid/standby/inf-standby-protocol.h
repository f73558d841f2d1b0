#pragma once

#include "common/inf-clock.h"
#include "common/inf-object.h"
#include "discovery/rpc/inf-rpc.h"

/* A standby takes over when it has had no `standby.sync` for this long. */
#define INF_STANDBY_TAKEOVER_US (inf_clock_scale_timeout (90000) * G_TIME_SPAN_MILLISECOND)
/* The duration of a standby lease, and of a note. */
#define INF_STANDBY_DURATION_US (7 * G_TIME_SPAN_DAY)

/* @quota_bytes: for the copy, and for the outputs and logs of its jobs */
typedef struct
{
  gboolean has_battery;
  gint64 online_us;
  guint64 quota_bytes;
} InfStandbyOffer;

/* @is_leaving: the sender is about to sleep or shut down */
typedef struct
{
  gboolean is_leaving;
} InfStandbySync;

/**
 * InfStandbyStatus:
 * @has_acted: whether the standby has taken over since the last copy
 * @copy: the #InfQueueCopy that it has on disk, or all zero
 * @left_bytes: of the copy that it is downloading
 * @spent_ucredits: under the current standby lease, like @reserved_ucredits
 * @available_ucredits: what it could reserve for another run
 * @lacks_space: whether it could not take over now, because its disk or the quota is full
 */
typedef struct
{
  gboolean is_willing;
  gboolean has_acted;
  InfObject copy;
  guint64 left_bytes;
  guint64 quota_bytes;
  guint64 spent_ucredits;
  guint64 reserved_ucredits;
  guint64 available_ucredits;
  gboolean lacks_space;
} InfStandbyStatus;

/**
 * InfStandbyPut:
 * @copy: a stored #InfQueueCopy
 * @note: see inf-standby-note.h
 * @epoch: that of the last complete handback, or 0
 */
typedef struct
{
  InfObject copy;
  GBytes *note;
  gint64 epoch;
} InfStandbyPut;

/* @list: a stored #InfRunList
 * @epoch: changes with each takeover */
typedef struct
{
  InfObject list;
  gint64 epoch;
} InfStandbyRuns;

typedef struct
{
  guint64 amount_ucredits;
} InfStandbyBill;

extern const InfRecordType inf_standby_offer_type, inf_standby_sync_type, inf_standby_status_type,
    inf_standby_put_type, inf_standby_runs_type, inf_standby_bill_type;

/* The calls from a submitter to its standby. inf-standby-protocol.c describes each. */
extern const InfRpcMethod inf_method_standby_offer, inf_method_standby_lease,
    inf_method_standby_pay, inf_method_standby_put, inf_method_standby_sync,
    inf_method_standby_runs, inf_method_standby_close;

/* The call from a standby to its submitter. */
extern const InfRpcMethod inf_method_standby_withdraw;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStandbyOffer, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStandbyStatus, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStandbyRuns, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStandbyBill, inf_record_unref)
