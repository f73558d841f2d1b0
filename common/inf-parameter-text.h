#pragma once

#include <stddef.h>

#define INF_PARAMETER_TEXT_MAX_PARAMETERS 64

typedef struct
{
  const char *name;
  const char *value;
} InfParameter;

/* The named values of one array task. */
typedef struct
{
  InfParameter items[INF_PARAMETER_TEXT_MAX_PARAMETERS];
  size_t n_items;
} InfParameters;

char *inf_parameter_text_join (const InfParameters *parameters);
void inf_parameter_text_split (char *text, InfParameters *parameters);
bool inf_parameter_text_is_placeholder (const char *text, char previous, const char *name);
