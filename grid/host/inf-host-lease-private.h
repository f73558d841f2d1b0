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
  InfEndpoint *client;
  char *client_name;
  char *open_mpi_version;
  InfHostLeaseState state;
  char *end_reason; /* NULL unless this host ended it */

  InfMeterHost *meter;
  GBytes *last_voucher;
  gboolean has_claim; /* in the ledger */
  gint64 grace_end_us;
  guint notice_timer; /* since another host of the job gave notice */
  guint grace_timer;  /* while the owner wants the machine back, and the program may still write */
  guint n_saving;     /* meanwhile: hosts of the job, this one too, that are waited for */
  guint timer;        /* for the meter's deadline, the first payment, or the lease's expiry */

  InfLeasePrepare prepare; /* as the client sent it */
  InfLeaseDir *dir;
  guint64 disk_bytes;      /* what its files take, or will when they are here */
  InfStorePins *staged;    /* the program and the inputs, until they lie in the directory */
  InfStorePins *collected; /* the outputs; NULL before they were asked for */
  guint n_collecting;      /* threads that hash them now */
  gint64 offered_us;       /* monotonic: when it stopped, or last listed its outputs */
  InfMovement movement;    /* of what is being staged; all zero when nothing is */
  InfCopy *copying;        /* how far a thread is with the directory; NULL without, borrowed */
  guint64 noted_bytes;     /* of the movement, when the meter last heard of it */
  gint64 staging_began_us; /* monotonic */
  gint64 staged_us;        /* how long it took; 0 before, and without */
  InfSandbox *sandbox;
  InfLeaseLog *log; /* what its programs printed; NULL before they could */
  int log_fd;       /* of the FIFO, -1 without */
  guint log_source;
  InfJobSeat *seat;
  GSList *holds;            /* of InfLinkHold: to the other participants, while the program runs */
  InfProxy *proxy;          /* NULL for a job without a way to the internet */
  guint n_asked, n_refused; /* lines that the proxy has had for the log */
  guint members_timer;
  GPtrArray *channels; /* of InfLinkChannel: of mpiexec's daemons */
  GCancellable *cancellable;
  GPtrArray *stop_waiters; /* of GTask */
  gboolean is_stopping;
  gint64 granted_boottime_us;
  gint64 boot_unix_us;  /* see inf_clock_take_step_us() */
  gint64 since_unix_us; /* when it was granted */
  gint64 ended_unix_us; /* when nothing of it ran any more; 0 before */
};

const guint8 *inf_host_lease_get_id (InfHostLease *lease);
void inf_host_lease_set_state (InfHostLease *lease, InfHostLeaseState state);
void inf_host_lease_refuse (InfLinkCall *call, InfError code, const char *format, ...)
    G_GNUC_PRINTF (3, 4);

/* pay/inf-host-lease-pay.c */
void inf_host_lease_note_movement (InfHostLease *lease);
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
