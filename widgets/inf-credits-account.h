#pragma once

#include "libinfinity/inf-item.h"
#include "libinfinity/inf-service.h"

#define INF_TYPE_CREDITS_ACCOUNT (inf_credits_account_get_type ())
G_DECLARE_FINAL_TYPE (InfCreditsAccount, inf_credits_account, INF, CREDITS_ACCOUNT, InfItem)

void inf_credits_account_follow (InfCreditsAccount *self, InfService *service);
