#pragma once

#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-voucher.h"
#include "grid/submit/lease/inf-lease-client.h"

/* The state of inf-lease-client-pay.c. */
typedef struct
{
  InfVoucherSchedule schedule; /* all zero until the program is launched */
  guint timer;
  gboolean is_sending;
  gboolean is_stopped;
  guint64 sent_funded_ms;
  gint64 seen_unix_us;
  gint64 acknowledged_us;   /* when the host last accepted a voucher, or payments started */
  guint64 served_ms;        /* as reported by the host */
  guint64 shown_ucredits;   /* the cost that the job and the balance show */
  gint64 reported_us;       /* the time of @served_ms, or 0 if it is unknown */
  gboolean has_ended;       /* the host has sent its last report */
  InfSuspension suspension; /* in the last report, and untrusted */
  gint64 suspended_us;      /* likewise, in total */
  gboolean has_new_report;  /* since inf_lease_client_take_suspension() */
} InfLeasePayments;

struct _InfLeaseClient
{
  GObject parent;

  InfJobContext *context;
  InfPeerId host_id;
  InfPublicKey host_key;
  char *host_name;
  InfLeaseRequest *request;
  InfLease *lease; /* the signed lease; NULL until granted */
  GBytes *bill;    /* the host's signed bill; NULL until stopped */
  InfHostFault fault;
  gboolean is_contended;
  gboolean has_caught_up;
  GBytes *statement;           /* the host's signed list of outputs, once received */
  gboolean has_listed;         /* the host's list of outputs was read */
  gboolean has_match;          /* a listed file matches an output pattern */
  InfLeaseProgress progress;   /* progress of the current upload or download */
  guint poll_timer;            /* polls the host's progress during a transfer */
  gboolean is_stopped;         /* the host confirmed that no process is left */
  gint64 keepalive_us;         /* when the last keepalive was sent */
  gboolean is_polling;         /* a progress request is pending */
  gboolean is_sending_status;  /* a status request is pending */
  InfLeaseStatus *next_status; /* to send after that request, or NULL */
  gboolean is_restored;        /* the lease dates from before this node restarted */
  gboolean is_foreign;         /* another node pays and closes it */
  GBytes *ticket;              /* admits this node to a foreign lease, or NULL */
  gboolean is_kept;            /* @keeper replies in place of the host */
  InfPeerId keeper;
  guint64 signed_ucredits;
  InfNetworkUse network;
  InfResourceUse resources;
  InfLeasePayments payments;
};

const guint8 *inf_lease_client_get_lease_id (InfLeaseClient *client);
void inf_lease_client_call (GTask *task, const InfRpcMethod *method, gconstpointer request,
                            GAsyncReadyCallback callback);
gboolean inf_lease_client_take_reply (GTask *task, GAsyncResult *result, gpointer ret_reply);
void inf_lease_client_set_progress (InfLeaseClient *client, const InfLeaseProgress *progress);
void inf_lease_client_start_polling (InfLeaseClient *client);
void inf_lease_client_stop_polling (InfLeaseClient *client);
