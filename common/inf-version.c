#include "common/inf-version.h"

#include "config.h"

#include <glib.h>

/* Only installed programs define this, so that a new commit relinks no library and no test. */
extern const char inf_commit[] __attribute__ ((weak));

/* Returns: the release and the commit, as in "0.9.0+1a2b3c4d", or only the release if the commit is
 *   unknown */
const char *
inf_version_get (void)
{
  static char *version;

  if (!inf_commit || !*inf_commit)
    return INF_VERSION;
  if (g_once_init_enter (&version))
    g_once_init_leave (&version, g_strconcat (INF_VERSION "+", inf_commit, NULL));
  return version;
}
