/* Applies layers as in the OCI Image Format Specification 1.1, "Image Layer Filesystem Changeset".
 */

#include "grid/image/inf-image-tree.h"

#include "common/inf-error.h"

#include <limits.h>
#include <string.h>

#define WHITEOUT_PREFIX ".wh."
#define OPAQUE_WHITEOUT ".wh..wh..opq"
#define MAX_LINKS_FOLLOWED 40
/* Later layers replace some of the entries. */
#define MAX_NODES (2 * INF_MANIFEST_MAX_ENTRIES)

typedef struct Node
{
  InfTreeEntry entry; /* its strings belong to the tree */
  struct Node *parent;
  GHashTable *children; /* name → Node; only for a directory */
  guint layer;          /* the last layer that has this path or one below it */
  gboolean is_special;  /* a device, FIFO or socket, which the manifest leaves out */
} Node;

struct _InfImageTree
{
  Node root;
  GStringChunk *strings;
  guint layer;
  guint n_nodes; /* including the removed ones */
  gsize strings_bytes;
};

static void
node_free (gpointer data)
{
  Node *node = data;

  g_clear_pointer (&node->children, g_hash_table_unref);
  g_free (node);
}

static GHashTable *
children_new (void)
{
  return g_hash_table_new_full (g_str_hash, g_str_equal, NULL, node_free);
}

InfImageTree *
inf_image_tree_new (void)
{
  InfImageTree *tree = g_new0 (InfImageTree, 1);

  tree->root = (Node){
    .entry = { .path = "", .kind = INF_ENTRY_DIRECTORY },
    .parent = &tree->root,
    .children = children_new (),
  };
  tree->strings = g_string_chunk_new (64 * 1024);
  return tree;
}

void
inf_image_tree_free (InfImageTree *tree)
{
  g_hash_table_unref (tree->root.children);
  g_string_chunk_free (tree->strings);
  g_free (tree);
}

/* Makes the entries added so far subject to whiteouts. */
void
inf_image_tree_start_layer (InfImageTree *tree)
{
  tree->layer++;
}

static gpointer
refuse (GError **error, const char *path, const char *problem)
{
  g_autofree char *escaped = g_strescape (path, NULL);

  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "its entry '%.200s' %s", escaped, problem);
  return NULL;
}

/* Adds a node to @dir, replacing the one called @name. The path of @entry is ignored. */
static Node *
insert (InfImageTree *tree, Node *dir, const char *name, InfTreeEntry entry, GError **error)
{
  g_autofree char *path = g_strconcat (dir->entry.path, "/", name, NULL);

  if (!inf_manifest_path_is_valid (path))
    return refuse (error, path, "has a path that is too long or too deep");
  tree->strings_bytes += strlen (path) + (entry.target ? strlen (entry.target) : 0);
  if (++tree->n_nodes > MAX_NODES || tree->strings_bytes > INF_MANIFEST_MAX_SIZE_BYTES)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_TOO_LARGE, "it has too many files");
      return NULL;
    }
  Node *node = g_new (Node, 1);
  entry.path = g_string_chunk_insert (tree->strings, path);
  entry.target = entry.target ? g_string_chunk_insert (tree->strings, entry.target) : NULL;
  *node = (Node){ entry, dir, entry.kind == INF_ENTRY_DIRECTORY ? children_new () : NULL,
                  tree->layer };
  g_hash_table_replace (dir->children, strrchr (entry.path, '/') + 1, node);
  return node;
}

/* Returns: the directory that @path names, starting at @dir. Missing directories are created. */
static Node *
walk (InfImageTree *tree, Node *dir, const char *path, guint *n_links, GError **error)
{
  g_auto (GStrv) names = g_strsplit (path, "/", -1);

  if (*path == '/')
    dir = &tree->root;
  for (char **name = names; *name && dir; name++)
    {
      Node *child = g_hash_table_lookup (dir->children, *name);

      if (!**name || g_str_equal (*name, "."))
        continue;
      if (g_str_equal (*name, ".."))
        dir = dir->parent;
      else if (!child)
        dir = insert (tree, dir, *name, (InfTreeEntry){ .kind = INF_ENTRY_DIRECTORY }, error);
      else if (child->children)
        dir = child;
      else if (child->entry.kind != INF_ENTRY_LINK)
        return refuse (error, child->entry.path, "is used as a directory, but is a file");
      else if (++*n_links > MAX_LINKS_FOLLOWED)
        return refuse (error, child->entry.path, "is a loop of symbolic links");
      else
        dir = walk (tree, dir, child->entry.target, n_links, error);
    }
  return dir;
}

