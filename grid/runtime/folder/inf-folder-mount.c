#include "grid/runtime/folder/inf-folder-mount.h"

#include "grid/runtime/folder/inf-folder-fd.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Creates the FUSE device for the shared folder's client and the listening socket for its
 * server. Both exist before any rank starts, so a rank that uses the folder early only has to
 * wait. */

static int
fail_with_errno (GError **error, const char *message_prefix)
{
  int number = errno;

  g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (number), "%s: %s", message_prefix,
               g_strerror (number));
  return -1;
}

/**
 * inf_folder_mount:
 * @path: a directory in a mount namespace that the caller's user namespace owns
 * @error: a G_FILE_ERROR
 *
 * Mounts the shared folder. Accesses block until a client serves the device. Only this user
 * namespace and its descendants can access the mount.
 *
 * Returns: (transfer full): the FUSE device, or -1 on failure; closing it fails all pending
 *   accesses
 */
int
inf_folder_mount (const char *path, GError **error)
{
  g_auto (InfFolderFd) fd = open ("/dev/fuse", O_RDWR | O_CLOEXEC | O_NONBLOCK);

  if (fd < 0)
    return fail_with_errno (error, "/dev/fuse");
  g_autofree char *options = g_strdup_printf (
      "fd=%d,rootmode=40000,user_id=%u,group_id=%u,allow_other", fd, getuid (), getgid ());
  if (mount ("job", path, "fuse.infinity", MS_NOSUID | MS_NODEV, options) < 0)
    return fail_with_errno (error, "cannot mount the shared folder");
  return g_steal_fd (&fd);
}

/**
 * inf_folder_start_flush:
 * @path: the mount point
 *
 * Writes dirty shared mappings back to the server. A rank's exit would do that, but not if the
 * client is killed at the same time. The flush runs in a child process, because the server may
 * never reply.
 *
 * Returns: the child's pid, or 0 if fork() failed
 */
pid_t
inf_folder_start_flush (const char *path)
{
  struct statvfs info;
  pid_t pid = fork ();

  if (pid != 0)
    return MAX (pid, 0);
  closefrom (0);
  int fd = open (path, O_RDONLY | O_DIRECTORY);
  /* syncfs() on FUSE does not wait for the writes, but the server replies to statfs after them. */
  _exit (syncfs (fd) < 0 || fstatvfs (fd, &info) < 0);
}

/**
 * inf_folder_listen:
 * @error: a G_FILE_ERROR
 *
 * Returns: (transfer full): the server's socket, listening on all addresses, or -1 on failure
 */
int
inf_folder_listen (GError **error)
{
  const struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons (INF_FOLDER_PORT) };
  g_auto (InfFolderFd) fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

  if (fd < 0 || bind (fd, (const struct sockaddr *)&address, sizeof address) < 0
      || listen (fd, SOMAXCONN) < 0)
    return fail_with_errno (error, "cannot listen on the shared folder's port");
  return g_steal_fd (&fd);
}
