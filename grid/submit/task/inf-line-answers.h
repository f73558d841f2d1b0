#pragma once

#include <glib.h>

/**
 * InfLineAnswer:
 * @value: a number, or any other text
 * @unit: (nullable): the word after a number
 */
typedef struct
{
  const char *name;
  const char *value;
  const char *unit;
} InfLineAnswer;

/* @answer is valid only during the call. */
typedef void (*InfLineAnswerFunc) (const InfLineAnswer *answer, gpointer user_data);

gboolean inf_line_answers_parse (const char *line, const char *task_value, InfLineAnswerFunc func,
                                 gpointer user_data);
char *inf_line_answers_from_report (const char *answer, const char *label);
