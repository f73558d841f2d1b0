#include "client-app/submit/inf-offer-text.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

/* Plain text about the paths that a job sends. A host may have chosen their names. */

/* Other characters could start a line that looks like another path, or reorder the text. */
static gboolean
is_harmless (gunichar c)
{
  return g_unichar_isprint (c) && (c == ' ' || !g_unichar_isspace (c));
}

/* Returns: (transfer full): @path on one line, with "~" for the home directory */
char *
inf_offer_text_format_path (const char *path)
{
  const char *below = *path == '/' ? inf_path_get_below (path, g_get_home_dir ()) : NULL;
  g_autofree char *abbreviated = below ? g_build_filename ("~", below, NULL) : g_strdup (path);
  g_autofree char *valid = g_utf8_make_valid (abbreviated, -1);
  GString *text = g_string_new (NULL);

  for (const char *next = valid; *next; next = g_utf8_next_char (next))
    {
      gunichar c = g_utf8_get_char (next);

      if (is_harmless (c))
        g_string_append_unichar (text, c);
      else
        g_string_append_printf (text, "\\u%04x", c);
    }
  return g_string_free (text, FALSE);
}

/* Returns: (transfer full): a text such as "3 files, 1.2 KiB" */
char *
inf_offer_text_format_amount (guint n_files, guint64 size_bytes)
{
  g_autofree char *count = inf_ui_format_count (n_files);
  g_autofree char *size = inf_ui_format_size (size_bytes);

  /* Translators: number of files, their size */
  return g_strdup_printf (ngettext ("%s file, %s", "%s files, %s", n_files), count, size);
}

static char *
describe_reason (const InfOfferView *offer)
{
  g_autofree char *source = inf_offer_text_format_path (offer->source);
  g_autofree char *name = g_path_get_basename (source);
  gboolean is_pattern = strchr (source, '*') != NULL;

  switch (offer->kind)
    {
    case INF_OFFER_REPOSITORY:
      return g_strdup (_ ("The repository, also what Git ignores"));
    case INF_OFFER_PROJECT:
      return g_strdup (_ ("The project"));
    case INF_OFFER_LINKED:
      /* Translators: %s is the path of a symbolic link */
      return g_strdup_printf (_ ("Linked from “%s”"), source);
    case INF_OFFER_SOFTWARE:
      return g_strdup (_ ("Software that the job uses, also private files"));
    case INF_OFFER_NAMED:
    default:
      if (!*source)
        return g_strdup (_ ("Named in the command"));
      /* Translators: %s is the name of a script or a list */
      return g_strdup_printf (_ ("Named in “%s”"), is_pattern ? source : name);
    }
}

/* infinityd stops counting once it knows that a folder is large. */
static char *
describe_amount (const InfOfferView *offer)
{
  if (!inf_project_folder_is_large (offer->n_files, 0))
    return inf_offer_text_format_amount (offer->n_files, offer->size_bytes);
  g_autofree char *count = inf_ui_format_count (offer->n_files - 1);
  g_autofree char *size = inf_ui_format_size (offer->size_bytes);

  /* Translators: a large number, and a size */
  return g_strdup_printf (_ ("More than %s files, at least %s"), count, size);
}

/* Returns: (transfer full): two lines: why the job would get @offer, and how large it is */
char *
inf_offer_text_describe (const InfOfferView *offer)
{
  g_autofree char *reason = describe_reason (offer);
  g_autofree char *amount = describe_amount (offer);

  return g_strjoin ("\n", reason, amount, NULL);
}
