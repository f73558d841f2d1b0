#include "grid/runtime/folder/inf-folder-nodes.h"

#include <limits.h>
#include <linux/fuse.h>
#include <linux/magic.h>
#include <sys/vfs.h>

/* A node in this file is a FUSE node: a file that the client's kernel knows by an id. That
 * kernel can know more files than the server may hold descriptors. A node therefore stores only
 * the path where its file was last seen. If a different file is there now, ESTALE makes the
 * kernel look up the name again.
 *
 * The kernel retries only once, which is not enough for a file that is replaced constantly.
 * Recently looked-up files are therefore kept open (pinned) for the next request. Pins expire
 * quickly, because they keep deleted files on disk. */

#define MAX_PINS 128
#define KEPT_FRACTION 16
#define PIN_US G_USEC_PER_SEC
/* The granularity of file timestamps, on file systems with and without fractional seconds. Two
 * changes within this time may get the same ctime. */
#define FINE_TICK_US (50 * 1000)
#define COARSE_TICK_US (3 * G_USEC_PER_SEC)

/* Identifies a file. The type and birth time are included because file systems reuse inode
 * numbers. In an overlay, the birth time of an input changes with the first write, so it is 0. */
typedef struct
{
  guint64 inode;
  guint32 type;
  guint32 birth_ns;
} Identity;

typedef struct
{
  guint64 id;
  Identity identity;
  guint64 parent_id;
  char *name;
  guint64 n_lookups;
  gint64 cached_ctime_us; /* the file's ctime when the client cached it; 0 if unknown */
  gboolean was_recalled;
  InfFolderFd pin_fd;
  gint64 pinned_us;
} Node;

struct _InfFolderNodes
{
  int root_fd;
  gint64 layers_unix_us; /* older files may be in the layers of an overlay; 0 without one */
  InfFolderHandles *handles;
  guint max_nodes;
  guint64 last_id;
  GHashTable *by_id; /* owns the nodes */
  GHashTable *by_identity;
  GQueue pinned; /* of Node: files that are kept open, oldest first */
};

static Identity
identity_of (InfFolderNodes *self, const struct statx *info)
{
  gint64 birth_unix_us = info->stx_btime.tv_sec * G_USEC_PER_SEC + info->stx_btime.tv_nsec / 1000;

  return (Identity){ info->stx_ino, info->stx_mode & S_IFMT,
                     birth_unix_us < self->layers_unix_us ? 0 : info->stx_btime.tv_nsec };
}

static gboolean
identity_equal (gconstpointer a, gconstpointer b)
{
  const Identity *left = a, *right = b;

  return left->inode == right->inode && left->type == right->type
         && left->birth_ns == right->birth_ns;
}

static void
node_free (gpointer data)
{
  Node *node = data;

  inf_folder_fd_clear (&node->pin_fd);
  g_free (node->name);
  g_free (node);
}

/**
 * inf_folder_nodes_new:
 * @root_fd: the directory that becomes FUSE_ROOT_ID; borrowed
 * @handles: the same client's open files; borrowed
 *
 * Returns: (transfer full): a table that contains only the root
 */
InfFolderNodes *
inf_folder_nodes_new (int root_fd, InfFolderHandles *handles, guint max_nodes)
{
  InfFolderNodes *self = g_new0 (InfFolderNodes, 1);
  struct statfs system;

  self->root_fd = root_fd;
  if (fstatfs (root_fd, &system) == 0 && system.f_type == OVERLAYFS_SUPER_MAGIC)
    self->layers_unix_us = g_get_real_time ();
  self->handles = handles;
  self->max_nodes = max_nodes;
  self->last_id = FUSE_ROOT_ID;
  self->by_id = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, node_free);
  self->by_identity = g_hash_table_new (g_int64_hash, identity_equal);
  return self;
}

void
inf_folder_nodes_free (InfFolderNodes *nodes)
{
  g_queue_clear (&nodes->pinned);
  g_hash_table_unref (nodes->by_identity);
  g_hash_table_unref (nodes->by_id);
  g_free (nodes);
}

