#include "libinfinity/views/inf-offer-command.h"

#include "common/inf-hint.h"

/* Shell commands that change the user's saved answers. A host may have chosen the paths in them. */

static void
append_word (GString *command, const char *option, const char *word)
{
  g_autofree char *quoted = inf_hint_quote (word);

  if (option)
    g_string_append_printf (command, " %s", option);
  g_string_append_printf (command, " %s", quoted);
}

static GString *
begin_command (const char *name, const char *owner)
{
  GString *command = g_string_new (name);

  if (owner)
    append_word (command, "--project", owner);
  return command;
}

static const char *
choose_option (const InfOfferView *offer)
{
  if (inf_offer_view_is_private (offer))
    return "--leave-out";
  if (offer->kind == INF_OFFER_DESTINATION)
    return "--to";
  return inf_offer_view_is_software (offer) ? "--with" : NULL;
}

/**
 * inf_offers_format_command:
 * @offers: (element-type InfOfferView)
 * @owner: (nullable): their project or job file, unless it is that of the current directory
 *
 * Returns: (transfer full): the command that answers all of @offers that have no answer yet. It
 *   leaves out what is private
 */
char *
inf_offers_format_command (const GPtrArray *offers, const char *owner)
{
  GString *command = begin_command ("infinity places add", owner);

  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (!offer->is_approved)
        append_word (command, choose_option (offer), offer->path);
    }
  return g_string_free (command, FALSE);
}

/* Returns: (transfer full): the command that removes an answer, without its last argument */
char *
inf_offers_format_removal (const char *owner)
{
  return g_string_free (begin_command ("infinity places remove", owner), FALSE);
}

/* Returns: whether one of @offers has no answer yet, and may be left out */
gboolean
inf_offers_may_be_left_out (const GPtrArray *offers)
{
  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (!offer->is_approved && inf_offer_view_is_private (offer))
        return TRUE;
    }
  return FALSE;
}
