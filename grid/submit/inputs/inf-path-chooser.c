#include "grid/submit/inputs/inf-path-chooser.h"

#include "common/inf-dir.h"
#include "common/inf-display.h"
#include "common/inf-hint.h"
#include "grid/detect/inf-installation.h"
#include "grid/detect/inf-main-script.h"
#include "grid/detect/inf-place-set.h"
#include "grid/detect/inf-prefix.h"
#include "grid/submit/inputs/inf-approvals.h"
#include "grid/submit/inputs/inf-file-gate.h"
#include "grid/submit/inputs/inf-job-file-paths.h"
#include "grid/submit/inputs/inf-job-software.h"
#include "grid/submit/inputs/inf-offer-rules.h"
#include "grid/submit/inputs/inf-private-offers.h"
#include "grid/submit/inputs/inf-variable-choice.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

/* Chooses the user's files for a job, in this order:
 *
 *   1. the named paths that it certainly gets, so that detection can read them;
 *   2. its software, again if the scripts use further inputs;
 *   3. the other named paths, unless the software has them;
 *   4. the files in all those inputs, and the targets of their links.
 *
 * A path that needs approval and lacks it is only listed, and then nothing large is read. The
 * author of a name or a link never matters. Only options and the program name paths, and not
 * through a user's link. */

#define MAX_DETECTIONS 8
#define MAX_READINGS 8
#define MAX_SCRIPTS 256
/* This many offers in one folder become an offer of the folder. */
#define MIN_MERGED_OFFERS 10
#define SEARCH_PATHS "^(|LD_LIBRARY_|MODULE|PYTHON)PATH="

typedef struct
{
  const InfJobSpec *spec;
  InfJobFindings *findings;
  InfInputNames *names;
  InfApprovals *approvals;
  InfPlaceSet *places;
  InfPlaceFilter *filter; /* that of @places */
  InfSoftware *software;  /* NULL before detection, or if the job has none */
  GPtrArray *real_inputs; /* of the spec's own inputs, once their links are checked */
  GPtrArray *chosen;      /* ends with NULL; findings->chosen_inputs borrows its items */
  GPtrArray *aliases;     /* the named paths that lead to inputs through links */
  GPtrArray *offers;
  GHashTable *offered; /* the set of their paths */
  GPtrArray *unsent;   /* see #InfFileChoice */
  GPtrArray *refused;  /* the real paths of arguments that need a question, if none is possible */
  GPtrArray *private_matches; /* of the patterns in its commands */
  guint n_scripts;
} Chooser;

static void
chooser_clear (Chooser *self)
{
  if (self->chosen)
    self->findings->chosen_inputs = g_strdupv ((char **)self->chosen->pdata);
  g_clear_pointer (&self->places, inf_place_set_free);
  g_clear_pointer (&self->names, inf_input_names_free);
  g_clear_pointer (&self->approvals, inf_approvals_free);
  inf_record_unref (self->software);
  g_clear_pointer (&self->real_inputs, g_ptr_array_unref);
  g_clear_pointer (&self->chosen, g_ptr_array_unref);
  g_clear_pointer (&self->aliases, g_ptr_array_unref);
  g_clear_pointer (&self->offers, g_ptr_array_unref);
  g_clear_pointer (&self->offered, g_hash_table_unref);
  g_clear_pointer (&self->unsent, g_ptr_array_unref);
  g_clear_pointer (&self->refused, g_ptr_array_unref);
  g_clear_pointer (&self->private_matches, g_ptr_array_unref);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Chooser, chooser_clear)

static void
add_offer (Chooser *self, const char *path, InfOfferKind kind, const char *source,
           gboolean is_approved)
{
  g_autofree char *shown = g_utf8_make_valid (source ?: "", -1);
  const InfOfferView offer = { path, kind, shown, .is_approved = is_approved,
                               .is_for_all_projects = kind == INF_OFFER_INSTALLATION };

  if (g_hash_table_add (self->offered, g_strdup (path)))
    inf_record_list_add (self->offers, &inf_offer_view_type, &offer);
}

static void
choose (Chooser *self, const char *real)
{
  g_ptr_array_add (self->chosen, g_strdup (real));
  self->findings->chosen_inputs = (char **)self->chosen->pdata;
}

/* Returns: (nullable): the one of @roots that is @real, or that is sent with it */
static const char *
find_root (const Chooser *self, char **roots, const char *real)
{
  for (; *roots; roots++)
    if (inf_place_filter_sends (self->filter, *roots, real))
      return *roots;
  return NULL;
}

static gboolean
is_in_match (const Chooser *self, const char *path)
{
  const char *match = inf_input_names_find_match (self->names, path);

  return match && inf_place_filter_sends (self->filter, match, path);
}

static gboolean
is_input (const Chooser *self, const char *real)
{
  return find_root (self, (char **)self->real_inputs->pdata, real)
         || find_root (self, (char **)self->chosen->pdata, real);
}

/* A script may name itself. The job always gets its programs. */
static gboolean
is_program (const Chooser *self, const char *real)
{
  for (guint i = 0; i <= self->spec->commands->len; i++)
    {
      const char *program = inf_job_spec_get_program (self->spec, i);
      gboolean is_local = inf_job_spec_is_local_program (self->spec, program);
      g_autofree char *real_program = is_local ? realpath (program, NULL) : NULL;

      if (g_strcmp0 (real_program, real) == 0)
        return TRUE;
    }
  return FALSE;
}

