#include "daemon/api/ops/inf-op.h"

typedef struct
{
  gpointer pointer;
  GDestroyNotify destroy;
} Owned;

InfOp *
inf_op_new (InfNode *node, gpointer call, InfOpValueFunc on_value, InfOpErrorFunc on_error)
{
  InfOp *op = g_new0 (InfOp, 1);

  op->node = g_object_ref (node);
  op->cancellable = g_cancellable_new ();
  op->call = call;
  op->on_value = on_value;
  op->on_error = on_error;
  op->owned = g_array_new (FALSE, FALSE, sizeof (Owned));
  return op;
}

void
inf_op_free (InfOp *op)
{
  for (guint i = op->owned->len; i > 0; i--)
    {
      const Owned *owned = &g_array_index (op->owned, Owned, i - 1);
      owned->destroy (owned->pointer);
    }
  g_array_unref (op->owned);
  g_object_unref (op->cancellable);
  if (op->copy)
    inf_copy_tracker_end (inf_node_get_storage (op->node)->copies, op->copy);
  g_clear_pointer (&op->value, g_variant_unref);
  g_object_unref (op->node);
  g_free (op);
}

/* Frees @pointer, which may be %NULL, together with @op, newest first. Returns @pointer. */
gpointer
inf_op_own (InfOp *op, gpointer pointer, GDestroyNotify destroy)
{
  if (pointer)
    g_array_append_vals (op->owned, &(Owned){ pointer, destroy }, 1);
  return pointer;
}

/* Sets `op->data` to a shallow copy of @data, and returns it. */
gpointer
inf_op_set_data (InfOp *op, gconstpointer data, gsize size_bytes)
{
  op->data = inf_op_own (op, g_memdup2 (data, size_bytes), g_free);
  return op->data;
}

/* Sets the result for a later inf_op_return(). Takes @value, and returns whether it is set. */
gboolean
inf_op_set_value (InfOp *op, GVariant *value)
{
  if (value)
    op->value = g_variant_take_ref (value);
  return value != NULL;
}

/* Sets `op->copy`, which the client can watch and cancel as @copy_id. Fails with
 * #INF_ERROR_EXISTS if the client already uses that id. */
gboolean
inf_op_begin_copy (InfOp *op, const char *copy_id, GError **error)
{
  op->copy = inf_copy_tracker_begin (inf_node_get_storage (op->node)->copies, op->client, copy_id,
                                     error);
  return op->copy != NULL;
}

/**
 * inf_op_return:
 * @value: (transfer full) (nullable): the result, unless there is none or it is already set
 * @error: (transfer full) (nullable): %NULL on success
 *
 * Completes @op, after which @op and the operation's arguments are invalid.
 */
void
inf_op_return (InfOp *op, GVariant *value, GError *error)
{
  inf_op_set_value (op, value);
  if (error)
    op->on_error (op, error);
  else
    op->on_value (op, op->value);
}

/* A #GAsyncReadyCallback that completes @op, for any function whose #GTask returns a boolean. */
void
inf_op_on_done (GObject *source, GAsyncResult *result, gpointer op)
{
  GError *error = NULL;

  g_task_propagate_boolean (G_TASK (result), &error);
  inf_op_return (op, NULL, error);
}

static void
run_step (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  InfOp *op = task_data;
  GError *error = NULL;

  if (op->in_thread (op, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
on_step_done (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  GError *error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error) || !op->then || !op->then (op, &error))
    inf_op_return (op, NULL, error);
}

/**
 * inf_op_run_in_thread:
 * @in_thread: may use @op and the thread-safe members of the node's #InfStorage
 * @then: (nullable): called in the main context if @in_thread succeeds. Like an operation, it
 *   either fails or completes @op. Without it, @op is completed when @in_thread returns.
 */
void
inf_op_run_in_thread (InfOp *op, InfOpStepFunc in_thread, InfOpStepFunc then)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_step_done, op);

  op->in_thread = in_thread;
  op->then = then;
  g_task_set_task_data (task, op, NULL);
  g_task_run_in_thread (task, run_step);
}

static void
destroy_source (gpointer source)
{
  g_source_destroy (source);
  g_source_unref (source);
}

/* Attaches @source (transfer full), which calls @func with @op, until @op is freed. */
void
inf_op_add_source (InfOp *op, GSource *source, GSourceFunc func)
{
  g_source_set_callback (inf_op_own (op, source, destroy_source), func, op, NULL);
  g_source_attach (source, NULL);
}

/* Calls @func with @op every @interval_ms, until it returns %FALSE or @op is freed. */
void
inf_op_add_timeout (InfOp *op, guint interval_ms, GSourceFunc func)
{
  inf_op_add_source (op, g_timeout_source_new (interval_ms), func);
}
