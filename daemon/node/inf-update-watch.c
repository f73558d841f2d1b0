#include "daemon/node/inf-update-watch.h"
#include "common/inf-clock.h"

#include <errno.h>
#include <glib/gstdio.h>

/* A file monitor would miss a switched symbolic link in the path, and changes over NFS. */
#define POLL_S inf_clock_scale_timeout (5)

struct _InfUpdateWatch
{
  char *path;
  GStatBuf first;
  GStatBuf previous; /* zero if the file was missing */
  guint timer;
  InfUpdateWatchFunc updated;
  gpointer user_data;
};

static gboolean
is_same_file (const GStatBuf *a, const GStatBuf *b)
{
  return a->st_ino == b->st_ino && a->st_mtime == b->st_mtime;
}

static gboolean
poll_file (gpointer user_data)
{
  InfUpdateWatch *watch = user_data;
  GStatBuf now = { 0 };
  gboolean is_removed = g_stat (watch->path, &now) != 0;

  if (is_removed && errno != ENOENT)
    return G_SOURCE_CONTINUE;
  /* Wait after a change, because the package manager may still be installing related files. */
  gboolean is_settled = is_same_file (&now, &watch->previous);
  watch->previous = now;
  if (!is_settled || is_same_file (&now, &watch->first))
    return G_SOURCE_CONTINUE;
  watch->timer = 0;
  watch->updated (is_removed, watch->user_data);
  return G_SOURCE_REMOVE;
}

/**
 * inf_update_watch_new:
 * @updated: called once, a few seconds after @path was removed or replaced; may free the watch
 *
 * Returns: (transfer full): a new watch
 */
InfUpdateWatch *
inf_update_watch_new (const char *path, InfUpdateWatchFunc updated, gpointer user_data)
{
  InfUpdateWatch *watch = g_new0 (InfUpdateWatch, 1);

  watch->path = g_strdup (path);
  watch->updated = updated;
  watch->user_data = user_data;
  if (g_stat (path, &watch->first) == 0)
    watch->timer = g_timeout_add_seconds (POLL_S, poll_file, watch);
  watch->previous = watch->first;
  return watch;
}

void
inf_update_watch_free (InfUpdateWatch *watch)
{
  g_clear_handle_id (&watch->timer, g_source_remove);
  g_free (watch->path);
  g_free (watch);
}
