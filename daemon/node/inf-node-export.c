#include "daemon/node/inf-node-export.h"

#include "daemon/node/inf-identity-export.h"
#include "discovery/identity/inf-sealed-identity.h"

/* Exports the identity. When the identity moves to another machine, the node checks the
 * passphrase and then disconnects, so that two nodes never use the same identity at once. */

typedef struct
{
  char *passphrase;
  gboolean moves;
} Export;

static void
export_free (gpointer data)
{
  Export *wanted = data;

  inf_passphrase_free (wanted->passphrase);
  g_free (wanted);
}

static void
on_exported (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfIdentity *identity = INF_IDENTITY (source);
  g_autoptr (GTask) task = user_data;
  const Export *wanted = g_task_get_task_data (task);
  GError *error = NULL;
  g_autoptr (GBytes) data = inf_identity_export_finish (identity, result, &error);

  /* Mark the identity as moved only after the export data has been created. If the client then
   * fails to save the data, the user can still run `infinity identity unlock --reclaim`. */
  if (!data || (wanted->moves && !inf_identity_mark_moved (identity, &error)))
    {
      g_task_return_error (task, error);
      return;
    }
  if (wanted->moves)
    inf_connector_drop_membership (inf_node_get_connector (g_task_get_source_object (task)));
  g_task_return_pointer (task, g_steal_pointer (&data), (GDestroyNotify)g_bytes_unref);
}

static void
export_now (InfNode *self, GTask *task)
{
  const Export *wanted = g_task_get_task_data (task);
  const InfAccount *account = inf_node_get_account (self);
  GError *error = NULL;
  g_autoptr (GVariant) files
      = inf_identity_export_pack (inf_node_get_storage (self)->state_dir, account->ledger, &error);

  if (files)
    inf_identity_export_async (account->identity, files, wanted->passphrase, on_exported,
                               g_object_ref (task));
  else
    g_task_return_error (task, error);
}

static void
on_down (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  GError *error = NULL;

  if (inf_connector_finish (result, &error))
    export_now (g_task_get_source_object (task), task);
  else
    g_task_return_error (task, error);
}

static void
on_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfNode *self = g_task_get_source_object (task);
  GError *error = NULL;

  /* The node may have been locked or disconnected while the passphrase was being checked. */
  if (!inf_identity_finish (INF_IDENTITY (source), result, &error)
      || !inf_identity_require_unlocked (INF_IDENTITY (source), &error))
    g_task_return_error (task, error);
  else
    inf_connector_disconnect_async (inf_node_get_connector (self), "", on_down,
                                    g_steal_pointer (&task));
}

/**
 * inf_node_export_async:
 * @node: an unlocked node
 * @passphrase: the identity's passphrase or, if it has none, a passphrase for the exported file
 * @moves: whether to disconnect and mark the identity as moved
 */
void
inf_node_export_async (InfNode *node, const char *passphrase, gboolean moves,
                       GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (node, NULL, callback, user_data);
  InfIdentity *identity = inf_node_get_account (node)->identity;
  GError *error = NULL;

  if (!inf_identity_require_unlocked (identity, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  Export *wanted = g_new (Export, 1);
  *wanted = (Export){ g_strdup (passphrase), moves };
  g_task_set_task_data (task, wanted, export_free);
  if (moves && inf_node_get_gossip (node))
    inf_identity_check_export_async (identity, passphrase, on_checked, g_steal_pointer (&task));
  else
    export_now (node, task);
}

/**
 * inf_node_export_finish:
 * @error: #INF_ERROR_DENIED for a wrong passphrase, #INF_ERROR_REFUSED while jobs are active
 *
 * Returns: (transfer full) (nullable): the content of the exported file
 */
GBytes *
inf_node_export_finish (InfNode *node, GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
