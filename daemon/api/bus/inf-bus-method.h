#pragma once

#include "daemon/api/ops/inf-op.h"

/**
 * InfBusMethodKind:
 * @INF_BUS_SYNC: `GVariant *f (InfNode *node, ARGUMENTS…, GError **error)`. It returns a gboolean
 *   if the method has no results. A function that cannot fail may omit the error.
 * @INF_BUS_OP: an operation, `void f (InfOp *op, ARGUMENTS…, GError **error)`
 * @INF_BUS_LARGE_OP: an operation whose reply is too large to serialize in the main thread
 *
 * The signature of a method's function. ARGUMENTS are those of the skeleton's `handle-` signal.
 * The value is the method's result, or a tuple if it has several.
 */
typedef enum
{
  INF_BUS_SYNC,
  INF_BUS_OP,
  INF_BUS_LARGE_OP,
} InfBusMethodKind;

typedef struct
{
  const char *name;
  GCallback func;
  InfBusMethodKind kind;
} InfBusMethod;

void inf_bus_add_methods (gpointer skeleton, const InfBusMethod *methods, InfNode *node,
                          gpointer context);