/* The job gets its image as its root, and not as a file. */
static gboolean
is_image (const Chooser *self, const char *real)
{
  g_autofree char *image = self->spec->image ? realpath (self->spec->image, NULL) : NULL;

  return g_strcmp0 (image, real) == 0;
}

/* A folder counts if the job gets any software from it, as with "PATH=~/tools/bin". */
static gboolean
is_software (const Chooser *self, const InfMention *mention, const char *real)
{
  const InfSoftware *software = self->software;

  if (!software || inf_path_is_within (inf_job_spec_get_working_dir (self->spec), real))
    return FALSE;
  /* An image's files are not this machine's. */
  if (self->spec->image)
    return FALSE;
  return inf_manifest_resolve (software->manifest, real)
         || inf_tree_lookup (software->manifest->entries, mention->path);
}

/* Returns: whether @real is, contains or lies in software that awaits approval */
static gboolean
may_become_software (const Chooser *self, const char *real)
{
  char **unapproved = self->software ? self->software->unapproved : NULL;

  if (inf_path_is_within (inf_job_spec_get_working_dir (self->spec), real))
    return FALSE;
  for (; unapproved && *unapproved; unapproved++)
    if (inf_path_is_within (real, *unapproved) || inf_path_is_within (*unapproved, real))
      return TRUE;
  return FALSE;
}

/* Scripts repeat the shell's search paths, with folders that the job doesn't need. */
static gboolean
is_in_search_path (char **env, const char *path)
{
  for (; env && *env; env++)
    {
      if (!g_regex_match_simple (SEARCH_PATHS, *env, G_REGEX_RAW, 0))
        continue;
      g_auto (GStrv) dirs = g_strsplit (strchr (*env, '=') + 1, ":", -1);
      if (g_strv_contains ((const char *const *)dirs, path))
        return TRUE;
    }
  return FALSE;
}

static gboolean
is_searched (const Chooser *self, const char *path)
{
  return is_in_search_path (self->spec->software_env, path)
         || is_in_search_path (self->spec->tool_env, path);
}

static InfOfferKind
get_offer_kind (const InfMention *mention)
{
  if (mention->naming == INF_NAMED_BY_HOST)
    return INF_OFFER_REPORTED;
  if (mention->is_guess)
    return INF_OFFER_GUESS;
  return mention->naming < INF_NAMED_IN_SCRIPT ? INF_OFFER_LINKED : INF_OFFER_NAMED;
}

/* Returns: (nullable): the approved path that covers @real. It is listed among the offers */
static const char *
find_approval (Chooser *self, const InfMention *mention, const char *real)
{
  const char *approved = find_root (self, self->findings->approved_inputs, real);

  if (approved)
    add_offer (self, approved, get_offer_kind (mention), mention->source, TRUE);
  return approved;
}

static gboolean
is_approved_software (const Chooser *self, const char *real)
{
  return g_strv_contains ((const char *const *)self->findings->installations, real)
         || g_strv_contains ((const char *const *)self->findings->chosen_software, real)
         || g_strv_contains ((const char *const *)self->spec->with, real);
}

static void
offer (Chooser *self, const InfMention *mention, const char *real)
{
  InfOfferKind kind = get_offer_kind (mention);

  /* The job gets nothing of some approved software, such as the folder in "module use DIR". */
  if (mention->naming == INF_NAMED_IN_SCRIPT && g_file_test (real, G_FILE_TEST_IS_DIR)
      && is_approved_software (self, real))
    return;
  if (mention->naming != INF_NAMED_BY_OPTION_LINK && may_become_software (self, real))
    return;

  g_autofree char *repository
      = inf_mention_find_repository (mention, real, self->spec, self->findings, self->filter);
  add_offer (self, repository ?: real, repository ? INF_OFFER_REPOSITORY : kind, mention->source,
             FALSE);
}

/* Chooses @real, which lies in the @approved path. */
static void
choose_approved (Chooser *self, const InfMention *mention, const char *real, const char *approved)
{
  g_autofree char *repository
      = inf_mention_find_repository (mention, real, self->spec, self->findings, self->filter);

  if (self->chosen->len >= INF_JOB_SPEC_MAX_INPUTS)
    choose (self, approved);
  else
    choose (self, repository && inf_path_is_within (repository, approved) ? repository : real);
}

/* Returns: the verdict that the scan of an input has for @real, if there is such an input */
static InfVerdict
check_as_input (const Chooser *self, const char *real)
{
  struct stat info;

  if (!inf_job_spec_sends_path (self->spec, self->findings, real) || lstat (real, &info) != 0)
    return INF_VERDICT_OUTSIDE;
  return inf_place_set_check (self->places, INF_PLACE_KIND_DATA, real, info.st_mode, NULL);
}

/* That answer is only about the guess, so the job still gets the certain paths below it. */
static gboolean
is_left_out_guess (Chooser *self, const InfMention *mention, const char *real)
{
  g_autofree char *source = g_utf8_make_valid (mention->source ?: "", -1);
  const InfOfferView offer
      = { real, INF_OFFER_GUESS, source, .is_approved = TRUE, .is_left_out = TRUE };

  if (!g_strv_contains ((const char *const *)self->approvals->left_out_guesses, real))
    return FALSE;
  if (!g_hash_table_contains (self->offered, real))
    inf_record_list_add (self->offers, &inf_offer_view_type, &offer);
  return TRUE;
}

