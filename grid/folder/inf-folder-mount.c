#include "grid/folder/inf-folder-mount.h"

#include "grid/folder/inf-folder-fd.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* What each end of the folder is started with. Both are there before any rank is, so that none can
 * come too early. */

static int
fail_with_errno (GError **error, const char *what)
{
  int number = errno;

  g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (number), "%s: %s", what,
               g_strerror (number));
  return -1;
}

/**
 * inf_folder_mount:
 * @path: a directory, in a mount namespace that the caller's user namespace owns
 * @error: a G_FILE_ERROR
 *
 * Whoever touches the mount waits for a client. It is open to this user namespace and those below
 * it, and to nobody else.
 *
 * Returns: (transfer full): the device, for a client; closing it fails all that wait. -1 on failure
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
    return fail_with_errno (error, "mounting the shared folder");
  return g_steal_fd (&fd);
}

/**
 * inf_folder_start_flush:
 * @path: where the folder is mounted
 *
 * Sends the server what ranks have changed in shared mappings. Their exit would, but not when the
 * client is killed with them. A process of its own does it, as the server may never answer.
 *
 * Returns: that child, which ends when it is done; 0 if there can be none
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
  /* FUSE does not wait for the writes, but the server answers in turn. */
  _exit (syncfs (fd) < 0 || fstatvfs (fd, &info) < 0);
}

/**
 * inf_folder_listen:
 * @error: a G_FILE_ERROR
 *
 * Returns: (transfer full): a socket for a server, open to the caller's whole network; -1 on
 * failure
 */
int
inf_folder_listen (GError **error)
{
  const struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons (INF_FOLDER_PORT) };
  g_auto (InfFolderFd) fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

  if (fd < 0 || bind (fd, (const struct sockaddr *)&address, sizeof address) < 0
      || listen (fd, SOMAXCONN) < 0)
    return fail_with_errno (error, "the shared folder's port");
  return g_steal_fd (&fd);
}
