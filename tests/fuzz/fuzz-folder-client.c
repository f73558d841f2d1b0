#include "grid/runtime/folder/inf-folder-client.h"

#include <string.h>

/* The input is the server's replies to a client that opens a file, creates a file, and reads
 * with and without a lease. The first byte of each message is its length. */

#define LEASED_HANDLE 7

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
    g_assert_true (header->unique % 2 == 0 && header->unique <= 12);
}

static void
drop_for_server (const void *head, gsize head_bytes, const void *body, gsize body_bytes,
                 gpointer user_data)
{
}

static void
send_request (InfFolderClient *client, guint64 unique, guint32 opcode, const void *body,
              gsize body_bytes)
{
  struct fuse_in_header header = { sizeof header + body_bytes, opcode, unique };
  guint8 message[128] = { 0 };

  memcpy (message, &header, sizeof header);
  memcpy (message + sizeof header, body, body_bytes);
  inf_folder_client_handle_request (client, message, header.len, 0);
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  static const InfFolderClientFuncs funcs = { check_for_kernel, drop_for_server };
  static const char creation[] = { [sizeof (struct fuse_create_in)] = 'f', '\0' };
  static const struct fuse_open_in opening;
  static const struct fuse_read_in reads[]
      = { { 0, 0, 4 }, { LEASED_HANDLE, 0, 4 }, { LEASED_HANDLE, 4, 4 } };
  static const struct
  {
    struct fuse_out_header header;
    struct fuse_open_out file;
  } leased = { { sizeof leased, 0, 2 }, { LEASED_HANDLE, INF_FOLDER_OPEN_LEASED } };
  g_autoptr (InfFolderClient) client = inf_folder_client_new (-1, FALSE, &funcs, NULL);

  send_request (client, 2, FUSE_OPEN, &opening, sizeof opening);
  g_assert_true (inf_folder_client_handle_reply (client, (const guint8 *)&leased, sizeof leased));
  send_request (client, 4, FUSE_OPEN, &opening, sizeof opening);
  send_request (client, 6, FUSE_CREATE, creation, sizeof creation);
  for (guint i = 0; i < G_N_ELEMENTS (reads); i++)
    send_request (client, 8 + 2 * i, FUSE_READ, &reads[i], sizeof *reads);
  for (gsize length; size_bytes > 0; data += length, size_bytes -= length)
    {
      length = MIN (data[0], size_bytes);
      g_autofree guint8 *message = g_memdup2 (data, length);
      if (!inf_folder_client_handle_reply (client, message, length))
        break;
    }
  return 0;
}
