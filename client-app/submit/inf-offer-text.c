#include "client-app/submit/inf-offer-text.h"

#include "common/inf-display.h"
#include "common/inf-sanitize.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <string.h>

/* Plain text about the paths that a job sends. A host may have chosen their names. */

/* A reason must not crowd out the paths. */
#define MAX_SOURCE_CHARACTERS 80

/* Returns: (transfer full): @path on one line, with "~" for the home directory */
char *
inf_offer_text_format_path (const char *path)
{
  g_autofree char *abbreviated = inf_display_path (path);

  return inf_sanitize_path (abbreviated);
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

/* Returns: (transfer full): the link, script or list that has led to @offer */
static char *
format_source (const InfOfferView *offer)
{
  g_autofree char *source = inf_offer_text_format_path (offer->source);
  gboolean shows_folder = offer->kind == INF_OFFER_LINKED || strchr (source, '*');
  g_autofree char *shown = shows_folder ? g_strdup (source) : g_path_get_basename (source);

  if (g_utf8_strlen (shown, -1) <= MAX_SOURCE_CHARACTERS)
    return g_steal_pointer (&shown);
  g_autofree char *start = g_utf8_substring (shown, 0, MAX_SOURCE_CHARACTERS);
  return g_strconcat (start, "…", NULL);
}

static char *
describe_reason (const InfOfferView *offer)
{
  g_autofree char *source = format_source (offer);

  switch (offer->kind)
    {
    case INF_OFFER_REPOSITORY:
      return g_strdup (_ ("The repository, also what Git ignores"));
    case INF_OFFER_PROJECT:
      return g_strdup (_ ("The project"));
    case INF_OFFER_LINKED:
      /* Translators: %s is the path of a symbolic link */
      return g_strdup_printf (_ ("Linked from “%s”"), source);
    case INF_OFFER_FOLDER:
      return g_strdup (_ ("The whole folder, because the job names many paths in it"));
    case INF_OFFER_GUESS:
      return g_strdup (_ ("A guess, for a path that the job computes or matches"));
    case INF_OFFER_SOFTWARE:
      return g_strdup (_ ("Software that the job uses"));
    case INF_OFFER_REPORTED:
      return g_strdup (_ ("Named by a host"));
    case INF_OFFER_REPORTED_SOFTWARE:
      return g_strdup (_ ("Software named by a host"));
    case INF_OFFER_INSTALLATION:
      return g_strdup (_ ("An installation that the job uses"));
    case INF_OFFER_PRIVATE:
      return g_strdup (_ ("Private, by name or permissions"));
    case INF_OFFER_STARTUP:
      /* Translators: %s is the name of a program, such as R */
      return g_strdup_printf (_ ("A startup file of %s"), source);
    case INF_OFFER_VARIABLE:
      /* Translators: %s is the name of a file */
      return g_strdup_printf (_ ("Your variable, named in “%s”"), source);
    case INF_OFFER_DESTINATION:
      return g_strdup (_ ("Not sent, but the job starts there or its outputs go there"));
    case INF_OFFER_NAMED:
    default:
      if (!*offer->source)
        return g_strdup (_ ("Named in the command"));
      /* Translators: %s is the name of a script or a list */
      return g_strdup_printf (_ ("Named in “%s”"), source);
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

/* Returns: (transfer full): a line each for why the job would get @offer, how large it is, and
 *   whether the answer holds for all projects */
char *
inf_offer_text_describe (const InfOfferView *offer)
{
  g_autofree char *reason = describe_reason (offer);
  g_autofree char *amount = describe_amount (offer);
  GString *text = g_string_new (reason);

  if (offer->kind != INF_OFFER_VARIABLE && offer->kind != INF_OFFER_DESTINATION)
    g_string_append_printf (text, "\n%s", amount);
  if (offer->is_for_all_projects)
    g_string_append_printf (text, "\n%s", _ ("For all projects"));
  return g_string_free (text, FALSE);
}
