/* infinity-mpi.so is preloaded into the ranks of MPICH and the runtime of Open MPI 5.
 *
 * In MPI_Finalize(), MPICH before 4.2 closes its UCX endpoints and then waits for the other ranks
 * by reading from Hydra. Closing a TCP endpoint needs a reply from the peer, so slower ranks wait
 * forever for faster ones (github.com/pmodels/mpich/pull/6596). This library keeps UCX replying
 * during that read. */

#undef _FORTIFY_SOURCE /* which would define read() */

#include <dlfcn.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

/* Before glibc 2.34, these are in libdl, which UCX and PMIx load but a shell does not. */
#pragma weak dlopen
#pragma weak dlsym

#define POLL_MS 1
#define UCX "libucp.so.0"

void *PMIx_Info_create (size_t n_items);
int ucp_worker_create (void *context, const void *params, void **ret_worker);
void ucp_worker_destroy (void *worker);
void *ucp_disconnect_nb (void *endpoint);

static void *first_worker;
static int hydra_fd = -1; /* set while the rank is finalizing */

/* RTLD_NEXT would miss a library that an interpreter has loaded privately. */
static void *
find_symbol (const char *soname, const char *name)
{
  void *library = dlopen (soname, RTLD_LAZY | RTLD_NOLOAD);

  return dlsym (library ? library : RTLD_NEXT, name);
}

/* When ranks spawn or connect, Open MPI 5.0.7 reads and frees the second item of an array of one
 * (connect_release() in PRRTE 3.0.8). An empty second item makes that harmless. */
void *
PMIx_Info_create (size_t n_items)
{
  void *(*real) (size_t) = find_symbol ("libpmix.so.2", "PMIx_Info_create");

  return real (n_items == 1 ? 2 : n_items);
}

int
ucp_worker_create (void *context, const void *params, void **ret_worker)
{
  int (*real) (void *, const void *, void **) = find_symbol (UCX, "ucp_worker_create");
  int status = real (context, params, ret_worker);

  /* The status is one byte. */
  if ((signed char)status == 0 && !first_worker)
    first_worker = *ret_worker;
  return status;
}

void *
ucp_disconnect_nb (void *endpoint)
{
  void *(*real) (void *) = find_symbol (UCX, "ucp_disconnect_nb");
  const char *fd = getenv ("PMI_FD");

  if (fd && first_worker)
    hydra_fd = atoi (fd);
  return real (endpoint);
}

void
ucp_worker_destroy (void *worker)
{
  void (*real) (void *) = find_symbol (UCX, "ucp_worker_destroy");

  if (worker == first_worker)
    {
      first_worker = NULL;
      hydra_fd = -1;
    }
  real (worker);
}

ssize_t
read (int fd, void *data, size_t size_bytes)
{
  if (fd >= 0 && fd == hydra_fd)
    {
      unsigned (*progress) (void *) = find_symbol (UCX, "ucp_worker_progress");
      struct pollfd hydra = { .fd = fd, .events = POLLIN };

      while (poll (&hydra, 1, POLL_MS) == 0)
        progress (first_worker);
    }

  /* This function hides the C library's read(). */
  struct iovec buffer = { .iov_base = data, .iov_len = size_bytes };
  return readv (fd, &buffer, 1);
}
