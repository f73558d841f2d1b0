#include "common/inf-tree.h"
#include "grid/runtime/folder/inf-folder-fd.h"
#include "grid/runtime/folder/inf-folder-server.h"
#include "grid/runtime/folder/inf-folder-stream.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The input is a client's request stream. The server runs it on a real folder, and a file next
 * to that folder must remain untouched. */

#define MAX_FILE_BYTES (4 << 20)

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

static const char secret[] = "not in the folder";

static void
check_reply (const void *head, gsize head_bytes, const void *body, gsize body_bytes,
             gpointer user_data)
{
  g_assert_cmpuint (body_bytes, <=, INF_FOLDER_MAX_DATA_BYTES);
  g_assert_true (body_bytes == 0 || !memmem (body, body_bytes, secret, strlen (secret)));
}

static gboolean
handle_message (const guint8 *data, gsize size_bytes, gpointer server)
{
  g_autofree guint8 *copy = g_memdup2 (data, size_bytes);
  InfFolderRequest request;

  /* Skip large allocations: a client is allowed to fill the disk, just as a rank is. */
  if (inf_folder_request_decode (&request, copy, size_bytes) == 0
      && request.header.opcode == FUSE_FALLOCATE && request.in.fallocate.length > MAX_FILE_BYTES)
    return TRUE;
  inf_folder_server_recall (server);
  inf_folder_server_resume (server);
  return inf_folder_server_handle_request (server, copy, size_bytes);
}

static void
serve_input (const char *folder, const guint8 *data, gsize size_bytes)
{
  g_auto (InfFolderFd) root_fd = open (folder, O_PATH);
  g_autoptr (InfFolderInputs) inputs = inf_folder_inputs_new (-1);
  g_autoptr (InfFolderServer) server
      = inf_folder_server_new (root_fd, inputs, -1, check_reply, NULL);
  int fds[2];

  g_assert_no_errno (socketpair (AF_UNIX, SOCK_STREAM, 0, fds));
  send (fds[1], data, size_bytes, MSG_DONTWAIT);
  close (fds[1]);
  g_autoptr (InfFolderStream) stream = inf_folder_stream_new (fds[0]);
  while (inf_folder_stream_receive (stream, handle_message, server) == 0)
    ;
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autofree char *top = g_mkdtemp (g_strdup ("/dev/shm/infinity-fuzz-XXXXXX"));
  g_assert_nonnull (top);
  g_autofree char *folder = g_build_filename (top, "job", NULL);
  g_autofree char *outside = g_build_filename (top, "outside", NULL);
  struct stat before = { 0 }, after = { 0 };

  signal (SIGIO, SIG_IGN);
  g_assert_no_errno (mkdir (folder, 0700));
  g_assert_true (g_file_set_contents (outside, secret, -1, NULL));
  g_assert_no_errno (stat (outside, &before));
  serve_input (folder, data, size_bytes);
  g_assert_no_errno (stat (outside, &after));
  g_assert_cmpmem (&before, sizeof before, &after, sizeof after);
  g_assert_no_errno (chmod (folder, 0700));
  g_assert_true (inf_tree_remove (folder, NULL));
  g_assert_no_errno (unlink (outside));
  g_assert_no_errno (rmdir (top));
  return 0;
}
