#pragma once

#include "libinfinity/client/inf-service.h"

#define INF_TYPE_COPY_OP (inf_copy_op_get_type ())

G_DECLARE_FINAL_TYPE (InfCopyOp, inf_copy_op, INF, COPY_OP, GObject)

/**
 * InfCopyOpDone:
 * @reply: (nullable): the method's return values
 * @error: (nullable): an error suitable for display; %INF_ERROR_CANCELLED if the copy was cancelled
 */
typedef void (*InfCopyOpDone) (InfCopyOp *op, GVariant *reply, GError *error, gpointer user_data);

InfCopyOp *inf_copy_op_new (InfService *service);

const char *inf_copy_op_get_id (InfCopyOp *self);
guint64 inf_copy_op_get_done_bytes (InfCopyOp *self);
guint64 inf_copy_op_get_total_bytes (InfCopyOp *self);

void inf_copy_op_begin (InfCopyOp *self, gpointer proxy, const char *method, GVariant *arguments,
                        InfCopyOpDone done, gpointer user_data);
void inf_copy_op_cancel (InfCopyOp *self);