/* A dependent job finds the outputs of the jobs before it with a pattern, as in `cat *.out`. */
static bool
is_matched_output (const Chooser *self, const InfMention *mention, const char *real)
{
  return mention->is_guess && inf_path_is_within (real, inf_job_spec_get_working_dir (self->spec))
         && g_strv_contains ((const char *const *)self->findings->seen_outputs, real);
}

/* A yes for a guess must not send a private file. */
static bool
is_private_match (const Chooser *self, const InfMention *mention, const char *real)
{
  struct stat info;

  return mention->is_guess && lstat (real, &info) == 0 && S_ISREG (info.st_mode)
         && inf_place_filter_check_private (self->filter, real, info.st_mode)
                == INF_VERDICT_PRIVATE;
}

/* Chooses or offers @real, which is not among the inputs.
 *
 * @is_final: whether the software is known. Before that, a path may yet turn out to be part of it
 * Returns: whether the job gets it */
static gboolean
decide (Chooser *self, const InfMention *mention, const char *real, gboolean is_final)
{
  const InfJobSpec *spec = self->spec;
  gboolean is_search_dir
      = mention->naming != INF_NAMED_BY_LINK && is_searched (self, mention->path);

  if (mention->is_guess && is_final && is_left_out_guess (self, mention, real))
    return FALSE;
  if (inf_place_filter_get_answer (self->filter, real) == INF_VERDICT_DECLINED)
    {
      if (is_final && mention->naming >= INF_NAMED_IN_SCRIPT)
        g_ptr_array_add (self->unsent, g_strdup (mention->path));
      return FALSE;
    }
  if (is_search_dir || !inf_mention_may_be_offered (mention, real, spec, self->findings))
    {
      if (is_final && inf_mention_is_missed (mention, real, spec, self->findings))
        g_ptr_array_add (self->unsent, g_strdup (mention->path));
      return FALSE;
    }
  /* Not all matches of a pattern are listed, so too many must end in a refusal. */
  bool is_surplus = mention->is_guess && self->chosen->len >= INF_JOB_SPEC_MAX_INPUTS;
  if (!is_surplus
      && (inf_mention_is_sent_unasked (mention, real, spec, self->names, self->filter)
          || is_matched_output (self, mention, real)))
    {
      choose (self, real);
      return TRUE;
    }

  /* The scan asks about a private file in an input. */
  if (check_as_input (self, real) == INF_VERDICT_PRIVATE)
    return FALSE;
  if (!inf_job_spec_may_ask (spec))
    {
      if (is_final && mention->naming >= INF_NAMED_IN_ARGUMENT)
        g_ptr_array_add (self->refused, g_strdup (real));
      return FALSE;
    }

  const char *approved = find_approval (self, mention, real);
  if (approved)
    choose_approved (self, mention, real, approved);
  else if (is_final && is_private_match (self, mention, real))
    g_ptr_array_add (self->private_matches, g_strdup (real));
  else if (is_final)
    offer (self, mention, real);
  return approved != NULL;
}

static void
consider (Chooser *self, const InfMention *mention, gboolean is_final)
{
  const char *match = inf_input_names_find_match (self->names, mention->path);
  g_autofree char *real = realpath (mention->path, NULL);

  /* The scan adds an array's matches, and checks their links. */
  if (!real || (mention->source && g_strcmp0 (match, mention->path) == 0))
    return;
  if (self->spec->is_script && is_image (self, real))
    return;
  if (!is_in_match (self, mention->path) && !is_input (self, real))
    {
      if (is_program (self, real) || is_software (self, mention, real)
          || !decide (self, mention, real, is_final))
        return;
    }
  if (!g_str_equal (real, mention->path))
    g_ptr_array_add (self->aliases, g_strdup (mention->path));
  if (g_regex_match_simple (INF_SCRIPT_NAME, real, G_REGEX_RAW, 0)
      && self->n_scripts++ < MAX_SCRIPTS)
    inf_input_names_add_script (self->names, real);
}

/* The scanners know the variables and the imports of scripts, which their text does not show. */
static void
mention_findings (Chooser *self)
{
  const InfSoftware *software = self->software;
  g_autofree char *script = inf_script_find (self->spec, self->findings, 0);

  for (char **path = software->named_files; path && *path; path++)
    inf_input_names_mention (self->names, *path, INF_NAMED_IN_SCRIPT, script);
  for (char **path = software->guessed_files; path && *path; path++)
    inf_input_names_guess (self->names, *path, INF_NAMED_IN_SCRIPT, script);
  for (char **path = software->unapproved; path && *path; path++)
    if (find_root (self, self->findings->approved_inputs, *path))
      inf_input_names_mention (self->names, *path, INF_NAMED_IN_SCRIPT, script);
}

static gboolean
gets_file (const char *real, gpointer user_data)
{
  return is_input (user_data, real) || is_in_match (user_data, real);
}

static gboolean
may_offer (const char *real, gpointer user_data)
{
  const Chooser *self = user_data;
  const InfMention mention = { (char *)real, INF_NAMED_IN_SCRIPT };

  return inf_job_spec_may_ask (self->spec) && !is_searched (self, real)
         && !is_approved_software (self, real)
         && inf_mention_may_be_offered (&mention, real, self->spec, self->findings);
}

static void
consider_all (Chooser *self, const GPtrArray *mentions, gboolean is_final)
{
  for (guint i = 0; i < mentions->len; i++)
    consider (self, mentions->pdata[i], is_final);
}

