#pragma once

#include "common/record/inf-record.h"

#define INF_PROGRESS_LINE_MAX_BYTES 4096
#define INF_PROGRESS_TEXT_MAX_BYTES 256
#define INF_PROGRESS_ANSWER_MAX_BYTES 64

/**
 * InfProgressKind:
 * @INF_PROGRESS_PLAIN: any line of output
 * @INF_PROGRESS_FRACTION: `@infinity progress FRACTION TEXT…`
 * @INF_PROGRESS_SUMMARY: `@infinity summary TEXT…`
 * @INF_PROGRESS_ANSWER: `@infinity answer VALUE LABEL…`
 * @INF_PROGRESS_STEP: `@infinity step TEXT…`, from a workflow's queue; the text is not shortened
 */
typedef enum
{
  INF_PROGRESS_PLAIN,
  INF_PROGRESS_FRACTION,
  INF_PROGRESS_SUMMARY,
  INF_PROGRESS_ANSWER,
  INF_PROGRESS_STEP,
} InfProgressKind;

/* The steps of a workflow's attempt. */
typedef struct
{
  guint n_ended;
  guint n_failed;
  guint n_steps;
} InfStepCounts;

extern const InfRecordType inf_step_counts_type;

char *inf_step_counts_describe (const InfStepCounts *counts, guint n_restarts);

/**
 * InfProgressLine:
 * @fraction: 0 to 1, for %INF_PROGRESS_FRACTION
 * @text: the text after the keywords, or the whole line for %INF_PROGRESS_PLAIN; UTF-8 without
 *   control characters
 * @is_cut: whether the line is longer than %INF_PROGRESS_LINE_MAX_BYTES and continues in the next
 *   piece
 */
typedef struct
{
  InfProgressKind kind;
  double fraction;
  const char *text;
  gboolean is_cut;
} InfProgressLine;

typedef void (*InfProgressLineFunc) (const InfProgressLine *line, gpointer user_data);

typedef struct _InfProgressParser InfProgressParser;

InfProgressParser *inf_progress_parser_new (InfProgressLineFunc func, gpointer user_data);
void inf_progress_parser_free (InfProgressParser *parser);

void inf_progress_parser_feed (InfProgressParser *parser, const void *data, gsize size_bytes);
void inf_progress_parser_finish (InfProgressParser *parser);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfProgressParser, inf_progress_parser_free)
