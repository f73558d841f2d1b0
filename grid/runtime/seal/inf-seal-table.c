#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/seal/inf-seal-table.h"

#include <errno.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

/* The kernel zeroes an #InfSealedSocket in a forked child, so no nonce can be used there again. The
 * child still has the entry, and so refuses the descriptor until it stands for something else. */
typedef struct
{
  _Atomic uint64_t cookie;         /* the socket's SO_COOKIE, or 0 */
  InfSealedSocket *_Atomic socket; /* never unmapped, because another thread may be using it */
  pid_t owner;
} Entry;

static Entry entries[INF_SEAL_TABLE_SIZE];

static Entry *
find_entry (int fd)
{
  bool is_used = fd >= 0 && fd < INF_SEAL_TABLE_SIZE && entries[fd].cookie != 0;

  return is_used ? &entries[fd] : NULL;
}

/* Returns 0 if @fd is not a socket. */
static uint64_t
get_cookie (int fd)
{
  int saved_errno = errno;
  uint64_t cookie = 0;

  getsockopt (fd, SOL_SOCKET, SO_COOKIE, &cookie, &(socklen_t){ sizeof cookie });
  errno = saved_errno;
  return cookie;
}

static InfSealedSocket *
map_socket (void)
{
  InfSealedSocket *socket
      = mmap (NULL, sizeof *socket, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

  if (socket == MAP_FAILED)
    return NULL;
  if (madvise (socket, sizeof *socket, MADV_WIPEONFORK) == 0)
    return socket;
  munmap (socket, sizeof *socket);
  return NULL;
}

/* Encrypts the direct socket @fd from now on. Returns false if there is no space for it. */
bool
inf_seal_table_add (int fd, const InfAead *aead, const InfSealKeys *keys)
{
  if (fd >= INF_SEAL_TABLE_SIZE)
    return false;
  Entry *entry = &entries[fd];
  if (!entry->socket)
    entry->socket = map_socket ();
  if (!entry->socket)
    return false;
  entry->owner = getpid ();
  entry->cookie = get_cookie (fd);
  return entry->cookie != 0 && inf_sealed_socket_open (entry->socket, fd, aead, keys);
}

/* Returns: (nullable): the socket, if this process can send and receive on it */
InfSealedSocket *
inf_seal_table_find (int fd)
{
  Entry *entry = find_entry (fd);

  return entry && entry->socket->is_open ? entry->socket : NULL;
}

/* Returns whether @fd is an encrypted socket, even if it is only inherited. */
bool
inf_seal_table_has (int fd)
{
  Entry *entry = find_entry (fd);

  return entry && entry->cookie == get_cookie (fd);
}

/* Like inf_seal_table_has(), and sets errno for a call that therefore fails. */
bool
inf_seal_table_refuse (int fd)
{
  if (!inf_seal_table_has (fd))
    return false;
  errno = EPERM;
  return true;
}

/* Like close(), for any descriptor. */
int
inf_seal_table_close (int fd)
{
  Entry *entry = find_entry (fd);

  /* The child of vfork() shares the table with its parent. */
  if (!entry || entry->owner != getpid ())
    return INF_NEXT (close) (fd);

  /* Other threads are refused until the socket is closed, and may reuse its number from then on. */
  uint64_t cookie = entry->cookie;
  entry->socket->is_open = false;
  int result = INF_NEXT (close) (fd);
  atomic_compare_exchange_strong (&entry->cookie, &cookie, 0);
  return result;
}
