#include "daemon/owner/inf-machine-claim.h"

#include <glib-unix.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* The claim is a socket whose name only one process can hold. It ends with that process, and the
 * kernel tells anyone who connects who holds it. Each machine of a lab has its own network, and so
 * its own claim. */

static const char name[] = "\0infinity-lends-this-machine";

struct _InfMachineClaim
{
  int fd; /* -1 while this node has none */
  guint source;
};

InfMachineClaim *
inf_machine_claim_new (void)
{
  InfMachineClaim *claim = g_new0 (InfMachineClaim, 1);

  claim->fd = -1;
  return claim;
}

void
inf_machine_claim_free (InfMachineClaim *claim)
{
  if (!claim)
    return;
  g_clear_handle_id (&claim->source, g_source_remove);
  if (claim->fd >= 0)
    close (claim->fd);
  g_free (claim);
}

/* Who connects has learned all there is. */
static gboolean
on_asked (int fd, GIOCondition condition, gpointer user_data)
{
  int asker = accept4 (fd, NULL, NULL, SOCK_CLOEXEC);

  if (asker >= 0)
    close (asker);
  return G_SOURCE_CONTINUE;
}

/* Returns: whether the node that has the name is this user's, too */
static gboolean
is_held_by_this_user (int fd, const struct sockaddr_un *address, socklen_t length)
{
  struct ucred holder = { .uid = (uid_t)-1 };
  socklen_t size = sizeof holder;

  return connect (fd, (const struct sockaddr *)address, length) == 0
         && getsockopt (fd, SOL_SOCKET, SO_PEERCRED, &holder, &size) == 0
         && holder.uid == getuid ();
}

/**
 * inf_machine_claim_hold:
 * @claim: a claim
 *
 * Returns: whether no other user's node lends this machine; from then on, none does as long as
 *   there is @claim
 */
gboolean
inf_machine_claim_hold (InfMachineClaim *claim)
{
  struct sockaddr_un address = { .sun_family = AF_UNIX };
  socklen_t length = offsetof (struct sockaddr_un, sun_path) + sizeof name - 1;

  if (claim->fd >= 0)
    return TRUE;
  memcpy (address.sun_path, name, sizeof name - 1);
  int fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0)
    return TRUE;
  if (bind (fd, (const struct sockaddr *)&address, length) == 0 && listen (fd, SOMAXCONN) == 0)
    {
      claim->fd = fd;
      claim->source = g_unix_fd_add (fd, G_IO_IN, on_asked, claim);
      return TRUE;
    }
  gboolean is_own = is_held_by_this_user (fd, &address, length);
  close (fd);
  return is_own;
}