/* Returns: (transfer full): the paths beside @path that may be its index files */
static char **
list_indexes (const char *path)
{
  g_autoptr (GStrvBuilder) indexes = g_strv_builder_new ();
  g_auto (GStrv) usual = inf_array_list_indexes (path);

  g_strv_builder_addv (indexes, (const char **)usual);
  for (const char *const *suffix = inf_tools_get (INF_TOOL_INDEX_SUFFIXES); *suffix; suffix++)
    {
      g_autofree char *index = **suffix == '*' ? g_strconcat (path, *suffix + 1, NULL) : NULL;

      if (index && g_file_test (index, G_FILE_TEST_IS_REGULAR))
        g_strv_builder_add (indexes, index);
    }
  return g_strv_builder_end (indexes);
}

/* Programs open the indexes beside a file that the job gets, or that is offered. */
static void
consider_indexes (Chooser *self, const InfMention *mention)
{
  g_autofree char *folder = g_path_get_dirname (mention->path);

  /* The scan decides about the files in an input folder, and about the indexes of a match. */
  if (mention->naming < INF_NAMED_IN_SCRIPT || is_in_match (self, mention->path)
      || is_input (self, folder))
    return;

  g_autofree char *real = realpath (mention->path, NULL);
  if (!real || !g_file_test (real, G_FILE_TEST_IS_REGULAR))
    return;
  if (!g_hash_table_contains (self->offered, real) && !is_input (self, real))
    return;

  g_auto (GStrv) indexes = list_indexes (mention->path);
  for (char **path = indexes; *path; path++)
    {
      const InfMention index = { *path, INF_NAMED_IN_SCRIPT, mention->source, .is_index = TRUE };

      consider (self, &index, TRUE);
    }
}

/* A script that is chosen may name further paths, and make others certain. So nothing is offered
 * until all have been read.
 *
 * Returns: whether that has added an input */
static gboolean
consider_mentions (Chooser *self, gboolean is_final)
{
  InfInputNames *names = self->names;
  guint n_before = self->chosen->len;

  inf_input_names_read_calls (names, gets_file, may_offer, self);
  for (guint i = 0; i < MAX_READINGS; i++)
    {
      self->n_scripts = 0;
      consider_all (self, inf_input_names_get_mentions (names), FALSE);
      consider_all (self, inf_input_names_get_guesses (names), FALSE);
      if (!inf_input_names_read_calls (names, gets_file, may_offer, self))
        break;
    }
  if (!is_final)
    return self->chosen->len > n_before;

  if (self->software)
    mention_findings (self);
  self->n_scripts = 0;
  g_ptr_array_set_size (self->aliases, 0);
  consider_all (self, inf_input_names_get_mentions (names), TRUE);
  consider_all (self, inf_input_names_get_guesses (names), TRUE);

  const GPtrArray *mentions = inf_input_names_get_mentions (names);
  for (guint i = 0; i < mentions->len; i++)
    consider_indexes (self, mentions->pdata[i]);
  return self->chosen->len > n_before;
}

static gboolean
find_software (Chooser *self, InfSoftwareFinder *finder, const char *const *added, InfCopy *copy,
               GError **error)
{
  for (guint i = 0; i < MAX_DETECTIONS; i++)
    {
      inf_record_unref (self->software);
      self->software
          = inf_job_software_find (finder, self->spec, self->findings, added, copy, error);
      if (!self->software)
        return FALSE;
      mention_findings (self);
      if (!consider_mentions (self, FALSE))
        break;
    }
  return TRUE;
}

typedef enum
{
  TARGET_APPROVED,
  TARGET_OFFERED,
  TARGET_REFUSED, /* no question is possible */
} TargetVerdict;

/* Decides about @real, which is not sent anyway, and which an option names through @link. */
static TargetVerdict
offer_target (Chooser *self, const char *link, const char *real)
{
  const InfMention mention = { (char *)real, INF_NAMED_BY_OPTION_LINK, (char *)link };

  if (!inf_job_spec_may_ask (self->spec)
      || !inf_mention_may_be_offered (&mention, real, self->spec, self->findings))
    return TARGET_REFUSED;
  if (find_approval (self, &mention, real))
    return TARGET_APPROVED;
  offer (self, &mention, real);
  return TARGET_OFFERED;
}

/* See #InfLinkFunc. */
static gboolean
decide_link (const char *path, const char *real, InfLinkUse use, gpointer user_data)
{
  Chooser *self = user_data;
  const InfMention mention = { (char *)real, INF_NAMED_BY_LINK, (char *)path };

  if (is_input (self, real) || is_in_match (self, real) || is_program (self, real)
      || is_software (self, &mention, real))
    return TRUE;
  if (use == INF_LINK_KEPT)
    return decide (self, &mention, real, TRUE);
  g_autofree char *link = inf_input_names_find_users_link (self->names, path);
  return !link || offer_target (self, link, real) == TARGET_APPROVED;
}

static void
offer_project (Chooser *self)
{
  const InfJobSpec *spec = self->spec;
  const char *project = inf_job_spec_get_project_dir (spec);
  gboolean is_approved
      = g_strv_contains ((const char *const *)self->findings->approved_inputs, project);
  gboolean needs_approval = is_approved || spec->project_dir;

  if (!spec->is_project_implied || spec->job_file)
    return;
  if (!needs_approval && !self->approvals->was_sent)
    {
      InfInputAmount amount = { project };

      inf_input_scan_measure (spec, self->findings, &amount, 1);
      needs_approval = inf_project_folder_is_large (amount.n_files, amount.size_bytes);
    }
  if (needs_approval)
    add_offer (self, project,
               inf_dir_has_entry (project, ".git") ? INF_OFFER_REPOSITORY : INF_OFFER_PROJECT, NULL,
               is_approved);
}