/* @ret_name: (out) (transfer full): the last component of @path; "." for the directory itself */
static Node *
find_parent (InfImageTree *tree, const char *path, char **ret_name, GError **error)
{
  guint n_links = 0;

  if (strlen (path) >= PATH_MAX)
    return refuse (error, path, "has a path that is too long or too deep");
  g_autofree char *rooted = g_strconcat ("/./", path, "/", NULL);
  if (strstr (rooted, "/../"))
    return refuse (error, path, "has '..' in its path");
  for (gsize length = strlen (rooted); rooted[length - 1] == '/'; length--)
    rooted[length - 1] = '\0';
  char *slash = strrchr (rooted, '/');
  *slash = '\0';
  Node *dir = walk (tree, &tree->root, rooted, &n_links, error);
  if (dir)
    *ret_name = g_strdup (slash + 1);
  return dir;
}

static Node *
add_node (InfImageTree *tree, const InfTreeEntry *entry, GError **error)
{
  g_autofree char *name = NULL;
  Node *dir = find_parent (tree, entry->path, &name, error);

  if (!dir)
    return NULL;
  Node *old = g_str_equal (name, ".") ? dir : g_hash_table_lookup (dir->children, name);
  for (Node *parent = dir; parent != &tree->root; parent = parent->parent)
    parent->layer = tree->layer;
  if (old && old->children && entry->kind == INF_ENTRY_DIRECTORY)
    {
      old->layer = tree->layer;
      return old;
    }
  if (old == dir)
    return refuse (error, entry->path, "must be a directory");
  return insert (tree, dir, name, *entry, error);
}

/**
 * inf_image_tree_add:
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE, as for the other functions
 *
 * Replaces whatever has the path of @entry, except that two directories are merged.
 */
gboolean
inf_image_tree_add (InfImageTree *tree, const InfTreeEntry *entry, GError **error)
{
  if (entry->kind == INF_ENTRY_LINK
      && (!entry->target || !*entry->target || strlen (entry->target) >= PATH_MAX))
    return refuse (error, entry->path, "is a link with an invalid target") != NULL;
  return add_node (tree, entry, error) != NULL;
}

/* Adds a device, FIFO or socket. It hides what lower layers have at @path, and is then dropped. */
gboolean
inf_image_tree_add_special (InfImageTree *tree, const char *path, GError **error)
{
  Node *node = add_node (tree, &(InfTreeEntry){ .path = path }, error);

  if (node)
    node->is_special = TRUE;
  return node != NULL;
}

gboolean
inf_image_tree_add_hard_link (InfImageTree *tree, const char *path, const char *target,
                              GError **error)
{
  g_autofree char *name = NULL;
  Node *dir = find_parent (tree, target, &name, error);

  if (!dir)
    return FALSE;
  const Node *original = g_hash_table_lookup (dir->children, name);
  if (!original || original->children)
    return refuse (error, path, "is a hard link to a file that is not in the image") != NULL;
  if (original->is_special)
    return inf_image_tree_add_special (tree, path, error);
  InfTreeEntry entry = original->entry;
  entry.path = path;
  return inf_image_tree_add (tree, &entry, error);
}

gboolean
inf_image_path_is_whiteout (const char *path)
{
  return g_str_has_prefix (path, WHITEOUT_PREFIX) || strstr (path, "/" WHITEOUT_PREFIX);
}

/* A whiteout never removes entries of its own layer, wherever it is in the archive. */
static gboolean
remove_lower (gpointer name, gpointer value, gpointer data)
{
  const InfImageTree *tree = data;
  Node *node = value;

  if (node->layer == tree->layer && node->children)
    g_hash_table_foreach_remove (node->children, remove_lower, data);
  return node->layer != tree->layer;
}

/* @path: a path for which inf_image_path_is_whiteout() is true */
gboolean
inf_image_tree_add_whiteout (InfImageTree *tree, const char *path, GError **error)
{
  g_autofree char *parent = g_path_get_dirname (path);
  g_autofree char *name = NULL;

  /* AUFS keeps its own files in directories with such names. */
  if (inf_image_path_is_whiteout (parent))
    return TRUE;
  Node *dir = find_parent (tree, path, &name, error);
  if (!dir)
    return FALSE;
  if (g_str_equal (name, OPAQUE_WHITEOUT))
    {
      g_hash_table_foreach_remove (dir->children, remove_lower, tree);
      return TRUE;
    }
  const char *hidden
      = g_str_has_prefix (name, WHITEOUT_PREFIX) ? name + strlen (WHITEOUT_PREFIX) : "";
  Node *node = g_hash_table_lookup (dir->children, hidden);
  if (node && remove_lower (NULL, node, tree))
    g_hash_table_remove (dir->children, hidden);
  return TRUE;
}

static void
add_to_manifest (gpointer name, gpointer value, gpointer manifest)
{
  const Node *node = value;

  if (!node->is_special)
    inf_manifest_add (manifest, &node->entry);
  if (node->children)
    g_hash_table_foreach (node->children, add_to_manifest, manifest);
}

/* Returns: (transfer full) (nullable): a finished manifest without a release */
InfManifest *
inf_image_tree_to_manifest (InfImageTree *tree, const char *arch, GError **error)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new (arch, "");

  g_hash_table_foreach (tree->root.children, add_to_manifest, manifest);
  return inf_manifest_finish (manifest, error) ? g_steal_pointer (&manifest) : NULL;
}
