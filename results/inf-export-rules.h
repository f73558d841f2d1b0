#pragma once

#include "results/inf-export-summary.h"
#include "results/inf-local-file.h"
#include "results/inf-output-rule.h"
#include "results/inf-result-manifest.h"

/* This many bytes at the start of a file identify scripts, programs and archives. */
#define INF_EXPORT_MAGIC_BYTES 4

/* What the destination has at an output's path. */
typedef enum
{
  INF_LOCAL_NOTHING,   /* or a job's link, which any file or link may replace */
  INF_LOCAL_SAME,      /* the output itself; a link may be disabled or working */
  INF_LOCAL_SENT,      /* the job's input file, unchanged */
  INF_LOCAL_DIFFERENT, /* any other file or working link */
  INF_LOCAL_BLOCKED,   /* something that the output can never replace, or a parent is no folder */
} InfLocalState;

/**
 * InfExportFacts:
 * @names: (array zero-terminated=1): the files and folders that the user asked to export
 * @path: like @job_path, but in from-HOST/ if another output has that path
 * @job_path: the path in the job
 * @unsent_folder: (nullable): the existing folder around the output that was neither sent nor
 *   created by a job; the outermost one, if its parents are like that too
 * @magic: the first bytes of the output
 * @local_magic: the first bytes of the local file
 * @local_version: its mode is from this node's records, so a host cannot claim a user's file
 *
 * Everything that decides what happens to one output.
 */
typedef struct
{
  const InfResultManifest *manifest;
  char **names;
  gboolean force;
  gboolean is_new_directory; /* this export created the destination */
  gboolean is_input_folder;  /* the destination is one of the job's inputs outside the project */
  gboolean is_offered;       /* it is outside the job's folders; see #InfOutputOffer */

  const char *path;
  const char *job_path;
  const char *unsent_folder;
  InfEntryKind kind;
  guint64 size_bytes;
  char magic[INF_EXPORT_MAGIC_BYTES];
  gboolean is_executable;
  gboolean is_selected;           /* @names has the output or a parent */
  gboolean is_requested;          /* @names has the output itself */
  gboolean is_in_search_path;     /* its parent is in PATH */
  gboolean will_be_in_repository; /* with the outputs, Git would take a parent for a repository */
  gboolean is_in_environment;     /* in the software of a venv or conda environment */
  gboolean lacks_cache_stamp;     /* see inf_cache_stamps_has_mismatch() */
  gboolean is_in_tagged_cache;    /* in a hidden folder that has the output CACHEDIR.TAG */
  InfOutputVersion version;
  gboolean stays_in_result;
  gboolean was_appended; /* an earlier export put the job's part into the local file */

  InfLocalState local;
  char local_magic[INF_EXPORT_MAGIC_BYTES];
  gboolean local_is_executable;
  gboolean local_is_disabled_link;
  gboolean local_is_enabled_link; /* a job's link that an export has enabled */
  gboolean local_is_working_link; /* the user's own */
  gboolean local_is_from_job;     /* a job created it, and only jobs have changed it */
  InfOutputVersion local_version;
  InfWriter local_writer;
  gboolean local_has_hard_links;
  gboolean
      local_is_start; /* it is writable, and the input or superseded, and the output has more */
  gboolean local_is_superseded;   /* it is the job's own earlier output, unchanged */
  gboolean local_is_interim;      /* the running job has delivered it, and now continues it */
  gboolean local_has_stale_part;  /* it has received lines that the output now lacks */
  gboolean local_has_users_lines; /* jobs began it by appending, and the user has added lines */
  guint64 delivered_bytes;        /* how much of the job's part it has received before */
} InfExportFacts;

typedef enum
{
  INF_EXPORT_ACTION_NONE,
  INF_EXPORT_ACTION_SET_TIME, /* of the local file, which has the same content */
  INF_EXPORT_ACTION_WRITE,
  INF_EXPORT_ACTION_WRITE_BESIDE, /* under a name that includes the job's */
  INF_EXPORT_ACTION_APPEND,       /* the part that the job added to its input */
} InfExportAction;

typedef struct
{
  InfExportAction action;
  InfExportNote note;
  InfExportReason reason;
  gboolean is_executable;        /* whether the written file gets execute permission */
  gboolean may_have_lost_update; /* see %INF_MEETING_MAY_HAVE_LOST_UPDATE */
  gboolean withholds_data;       /* see #InfExportSummary */
  gboolean enables_link;         /* otherwise a written link is disabled */
  gboolean is_in_place; /* the local file is extended, because a program may have it open */
} InfExportDecision;

gboolean inf_export_is_bookkeeping (const char *job_path);
InfExportDecision inf_export_decide (const InfExportFacts *facts);
gboolean inf_export_withholds_as_hidden (const InfResultManifest *manifest,
                                         const InfTreeEntry *entry);