static Node *
find_node (InfFolderNodes *self, const struct statx *info)
{
  Identity identity = identity_of (self, info);
  Identity in_layer = { identity.inode, identity.type };

  return g_hash_table_lookup (self->by_identity, &identity)
             ?: g_hash_table_lookup (self->by_identity, &in_layer);
}

static void
unpin (InfFolderNodes *self, Node *node)
{
  if (node->pin_fd >= 0)
    g_queue_remove (&self->pinned, node);
  inf_folder_fd_clear (&node->pin_fd);
}

static void
drop_identity (InfFolderNodes *self, Node *node)
{
  if (g_hash_table_lookup (self->by_identity, &node->identity) == node)
    g_hash_table_remove (self->by_identity, &node->identity);
}

/* Drops a FUSE node that is not in use, to make space in a full table. The client's kernel
 * forgets nodes only under memory pressure. Dropping a closed file is safe, because the kernel
 * looks the file up before each use and accepts a new id.
 *
 * A new id would detach a mount, however. A sandbox mounts files before its first command starts,
 * so they are among the oldest nodes, which are kept. */
static gboolean
drop_if_unused (gpointer id, gpointer value, gpointer user_data)
{
  InfFolderNodes *self = user_data;
  Node *node = value;

  if (S_ISDIR (node->identity.type) || node->id <= self->max_nodes / KEPT_FRACTION
      || node->pin_fd >= 0 || inf_folder_handles_find_any (self->handles, node->id))
    return FALSE;
  drop_identity (self, node);
  return TRUE;
}

/**
 * inf_folder_nodes_add:
 *
 * Registers the entry @name of the directory @parent_id before it is reported to the client.
 *
 * Returns: the FUSE node id, which is the same for all hard links, or 0 if no more ids are
 *   available
 */
guint64
inf_folder_nodes_add (InfFolderNodes *nodes, guint64 parent_id, const char *name,
                      const struct statx *info)
{
  Node *node = find_node (nodes, info);

  if (!node)
    {
      if (g_hash_table_size (nodes->by_id) >= nodes->max_nodes
          && g_hash_table_foreach_remove (nodes->by_id, drop_if_unused, nodes) == 0)
        return 0;
      node = g_new (Node, 1);
      *node = (Node){ .id = ++nodes->last_id,
                      .identity = identity_of (nodes, info),
                      .pin_fd = -EBADF };
      g_hash_table_insert (nodes->by_id, &node->id, node);
      g_hash_table_insert (nodes->by_identity, &node->identity, node);
    }
  unpin (nodes, node);
  inf_folder_nodes_move (nodes, parent_id, name, info);
  node->n_lookups++;
  return node->id;
}

/* Updates the stored path of the file described by @info, if the file has a FUSE node id. */
void
inf_folder_nodes_move (InfFolderNodes *nodes, guint64 parent_id, const char *name,
                       const struct statx *info)
{
  Node *node = find_node (nodes, info);

  if (!node)
    return;
  node->parent_id = parent_id;
  g_free (node->name);
  node->name = g_strdup (name);
}

/* Records that the file's last link was removed, so that a later file that reuses the inode gets
 * a new FUSE node id. */
void
inf_folder_nodes_retire (InfFolderNodes *nodes, const struct statx *info)
{
  Node *node = find_node (nodes, info);

  if (node)
    g_hash_table_remove (nodes->by_identity, &node->identity);
}

/* Undoes @n_lookups calls of inf_folder_nodes_add() for the FUSE node @id. Both numbers are
 * untrusted. */
void
inf_folder_nodes_forget (InfFolderNodes *nodes, guint64 id, guint64 n_lookups)
{
  Node *node = g_hash_table_lookup (nodes->by_id, &id);

  if (!node)
    return;
  node->n_lookups -= MIN (n_lookups, node->n_lookups);
  if (node->n_lookups > 0)
    return;
  unpin (nodes, node);
  drop_identity (nodes, node);
  g_hash_table_remove (nodes->by_id, &id);
}

/* Opens the path at which the file was last seen. Stale parent ids can form a cycle, so the loop
 * is bounded by PATH_MAX. */
