#include "tests/lab/inf-lab-display.h"

#include "tests/lab/host/inf-lab-mounts.h"

#include <stdio.h>
#include <string.h>

/* Lets programs in a lab open windows on the caller's X11 or Wayland display. */

#define AUTHORITY_NAME ".Xauthority"
#define FAMILY_LOCAL 256
#define FAMILY_WILD 65535

/* Returns the absolute path of the Wayland socket, or %NULL. */
static char *
find_wayland_socket (void)
{
  const char *name = g_getenv ("WAYLAND_DISPLAY");

  return name && *name ? g_canonicalize_filename (name, g_get_user_runtime_dir ()) : NULL;
}

/* Returns the path of the X11 socket, or %NULL if there is no display on this machine. */
static char *
find_x11_socket (void)
{
  const char *name = g_getenv ("DISPLAY");
  guint number;

  if (!name || (sscanf (name, ":%u", &number) != 1 && sscanf (name, "unix:%u", &number) != 1))
    return NULL;
  return g_strdup_printf ("/tmp/.X11-unix/X%u", number);
}

/**
 * inf_lab_display_add_sockets:
 * @paths: (element-type filename): receives newly allocated paths
 *
 * Adds the sockets that must be visible in the hosts.
 */
void
inf_lab_display_add_sockets (GPtrArray *paths)
{
  char *sockets[] = { find_wayland_socket (), find_x11_socket () };

  for (guint i = 0; i < G_N_ELEMENTS (sockets); i++)
    if (sockets[i])
      g_ptr_array_add (paths, sockets[i]);
}

static guint
read_be16 (const guint8 *bytes)
{
  return bytes[0] << 8 | bytes[1];
}

/* Returns the size of the Xauthority entry at @entry, or 0 if it is truncated. An entry is a 16-bit
 * family and four strings with 16-bit lengths: address, display number, protocol and cookie. */
static gsize
measure_entry (const guint8 *entry, gsize left_bytes)
{
  gsize size_bytes = 2;

  for (int i = 0; i < 4; i++)
    {
      if (size_bytes + 2 > left_bytes)
        return 0;
      size_bytes += 2 + read_be16 (entry + size_bytes);
    }
  return size_bytes <= left_bytes ? size_bytes : 0;
}

static gboolean
is_for_this_machine (const guint8 *entry)
{
  const char *name = g_get_host_name ();

  return read_be16 (entry) == FAMILY_WILD
         || (read_be16 (entry) == FAMILY_LOCAL && read_be16 (entry + 2) == strlen (name)
             && memcmp (entry + 4, name, strlen (name)) == 0);
}

/* Copies this machine's X11 cookies into @home. X11 clients look up their cookie by host name,
 * which differs in a lab, so the copies match any name. */
static gboolean
copy_authority (const char *home)
{
  g_autofree char *fallback = g_build_filename (g_get_home_dir (), AUTHORITY_NAME, NULL);
  g_autofree char *target = g_build_filename (home, AUTHORITY_NAME, NULL);
  g_autoptr (GString) copy = g_string_new (NULL);
  g_autofree char *contents = NULL;
  gsize total_bytes, size_bytes;

  if (!g_file_get_contents (g_getenv ("XAUTHORITY") ?: fallback, &contents, &total_bytes, NULL))
    return FALSE;
  for (gsize offset = 0;
       (size_bytes = measure_entry ((guint8 *)contents + offset, total_bytes - offset));
       offset += size_bytes)
    if (is_for_this_machine ((guint8 *)contents + offset))
      {
        g_string_append (copy, "\xff\xff"); /* FAMILY_WILD */
        g_string_append_len (copy, contents + offset + 2, size_bytes - 2);
      }
  return g_file_set_contents_full (target, copy->str, copy->len, G_FILE_SET_CONTENTS_CONSISTENT,
                                   0600, NULL);
}

/**
 * inf_lab_display_prepare:
 * @home: the path of a host's home directory outside the lab
 *
 * Gives the host the credentials for the display, if there are any.
 *
 * Returns: (transfer full): the `NAME=VALUE` settings that a command on the host needs
 */
char **
inf_lab_display_prepare (const char *home)
{
  g_autofree char *wayland = find_wayland_socket ();
  g_autofree char *x11 = find_x11_socket ();
  GPtrArray *settings = g_ptr_array_new ();

  /* A relative name would be looked up in the host's own runtime directory. */
  if (wayland)
    g_ptr_array_add (settings, g_strconcat ("WAYLAND_DISPLAY=", wayland, NULL));
  if (x11 && copy_authority (home))
    g_ptr_array_add (settings, g_strdup ("XAUTHORITY=" INF_LAB_HOME "/" AUTHORITY_NAME));
  g_ptr_array_add (settings, NULL);
  return (char **)g_ptr_array_free (settings, FALSE);
}
