#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/preload/inf-fortran.h"

#include <dlfcn.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* For an empty file, libgfortran makes the same system calls whether or not the program appends.
 * Only the arguments of the OPEN statement show the difference. */

#define OPEN_NAME "_gfortran_st_open"
#define OPEN_VERSION "GFORTRAN_8"
#define HAS_ACCESS (1 << 10)
#define HAS_POSITION (1 << 13)

/* The start of st_parameter_open in libgfortran/io/io.h, for GCC 8 and later on 64-bit machines. */
typedef struct
{
  int32_t flags;
  int32_t unit;
  const char *source_file;
  int32_t source_line;
  size_t message_length;
  char *message;
  int32_t *iostat;
  int64_t record_length;
  size_t file_length;
  const char *file;
  const char *status;
  size_t status_length;
  size_t access_length;
  const char *access;
  const char *form;
  size_t form_length;
  size_t blank_length;
  const char *blank;
  const char *position;
  size_t position_length;
} OpenStatement;

typedef void (*OpenFunc) (OpenStatement *statement);

/* Before glibc 2.34, only programs that link libdl have these. */
#pragma weak dladdr
#pragma weak dlclose
#pragma weak dlopen
#pragma weak dlvsym

static _Thread_local bool is_appending __attribute__ ((tls_model ("initial-exec")));

/* Returns whether this thread is in an OPEN statement with POSITION='APPEND'. */
bool
inf_fortran_is_opening_to_append (void)
{
  return is_appending;
}

/* Fortran ignores case and trailing spaces. */
static bool
is_append (const char *text, size_t length)
{
  static const char word[] = "append";

  while (length > 0 && text[length - 1] == ' ')
    length--;
  return length == strlen (word) && strncasecmp (text, word, length) == 0;
}

static bool
appends (const OpenStatement *statement)
{
  if (sizeof (void *) != sizeof (int64_t))
    return false;
  if (statement->flags & HAS_POSITION)
    return is_append (statement->position, statement->position_length);
  return (statement->flags & HAS_ACCESS) && is_append (statement->access, statement->access_length);
}

/* Returns: (nullable): the function in the libraries that the code at @caller depends on */
static OpenFunc
find_in_dependencies (const void *caller)
{
  Dl_info info;

  if (!dladdr (caller, &info))
    return NULL;
  void *library = dlopen (info.dli_fname, RTLD_LAZY | RTLD_NOLOAD);
  if (!library)
    return NULL;
  OpenFunc function = (OpenFunc)dlvsym (library, OPEN_NAME, OPEN_VERSION);
  dlclose (library);
  return function;
}

/* Python's packages each bring their own libgfortran, with its own units. So this must find the one
 * that the loader would give to @caller: a global one, or else one of its dependencies. */
static OpenFunc
find_function (const void *caller)
{
  static OpenFunc _Atomic global;

  if (!dlvsym)
    return (OpenFunc)inf_intercept_find_next (OPEN_NAME);
  if (!global)
    global = (OpenFunc)dlvsym (RTLD_NEXT, OPEN_NAME, OPEN_VERSION);
  if (global)
    return global;
  return find_in_dependencies (caller) ?: (OpenFunc)inf_intercept_find_next (OPEN_NAME);
}

INF_INTERCEPT (void, _gfortran_st_open, (OpenStatement * statement))
{
  OpenFunc function = find_function (__builtin_return_address (0));

  is_appending = appends (statement);
  function (statement);
  is_appending = false;
}
