#include "grid/folder/inf-folder-client.h"

#include <string.h>

/* The input is a server's message to a client with three requests under way. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

static void
check_for_kernel (const void *head, gsize head_bytes, const void *body, gsize body_bytes,
                  gpointer user_data)
{
  const struct fuse_out_header *header = head;
  g_autofree struct fuse_notify_inval_inode_out *copy = g_memdup2 (body, body_bytes);

  g_assert_cmpuint (header->len, ==, head_bytes + body_bytes);
  if (header->unique == 0)
    g_assert_true (header->error == FUSE_NOTIFY_INVAL_INODE && copy->off < 0);
  else
    g_assert_true (header->unique == FUSE_OPEN || header->unique == FUSE_CREATE
                   || header->unique == FUSE_READ);
}

static void
drop_for_server (const void *head, gsize head_bytes, const void *body, gsize body_bytes,
                 gpointer user_data)
{
}

static void
ask_server (InfFolderClient *client, guint32 opcode, gsize body_bytes)
{
  struct fuse_in_header header = { sizeof header + body_bytes, opcode, opcode };
  guint8 message[128] = { 0 };

  memcpy (message, &header, sizeof header);
  message[header.len - 2] = 'f'; /* a name, or padding */
  inf_folder_client_take_request (client, message, header.len, 0);
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autoptr (InfFolderClient) client
      = inf_folder_client_new (-1, FALSE, check_for_kernel, drop_for_server, NULL);

  ask_server (client, FUSE_OPEN, sizeof (struct fuse_open_in));
  ask_server (client, FUSE_CREATE, sizeof (struct fuse_create_in) + 2);
  ask_server (client, FUSE_READ, sizeof (struct fuse_read_in));
  inf_folder_client_take_answer (client, data, MIN (size_bytes, INF_FOLDER_MAX_MESSAGE_BYTES));
  return 0;
}
