#pragma once

#include "grid/host/inf-host-lease.h"
#include "grid/host/inf-lease-dir.h"
#include "grid/host/inf-lease-log.h"
#include "grid/host/pay/inf-meter-host.h"
#include "grid/internet/inf-proxy.h"
#include "grid/software/inf-manifest.h"

struct _InfHostLease
{
  GObject parent;

  InfJobContext *context;
  InfLease *lease;
  InfEndpoint *submitter;
  char *submitter_name;
  InfHostLeaseState state;
  char *end_reason;         /* why this host ended the lease, or NULL */
  double progress_fraction; /* as reported by the submitter; -1 if unknown */
  char *progress_text;      /* as reported by the submitter, or NULL */

  InfMeterHost *meter;
  GBytes *last_voucher;
  gboolean has_claim; /* the ledger records this lease as awaiting payment */
  gint64 grace_end_us;
  guint notice_timer; /* ends the lease after another host's stop notice */
  guint grace_timer;  /* runs from SIGTERM until the forced stop */
  guint n_saving;     /* hosts still checkpointing, including this one */
  guint timer;        /* fires at the next payment deadline or at expiry */

  InfLeasePrepare *prepare; /* the job's program, files and nodes */
  InfLeaseDir *dir;
  /* The job's software environment, from READY until the lease stops; NULL if it has none. */
  InfCachedSoftware *software;
  InfManifest *manifest;
  InfSoftwareDownload *download; /* from STAGING until the check, or NULL */
  guint64 disk_bytes;            /* current or expected disk usage */
  InfStorePins *staged;          /* keeps the inputs in the store during download */
  InfStorePins *collected;       /* keeps the output files in the store, or NULL */
  guint n_collecting;            /* threads that are hashing output files */
  gint64 offered_us;             /* monotonic time of the stop or the last output listing */
  InfFetchProgress progress;     /* input download progress; all zero when idle */
  InfCopy *copying;              /* (nullable) (unowned): file copy progress */
  guint64 reported_bytes;        /* bytes transferred at the last progress check */
  gint64 staging_began_us;       /* monotonic time when the input download began */
  gint64 staged_us;              /* time taken to get the inputs; 0 until done */
  InfSandbox *sandbox;
  InfLeaseLog *log; /* the job's output; NULL until opened */
  int log_fd;       /* FIFO that receives the job's output, or -1 */
  guint log_source;
  InfJobNetMember *net_member;
  GSList *holds;              /* InfLinkHold: keeps links to the job's nodes open */
  InfProxy *proxy;            /* NULL without internet access */
  guint n_allowed, n_refused; /* internet requests written to the node's log */
  guint members_timer;
  InfLinkChannel *channel; /* to the submitter; NULL unless the program is running */
  GCancellable *cancellable;
  GPtrArray *stop_waiters; /* GTasks that finish when all processes have ended */
  gboolean is_stopping;
  gint64 granted_boottime_us;
  gint64 boot_unix_us;  /* boot time, used to detect wall clock changes */
  gint64 since_unix_us; /* when the lease was granted */
  gint64 ended_unix_us; /* when all processes had ended, or 0 */
};

const guint8 *inf_host_lease_get_id (InfHostLease *lease);
void inf_host_lease_set_state (InfHostLease *lease, InfHostLeaseState state);
gboolean inf_host_lease_refuse_if_ended (InfHostLease *lease, InfRpcCall *call);

/* Defined in pay/inf-host-lease-pay.c. */
void inf_host_lease_note_progress (InfHostLease *lease);
gboolean inf_host_lease_open_claim (InfHostLease *lease, GError **error);
gboolean inf_host_lease_is_in_use (InfHostLease *lease);
void inf_host_lease_accrue (InfHostLease *lease);
void inf_host_lease_arm_timer (InfHostLease *lease);
GBytes *inf_host_lease_make_bill (InfHostLease *lease);

/* Defined in inf-host-lease-log.c. */
char *inf_host_lease_open_log (InfHostLease *lease, GError **error);
void inf_host_lease_close_log (InfHostLease *lease);

/* Defined in inf-host-lease-internet.c. */
InfSandbox *inf_host_lease_make_sandbox (InfHostLease *lease, InfSandboxConfig *config);
void inf_host_lease_close_internet (InfHostLease *lease);

/* Defined in inf-host-lease-files.c. */
void inf_host_lease_drop_files (InfHostLease *lease);
