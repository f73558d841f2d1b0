#include "libinfinity/client/inf-copy-op.h"

/**
 * InfCopyOp:
 *
 * A cancellable file copy that infinityd performs for this app. Emits "changed" on progress. The
 * call has no timeout, because large files take a long time, and infinityd finishes the copy even
 * if the app exits.
 */
struct _InfCopyOp
{
  GObject parent_instance;

  InfService *service;
  char *id;
  guint64 done_bytes;
  guint64 total_bytes;
  InfCopyOpDone done;
  gpointer user_data;
};

G_DEFINE_FINAL_TYPE (InfCopyOp, inf_copy_op, G_TYPE_OBJECT)

static void
on_progress (InfDBusCopies1 *copies, const char *id, guint64 done_bytes, guint64 total_bytes,
             InfCopyOp *self)
{
  if (!g_str_equal (id, self->id))
    return;
  self->done_bytes = done_bytes;
  self->total_bytes = total_bytes;
  g_signal_emit_by_name (self, "changed");
}

static void
inf_copy_op_finalize (GObject *object)
{
  InfCopyOp *self = INF_COPY_OP (object);

  g_object_unref (self->service);
  g_free (self->id);
  G_OBJECT_CLASS (inf_copy_op_parent_class)->finalize (object);
}

static void
inf_copy_op_class_init (InfCopyOpClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_copy_op_finalize;

  g_signal_new ("changed", INF_TYPE_COPY_OP, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
}

static void
inf_copy_op_init (InfCopyOp *self)
{
  static guint last = 0;

  self->id = g_strdup_printf ("copy-%u", ++last);
}

/* Creates an operation. Start it with inf_copy_op_begin(). */
InfCopyOp *
inf_copy_op_new (InfService *service)
{
  InfCopyOp *self = g_object_new (INF_TYPE_COPY_OP, NULL);
  InfDBusCopies1 *copies = inf_service_get_copies (service);

  self->service = g_object_ref (service);
  if (copies)
    g_signal_connect_object (copies, "progress", G_CALLBACK (on_progress), self, 0);
  return self;
}

/* Returns the ID to pass as the last argument of the D-Bus method that performs the copy. */
const char *
inf_copy_op_get_id (InfCopyOp *self)
{
  return self->id;
}

guint64
inf_copy_op_get_done_bytes (InfCopyOp *self)
{
  return self->done_bytes;
}

/* Returns the total size of the copy, or 0 while it is unknown. */
guint64
inf_copy_op_get_total_bytes (InfCopyOp *self)
{
  return self->total_bytes;
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfCopyOp) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (source), result, &error);

  if (error)
    g_dbus_error_strip_remote_error (error);
  self->done (self, reply, error, self->user_data);
}

/**
 * inf_copy_op_begin:
 * @proxy: a Files1, Jobs1 or Results1 proxy
 * @method: the D-Bus method that performs the copy
 * @arguments: its arguments, ending with the operation's ID; consumed if floating
 * @done: called once when the copy ends
 *
 * Starts the copy.
 */
void
inf_copy_op_begin (InfCopyOp *self, gpointer proxy, const char *method, GVariant *arguments,
                   InfCopyOpDone done, gpointer user_data)
{
  self->done = done;
  self->user_data = user_data;
  g_dbus_proxy_call (proxy, method, arguments, G_DBUS_CALL_FLAGS_NONE, G_MAXINT, NULL, on_reply,
                     g_object_ref (self));
}

/* Requests cancellation. The copy may still complete before the request arrives. */
void
inf_copy_op_cancel (InfCopyOp *self)
{
  InfDBusCopies1 *copies = inf_service_get_copies (self->service);

  if (copies)
    inf_dbus_copies1_call_cancel (copies, self->id, NULL, NULL, NULL);
}
