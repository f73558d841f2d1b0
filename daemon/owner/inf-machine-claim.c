#include "daemon/owner/inf-machine-claim.h"

#include <glib-unix.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* A claim is the exclusive right to host jobs on this machine. It is an abstract Unix socket,
 * whose name only one process can bind. The kernel releases the name when that process exits,
 * and reports the holder's uid to anyone who connects. In the test lab, each simulated host has
 * its own network namespace, and thus its own claims. */

#define USERS_NAME "infinity-shares-this-machine"
#define SYSTEMS_NAME "infinity-service-shares-this-machine"
#define NOBODY ((uid_t)-1)

struct _InfMachineClaim
{
  gboolean is_system_node;
  InfMachineClaimFunc contested;
  gpointer user_data;
  int fd; /* the bound socket; -1 while the claim is not held */
  guint source;
};

/**
 * inf_machine_claim_new:
 * @is_system_node: whether this node runs as the system service, which has priority over users'
 *   nodes
 * @contested: (nullable): called when another node wants to host on this machine; the claim may
 *   have been lost
 *
 * Returns: (transfer full): a claim that is not held yet
 */
InfMachineClaim *
inf_machine_claim_new (gboolean is_system_node, InfMachineClaimFunc contested, gpointer user_data)
{
  InfMachineClaim *claim = g_new (InfMachineClaim, 1);

  *claim = (InfMachineClaim){ is_system_node, contested, user_data, .fd = -1 };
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

/* Another node connected to find out which user holds the socket. It only needs SO_PEERCRED, so
 * the connection is closed right away. */
static gboolean
on_connection (int fd, GIOCondition condition, gpointer user_data)
{
  InfMachineClaim *claim = user_data;
  int peer_fd = accept4 (fd, NULL, NULL, SOCK_CLOEXEC);

  if (peer_fd >= 0)
    close (peer_fd);
  if (claim->contested)
    claim->contested (claim->user_data);
  return G_SOURCE_CONTINUE;
}

/* Fills in the abstract socket address for @name, and returns its length. */
static socklen_t
make_address (const char *name, struct sockaddr_un *ret_address)
{
  *ret_address = (struct sockaddr_un){ .sun_family = AF_UNIX };
  memcpy (ret_address->sun_path + 1, name, strlen (name));
  return (socklen_t)(offsetof (struct sockaddr_un, sun_path) + 1 + strlen (name));
}

/* Returns the uid of the process that holds @name, or NOBODY. */
static uid_t
get_holder (const char *name)
{
  struct sockaddr_un address;
  socklen_t length = make_address (name, &address);
  struct ucred holder = { .uid = NOBODY };
  socklen_t size = sizeof holder;
  int fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

  if (fd < 0)
    return NOBODY;
  if (connect (fd, (const struct sockaddr *)&address, length) == 0)
    getsockopt (fd, SOL_SOCKET, SO_PEERCRED, &holder, &size);
  close (fd);
  return holder.uid;
}

/* Binds @name. Returns %FALSE if another process holds it. */
static gboolean
take (InfMachineClaim *claim, const char *name)
{
  struct sockaddr_un address;
  socklen_t length = make_address (name, &address);
  int fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

  if (fd < 0)
    return TRUE;
  if (bind (fd, (const struct sockaddr *)&address, length) != 0 || listen (fd, SOMAXCONN) != 0)
    {
      close (fd);
      return FALSE;
    }
  claim->fd = fd;
  claim->source = g_unix_fd_add (fd, G_IO_IN, on_connection, claim);
  return TRUE;
}

/**
 * inf_machine_claim_hold:
 *
 * Tries to take the exclusive right to host jobs on this machine.
 *
 * Returns: whether this node may host. The system service's node always may. A user's node may,
 *   unless the system service or another user's node holds a claim.
 */
gboolean
inf_machine_claim_hold (InfMachineClaim *claim)
{
  if (claim->is_system_node)
    {
      /* Connect to the socket of any user's node that is hosting. That node then checks its
       * claim again and stops hosting. */
      if (claim->fd < 0 && take (claim, SYSTEMS_NAME))
        get_holder (USERS_NAME);
      return TRUE;
    }
  if (get_holder (SYSTEMS_NAME) != NOBODY)
    return FALSE;
  if (claim->fd >= 0)
    return TRUE;
  if (take (claim, USERS_NAME))
    return TRUE;
  /* A refusal lasts, so a holder that has just exited must not cause one. */
  uid_t holder = get_holder (USERS_NAME);
  return holder == getuid () || holder == NOBODY;
}

/* Returns whether the claim is notified when another node wants the machine. If not, the caller
 * must poll. */
gboolean
inf_machine_claim_is_listening (const InfMachineClaim *claim)
{
  return claim->fd >= 0;
}
