#include "tests/lab/inf-lab-names.h"

#include <arpa/inet.h>
#include <string.h>

/* The names of the first lab hosts. Do not reorder them: scripts and the documentation rely on
 * the order. */
static const char *const trees[]
    = { "oak",  "elm",   "ash",    "fir",    "yew",   "bay",    "fig",    "birch",
        "pine", "cedar", "maple",  "alder",  "beech", "hazel",  "holly",  "larch",
        "lime", "olive", "poplar", "rowan",  "plum",  "pear",   "cherry", "walnut",
        "palm", "teak",  "willow", "spruce", "aspen", "acacia", "ginkgo", "juniper" };

/**
 * inf_lab_names_host:
 * @index: a host number, starting at 1
 *
 * Returns: (transfer full): the name of a tree for the first 32 hosts, then "h33" and so on
 */
char *
inf_lab_names_host (guint index)
{
  g_return_val_if_fail (index > 0, NULL);

  if (index <= G_N_ELEMENTS (trees))
    return g_strdup (trees[index - 1]);
  return g_strdup_printf ("h%u", index);
}

/**
 * inf_lab_names_find:
 * @name: a host's name, or "h" followed by its number
 *
 * Returns: the host number, starting at 1, or 0 if there is no such host
 */
guint
inf_lab_names_find (const char *name, guint n_hosts)
{
  guint64 number;

  for (guint i = 0; i < G_N_ELEMENTS (trees) && i < n_hosts; i++)
    if (strcmp (name, trees[i]) == 0)
      return i + 1;
  if (name[0] == 'h' && name[1] != '0'
      && g_ascii_string_to_unsigned (name + 1, 10, 1, n_hosts, &number, NULL))
    return (guint)number;
  return 0;
}

/**
 * inf_lab_names_address:
 * @index: a host number, 1 to 65534
 *
 * Returns: (transfer full): the host's address in 10.99.0.0/16; the first host has 10.99.0.1
 */
char *
inf_lab_names_address (guint index)
{
  return g_strdup_printf ("10.99.%u.%u", index >> 8 & 255, index & 255);
}

/**
 * inf_lab_names_mac:
 * @index: a host number, 1 to 65534
 *
 * Returns: (transfer full): a locally administered MAC address that ends in the IPv4 address
 */
char *
inf_lab_names_mac (guint index)
{
  return g_strdup_printf ("02:00:0a:63:%02x:%02x", index >> 8 & 255, index & 255);
}

/**
 * inf_lab_names_etc_hosts:
 * @outside: (array zero-terminated=1): `NAME=ADDRESS` pairs
 *
 * Returns: (transfer full): the contents of the hosts' /etc/hosts
 */
char *
inf_lab_names_etc_hosts (guint n_hosts, const char *const *outside)
{
  GString *text = g_string_new ("127.0.0.1 localhost\n::1 localhost ip6-localhost\n");

  for (guint i = 1; i <= n_hosts; i++)
    {
      g_autofree char *name = inf_lab_names_host (i);
      g_autofree char *address = inf_lab_names_address (i);

      if (i <= G_N_ELEMENTS (trees))
        g_string_append_printf (text, "%s %s h%u\n", address, name, i);
      else
        g_string_append_printf (text, "%s %s\n", address, name);
    }
  for (; *outside; outside++)
    {
      const char *equals = strchr (*outside, '=');
      g_string_append_printf (text, "%s %.*s\n", equals + 1, (int)(equals - *outside), *outside);
    }
  return g_string_free (text, FALSE);
}

/**
 * inf_lab_names_is_outside:
 *
 * Returns: %TRUE if @text has the form `NAME=ADDRESS`, with an IPv4 address
 */
gboolean
inf_lab_names_is_outside (const char *text)
{
  gsize length = strcspn (text, "=");
  struct in_addr address;

  for (gsize i = 0; i < length; i++)
    if (!g_ascii_isalnum (text[i]) && !strchr (".-_", text[i]))
      return FALSE;
  return length > 0 && text[length] == '=' && inet_pton (AF_INET, text + length + 1, &address) == 1;
}

/**
 * inf_lab_names_is_routed:
 *
 * Returns: %TRUE if the IPv4 @address is neither in the lab's network nor a loopback address
 */
gboolean
inf_lab_names_is_routed (const char *address)
{
  return !g_str_has_prefix (address, "10.99.") && !g_str_has_prefix (address, "127.");
}

/**
 * inf_lab_names_is_valid_lab:
 *
 * Returns: %TRUE if @name has 1 to 32 letters, digits, '-' or '_' and does not start with '-'
 */
gboolean
inf_lab_names_is_valid_lab (const char *name)
{
  gsize length = strlen (name);

  if (length == 0 || length > 32 || name[0] == '-')
    return FALSE;
  for (gsize i = 0; i < length; i++)
    if (!g_ascii_isalnum (name[i]) && name[i] != '-' && name[i] != '_')
      return FALSE;
  return TRUE;
}
