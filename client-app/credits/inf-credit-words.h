#pragma once

#include "client-app/credits/inf-entry-item.h"

const char *inf_credit_words_kind (const char *kind);
char *inf_credit_words_amount (const InfEntryFacts *facts);
char *inf_credit_words_job (const InfEntryFacts *facts);
char *inf_credit_words_time (gint64 unix_us, gint64 now_unix_us);
