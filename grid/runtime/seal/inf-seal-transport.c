#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/seal/inf-seal-transport.h"

#include "grid/runtime/seal/inf-seal-protocol.h"

#include <dlfcn.h>
#include <link.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

/* Decides whose sockets are encrypted. Other code may use a socket in ways that an encrypted one
 * does not support, so the daemons forward its connections. */

static const InfAead *_Atomic cipher_library;

typedef struct
{
  ElfW (Addr) address;
  const char *path;
} Search;

static int
search_library (struct dl_phdr_info *library, size_t size_bytes, void *data)
{
  Search *search = data;

  for (int i = 0; i < library->dlpi_phnum; i++)
    {
      const ElfW (Phdr) *segment = &library->dlpi_phdr[i];
      ElfW (Addr) offset = search->address - library->dlpi_addr - segment->p_vaddr;

      if (segment->p_type == PT_LOAD && offset < segment->p_memsz)
        search->path = library->dlpi_name;
    }
  return search->path != NULL;
}

/* Returns the name of the library that contains @address, without its directory. dladdr() would
 * deadlock in a thread that a library's constructor waits for. */
static const char *
name_library (const void *address)
{
  Search search = { (ElfW (Addr))address };

  dl_iterate_phdr (search_library, &search);
  return search.path ? basename (search.path) : "";
}

static bool
has_prefix (const char *text, const char *prefix)
{
  return strncmp (text, prefix, strlen (prefix)) == 0;
}

static bool
is_transport (const char *library)
{
  /* Open MPI's TCP component is a plugin, or part of its base library. */
  if (has_prefix (library, "mca_btl_tcp.") || has_prefix (library, "libopen-pal"))
    return true;
  /* UCX's PUT crashes if a readable socket gives EAGAIN. Jobs of MPICH turn it off. */
  return has_prefix (library, "libucs") && strcmp (getenv ("UCX_TCP_PUT_ENABLE") ?: "", "n") == 0;
}

/* A library that comes first, or the program, could send a transport's data past this one. */
static bool
has_own_data_calls (void)
{
  static const char *const names[] = { "send", "sendmsg", "writev", "recv", "readv" };
  const char *own = name_library (names);

  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    {
      const void *function = INF_NEXT (dlsym) (RTLD_DEFAULT, names[i]);

      if (strcmp (name_library (function), own) != 0)
        return false;
    }
  return true;
}

static const InfAead *
load_cipher (void)
{
  void *module = INF_NEXT (dlopen) (INF_SEAL_CIPHER_PATH, RTLD_NOW);
  typeof (inf_aead_load) *load = module ? INF_NEXT (dlsym) (module, "inf_aead_load") : NULL;

  return load ? load () : NULL;
}

/**
 * inf_seal_transport_admit:
 * @caller: the return address of a connect(), listen() or accept()
 *
 * Returns: (nullable): the cipher, if the call comes from a supported transport
 */
const InfAead *
inf_seal_transport_admit (const void *caller)
{
  static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

  if (!is_transport (name_library (caller)))
    return NULL;
  /* Before glibc 2.34, dlopen() is in libdl, which a transport need not have loaded. */
  bool has_loader = INF_NEXT (dlopen);
  pthread_mutex_lock (&lock);
  if (!cipher_library && has_loader && has_own_data_calls ())
    cipher_library = load_cipher ();
  pthread_mutex_unlock (&lock);
  return cipher_library;
}

/* Returns whether any call has been admitted. */
bool
inf_seal_transport_is_in_use (void)
{
  return cipher_library != NULL;
}