static InfFolderFd
open_last_path (InfFolderNodes *self, const Node *node)
{
  g_autoptr (GString) path = g_string_new (node->name);

  while (node->parent_id != FUSE_ROOT_ID && path->len < PATH_MAX)
    {
      node = g_hash_table_lookup (self->by_id, &node->parent_id);
      if (!node)
        return -ESTALE;
      g_string_prepend (g_string_prepend_c (path, '/'), node->name);
    }
  InfFolderFd fd = inf_folder_fd_find (self->root_fd, path->str);
  return fd == -ENOENT || fd == -ENOTDIR || fd == -ELOOP ? -ESTALE : fd;
}

/**
 * inf_folder_nodes_open:
 * @id: an untrusted FUSE node id
 *
 * Returns: (transfer full): an O_PATH descriptor for the file, or -ESTALE if @id is unknown or the
 *   file has moved
 */
InfFolderFd
inf_folder_nodes_open (InfFolderNodes *nodes, guint64 id)
{
  const Node *node = g_hash_table_lookup (nodes->by_id, &id);
  struct statx info;

  if (!node)
    return id == FUSE_ROOT_ID ? inf_folder_fd_dup (nodes->root_fd) : -ESTALE;
  if (node->pin_fd >= 0)
    return inf_folder_fd_dup (node->pin_fd);
  g_auto (InfFolderFd) fd = open_last_path (nodes, node);
  if (fd >= 0 && (inf_folder_fd_stat (fd, "", &info) < 0 || find_node (nodes, &info) != node))
    return -ESTALE;
  return g_steal_fd (&fd);
}

/**
 * inf_folder_nodes_renew_cache:
 * @id: the FUSE node id of a file that the client is about to cache
 * @fd: the same file, protected from changes by a file lease (F_SETLEASE)
 *
 * Returns: whether the file is definitely unchanged since the last call
 */
gboolean
inf_folder_nodes_renew_cache (InfFolderNodes *nodes, guint64 id, int fd)
{
  Node *node = g_hash_table_lookup (nodes->by_id, &id);
  struct statx info;

  if (!node || inf_folder_fd_stat (fd, "", &info) < 0)
    return FALSE;
  gint64 ctime_us = info.stx_ctime.tv_sec * G_USEC_PER_SEC + info.stx_ctime.tv_nsec / 1000;
  gint64 tick_us = info.stx_ctime.tv_nsec != 0 ? FINE_TICK_US : COARSE_TICK_US;
  gboolean is_same = node->cached_ctime_us == ctime_us;

  node->cached_ctime_us = ctime_us + tick_us < g_get_real_time () ? ctime_us : 0;
  return is_same;
}

/* Records that a process wanted to write to the file while the client was reading it under a
 * file lease (F_SETLEASE). */
void
inf_folder_nodes_note_recall (InfFolderNodes *nodes, guint64 id)
{
  Node *node = g_hash_table_lookup (nodes->by_id, &id);

  if (node)
    node->was_recalled = TRUE;
}

gboolean
inf_folder_nodes_was_recalled (InfFolderNodes *nodes, guint64 id)
{
  const Node *node = g_hash_table_lookup (nodes->by_id, &id);

  return node && node->was_recalled;
}

/**
 * inf_folder_nodes_pin:
 * @id: a FUSE node id that inf_folder_nodes_add() just returned
 * @fd: (transfer full): an O_PATH descriptor for that file
 *
 * Keeps the file open briefly, so that the client's next request finds it even if it is replaced.
 */
void
inf_folder_nodes_pin (InfFolderNodes *nodes, guint64 id, int fd)
{
  Node *node = g_hash_table_lookup (nodes->by_id, &id);

  if (nodes->pinned.length == MAX_PINS)
    unpin (nodes, g_queue_peek_head (&nodes->pinned));
  node->pin_fd = fd;
  node->pinned_us = g_get_monotonic_time ();
  g_queue_push_tail (&nodes->pinned, node);
}

/* Closes the files that inf_folder_nodes_pin() has kept open long enough. Returns whether any
 * remain open, in which case this function must be called again. */
gboolean
inf_folder_nodes_expire_pins (InfFolderNodes *nodes)
{
  Node *node;

  while ((node = g_queue_peek_head (&nodes->pinned))
         && g_get_monotonic_time () - node->pinned_us >= PIN_US)
    unpin (nodes, node);
  return node != NULL;
}
