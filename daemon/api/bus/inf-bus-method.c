#include "daemon/api/bus/inf-bus-method.h"

typedef struct
{
  GClosure closure;
  const InfBusMethod *method;
  InfNode *node;
} MethodClosure;

/* Returns: (transfer full) (nullable): @value as the body of the reply */
static GVariant *
make_body (GDBusMethodInvocation *invocation, GVariant *value)
{
  if (!value)
    return NULL;
  gboolean is_tuple = g_dbus_method_invocation_get_method_info (invocation)->out_args[1] != NULL;
  return g_variant_ref_sink (is_tuple ? value : g_variant_new_tuple (&value, 1));
}

static void
reply (InfOp *op, GVariant *value)
{
  g_autoptr (GVariant) body = make_body (op->call, value);

  g_dbus_method_invocation_return_value_with_unix_fd_list (op->call, body, op->fds);
  inf_op_free (op);
}

static void
send_body (GTask *task, gpointer invocation, gpointer body, GCancellable *cancellable)
{
  g_dbus_method_invocation_return_value (invocation, body);
  g_task_return_boolean (task, TRUE);
}

static void
reply_in_thread (InfOp *op, GVariant *value)
{
  g_autoptr (GTask) task = g_task_new (op->call, NULL, NULL, NULL);

  g_task_set_task_data (task, make_body (op->call, value), (GDestroyNotify)g_variant_unref);
  g_task_run_in_thread (task, send_body);
  inf_op_free (op);
}

static void
reply_with_error (InfOp *op, GError *error)
{
  g_dbus_method_invocation_take_error (op->call, error);
  inf_op_free (op);
}

/* Returns @first followed by copies of @values, which stay valid as long as @op. */
static GArray *
make_arguments (InfOp *op, gpointer first, const GValue *values, guint n_values)
{
  GArray *array = g_array_new (FALSE, TRUE, sizeof (GValue));
  GValue *arguments = (GValue *)g_array_set_size (array, n_values + 1)->data;

  g_array_set_clear_func (array, (GDestroyNotify)g_value_unset);
  g_value_set_pointer (g_value_init (&arguments[0], G_TYPE_POINTER), first);
  for (guint i = 0; i < n_values; i++)
    g_value_copy (&values[i], g_value_init (&arguments[i + 1], G_VALUE_TYPE (&values[i])));
  return g_array_ref (inf_op_own (op, array, (GDestroyNotify)g_array_unref));
}

/* Handles a skeleton's `handle-` signal. @values are the skeleton, the invocation and the method's
 * arguments. */
static void
dispatch (GClosure *closure, GValue *is_handled, guint n_values, const GValue *values,
          gpointer hint, gpointer marshal_data)
{
  const MethodClosure *self = (MethodClosure *)closure;
  InfBusMethodKind kind = self->method->kind;
  GDBusMethodInvocation *invocation = g_value_get_object (&values[1]);
  gboolean has_value = g_dbus_method_invocation_get_method_info (invocation)->out_args != NULL;
  InfOp *op = inf_op_new (self->node, invocation,
                          kind == INF_BUS_LARGE_OP ? reply_in_thread : reply, reply_with_error);
  g_autoptr (GArray) arguments = make_arguments (
      op, kind == INF_BUS_SYNC ? (gpointer)self->node : op, values + 2, n_values - 2);
  GError *error = NULL;
  /* A C closure passes its data as the last argument. */
  g_autoptr (GClosure) func = g_cclosure_new (self->method->func, &error, NULL);
  GValue result = G_VALUE_INIT;

  op->context = closure->data;
  op->client = g_dbus_method_invocation_get_connection (invocation);
  g_signal_connect_object (op->client, "closed", G_CALLBACK (g_cancellable_cancel), op->cancellable,
                           G_CONNECT_SWAPPED);
  g_value_init (&result, has_value ? G_TYPE_POINTER : G_TYPE_BOOLEAN);
  g_cclosure_marshal_generic (func, kind == INF_BUS_SYNC ? &result : NULL, arguments->len,
                              (GValue *)arguments->data, NULL, NULL);
  if (kind == INF_BUS_SYNC || error)
    inf_op_return (op, has_value ? g_value_get_pointer (&result) : NULL, error);
  g_value_set_boolean (is_handled, TRUE);
}

/**
 * inf_bus_add_methods:
 * @skeleton: (type GDBusInterfaceSkeleton): a generated skeleton, which @node must outlive
 * @methods: (array zero-terminated=1): a static table
 * @context: becomes `op->context`
 */
void
inf_bus_add_methods (gpointer skeleton, const InfBusMethod *methods, InfNode *node,
                     gpointer context)
{
  for (const InfBusMethod *method = methods; method->name; method++)
    {
      MethodClosure *self = (MethodClosure *)g_closure_new_simple (sizeof *self, context);
      g_autoptr (GString) signal = g_string_new ("handle");

      /* The signal of ListPeers is handle-list-peers. */
      for (const char *c = method->name; *c; c++)
        g_string_append_printf (signal, g_ascii_isupper (*c) ? "-%c" : "%c", g_ascii_tolower (*c));
      self->method = method;
      self->node = node;
      g_closure_set_marshal (&self->closure, dispatch);
      g_signal_connect_closure (skeleton, signal->str, &self->closure, FALSE);
    }
}
