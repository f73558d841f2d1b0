#include "grid/runtime/seal/inf-seal-table.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/socket.h>

/* An entry counts only while its descriptor has the cookie. The kernel zeroes an #InfSealedSocket
 * in a forked child, so no nonce can be used there again. */
typedef struct
{
  _Atomic uint64_t cookie;         /* the socket's SO_COOKIE, or 0 */
  InfSealedSocket *_Atomic socket; /* kept for the next socket with this number */
  _Atomic uint64_t checked_at;     /* @n_closes when the cookie last matched */
} Entry;

static Entry entries[INF_SEAL_TABLE_SIZE];
static _Atomic uint64_t n_closes = 1;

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
  entry->cookie = get_cookie (fd);
  return entry->cookie != 0 && inf_sealed_socket_open (entry->socket, fd, aead, keys);
}

/* Returns whether @fd is an encrypted socket, even if it is only inherited. */
bool
inf_seal_table_has (int fd)
{
  if (fd < 0 || fd >= INF_SEAL_TABLE_SIZE || entries[fd].cookie == 0)
    return false;
  Entry *entry = &entries[fd];
  uint64_t now = n_closes;
  if (entry->checked_at == now)
    return true;
  if (entry->cookie != get_cookie (fd))
    return false;
  entry->checked_at = now;
  return true;
}

/* Call this before and after anything that may close a descriptor. Checking the cookie for every
 * message instead would add a tenth to a round trip. */
void
inf_seal_table_doubt (void)
{
  n_closes++;
}

/* Returns: (nullable): the socket of @fd. It is not open if it is only inherited */
InfSealedSocket *
inf_seal_table_find (int fd)
{
  return inf_seal_table_has (fd) ? entries[fd].socket : NULL;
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
