#pragma once

#include "grid/standby/guest/inf-copy-download.h"
#include "grid/standby/guest/inf-guest-queue.h"
#include "grid/standby/inf-standby-protocol.h"
#include "grid/submit/inf-settlement-sender.h"
#include "libinfinity/views/inf-standby-view.h"

/**
 * InfGuestRecord:
 * @lease: (nullable): the signed standby lease that has a voucher
 * @next_lease: (nullable): one that has none yet
 * @note: (nullable): the guest's, from its last copy
 * @copy: the #InfQueueCopy, or all zero
 * @leases: (element-type InfLeaseName): as in that
 * @first_epoch: the time of the first takeover since that copy, or 0. It names the jobs' folder
 * @epoch: the time of the last one
 * @is_away: whether this node should act
 */
typedef struct
{
  InfPeerId id;
  InfGridId grid;
  GBytes *lease;
  GBytes *next_lease;
  GBytes *note;
  InfObject copy;
  guint n_jobs;
  InfObjectId files_key;
  GPtrArray *leases;
  gint64 first_epoch;
  gint64 epoch;
  gboolean is_away;
} InfGuestRecord;

extern const InfRecordType inf_guest_record_type;

char *inf_guest_record_dup_folder_name (const InfGuestRecord *record);

/* The node's services that a guest uses. It holds a reference to each. */
typedef struct
{
  InfJobContext *context;
  InfStandbyStore *store;
  InfJobQueue *jobs;
  InfSettlementSender *settlements;
} InfGuestServices;

/* What the owner allows a guest now.
 * @price_ucredits: this host's, per second. It limits the credit of a guest whose balance is
 * unknown */
typedef struct
{
  bool is_welcome;
  guint64 quota_bytes;
  guint64 price_ucredits;
} InfGuestTerms;

#define INF_TYPE_GUEST (inf_guest_get_type ())
G_DECLARE_FINAL_TYPE (InfGuest, inf_guest, INF, GUEST, GObject)

InfGuest *inf_guest_new (const InfGuestServices *services, InfGuestRecord *record);
const InfPeerId *inf_guest_get_id (InfGuest *self);
void inf_guest_set_terms (InfGuest *self, const InfGuestTerms *terms);
void inf_guest_tick (InfGuest *self);
void inf_guest_serve (InfGuest *self, InfRpcCall *call);
bool inf_guest_uses_lease (InfGuest *self, const InfLeaseName *name);
bool inf_guest_is_gone (InfGuest *self);
bool inf_guest_describe (InfGuest *self, InfGuestView *ret_view);
void inf_guest_drop_copy (InfGuest *self, bool keeps_work);
void inf_guest_stop (InfGuest *self);
