#include "grid/submit/inputs/inf-look-ahead.h"

#include "libinfinity/views/inf-plan-view.h"

/* A yes can lead to further questions: a script in that folder imports a package, which has a
 * private file. So that the user is asked once, this chooses the files again as if all answers were
 * yes, and keeps nothing of that but the offers. */

#define MAX_ROUNDS 4

static gboolean
is_listed (const GPtrArray *offers, const InfOfferView *offer)
{
  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *other = offers->pdata[i];

      if (other->kind == offer->kind && g_str_equal (other->path, offer->path))
        return TRUE;
    }
  return FALSE;
}

/* Returns: whether one of the offers from index @first on can lead to others */
static gboolean
may_lead_further (const GPtrArray *offers, guint first)
{
  for (guint i = first; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (!offer->is_approved && offer->kind != INF_OFFER_VARIABLE
          && offer->kind != INF_OFFER_DESTINATION)
        return TRUE;
    }
  return FALSE;
}

/* Adds the offers that a yes would lead to. An error ends that, and is reported after the yes.
 * Reads nothing large. Blocks. */
void
inf_look_ahead_complete_offers (InfFileChoice *choice, const InfJobSpec *spec,
                                const InfJobFindings *findings, const InfJobContext *context,
                                InfCopy *copy)
{
  guint n_known = 0;

  for (guint round = 0; round < MAX_ROUNDS && may_lead_further (choice->offers, n_known); round++)
    {
      g_autoptr (InfJobFindings) scratch = inf_job_findings_copy (findings);
      g_autoptr (GPtrArray) offers
          = inf_file_choice_list_offers_after (choice->offers, spec, scratch, context, copy);

      n_known = choice->offers->len;
      for (guint i = 0; offers && i < offers->len; i++)
        {
          const InfOfferView *offer = offers->pdata[i];

          if (!offer->is_approved && !is_listed (choice->offers, offer))
            inf_record_list_add (choice->offers, &inf_offer_view_type, offer);
        }
    }
}
