#pragma once

#include "libinfinity/views/inf-plan-view.h"

char *inf_offer_text_format_path (const char *path);
char *inf_offer_text_format_amount (guint n_files, guint64 size_bytes);
char *inf_offer_text_describe (const InfOfferView *offer);
