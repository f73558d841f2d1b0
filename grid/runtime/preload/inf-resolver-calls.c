#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/preload/inf-lookups.h"

#include <netdb.h>
#include <stddef.h>

/* The calls that resolve a host name. A sandbox knows only localhost and the job's own hosts. */

INF_INTERCEPT (int, getaddrinfo,
               (const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **ret_addresses))
{
  int code = INF_NEXT (getaddrinfo) (name, service, hints, ret_addresses);
  bool is_unknown = code == EAI_NONAME || code == EAI_AGAIN;
  /* Such a call only tests whether @name is an address. */
  bool is_numeric = hints && (hints->ai_flags & AI_NUMERICHOST);

  if (name && is_unknown && !is_numeric)
    inf_lookups_note_failed_host (name);
  return code;
}

/* Returns @entry, which is the result for @name. */
static struct hostent *
watch_entry (struct hostent *entry, const char *name)
{
  if (!entry)
    inf_lookups_note_failed_host (name);
  return entry;
}

INF_INTERCEPT (struct hostent *, gethostbyname, (const char *name))
{
  return watch_entry (INF_NEXT (gethostbyname) (name), name);
}

INF_INTERCEPT (struct hostent *, gethostbyname2, (const char *name, int family))
{
  return watch_entry (INF_NEXT (gethostbyname2) (name, family), name);
}

INF_INTERCEPT (int, gethostbyname_r,
               (const char *name, struct hostent *entry, char *buffer, size_t size_bytes,
                struct hostent **ret_entry, int *ret_error))
{
  int code = INF_NEXT (gethostbyname_r) (name, entry, buffer, size_bytes, ret_entry, ret_error);

  watch_entry (*ret_entry, name);
  return code;
}

INF_INTERCEPT (int, gethostbyname2_r,
               (const char *name, int family, struct hostent *entry, char *buffer,
                size_t size_bytes, struct hostent **ret_entry, int *ret_error))
{
  int code
      = INF_NEXT (gethostbyname2_r) (name, family, entry, buffer, size_bytes, ret_entry, ret_error);

  watch_entry (*ret_entry, name);
  return code;
}
