#pragma once

#include "libinfinity/views/inf-plan-view.h"

/* What to say after the command, if inf_offers_may_be_left_out(). */
#define INF_OFFERS_SEND_ADVICE                                                                     \
  "replace --leave-out with --private to send that file, or with -x to send that variable"

char *inf_offers_format_command (const GPtrArray *offers, const char *owner);
char *inf_offers_format_removal (const char *owner);
gboolean inf_offers_may_be_left_out (const GPtrArray *offers);
