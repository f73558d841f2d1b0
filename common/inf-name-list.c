#include "common/inf-name-list.h"

#include "common/inf-error.h"

#include <string.h>

/* A list of internet hosts that an owner allows or a job requests, as lowercase names separated
 * by commas:
 *
 *   ""                       no hosts
 *   "*"                      all hosts
 *   "example.org,*.net.org"  example.org and all subdomains of net.org */

#define MAX_NAME_BYTES 253

static gboolean
is_name (const char *text)
{
  gsize length = strlen (text);

  if (length == 0 || length > MAX_NAME_BYTES || text[0] == '.' || text[length - 1] == '.')
    return FALSE;
  for (gsize i = 0; i < length; i++)
    if (!g_ascii_islower (text[i]) && !g_ascii_isdigit (text[i]) && !strchr ("-_:", text[i])
        && (text[i] != '.' || text[i + 1] == '.'))
      return FALSE;
  return TRUE;
}

static gboolean
is_entry (const char *text)
{
  return g_str_equal (text, INF_NAME_LIST_ALL)
         || is_name (g_str_has_prefix (text, "*.") ? text + 2 : text);
}

/**
 * inf_name_list_parse:
 * @text: user input: names separated by commas or spaces
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the normalized list
 */
char *
inf_name_list_parse (const char *text, GError **error)
{
  g_auto (GStrv) words = g_strsplit_set (text, ", \t\r\n", -1);
  g_autoptr (GString) list = g_string_new (NULL);

  for (char **word = words; *word; word++)
    {
      /* Requests have international names in their ASCII form, such as xn--bcher-kva.example. */
      g_autofree char *ascii = !g_str_is_ascii (*word) && g_utf8_validate (*word, -1, NULL)
                                   ? g_hostname_to_ascii (*word)
                                   : NULL;
      g_autofree char *name = g_ascii_strdown (ascii ?: *word, -1);

      if (!*name)
        continue;
      if (!is_entry (name))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "invalid host name '%s'; expected a name like example.org or *.example.org",
                       *word);
          return NULL;
        }
      g_string_append_printf (list, "%s%s", list->len ? "," : "", name);
    }
  if (list->len > INF_NAME_LIST_MAX_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "the list of host names is too long: %" G_GSIZE_FORMAT
                   " bytes, but the limit is %d",
                   list->len, INF_NAME_LIST_MAX_BYTES);
      return NULL;
    }
  return g_string_free (g_steal_pointer (&list), FALSE);
}

/**
 * inf_name_list_is_valid:
 *
 * Returns: whether the untrusted @list is in the normalized form of inf_name_list_parse()
 */
gboolean
inf_name_list_is_valid (const char *list)
{
  g_autofree char *parsed = inf_name_list_parse (list, NULL);

  return parsed && g_str_equal (parsed, list);
}

/* Returns whether the list entry @entry matches @name, which may itself be a wildcard. */
static gboolean
covers (const char *entry, const char *name)
{
  if (g_str_equal (entry, INF_NAME_LIST_ALL) || g_str_equal (entry, name))
    return TRUE;
  return g_str_has_prefix (entry, "*.") && strlen (name) > strlen (entry + 1)
         && g_str_has_suffix (name, entry + 1);
}

/**
 * inf_name_list_has:
 * @name: a lowercase host name, or a wildcard entry of another list
 *
 * Returns: whether @list allows @name
 */
gboolean
inf_name_list_has (const char *list, const char *name)
{
  g_auto (GStrv) entries = g_strsplit (list, ",", -1);

  for (char **entry = entries; *entry; entry++)
    if (**entry && covers (*entry, name))
      return TRUE;
  return FALSE;
}

/**
 * inf_name_list_has_all:
 *
 * Returns: whether the list allows all hosts
 */
gboolean
inf_name_list_has_all (const char *list)
{
  return inf_name_list_has (list, INF_NAME_LIST_ALL);
}

/**
 * inf_name_list_find_missing:
 *
 * Returns: (transfer full) (nullable): the first entry of the list @wanted that @list does not
 *   allow, or %NULL if it allows all of them
 */
char *
inf_name_list_find_missing (const char *list, const char *wanted)
{
  g_auto (GStrv) entries = g_strsplit (wanted, ",", -1);

  for (char **entry = entries; *entry; entry++)
    if (**entry && !inf_name_list_has (list, *entry))
      return g_strdup (*entry);
  return NULL;
}
