#pragma once

#include "libinfinity/views/inf-remedy.h"

/* Each code is one row in a file of causes/. */
typedef enum
{
  INF_CAUSE_NONE,
#define CAUSE(id, ...) INF_CAUSE_##id,
#include "libinfinity/views/causes/inf-all.def"
#undef CAUSE
  INF_N_CAUSES
} InfCauseCode;

typedef enum
{
  INF_SEVERITY_NONE, /* the cause is no notice */
  INF_SEVERITY_NOTE,
  INF_SEVERITY_WARNING,
  INF_SEVERITY_ERROR,
} InfSeverity;

/* Decides where a screen shows a notice. */
typedef enum
{
  INF_TOPIC_OUTCOME,
  INF_TOPIC_SUBMISSION,
  INF_TOPIC_SOFTWARE,
  INF_TOPIC_CHECKPOINT,
  INF_TOPIC_ROUTINE, /* only scripts get it */
} InfTopic;

typedef struct _InfCause InfCause;

/**
 * InfCause:
 * @severity: if it is unset, a copy gets that of @code. So does @topic
 * @host: the name of the host at fault
 * @phase: the name of the job's state at the time
 * @detail: untrusted; a message of the system or the program
 * @error_line: untrusted; the program's last line, if it was printed just before the end
 * @last_file: untrusted; without such a line, the relative path of the file that it wrote last
 * @advice: the text of @then about missing software, for scripts and from earlier releases
 * @missing: the software that the program reported as missing
 * @unusable: (element-type InfUnusableHost): the rejected hosts; for a job, only the first few
 * @paths: untrusted; the files that a notice is about, or its hosts or software
 * @n_more_paths: how many were left out of @paths
 * @targets: untrusted; if @paths are links, where each leads
 * @job: the name of the job, for a command
 * @text: the English message of an earlier release
 * @remedy: replaces the usual remedy for @code. It may apply to the program or path @program
 * @value: the new value for @remedy
 * @settings: (nullable): as in #InfRemedy
 * @first: (nullable): the earlier cause that led to this one
 * @then: (nullable): a consequence of this cause, or why it could not be overcome
 * @because: (nullable): a more specific cause, which is worded in place of @detail
 *
 * Why a job waits, has failed or was cancelled. With a severity, it is a notice: something else
 * that the user should know about the job. @code determines which members are used. Fill one on the
 * stack, and call inf_cause_copy() to retain or explain it.
 */
struct _InfCause
{
  InfCauseCode code;
  InfSeverity severity;
  InfTopic topic;
  const char *host;
  const char *phase;
  const char *detail;
  const char *error_line;
  const char *last_file;
  const char *advice;
  gint32 status;
  gint32 signal;
  guint64 limit_us;
  guint64 duration_us;
  gint64 time_unix_us;
  char **missing;

  guint32 found;
  guint32 requested;
  guint32 free_slots;
  guint32 total_slots;
  guint64 free_ucredits;
  guint64 needed_ucredits;
  guint64 price_ucredits;
  guint64 max_price_ucredits;
  guint64 memory_bytes;
  guint64 requested_bytes;
  const char *arch;
  const char *version;
  const char *needed;
  const char *program;
  const char *other;
  GPtrArray *unusable;
  guint32 n_more_unusable;

  char **paths;
  guint32 n_more_paths;
  char **targets;
  const char *job;
  const char *directory;
  const char *other_directory;
  const char *text;

  InfRemedyCode remedy;
  guint64 value;
  GVariant *settings;
  InfCause *first;
  InfCause *then;
  InfCause *because;
};

typedef struct
{
  const char *name;
  InfCause *cause;
} InfUnusableHost;

/**
 * InfCauseStyle:
 * @INF_CAUSE_STYLE_MESSAGE: like an error message
 * @INF_CAUSE_STYLE_DETAILED: a message that also lists the unusable hosts
 * @INF_CAUSE_STYLE_SENTENCE: a full sentence, for the apps
 * @INF_CAUSE_STYLE_SUMMARY: such a sentence without its error line, or else without its detail
 * @INF_CAUSE_STYLE_TERMINAL: a notice with its severity, and a line with its remedy if it has one
 */
typedef enum
{
  INF_CAUSE_STYLE_MESSAGE,
  INF_CAUSE_STYLE_DETAILED,
  INF_CAUSE_STYLE_SENTENCE,
  INF_CAUSE_STYLE_SUMMARY,
  INF_CAUSE_STYLE_TERMINAL,
} InfCauseStyle;

/* A field that points to a cause, or is %NULL. It is encoded as by inf_cause_to_variant(). */
#define INF_CAUSE(S, m) INF_MEMBER (S, m, inf_field_cause, INF_IS (S, m, InfCause *))
/* Likewise in a message from a host, which can send only the codes that are listed for hosts. */
#define INF_HOST_CAUSE(S, m) INF_MEMBER (S, m, inf_field_host_cause, INF_IS (S, m, InfCause *))
/* Likewise as a string from inf_cause_to_text(), where earlier releases stored a sentence. */
#define INF_HOST_CAUSE_TEXT(S, m)                                                                  \
  INF_MEMBER (S, m, inf_field_host_cause_text, INF_IS (S, m, InfCause *))
/* Likewise in a view, where `detail` and `advice` also have the English text of nested causes. */
#define INF_SHOWN_CAUSE(S, m) INF_MEMBER (S, m, inf_field_shown_cause, INF_IS (S, m, InfCause *))
extern const InfFieldType inf_field_cause, inf_field_host_cause, inf_field_host_cause_text,
    inf_field_shown_cause;

GVariant *inf_cause_to_variant (const InfCause *cause);
InfCause *inf_cause_from_variant (GVariant *value);
char *inf_cause_to_text (const InfCause *cause);
InfCause *inf_cause_from_host_text (const char *text);
const char *inf_cause_code_get_text (InfCauseCode code);
char *inf_cause_format_time (gint64 unix_us);
InfCause *inf_cause_copy (const InfCause *cause);
InfCause *inf_cause_copy_for_view (const InfCause *cause);
void inf_cause_set (InfCause **member, const InfCause *cause);
gboolean inf_cause_equal (const InfCause *one, const InfCause *other);
gboolean inf_cause_is (const InfCause *cause, InfCauseCode code);
gboolean inf_cause_is_suspension (const InfCause *cause);
const InfCause *inf_cause_get_root (const InfCause *cause);
InfRemedy *inf_cause_dup_remedy (const InfCause *cause);
char *inf_cause_explain (const InfCause *cause, InfCauseStyle style);
char *inf_cause_format_shell_remedy (const InfCause *cause);
char *inf_cause_explain_suspension (const InfCause *cause, InfCauseStyle style);
char *inf_cause_list_unusable (const InfCause *cause, const char *separator);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCause, inf_record_unref)
