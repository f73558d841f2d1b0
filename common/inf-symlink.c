#include "common/inf-symlink.h"

#include <string.h>
#include <unistd.h>

#define MAX_LINKS_FOLLOWED 40 /* as in Linux */

/* Returns: whether a link of @owner is a user's link, which may be from an archive or a repository.
 *   Only an administrator's links are not, unless this is the administrator's account */
gboolean
inf_symlink_is_users (uid_t owner)
{
  return owner != 0 || geteuid () == 0;
}

/**
 * inf_symlink_resolve:
 * @path: an absolute path
 * @ret_is_loop: (out) (optional): whether there were too many links; the rest were not followed
 *
 * Follows symbolic links as the kernel does, in the file tree that @read_link describes.
 *
 * Returns: (transfer full): the canonical path that @path leads to
 */
char *
inf_symlink_resolve (const char *path, InfReadLinkFunc read_link, gpointer user_data,
                     gboolean *ret_is_loop)
{
  GString *resolved = g_string_new (NULL);
  g_autofree char *pending = g_strdup (path);
  guint n_links = 0;

  for (const char *rest = pending; *(rest += strspn (rest, "/"));)
    {
      const char *name = rest;
      gsize length = strcspn (name, "/"), parent_length = resolved->len;

      rest += length;
      if (length <= 2 && strspn (name, ".") == length)
        {
          if (length == 2 && resolved->len > 0)
            g_string_truncate (resolved, (gsize)(strrchr (resolved->str, '/') - resolved->str));
          continue;
        }
      g_string_append_len (g_string_append_c (resolved, '/'), name, (gssize)length);
      const char *target = read_link (resolved->str, *rest != '\0', user_data);
      if (!target || ++n_links > MAX_LINKS_FOLLOWED)
        continue;
      g_string_truncate (resolved, *target == '/' ? 0 : parent_length);
      char *expanded = g_strconcat (target, rest, NULL);
      g_free (pending);
      rest = expanded;
      pending = expanded;
    }
  if (resolved->len == 0)
    g_string_append_c (resolved, '/');
  if (ret_is_loop)
    *ret_is_loop = n_links > MAX_LINKS_FOLLOWED;
  return g_string_free (resolved, FALSE);
}
