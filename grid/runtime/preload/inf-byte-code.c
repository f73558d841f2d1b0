#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/preload/inf-byte-code.h"
#include "grid/software/inf-launch-paths.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#define PYTHON_FOLDER "/__pycache__"
#define CACHE_FOLDER INF_KEPT_CACHE_DIR "/pycache"
#define HASH_DIGITS 16

_Static_assert(sizeof CACHE_FOLDER + HASH_DIGITS + 2 + NAME_MAX <= sizeof (InfByteCodePath),
               "a redirected path must fit");

/* Returns whether the source of the byte code @name is on a read-only mount. The first
 * @folder_length bytes of @path are the source's folder. This is not inlined, so that other calls
 * don't need its stack space. */
__attribute__ ((noinline)) static bool
has_read_only_source (const char *path, size_t folder_length, const char *name)
{
  size_t stem_length = strcspn (name, ".");
  int saved_errno = errno;
  char source[PATH_MAX];
  struct statfs info;

  if (*path != '/' || folder_length + stem_length + sizeof "/.py" > sizeof source)
    return false;
  memcpy (source, path, folder_length + 1);
  memcpy (source + folder_length + 1, name, stem_length);
  strcpy (source + folder_length + 1 + stem_length, ".py");
  bool is_found = syscall (SYS_statfs, source, &info) == 0;
  errno = saved_errno;
  return is_found && (info.f_flags & ST_RDONLY);
}

/* FNV-1a, by Fowler, Noll and Vo. */
static uint64_t
hash_bytes (const char *bytes, size_t length)
{
  uint64_t hash = 0xcbf29ce484222325;

  for (size_t i = 0; i < length; i++)
    hash = (hash ^ (unsigned char)bytes[i]) * 0x100000001b3;
  return hash;
}

static void
format_path (uint64_t folder_hash, const char *name, InfByteCodePath *buffer)
{
  char *end = stpcpy (buffer->path, CACHE_FOLDER "/");

  for (int i = 0; i < HASH_DIGITS; i++)
    *end++ = "0123456789abcdef"[(folder_hash >> (4 * i)) & 0xf];
  *end++ = '-';
  strcpy (end, name);
}

/**
 * inf_byte_code_redirect:
 * @path: (nullable): a file that is about to be opened or renamed
 * @flags: as for open()
 *
 * Returns: the path in @buffer if @path is byte code in the job's software that is created now, or
 *   was created earlier; otherwise @path
 */
const char *
inf_byte_code_redirect (const char *path, int flags, InfByteCodePath *buffer)
{
  const char *folder = path ? strstr (path, PYTHON_FOLDER "/") : NULL;

  if (!folder)
    return path;
  const char *name = folder + strlen (PYTHON_FOLDER "/");
  /* Python first writes to a name with a further suffix. */
  bool is_byte_code = strstr (name, ".pyc") && !strchr (name, '/') && strlen (name) <= NAME_MAX;
  if (!is_byte_code || !has_read_only_source (path, (size_t)(folder - path), name))
    return path;

  int saved_errno = errno;
  bool is_redirected = true;
  format_path (hash_bytes (path, (size_t)(folder - path)), name, buffer);
  if (flags & O_CREAT)
    syscall (SYS_mkdirat, AT_FDCWD, CACHE_FOLDER, 0777);
  else
    is_redirected = syscall (SYS_faccessat, AT_FDCWD, buffer->path, F_OK) == 0;
  errno = saved_errno;
  return is_redirected ? buffer->path : path;
}

/* Python gives up on its byte code if it cannot create the folder. */
INF_INTERCEPT (int, mkdir, (const char *path, mode_t mode))
{
  int result = INF_NEXT (mkdir) (path, mode);

  if (result == 0 || errno != EROFS)
    return result;
  const char *name = strrchr (path, '/');
  return *path == '/' && strcmp (name, PYTHON_FOLDER) == 0 ? 0 : result;
}