static gboolean
is_offered_above (const Chooser *self, const char *path)
{
  g_autofree char *parent = g_path_get_dirname (path);

  while (!g_str_equal (parent, "/"))
    {
      if (g_hash_table_contains (self->offered, parent)
          && inf_place_filter_sends (self->filter, parent, path))
        return TRUE;
      inf_set_string (&parent, g_path_get_dirname (parent));
    }
  return FALSE;
}

/* Offers a folder instead of many of its files. */
static void
merge_offers (Chooser *self)
{
  g_autoptr (GHashTable) counts = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; i < self->offers->len; i++)
    {
      const InfOfferView *offer = self->offers->pdata[i];
      g_autofree char *parent = g_path_get_dirname (offer->path);
      guint count = GPOINTER_TO_UINT (g_hash_table_lookup (counts, parent)) + 1;
      const InfMention mention = { parent, INF_NAMED_BY_LINK };

      if (offer->is_approved)
        continue;
      g_hash_table_insert (counts, g_strdup (parent), GUINT_TO_POINTER (count));
      if (count == MIN_MERGED_OFFERS && !is_input (self, parent)
          && inf_mention_may_be_offered (&mention, parent, self->spec, self->findings))
        add_offer (self, parent, INF_OFFER_FOLDER, offer->source, FALSE);
    }
  for (guint i = self->offers->len; i-- > 0;)
    {
      const InfOfferView *offer = self->offers->pdata[i];
      gboolean is_project = offer->kind == INF_OFFER_REPOSITORY || offer->kind == INF_OFFER_PROJECT;

      if (!offer->is_approved && !is_project && is_offered_above (self, offer->path))
        g_ptr_array_remove_index (self->offers, i);
    }
}

static void
offer_as_software (Chooser *self, const char *real)
{
  g_auto (GStrv) env = inf_job_spec_dup_shell_env (self->spec);
  gboolean is_installed
      = inf_installation_contains (real, self->spec->home_dir ?: g_get_home_dir (), env);

  if (!is_offered_above (self, real))
    add_offer (self, real, is_installed ? INF_OFFER_INSTALLATION : INF_OFFER_SOFTWARE, NULL, FALSE);
}

static gboolean
offer_software (Chooser *self, GError **error)
{
  if (!self->software)
    return TRUE;
  for (char **path = self->software->unapproved; path && *path; path++)
    {
      g_autofree char *shown = g_filename_display_name (*path);

      if (!inf_job_folder_can_hold (*path))
        return inf_error_set (error, INF_ERROR_INVALID,
                              "cannot send the software in '%s': its name is not printable UTF-8",
                              shown);
      if (!inf_software_may_be_offered (*path, self->spec))
        return inf_error_set (error, INF_ERROR_DENIED,
                              "cannot send the software in '%s', because that also has keys, or is "
                              "a folder that everyone uses" INF_HINT
                              "name the files that the job needs with --with",
                              shown);
      offer_as_software (self, *path);
    }
  for (char **path = self->findings->chosen_software; *path; path++)
    add_offer (self, *path, INF_OFFER_SOFTWARE, NULL, TRUE);
  for (char **path = self->findings->installations; *path; path++)
    if (inf_tree_lookup (self->software->manifest->entries, *path))
      add_offer (self, *path, INF_OFFER_INSTALLATION, NULL, TRUE);
  return TRUE;
}

/* Returns: (transfer container): the private inputs of @scan that no other place or offer has */
static GPtrArray *
list_private_inputs (const Chooser *self, const InfInputScan *scan)
{
  GPtrArray *paths = g_ptr_array_new ();

  for (guint i = 0; i < scan->private_files->len; i++)
    {
      char *path = scan->private_files->pdata[i];

      if (!inf_place_set_has (self->places, INF_PLACE_KINDS_SENT, path)
          && !g_hash_table_contains (self->offered, path))
        g_ptr_array_add (paths, path);
    }
  return paths;
}

static gboolean
offer_private_files (Chooser *self, const InfInputScan *scan, GError **error)
{
  g_autoptr (GPtrArray) paths = list_private_inputs (self, scan);

  for (char **path = self->software ? self->software->private_files : NULL; path && *path; path++)
    g_ptr_array_add (paths, *path);
  for (guint i = 0; i < paths->len; i++)
    if (!inf_job_folder_can_hold (paths->pdata[i]))
      {
        g_autofree char *shown = g_filename_display_name (paths->pdata[i]);

        return inf_error_set (error, INF_ERROR_INVALID,
                              "cannot ask about the private '%s': its name is not printable UTF-8; "
                              "rename it, or add it to .infinityignore",
                              shown);
      }
  inf_private_offers_add (self->offers, paths, self->spec, self->places);
  return TRUE;
}

/* Offers the target if the input @path leads through a link. A missing path is reported when it is
 * read. */
static gboolean
check_input_link (Chooser *self, const char *path, const char *option, GError **error)
{
  g_autofree char *link = inf_input_names_find_users_link (self->names, path);
  g_autofree char *real = link ? realpath (path, NULL) : NULL;

  if (!real || inf_path_is_in_system (real) || is_input (self, real))
    return TRUE;
  if (offer_target (self, link, real) == TARGET_REFUSED)
    return inf_link_refuse (path, real, option, error);
  return TRUE;
}

