#include "grid/runtime/folder/inf-folder-nodes.h"

#define MAX_NODES 8

static guint64
add_node (InfFolderNodes *nodes, guint64 inode, mode_t type)
{
  struct statx info = { .stx_ino = inode, .stx_mode = type };

  return inf_folder_nodes_add (nodes, FUSE_ROOT_ID, "name", &info);
}

static void
test_only_closed_files_are_evicted (void)
{
  InfFolderHandles *handles = inf_folder_handles_new ();
  InfFolderNodes *nodes = inf_folder_nodes_new (-1, handles, MAX_NODES);
  guint64 directory = add_node (nodes, 1, S_IFDIR);
  guint64 opened = add_node (nodes, 2, S_IFREG);
  guint64 closed = add_node (nodes, 3, S_IFREG);
  guint64 inode = 4;

  inf_folder_handles_add (handles, opened, -1);
  for (guint i = 0; i < 3 * MAX_NODES; i++)
    g_assert_cmpuint (add_node (nodes, inode++, S_IFREG), !=, 0);
  g_assert_cmpuint (add_node (nodes, 1, S_IFDIR), ==, directory);
  g_assert_cmpuint (add_node (nodes, 2, S_IFREG), ==, opened);
  g_assert_cmpint (inf_folder_nodes_open (nodes, closed), ==, -ESTALE);

  for (guint n_in_use = 2; n_in_use < MAX_NODES; n_in_use++)
    g_assert_cmpuint (add_node (nodes, inode++, S_IFDIR), !=, 0);
  g_assert_cmpuint (add_node (nodes, inode, S_IFDIR), ==, 0);
  inf_folder_nodes_free (nodes);
  inf_folder_handles_free (handles);
}

/* A mount on such a file would be detached if its id changed. */
static void
test_oldest_files_are_kept (void)
{
  InfFolderHandles *handles = inf_folder_handles_new ();
  InfFolderNodes *nodes = inf_folder_nodes_new (-1, handles, 64);
  guint64 oldest = add_node (nodes, 1, S_IFREG);

  for (guint64 inode = 2; inode < 200; inode++)
    g_assert_cmpuint (add_node (nodes, inode, S_IFREG), !=, 0);
  g_assert_cmpuint (add_node (nodes, 1, S_IFREG), ==, oldest);
  inf_folder_nodes_free (nodes);
  inf_folder_handles_free (handles);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/folder-nodes/only-closed-files-are-evicted",
                   test_only_closed_files_are_evicted);
  g_test_add_func ("/folder-nodes/oldest-files-are-kept", test_oldest_files_are_kept);
  return g_test_run ();
}
