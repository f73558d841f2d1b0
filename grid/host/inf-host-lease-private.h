#pragma once

#include "grid/host/inf-host-lease.h"
#include "grid/host/inf-lease-dir.h"
#include "grid/host/inf-lease-log.h"
#include "grid/host/pay/inf-meter-host.h"
#include "grid/internet/inf-proxy.h"

struct _InfHostLease
{
  GObject parent;

  InfJobContext *context;
  InfLease *lease;
  InfEndpoint *submitter;
  char *submitter_name;
  char *open_mpi_version;
  InfHostLeaseState state;
  char *end_reason; /* NULL unless this host ended it */

  InfMeterHost *meter;
  GBytes *last_voucher;
  gboolean has_claim; /* in the ledger */
  gint64 grace_end_us;
  guint notice_timer; /* started by another host's lease.notice */
  guint grace_timer;  /* runs from SIGTERM until the forced stop */
  guint n_saving;     /* hosts still checkpointing, including this one */
  guint timer;        /* meter deadline, first payment or expiry */

  InfLeasePrepare prepare; /* as received from the submitter */
  InfLeaseDir *dir;
  guint64 disk_bytes;        /* current or expected disk usage */
  InfStorePins *staged;      /* program and inputs, until staging ends */
  InfStorePins *collected;   /* output files; NULL until requested */
  guint n_collecting;        /* threads that are hashing output files */
  gint64 offered_us;         /* monotonic time of the stop or the last output listing */
  InfFetchProgress progress; /* staging progress; all zero when idle */
  InfCopy *copying;          /* (nullable) (unowned): progress of the worker thread */
  guint64 reported_bytes;    /* progress last reported to the meter */
  gint64 staging_began_us;   /* monotonic */
  gint64 staged_us;          /* duration of staging; 0 until it ends */
  InfSandbox *sandbox;
  InfLeaseLog *log; /* the job's output; NULL until opened */
  int log_fd;       /* the FIFO, or -1 */
  guint log_source;
  InfJobNetMember *net_member;
  GSList *holds;              /* InfLinkHold for each participant, while running */
  InfProxy *proxy;            /* NULL without internet access */
  guint n_allowed, n_refused; /* proxy lines written to the node's log */
  guint members_timer;
  GPtrArray *channels; /* InfLinkChannel for each Open MPI daemon */
  GCancellable *cancellable;
  GPtrArray *stop_waiters; /* of GTask */
  gboolean is_stopping;
  gint64 granted_boottime_us;
  gint64 boot_unix_us;  /* see inf_clock_take_step_us() */
  gint64 since_unix_us; /* when the lease was granted */
  gint64 ended_unix_us; /* when all processes had ended, or 0 */
};

const guint8 *inf_host_lease_get_id (InfHostLease *lease);
void inf_host_lease_set_state (InfHostLease *lease, InfHostLeaseState state);
void inf_host_lease_refuse (InfLinkCall *call, InfError code, const char *format, ...)
    G_GNUC_PRINTF (3, 4);

/* pay/inf-host-lease-pay.c */
void inf_host_lease_note_progress (InfHostLease *lease);
gboolean inf_host_lease_open_claim (InfHostLease *lease, GError **error);
gboolean inf_host_lease_is_in_use (InfHostLease *lease);
void inf_host_lease_arm_timer (InfHostLease *lease);
GBytes *inf_host_lease_make_bill (InfHostLease *lease);

/* inf-host-lease-log.c */
char *inf_host_lease_open_log (InfHostLease *lease, GError **error);
void inf_host_lease_close_log (InfHostLease *lease);

/* inf-host-lease-internet.c */
InfSandbox *inf_host_lease_make_sandbox (InfHostLease *lease, InfSandboxConfig *config);
void inf_host_lease_close_internet (InfHostLease *lease);

/* inf-host-lease-files.c */
void inf_host_lease_drop_files (InfHostLease *lease);
guint64 inf_host_lease_count_files (const InfLeasePrepare *prepare);