/* An image that only a script names is like any other file there, except that the job cannot do
 * without it. A missing one is reported when it is read. */
static gboolean
check_script_image (Chooser *self, GError **error)
{
  const InfJobSpec *spec = self->spec;
  const InfMention mention = { spec->image, INF_NAMED_IN_SCRIPT, spec->program };
  g_autofree char *real = realpath (spec->image, NULL);

  if (!real || is_input (self, real))
    return TRUE;
  gboolean may_be_offered = inf_mention_may_be_offered (&mention, real, spec, self->findings);
  if (may_be_offered
      && inf_mention_is_sent_unasked (&mention, real, spec, self->names, self->filter))
    return TRUE;
  if (!may_be_offered || !inf_job_spec_may_ask (spec))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the job would not get the image '%s'" INF_HINT
                          "if you expect it, name it with --image",
                          spec->image);
  if (!find_approval (self, &mention, real))
    add_offer (self, real, INF_OFFER_NAMED, spec->program, FALSE);
  return TRUE;
}

/* Checks the links on the way to the inputs and the image. The scan checks those of an array. */
static gboolean
check_input_links (Chooser *self, GError **error)
{
  const InfJobSpec *spec = self->spec;

  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (inf_input_names_is_direct (self->names, input->path))
        continue;
      if (!check_input_link (self, input->path, "--input", error))
        return FALSE;
      g_ptr_array_add (self->real_inputs, inf_path_resolve (input->path));
    }
  if (spec->image && spec->is_image_from_script)
    return check_script_image (self, error);
  return !spec->image || check_input_link (self, spec->image, "--image", error);
}

/* The folders of the home directory are unrelated to a job that starts there. */
static gboolean
is_in_job_folders (const Chooser *self, const char *real)
{
  g_autofree char *dir = inf_path_resolve (inf_job_spec_get_working_dir (self->spec));
  g_autofree char *home = inf_path_resolve (self->spec->home_dir ?: g_get_home_dir ());
  const char *below = inf_path_get_below (real, dir);

  for (char **input = (char **)self->real_inputs->pdata; *input; input++)
    if (inf_path_is_within (real, *input))
      return TRUE;
  if (inf_job_spec_sends_path (self->spec, self->findings, real))
    return TRUE;
  if (below && inf_path_is_within (home, dir))
    return !strchr (below, '/') && !g_file_test (real, G_FILE_TEST_IS_DIR);
  return below != NULL;
}

/* Returns: whether @real is in the job's folders, and is not sent with an environment there */
static gboolean
is_job_file (const Chooser *self, const char *real)
{
  g_autofree char *environment = inf_prefix_dup_environment (real);
  gboolean is_in_software
      = environment && self->software && inf_manifest_resolve (self->software->manifest, real);

  return is_in_job_folders (self, real) && !is_in_software;
}

/* A program after ":" is like any argument, except that the job cannot do without it. */
static gboolean
check_further_program (Chooser *self, const char *program, const char *real, GError **error)
{
  const InfMention mention = { (char *)program, INF_NAMED_AS_ARGUMENT };
  g_autofree char *first = inf_path_resolve (self->spec->program);

  if (g_str_equal (real, first) || inf_path_is_in_system (real) || is_input (self, real)
      || !g_file_test (real, G_FILE_TEST_EXISTS))
    return TRUE;
  if (!inf_mention_may_be_offered (&mention, real, self->spec, self->findings))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the job would not get the program '%s'" INF_HINT
                          "if you expect it, name it with "
                          "--input",
                          program);
  decide (self, &mention, real, TRUE);
  return TRUE;
}

/* Checks the programs and --with, if they are or lead to the job's own files. Detection checks the
 * others, if it runs. */
static gboolean
check_software_links (Chooser *self, GError **error)
{
  const InfJobSpec *spec = self->spec;
  gboolean is_detected = self->software && !spec->image;

  for (guint i = 0; i <= spec->commands->len; i++)
    {
      const char *program = inf_job_spec_get_program (spec, i);

      if (!inf_job_spec_is_local_program (spec, program))
        continue;
      g_autofree char *real = inf_path_resolve (program);
      if (is_detected && !is_job_file (self, real))
        continue;
      if (i == 0 && !check_input_link (self, program, "--input", error))
        return FALSE;
      if (i > 0 && !check_further_program (self, program, real, error))
        return FALSE;
    }
  for (char **path = spec->with; *path; path++)
    {
      if (!g_path_is_absolute (*path) || inf_input_names_is_direct (self->names, *path))
        continue;
      g_autofree char *real = inf_path_resolve (*path);
      if (!is_job_file (self, real) || g_strv_contains ((const char *const *)spec->with, real))
        continue;
      /* As software, a folder is sent with the files that it lacks as an input. */
      if (g_file_test (real, G_FILE_TEST_IS_DIR))
        return inf_link_refuse (*path, real, "--with", error);
      if (!check_input_link (self, *path, "--with", error))
        return FALSE;
    }
  return TRUE;
}

