#include "daemon/owner/inf-machine-claim.h"

#include <glib-unix.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* A claim is a socket whose name only one process can hold. It ends with that process, and the
 * kernel tells anyone who connects who holds it. Each machine of a lab has its own network, and so
 * its own claims. */

#define USERS_NAME "infinity-lends-this-machine"
#define SYSTEMS_NAME "infinity-service-lends-this-machine"
#define NOBODY ((uid_t)-1)

struct _InfMachineClaim
{
  gboolean is_systems;
  InfMachineClaimFunc asked;
  gpointer user_data;
  int fd; /* -1 while this node has none */
  guint source;
};

/**
 * inf_machine_claim_new:
 * @is_systems: whether this is the system's node, to which those of users give way
 * @asked: (nullable): called when another node wants the machine; the claim may be lost then
 * @user_data: for @asked
 *
 * Returns: (transfer full): a claim that is not held yet
 */
InfMachineClaim *
inf_machine_claim_new (gboolean is_systems, InfMachineClaimFunc asked, gpointer user_data)
{
  InfMachineClaim *claim = g_new (InfMachineClaim, 1);

  *claim = (InfMachineClaim){ is_systems, asked, user_data, .fd = -1 };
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
  InfMachineClaim *claim = user_data;
  int asker = accept4 (fd, NULL, NULL, SOCK_CLOEXEC);

  if (asker >= 0)
    close (asker);
  if (claim->asked)
    claim->asked (claim->user_data);
  return G_SOURCE_CONTINUE;
}

/* Returns: the length of the abstract address */
static socklen_t
make_address (const char *name, struct sockaddr_un *ret_address)
{
  *ret_address = (struct sockaddr_un){ .sun_family = AF_UNIX };
  memcpy (ret_address->sun_path + 1, name, strlen (name));
  return (socklen_t)(offsetof (struct sockaddr_un, sun_path) + 1 + strlen (name));
}

/* Returns: whose process has @name, or NOBODY */
static uid_t
ask_holder (const char *name)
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

/* Returns: whether @name was free */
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
  claim->source = g_unix_fd_add (fd, G_IO_IN, on_asked, claim);
  return TRUE;
}

/**
 * inf_machine_claim_hold:
 *
 * Returns: whether this node may lend the machine: the system's always, a user's while neither the
 *   system's wants to nor another user's was first
 */
gboolean
inf_machine_claim_hold (InfMachineClaim *claim)
{
  if (claim->is_systems)
    {
      /* A user's node that is asked looks again, and gives way. */
      if (claim->fd < 0 && take (claim, SYSTEMS_NAME))
        ask_holder (USERS_NAME);
      return TRUE;
    }
  if (ask_holder (SYSTEMS_NAME) != NOBODY)
    return FALSE;
  return claim->fd >= 0 || take (claim, USERS_NAME) || ask_holder (USERS_NAME) == getuid ();
}

/* Returns: whether it hears when another node wants the machine; if not, it has to look */
gboolean
inf_machine_claim_can_be_asked (const InfMachineClaim *claim)
{
  return claim->fd >= 0;
}
