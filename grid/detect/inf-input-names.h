#pragma once

#include "libinfinity/spec/inf-job-spec.h"

#include <sys/stat.h>

/* The local paths that a job names. Only Infinity's options and the program are certainly the
 * user's own text: a host can write a script, and choose an argument as in "./sim $(cat best)". All
 * functions block. */
typedef struct _InfInputNames InfInputNames;

typedef enum
{
  INF_NAMED_NOWHERE,
  INF_NAMED_BY_LINK,        /* in an input folder */
  INF_NAMED_BY_OPTION_LINK, /* on the way to the program, or to the path of an option */
  INF_NAMED_BY_HOST,        /* in its report about an earlier job */
  INF_NAMED_IN_SCRIPT,
  INF_NAMED_IN_VARIABLE,
  INF_NAMED_IN_ARGUMENT, /* by one of its words, as in the code of "sh -c" */
  INF_NAMED_AS_ARGUMENT, /* see inf_argument_list_values() */
} InfNaming;

/**
 * InfMention:
 * @path: absolute and canonical. It exists, and may lead through symbolic links
 * @source: (nullable): the script, variable, list or link that names it
 * @is_guess: whether the job may not need it: a match of a pattern, or see #InfShellPathFunc
 * @is_index: whether only the file that it is an index of is named
 */
typedef struct
{
  char *path;
  InfNaming naming;
  char *source;
  gboolean is_guess;
  gboolean is_index;
} InfMention;

typedef gboolean (*InfFileTest) (const char *real, gpointer user_data);

InfInputNames *inf_input_names_new (const InfJobSpec *spec, const InfJobFindings *findings,
                                    const GPtrArray *task_values);
void inf_input_names_free (InfInputNames *self);

void inf_input_names_add_script (InfInputNames *self, const char *path);
GPtrArray *inf_input_names_list_partly_read (const InfInputNames *self);
void inf_input_names_mention (InfInputNames *self, const char *path, InfNaming naming,
                              const char *source);
void inf_input_names_guess (InfInputNames *self, const char *path, InfNaming naming,
                            const char *source);
gboolean inf_input_names_read_calls (InfInputNames *self, InfFileTest gets_file,
                                     InfFileTest may_offer, gpointer user_data);
const GPtrArray *inf_input_names_get_mentions (const InfInputNames *self);
const GPtrArray *inf_input_names_get_guesses (const InfInputNames *self);
gboolean inf_input_names_is_mentioned (const InfInputNames *self, const char *path);

char *inf_input_names_find_users_link (const InfInputNames *self, const char *path);
gboolean inf_input_names_is_direct (const InfInputNames *self, const char *path);

const char *inf_input_names_find_match (const InfInputNames *self, const char *path);
gboolean inf_input_names_is_in_mentioned_folder (const InfInputNames *self, const char *path);
gboolean inf_input_names_ignore_number (const InfInputNames *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfInputNames, inf_input_names_free)
