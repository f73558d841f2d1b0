#include "daemon/inf-node-private.h"

/* Sets up the owner's shared files and downloads. Transfers run only while the node is
 * connected. */

void
inf_node_init_files (InfNode *node)
{
  g_autofree char *path = g_build_filename (node->state_dir, "files", NULL);
  g_autofree char *traffic_path = g_build_filename (node->state_dir, "traffic", NULL);

  node->traffic = inf_traffic_new (traffic_path);
  node->folders = inf_shared_folders_new (node->state_dir, node->store);
  node->owner_files = inf_owner_files_new (path, node->store);
  inf_shared_folders_start (node->folders, node->owner_files);
  node->transfers = inf_transfer_queue_new (node->store, node->owner_files);
  node->copies = inf_copy_tracker_new ();
}

void
inf_node_clear_files (InfNode *node)
{
  g_clear_object (&node->transfers);
  g_clear_object (&node->copies);
  if (node->traffic)
    inf_traffic_save (node->traffic);
  g_clear_pointer (&node->traffic, inf_traffic_unref);
  g_clear_pointer (&node->folders, inf_shared_folders_free);
  g_clear_pointer (&node->owner_files, inf_owner_files_free);
}

InfStore *
inf_node_get_store (InfNode *node)
{
  return node->store;
}

InfSoftwareFinder *
inf_node_get_software_finder (InfNode *node)
{
  return node->software_finder;
}

InfSoftwareCache *
inf_node_get_software_cache (InfNode *node)
{
  return node->software_cache;
}

InfOwnerFiles *
inf_node_get_owner_files (InfNode *node)
{
  return node->owner_files;
}

InfSharedFolders *
inf_node_get_folders (InfNode *node)
{
  return node->folders;
}

InfTransferQueue *
inf_node_get_transfers (InfNode *node)
{
  return node->transfers;
}

InfCopyTracker *
inf_node_get_copies (InfNode *node)
{
  return node->copies;
}
