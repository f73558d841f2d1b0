#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/client/inf-service.h"
#include "libinfinity/views/inf-credits-view.h"

#define INF_TYPE_CREDITS_ACCOUNT (inf_credits_account_get_type ())
G_DECLARE_FINAL_TYPE (InfCreditsAccount, inf_credits_account, INF, CREDITS_ACCOUNT, InfItem)

/**
 * InfCreditsAccount:
 *
 * The properties of `Credits1`, and their texts. infinityd updates them every second while a job
 * runs, so the apps need no timer.
 */
struct _InfCreditsAccount
{
  InfItem parent_instance;

  InfCreditsView view;
  InfService *service;
  guint64 usual_price_ucredits; /* per second; 0 until it is loaded */

  gboolean is_open; /* whether the user is signed in to a grid */
  char *balance_text;
  char *available_text;
  char *escrowed_text;
  char *earned_text;
  char *paid_text;
  char *allowance_text;
  char *worth_text; /* empty while the usual price is unknown */
  gboolean has_rate;
  char *rate_text;
  char **rate_classes;
  char *description;
};

void inf_credits_account_follow (InfCreditsAccount *self, InfService *service);
void inf_credits_account_load_usual_price (InfCreditsAccount *self);
