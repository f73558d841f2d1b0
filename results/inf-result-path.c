#include "results/inf-result-path.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-results.h"

#include <string.h>

/* Merges the files of several hosts into one folder, so that no file replaces another or one of
 * Infinity's own. See docs/internals/file-transfer.md. */

/* The kernel does not follow longer chains of links. */
#define MAX_LINK_DEPTH 40

/* Returns whether @path uses a top-level name that is reserved for Infinity's files or the
 * per-host folders. */
gboolean
inf_result_path_is_reserved (const char *path)
{
  static const char *const names[]
      = { INF_RESULTS_MANIFEST, INF_RESULTS_MANIFEST_HASH, INF_RESULTS_LOG, INF_RESULTS_BACKUP };

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    if (inf_path_is_within (path, names[i]))
      return TRUE;
  return g_str_has_prefix (path, INF_RESULT_PATH_PREFIX);
}

/* Cuts the last component off @path. Returns %FALSE if it has only one. */
static gboolean
cut_last_component (char *path)
{
  char *slash = strrchr (path, '/');

  if (!slash)
    return FALSE;
  *slash = '\0';
  return TRUE;
}

/* Returns whether there is no output at or under @path, and none of its parents is a file or
 * link. */
gboolean
inf_result_path_is_free (const InfResultManifest *manifest, const char *path)
{
  g_autofree char *above = g_strdup (path);

  if (inf_result_manifest_find_output (manifest, path)
      || inf_result_manifest_has_below (manifest, path))
    return FALSE;
  while (cut_last_component (above))
    {
      const InfResultManifestOutput *output = inf_result_manifest_find_output (manifest, above);

      if (output && output->entry.kind != INF_ENTRY_DIRECTORY)
        return FALSE;
    }
  return TRUE;
}

/* Returns: (transfer full): where a result has the job path @path, apart from conflicts */
char *
inf_result_path_from_job_path (const char *path)
{
  if (inf_result_path_is_reserved (path))
    return g_strconcat (INF_RESULT_PATH_TASKS, path, NULL);
  return g_strdup (path);
}

/* Returns: (transfer full): "from-NAME/PATH", or "from-NAME-ID/PATH" if @has_id is set */
static char *
path_in_host_folder (const InfResultManifestHost *host, gboolean has_id, const char *path)
{
  const char *name = inf_job_name_is_safe (host->name) ? host->name : "host";

  if (!has_id)
    return g_strdup_printf (INF_RESULT_PATH_PREFIX "%s/%s", name, path);

  g_autofree char *short_id = inf_peer_id_to_short (&host->peer_id);
  return g_strdup_printf (INF_RESULT_PATH_PREFIX "%s-%s/%s", name, short_id, path);
}

/**
 * inf_result_path_choose_aside:
 * @manifest: the outputs added so far
 * @host: the host that produced the file
 * @path: a job path
 *
 * Chooses a path in the host's own folder, because @path is taken. That folder's
 * name includes the short peer id if two hosts have the same name.
 *
 * Returns: (transfer full): the path in the result's folder, which the caller must validate
 */
char *
inf_result_path_choose_aside (const InfResultManifest *manifest, const InfResultManifestHost *host,
                              const char *path)
{
  g_autofree char *below = path_in_host_folder (host, FALSE, path);
  if (inf_result_path_is_free (manifest, below))
    return g_steal_pointer (&below);
  return path_in_host_folder (host, TRUE, path);
}

/* Returns: (transfer full): the job path that the link @file points to */
static char *
resolve_link (const InfTreeEntry *file)
{
  g_autofree char *absolute = inf_link_get_destination (file->path, file->target);

  return g_strdup (absolute + 1);
}

/* Returns whether @path is an output of @host, has outputs inside it, or leads through a link of
 * @host. */
static gboolean
leads_to_output (const InfResultManifest *manifest, const InfResultManifestHost *host,
                 const char *path)
{
  g_autofree char *above = g_strdup (path);

  do
    {
      const InfResultManifestOutput *output = inf_result_manifest_find_output (manifest, above);

      if (output)
        return inf_peer_id_equal (&output->host, &host->peer_id);
    }
  while (cut_last_component (above));
  return inf_result_manifest_has_below (manifest, path);
}

