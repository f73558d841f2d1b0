#pragma once

#include <glib.h>

typedef enum
{
  INF_ANSWER_YES,
  INF_ANSWER_NO,
  INF_ANSWER_NO_TERMINAL,
  INF_ANSWER_TOO_LONG, /* an item does not fit on the screen */
} InfAnswer;

InfAnswer inf_paged_question_ask (const char *heading, char **items, const char *question);
