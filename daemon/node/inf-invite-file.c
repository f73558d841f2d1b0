#include "daemon/node/inf-invite-file.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "common/inf-text-file.h"
#include "daemon/node/inf-node-grid.h"
#include "discovery/identity/inf-invite.h"
#include "discovery/identity/inf-name.h"

#include <glib/gstdio.h>

/* The invite file is kept, and the join is retried, until the join succeeds or fails
 * permanently. A machine may boot before its network or the founder's node is up.
 *
 * A member keeps the file under another name, so that clones of its disk can join with it. */

#define FILE_NAME "invite"
#define RETRY_S inf_clock_scale_timeout (5)

struct _InfInviteFile
{
  gatomicrefcount ref_count;
  InfNode *node; /* the node that joins; NULL after inf_invite_file_free() */
  char *path;
  char *spare_path;
  gboolean is_joining;
  char *name_path; /* optional file with the node name */
  char *problem;   /* the last error logged, to avoid repeats */
  guint timer;
};

static gboolean try_join (gpointer user_data);

static void
unref (InfInviteFile *file)
{
  if (!g_atomic_ref_count_dec (&file->ref_count))
    return;
  g_free (file->problem);
  g_free (file->path);
  g_free (file->spare_path);
  g_free (file->name_path);
  g_free (file);
}

/* Returns whether the join should be retried. An overloaded founder returns DENIED, as it does
 * for a forged invite, so that error is retried until the invite expires. */
static gboolean
may_work_later (const GError *error)
{
  return !g_error_matches (error, INF_ERROR, INF_ERROR_INVALID)
         && !g_error_matches (error, INF_ERROR, INF_ERROR_REFUSED)
         && !g_error_matches (error, INF_ERROR, INF_ERROR_EXPIRED)
         && !g_error_matches (error, INF_ERROR, INF_ERROR_EXISTS);
}

/* Returns whether the file @path has an invite to the grid that @node is in. */
static gboolean
is_for_own_grid (InfNode *node, const char *path)
{
  InfMembership *membership = inf_node_get_account (node)->membership;
  g_autofree char *token = membership ? inf_text_file_read_unchecked (path, NULL, NULL) : NULL;

  if (!token)
    return FALSE;
  g_autoptr (InfInvite) invite = inf_invite_from_text (token, NULL);
  return invite && inf_grid_id_equal (&invite->grid_id, &inf_membership_get_grid (membership)->id);
}

static gboolean
is_cloned (InfNode *node)
{
  return g_str_equal (inf_connector_get_state (inf_node_get_connector (node)), "cloned");
}

static void
on_state_changed (InfInviteFile *file)
{
  if (is_cloned (file->node) && !file->is_joining && !file->timer)
    file->timer = g_idle_add (try_join, file);
}

static void
on_joined (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfInviteFile *file = user_data;
  g_autoptr (GError) error = NULL;
  gboolean is_member = inf_node_join_finish (INF_NODE (source), result, &error);

  file->is_joining = FALSE;
  if (is_member)
    g_message ("joined the grid with the invite in '%s'", file->path);
  else if (g_strcmp0 (file->problem, error->message) != 0)
    {
      g_message ("cannot join with the invite in '%s': %s", file->path, error->message);
      inf_set_string (&file->problem, g_strdup (error->message));
    }
  if (is_member || !may_work_later (error))
    {
      if (!is_member || g_rename (file->path, file->spare_path) != 0)
        g_unlink (file->path);
      g_unlink (file->name_path);
    }
  else if (file->node)
    file->timer = g_timeout_add_seconds (RETRY_S, try_join, file);
  unref (file);
}

static gboolean
try_join (gpointer user_data)
{
  InfInviteFile *file = user_data;

  file->timer = 0;
  if (!is_cloned (file->node) && is_for_own_grid (file->node, file->path))
    g_rename (file->path, file->spare_path);
  else if (is_cloned (file->node) && !g_file_test (file->path, G_FILE_TEST_EXISTS)
           && is_for_own_grid (file->node, file->spare_path))
    g_rename (file->spare_path, file->path);
  g_autofree char *token = inf_text_file_read_unchecked (file->path, NULL, NULL);
  if (!token)
    return G_SOURCE_REMOVE;
  g_autofree char *name = inf_text_file_read_unchecked (file->name_path, NULL, NULL);
  if (name && !inf_name_is_valid (g_strstrip (name)))
    {
      g_message ("invalid node name in '%s'; using the host name", file->name_path);
      g_clear_pointer (&name, g_free);
    }
  file->is_joining = TRUE;
  g_atomic_ref_count_inc (&file->ref_count);
  inf_node_join_async (file->node, token, name ? name : "", FALSE, on_joined, file);
  return G_SOURCE_REMOVE;
}

/**
 * inf_invite_file_new:
 * @node: a started node; must outlive the returned object
 *
 * Starts joining if the invite file exists.
 *
 * Returns: (transfer full): a new #InfInviteFile
 */
InfInviteFile *
inf_invite_file_new (InfNode *node)
{
  InfInviteFile *file = g_new0 (InfInviteFile, 1);

  g_atomic_ref_count_init (&file->ref_count);
  file->node = node;
  file->path = g_build_filename (inf_node_get_storage (node)->state_dir, FILE_NAME, NULL);
  file->name_path = g_strconcat (file->path, "-name", NULL);
  file->spare_path = g_strconcat (file->path, "-for-clones", NULL);
  g_signal_connect_swapped (node, "state-changed", G_CALLBACK (on_state_changed), file);
  try_join (file);
  return file;
}

void
inf_invite_file_free (InfInviteFile *file)
{
  g_clear_handle_id (&file->timer, g_source_remove);
  g_signal_handlers_disconnect_by_data (file->node, file);
  file->node = NULL;
  unref (file);
}