/* Returns: (transfer full): the path in the result of the file that was at @path on @host */
static char *
locate (const InfResultManifest *manifest, const InfResultManifestHost *host, const char *path)
{
  /* The empty path is the job's folder itself, which never moves. */
  if (*path == '\0')
    return g_strdup (path);

  g_autofree char *with_id = path_in_host_folder (host, TRUE, path);
  if (leads_to_output (manifest, host, with_id))
    return g_steal_pointer (&with_id);

  g_autofree char *without_id = path_in_host_folder (host, FALSE, path);
  if (leads_to_output (manifest, host, without_id))
    return g_steal_pointer (&without_id);
  return inf_result_path_from_job_path (path);
}

/**
 * inf_result_path_retarget:
 * @manifest: the outputs added so far; must already include the output of @host that @link points
 *   to, if there is one
 * @link_path: the path of the symbolic link @link in the result
 *
 * Adjusts a symbolic link so that it points to the same file as on its host, even if the link or
 * that file was moved into the from-HOSTNAME/ folder.
 *
 * Returns: (transfer full): the target for the link in the result, which the caller must validate
 */
char *
inf_result_path_retarget (const InfResultManifest *manifest, const InfResultManifestHost *host,
                          const InfTreeEntry *link, const char *link_path)
{
  g_autofree char *job_path = resolve_link (link);
  g_autofree char *result_path = locate (manifest, host, job_path);

  if (g_str_equal (link_path, link->path) && g_str_equal (result_path, job_path))
    return g_strdup (link->target);
  return inf_path_make_relative (link_path, result_path);
}

/* Moves the symbolic link @link from @pending to @ordered. If its target leads through another
 * link in @pending, that link is moved first. */
static void
order_link (InfTreeEntry *link, guint depth, GHashTable *pending, GPtrArray *ordered)
{
  gboolean was_pending = g_hash_table_remove (pending, link->path);

  if (!was_pending)
    return;
  if (depth < MAX_LINK_DEPTH)
    {
      g_autofree char *path = resolve_link (link);

      do
        {
          InfTreeEntry *next = g_hash_table_lookup (pending, path);

          if (next)
            order_link (next, depth + 1, pending, ordered);
        }
      while (cut_last_component (path));
    }
  g_ptr_array_add (ordered, link);
}

/**
 * inf_result_path_order_links_last:
 *
 * Returns: (transfer container) (element-type InfTreeEntry): the entries of @list, with each link
 *   after the entry that it points to
 */
GPtrArray *
inf_result_path_order_links_last (const InfFileList *list)
{
  g_autoptr (GHashTable) pending = g_hash_table_new (g_str_hash, g_str_equal);
  GPtrArray *ordered = g_ptr_array_sized_new (list->files->len);

  for (guint i = 0; i < list->files->len; i++)
    {
      InfTreeEntry *file = list->files->pdata[i];

      if (file->kind == INF_ENTRY_LINK)
        g_hash_table_insert (pending, (char *)file->path, file);
      else
        g_ptr_array_add (ordered, file);
    }
  for (guint i = 0; i < list->files->len; i++)
    order_link (list->files->pdata[i], 0, pending, ordered);
  return ordered;
}

/**
 * inf_result_path_get_job_path:
 * @path: the path of an output in a result
 *
 * Returns: (transfer none): the suffix of @path that was the file's job path
 */
const char *
inf_result_path_get_job_path (const char *path)
{
  if (!g_str_has_prefix (path, INF_RESULT_PATH_PREFIX))
    return path;

  const char *slash = strchr (path, '/');
  return slash ? slash + 1 : path;
}

/* Returns: (nullable): the job path of @path, if it was moved because that name is reserved */
static const char *
get_reserved_path (const char *path)
{
  const char *job_path = inf_result_path_get_job_path (path);

  if (job_path == path || !inf_result_path_is_reserved (job_path))
    return NULL;
  return job_path;
}

/* Returns the position of a host in @manifest. Unknown hosts come last. */
static guint
get_host_index (const InfResultManifest *manifest, const InfPeerId *peer_id)
{
  for (guint i = 0; i < manifest->hosts->len; i++)
    {
      const InfResultManifestHost *host = manifest->hosts->pdata[i];

      if (inf_peer_id_equal (&host->peer_id, peer_id))
        return i;
    }
  return manifest->hosts->len;
}