static gboolean
refuse_arguments (const Chooser *self, GError **error)
{
  g_autoptr (GString) options = g_string_new (NULL);
  g_autoptr (GHashTable) listed = g_hash_table_new (g_str_hash, g_str_equal);
  guint n = 0;

  for (guint i = 0; i < self->refused->len; i++)
    {
      char *real = self->refused->pdata[i];
      g_autofree char *quoted = g_shell_quote (real);

      if (!g_hash_table_add (listed, real))
        continue;
      if (n < INF_DISPLAY_MAX_NAMES)
        g_string_append_printf (options, " %s %s",
                                may_become_software (self, real) ? "--with" : "--input", quoted);
      n++;
    }
  if (n > INF_DISPLAY_MAX_NAMES)
    g_string_append_printf (options, ", and %u more", n - INF_DISPLAY_MAX_NAMES);
  return inf_error_set (error, INF_ERROR_INVALID,
                        "the arguments name %s that the job would not get; if you expect %s, add%s",
                        n > 1 ? "paths" : "a path", n > 1 ? "them" : "it", options->str);
}

static gboolean
refuse_job_file_path (const char *real, const char *option, GError **error)
{
  g_autofree char *shown = g_filename_display_name (real);

  return inf_error_set (error, INF_ERROR_DENIED,
                        "a job file cannot name '%s'" INF_HINT
                        "if you expect that path, remove it from the file and give it with %s",
                        shown, option);
}

/* Returns: whether the job may have @real, which its job file names, without a question */
static gboolean
is_in_places (const Chooser *self, const char *real)
{
  struct stat info;

  return inf_place_set_has (self->places, INF_PLACE_KINDS_SENT, real)
         || (stat (real, &info) == 0
             && inf_place_set_check_usr (self->places, real, info.st_mode, NULL)
                    == INF_VERDICT_SENT);
}

/* Offers the paths in a job file that are no places. Call this after detection, which finds the
 * installations of its programs. */
static gboolean
check_job_file (Chooser *self, const GPtrArray *task_values, GError **error)
{
  const InfJobSpec *spec = self->spec;
  g_autoptr (GPtrArray) inputs = inf_job_file_list_inputs (spec, task_values);
  g_autoptr (GPtrArray) software = inf_job_file_list_software (spec);

  for (guint i = 0; i < inputs->len; i++)
    {
      const InfMention mention = { inputs->pdata[i], INF_NAMED_BY_OPTION_LINK, spec->job_file };
      const char *approved = find_root (self, self->findings->approved_inputs, mention.path);

      if (approved)
        add_offer (self, approved, INF_OFFER_NAMED, spec->job_file, TRUE);
      else if (inf_place_set_has (self->places, INF_PLACE_KIND_DATA, mention.path)
               && !inf_job_file_is_hidden_path (spec, mention.path))
        continue;
      else if (inf_mention_may_be_offered (&mention, mention.path, spec, self->findings)
               || (g_strcmp0 (mention.path, spec->working_dir) == 0
                   && inf_software_may_be_offered (mention.path, spec)))
        add_offer (self, mention.path, INF_OFFER_NAMED, spec->job_file, FALSE);
      else
        return refuse_job_file_path (mention.path, "--input", error);
    }
  for (guint i = 0; i < software->len; i++)
    {
      const char *real = software->pdata[i];

      if (is_in_places (self, real) || may_become_software (self, real))
        continue;
      if (!inf_software_may_be_offered (real, spec) || !inf_job_folder_can_hold (real))
        return refuse_job_file_path (real, "--with", error);
      offer_as_software (self, real);
    }
  return TRUE;
}

/* A yes for a destination makes no place, so these offers cover no others. */
static gboolean
offer_destinations (Chooser *self, GError **error)
{
  g_autoptr (GPtrArray) paths = inf_job_file_list_destinations (self->spec);

  for (guint i = 0; i < paths->len; i++)
    {
      const char *real = paths->pdata[i];
      const InfOfferView offer = { real, INF_OFFER_DESTINATION, self->spec->job_file,
                                   .is_approved = g_strv_contains (
                                       (const char *const *)self->approvals->destinations, real) };

      if (!inf_project_folder_is_usable (real) || !inf_job_folder_can_hold (real))
        return refuse_job_file_path (real, "--to", error);
      inf_record_list_add (self->offers, &inf_offer_view_type, &offer);
    }
  return TRUE;
}

/* Adds the paths that hosts have named for earlier jobs, and that the user has approved. */
static void
add_reported (Chooser *self)
{
  const InfJobSpec *spec = self->spec;
  g_autoptr (GStrvBuilder) software = g_strv_builder_new ();
  gboolean applies = inf_job_spec_may_ask (spec) && spec->kind != INF_PROGRAM_BUILTIN;

  for (char **path = self->approvals->reported_inputs; applies && *path; path++)
    inf_input_names_mention (self->names, *path, INF_NAMED_BY_HOST, *path);
  for (char **path = self->approvals->reported_software; applies && *path; path++)
    {
      g_autofree char *real = inf_path_resolve (*path);

      /* A link may have changed, or replaced a file, since the user approved the real path. */
      if (g_strv_contains ((const char *const *)self->approvals->reported_software, real))
        g_strv_builder_add (software, *path);
    }
  inf_set_strv (&self->findings->reported_software, g_strv_builder_end (software));
}

static void
append_path (char ***list, const char *path)
{
  guint n = g_strv_length (*list);

  *list = g_renew (char *, *list, n + 2);
  (*list)[n] = g_strdup (path);
  (*list)[n + 1] = NULL;
}

/* Adds a yes for each of the open @offers. */
static void
assume_answers (InfJobFindings *findings, const GPtrArray *offers)
{
  for (guint i = 0; i < offers->len; i++)
    {
      const InfOfferView *offer = offers->pdata[i];

      if (offer->is_approved || offer->kind == INF_OFFER_DESTINATION)
        continue;
      if (inf_offer_view_is_private (offer))
        append_path (&findings->sent_private, offer->path);
      else if (offer->kind == INF_OFFER_INSTALLATION)
        append_path (&findings->installations, offer->path);
      else if (inf_offer_view_is_software (offer))
        append_path (&findings->chosen_software, offer->path);
      else
        append_path (&findings->approved_inputs, offer->path);
    }
}

