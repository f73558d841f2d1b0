#pragma once

#include "daemon/node/inf-node.h"

typedef struct _InfOp InfOp;

typedef void (*InfOpValueFunc) (InfOp *op, GVariant *value);
typedef void (*InfOpErrorFunc) (InfOp *op, GError *error);
typedef gboolean (*InfOpStepFunc) (InfOp *op, GError **error);

/**
 * InfOp:
 * @client: (nullable): identifies the client to the #InfCopyTracker
 * @cancellable: cancelled when the client no longer waits for the result
 * @call: the transport's request
 * @context: the transport's state, which the operation may use only until its function returns
 * @on_value: the transport's callback for success; it borrows the value, which may be %NULL
 * @on_error: the transport's callback for failure; it takes the error
 * @data: the operation's state
 *
 * A client's request in progress. The transport creates it, passes it to an operation, and frees
 * it when it replies. The operation's arguments stay valid until then.
 *
 * An operation is a function `void f (InfOp *op, ARGUMENTS…, GError **error)`. It either sets the
 * error, or calls inf_op_return() exactly once, immediately or later.
 */
struct _InfOp
{
  InfNode *node;
  gpointer client;
  GCancellable *cancellable;
  gpointer call;
  gpointer context;
  InfOpValueFunc on_value;
  InfOpErrorFunc on_error;
  gpointer data;
  InfCopy *copy;    /* from inf_op_begin_copy() */
  GVariant *value;  /* from inf_op_set_value() */
  GUnixFDList *fds; /* borrowed; the descriptors that the value refers to */

  /*< private >*/
  GArray *owned;
  InfOpStepFunc in_thread, then;
};

InfOp *inf_op_new (InfNode *node, gpointer call, InfOpValueFunc on_value, InfOpErrorFunc on_error);
void inf_op_free (InfOp *op);

gpointer inf_op_own (InfOp *op, gpointer pointer, GDestroyNotify destroy);
gpointer inf_op_set_data (InfOp *op, gconstpointer data, gsize size_bytes);
gboolean inf_op_set_value (InfOp *op, GVariant *value);
gboolean inf_op_begin_copy (InfOp *op, const char *copy_id, GError **error);
void inf_op_run_in_thread (InfOp *op, InfOpStepFunc in_thread, InfOpStepFunc then);
void inf_op_return (InfOp *op, GVariant *value, GError *error);
void inf_op_on_done (GObject *source, GAsyncResult *result, gpointer op);
void inf_op_add_source (InfOp *op, GSource *source, GSourceFunc func);
void inf_op_add_timeout (InfOp *op, guint interval_ms, GSourceFunc func);