/* Orders outputs by their reserved paths, and then by host. Shorter paths come first, so that no
 * output takes the path at which another one must stay. */
static int
compare_reserved (gconstpointer a, gconstpointer b, gpointer manifest)
{
  const InfResultManifestOutput *left = *(gconstpointer *)a;
  const InfResultManifestOutput *right = *(gconstpointer *)b;
  const char *left_path = get_reserved_path (left->entry.path);
  const char *right_path = get_reserved_path (right->entry.path);

  g_assert (left_path && right_path);
  if (strlen (left_path) != strlen (right_path))
    return (int)strlen (left_path) - (int)strlen (right_path);
  if (!g_str_equal (left_path, right_path))
    return strcmp (left_path, right_path);
  if (g_str_has_prefix (left->entry.path, INF_RESULT_PATH_TASKS))
    return -1;
  if (g_str_has_prefix (right->entry.path, INF_RESULT_PATH_TASKS))
    return 1;
  return (int)get_host_index (manifest, &left->host) - (int)get_host_index (manifest, &right->host);
}

/* Adjusts @link, which was at @old_path, if it or its destination has moved. */
static void
restore_target (const InfResultManifest *manifest, const InfResultManifest *placed,
                InfResultManifestOutput *link, const char *old_path)
{
  const InfResultManifestHost host = { .peer_id = link->host };
  g_autofree char *absolute = inf_link_get_destination (old_path, link->entry.target);
  const char *destination = absolute + 1;
  gboolean has_moved = get_reserved_path (destination)
                       && leads_to_output (manifest, &host, destination)
                       && !leads_to_output (placed, &host, destination);

  if (!has_moved && g_str_equal (link->entry.path, old_path))
    return;
  if (has_moved)
    destination = get_reserved_path (destination);
  g_free ((char *)link->entry.target);
  link->entry.target = inf_path_make_relative (link->entry.path, destination);
}

/* Returns whether @output may take its reserved job path. Earlier releases kept such files in the
 * folders of their hosts. */
static gboolean
is_moved_for_name (const InfResultManifestOutput *output)
{
  if (output->stays_in_result || output->merge.is_conflict)
    return FALSE;
  return get_reserved_path (output->entry.path) != NULL;
}

/**
 * inf_result_path_restore:
 * @outputs: (element-type InfResultManifestOutput): copies of the outputs of @manifest, in the same
 *   order. Each borrows its path and owns its target
 *
 * Gives the outputs with reserved names their job paths again, for a directory in which no name is
 * reserved. If several hosts wrote a path, the first host's file gets it.
 */
void
inf_result_path_restore (const InfResultManifest *manifest, GPtrArray *outputs)
{
  g_autoptr (InfResultManifest) placed = inf_record_new (&inf_result_manifest_type);
  g_autoptr (GPtrArray) reserved = g_ptr_array_new ();

  g_assert (outputs->len == manifest->outputs->len);
  for (guint i = 0; i < outputs->len; i++)
    if (is_moved_for_name (outputs->pdata[i]))
      g_ptr_array_add (reserved, outputs->pdata[i]);
  if (reserved->len == 0)
    return;

  for (guint i = 0; i < outputs->len; i++)
    {
      const InfResultManifestOutput *output = outputs->pdata[i];

      if (!is_moved_for_name (output))
        inf_result_manifest_add_output (placed, &output->entry, &output->host);
    }
  g_ptr_array_sort_with_data (reserved, compare_reserved, (gpointer)manifest);
  for (guint i = 0; i < reserved->len; i++)
    {
      InfResultManifestOutput *output = reserved->pdata[i];
      const char *job_path = get_reserved_path (output->entry.path);

      if (inf_result_path_is_free (placed, job_path))
        output->entry.path = job_path;
      inf_result_manifest_add_output (placed, &output->entry, &output->host);
    }
  for (guint i = 0; i < outputs->len; i++)
    {
      const InfResultManifestOutput *stored = manifest->outputs->pdata[i];

      if (stored->entry.kind == INF_ENTRY_LINK)
        restore_target (manifest, placed, outputs->pdata[i], stored->entry.path);
    }
}
