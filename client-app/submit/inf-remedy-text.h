#pragma once

#include "libinfinity/views/inf-remedy.h"

char *inf_remedy_text_format_label (const InfRemedy *remedy);
char *inf_remedy_text_describe (const InfRemedy *remedy);
