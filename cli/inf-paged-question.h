#pragma once

#include <glib.h>

typedef enum
{
  INF_ANSWER_YES,
  INF_ANSWER_NO,
  INF_ANSWER_NO_TERMINAL,
  INF_ANSWER_TOO_LONG, /* an item does not fit on the screen */
} InfAnswer;

typedef enum
{
  INF_ITEM_REQUIRED,
  INF_ITEM_OPTIONAL,
  INF_ITEM_LEFT_OUT,
} InfItemChoice;

/* Starts the line of an optional item. */
#define INF_PAGED_QUESTION_MARK "*"

InfAnswer inf_paged_question_ask (const char *heading, char **items, const char *question);
InfAnswer inf_paged_question_choose (const char *heading, char **items, const char *question,
                                     InfItemChoice *choices);