static void
chooser_init (Chooser *self, const InfChoiceRequest *request)
{
  const InfJobSpec *spec = request->spec;
  InfJobFindings *findings = request->findings;

  self->spec = spec;
  self->findings = findings;
  self->approvals
      = inf_approvals_load (request->context->state_dir, inf_job_spec_get_answers_owner (spec));
  self->real_inputs = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  self->chosen = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  self->aliases = g_ptr_array_new_with_free_func (g_free);
  self->offers = inf_record_list_new ();
  self->offered = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->unsent = g_ptr_array_new_with_free_func (g_free);
  self->refused = g_ptr_array_new_with_free_func (g_free);
  self->private_matches = g_ptr_array_new_with_free_func (g_free);

  g_strfreev (findings->chosen_inputs);
  findings->chosen_inputs = (char **)self->chosen->pdata;
  inf_file_gate_put_answers (findings, spec, self->approvals);
  if (request->assumed)
    assume_answers (findings, request->assumed);
  self->names = inf_input_names_new (spec, findings, request->task_values);
  self->places = inf_place_set_new (spec, findings, self->names);
  self->filter = inf_place_set_get_filter (self->places);
  add_reported (self);
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (inf_input_names_is_direct (self->names, input->path))
        g_ptr_array_add (self->real_inputs, inf_path_resolve (input->path));
    }
}

static InfScanRequest
describe_scan (Chooser *self, GPtrArray *task_values)
{
  return (InfScanRequest){
    .spec = self->spec,
    .findings = self->findings,
    .manifest = self->software ? self->software->manifest : NULL,
    .names = self->names,
    .filter = self->filter,
    .task_values = task_values,
    .aliases = self->aliases,
    .decide_link = decide_link,
    .user_data = self,
    .unsent = self->unsent,
  };
}

static gboolean
choose_paths (Chooser *self, const InfChoiceRequest *request, GError **error)
{
  const InfJobSpec *spec = self->spec;
  gboolean finds_software
      = !inf_job_spec_uses_host_software (spec) && (!spec->image || request->reads_image);

  offer_project (self);
  if (!check_input_links (self, error))
    return FALSE;
  consider_mentions (self, FALSE);
  if (finds_software
      && !find_software (self, request->context->software_finder, request->added, request->copy,
                         error))
    return FALSE;
  if (!check_job_file (self, request->task_values, error))
    return FALSE;
  consider_mentions (self, TRUE);
  if (!check_software_links (self, error))
    return FALSE;
  return self->refused->len == 0 || refuse_arguments (self, error);
}

/* Makes one choice. It hashes nothing. Blocks. */
InfFileChoice *
inf_path_chooser_choose (const InfChoiceRequest *request, GError **error)
{
  g_auto (Chooser) self = { 0 };

  chooser_init (&self, request);
  if (!choose_paths (&self, request, error))
    return NULL;

  InfScanRequest scan_request = describe_scan (&self, request->task_values);
  scan_request.has_old_matches = request->has_old_matches;
  g_autoptr (InfInputScan) scan = inf_input_scan_run (&scan_request, request->copy, error);
  if (!scan)
    return NULL;
  g_ptr_array_extend_and_steal (scan->private_files, g_steal_pointer (&self.private_matches));
  merge_offers (&self);
  if (!offer_software (&self, error) || !offer_private_files (&self, scan, error)
      || !offer_destinations (&self, error))
    return NULL;
  inf_variable_choice_offer (self.spec, self.findings, scan, self.software, self.approvals,
                             self.offers);

  InfFileChoice *choice = g_new (InfFileChoice, 1);
  choice->software = g_steal_pointer (&self.software);
  choice->scan = g_steal_pointer (&scan);
  choice->offers = g_steal_pointer (&self.offers);
  choice->unsent = g_steal_pointer (&self.unsent);
  choice->task_values = request->task_values ? g_ptr_array_ref (request->task_values) : NULL;
  choice->approval_file = g_strdup (self.approvals->file);
  choice->ignores_number = inf_input_names_ignore_number (self.names);
  choice->partly_read = inf_input_names_list_partly_read (self.names);
  return choice;
}

static gboolean
has_outside_inputs (const InfJobSpec *spec, const InfJobFindings *findings)
{
  const char *project = inf_job_spec_get_project_dir (spec);

  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (input->path && !inf_path_is_within (input->path, project))
        return TRUE;
    }
  for (char **path = findings->chosen_inputs; path && *path; path++)
    if (!inf_path_is_within (*path, project))
      return TRUE;
  return FALSE;
}

/* See inf_file_choice_count(). */
gboolean
inf_path_chooser_count (const InfChoiceRequest *request, InfInputCheck *check, GError **error)
{
  g_auto (Chooser) self = { 0 };

  chooser_init (&self, request);
  if (!check_input_links (&self, error))
    return FALSE;
  consider_mentions (&self, TRUE);

  const InfScanRequest scan_request = describe_scan (&self, request->task_values);
  gboolean is_counted = inf_input_scan_count (&scan_request, check, error);
  check->has_outside_inputs = has_outside_inputs (request->spec, request->findings);
  return is_counted;
}
