#include "grid/submit/inputs/inf-input-check.h"

#include "common/inf-fd.h"
#include "common/inf-plain-text.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LARGE_RESULT_BYTES (G_GUINT64_CONSTANT (2) << 30)

/* An unreadable file passes, because the submission reports it with the reason. */
static gboolean
starts_as_expected (const char *path, const char *pattern)
{
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  char start[1024];
  gssize n_bytes = fd >= 0 ? read (fd, start, sizeof start) : 0;
  gsize length;

  if (n_bytes <= 0)
    return TRUE;
  g_autofree char *text = inf_plain_text_convert (start, (gsize)n_bytes, &length);
  return strlen (text) == length
         && g_regex_match_simple (pattern, text, G_REGEX_RAW | G_REGEX_ANCHORED, 0);
}

/* Checks the main input of @spec, a complete job of @builtin, and estimates its result. Blocks. */
void
inf_input_check_builtin (InfInputCheck *check, const InfJobSpec *spec,
                         const InfJobFindings *findings, const InfBuiltin *builtin)
{
  const char *name = NULL;
  InfBuiltinSource source = inf_builtin_find_source (builtin, spec->args, &name);
  g_autofree char *path = source == INF_BUILTIN_SOURCE_FILE && name
                              ? inf_job_spec_find_local_path (spec, findings, name)
                              : NULL;
  struct stat info = { 0 };

  if (path && stat (path, &info) == 0
      && !(S_ISREG (info.st_mode) && starts_as_expected (path, builtin->input->pattern)))
    {
      check->refusal = inf_cause_copy (&(InfCause){ INF_CAUSE_UNSUITABLE_INPUT, .other = name,
                                                    .detail = builtin->input->description });
      return;
    }
  guint64 result_bytes = inf_builtin_estimate_output (builtin, spec->args, (guint64)info.st_size);
  check->large_result_bytes = result_bytes > LARGE_RESULT_BYTES ? result_bytes : 0;
}
