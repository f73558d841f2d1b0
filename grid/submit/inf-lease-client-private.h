#pragma once

#include "grid/lease/inf-job-messages.h"
#include "grid/submit/inf-lease-client.h"
#include "grid/submit/inf-lease-payer.h"

struct _InfLeaseClient
{
  GObject parent;

  InfJobContext *context;
  InfEndpoint *endpoint;
  InfPublicKey host_key;
  char *host_name;
  guint64 session; /* which run of the host's node is paid */
  InfLeaseRequest request;
  InfLease *lease;      /* NULL before the host has signed */
  InfLeasePayer *payer; /* NULL before anything is paid */
  GBytes *bill;         /* NULL before the host has stopped */
  char *end_reason;     /* why the host stopped of itself, if it did and has said so */
  GBytes *statement;    /* the host's signed list of outputs, once it was asked for */
  gboolean has_listed;  /* the host's list of outputs was read */
  gboolean has_match;   /* a file on that list matches an output pattern */
  InfLeaseMoved moved;  /* how far files are on their way to the host, or back */
  guint look_timer;     /* above 0 while the host works at an answer that takes long */
  gboolean is_stopped;  /* the host has confirmed that nothing runs any more */
  gint64 reassured_us;  /* when the host was last told that files move elsewhere */
  gboolean is_looking;  /* it is being asked how far it is */
  gboolean is_restored; /* from an earlier run of this node, which signed at most: */
  guint64 signed_ucredits;
};

const guint8 *inf_lease_client_get_lease_id (InfLeaseClient *client);
void inf_lease_client_ask (InfLeaseClient *client, const char *method, GBytes *request,
                           guint timeout_ms, GCancellable *cancellable,
                           GAsyncReadyCallback callback, GTask *task);
GBytes *inf_lease_client_take_reply (GObject *source, GAsyncResult *result, GTask *task);
void inf_lease_client_tell_moved (InfLeaseClient *client, const InfLeaseMoved *moved);

/* inf-lease-client-movement.c */
void inf_lease_client_ask_patiently (InfLeaseClient *client, const char *method, GBytes *request,
                                     GCancellable *cancellable, GAsyncReadyCallback callback,
                                     GTask *task);
GBytes *inf_lease_client_take_late_reply (GObject *source, GAsyncResult *result, GTask *task);
