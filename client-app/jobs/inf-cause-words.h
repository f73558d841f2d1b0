#pragma once

#include <glib.h>

char *inf_cause_words (GVariant *cause);
