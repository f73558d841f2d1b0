#include "daemon/api/ops/inf-ops.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "grid/detect/inf-installation.h"
#include "grid/submit/inputs/inf-approvals.h"
#include "grid/submit/inputs/inf-offer-rules.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <stdlib.h>

/* Lists and changes the user's saved answers without a job. */

typedef struct
{
  const char *state_dir;
  const char *project;
  const GPtrArray *places;  /* to add */
  char **env;               /* the user's variables */
  const char *const *paths; /* to remove */
} Request;

static void
run_request (InfOp *op, Request request, InfOpStepFunc in_thread)
{
  request.state_dir = inf_node_get_storage (op->node)->state_dir;
  inf_op_set_data (op, &request, sizeof request);
  inf_op_run_in_thread (op, in_thread, NULL);
}

static gboolean
list_places (InfOp *op, GError **error)
{
  const Request *request = op->data;
  g_autoptr (GPtrArray) places
      = inf_approvals_list (request->state_dir, *request->project ? request->project : NULL);

  return inf_op_set_value (op, inf_record_list_to_variant (&inf_place_view_type, places));
}

void
inf_ops_list_places (InfOp *op, const char *project, GError **error)
{
  run_request (op, (Request){ .project = project }, list_places);
}

static gboolean
is_job_file (const char *project)
{
  return g_file_test (project, G_FILE_TEST_IS_REGULAR);
}

/* Returns: (nullable): why no job may be offered @real */
static const char *
explain_refusal (const char *real, const char *home, const char *project)
{
  g_autofree char *folder = is_job_file (project) ? g_path_get_dirname (project) : NULL;
  const InfJobSpec spec = { .home_dir = (char *)home, .working_dir = folder ?: (char *)project };

  if (inf_path_is_within (home, real))
    return "it contains all your files; name a folder in it";
  if (inf_path_is_scratch_root (real))
    return "unrelated files collect there; name a folder in it";
  if (!inf_software_may_be_offered (real, &spec))
    return "it has credentials or a node's state";
  if (!inf_job_folder_can_hold (real))
    return "a job cannot have a file with this path";
  if (g_file_test (real, G_FILE_TEST_IS_DIR) && !inf_job_folder_can_cover (real))
    return "it is a system folder";
  return NULL;
}

/* A job cannot read its destination, so that may also be the home directory. */
static const char *
explain_destination_refusal (const char *real)
{
  return inf_project_folder_is_usable (real)
             ? NULL
             : "it is a system folder, or holds keys or a node's state";
}

/* A job creates its destination, so the end of @path may be missing. */
static char *
resolve_destination (const char *path)
{
  g_autofree char *parent = g_path_get_dirname (path);
  g_autofree char *name = g_path_get_basename (path);
  char *real = realpath (path, NULL);

  if (real || g_str_equal (parent, path))
    return real;
  g_autofree char *real_parent = resolve_destination (parent);
  return real_parent ? g_canonicalize_filename (name, real_parent) : NULL;
}

static gboolean
add_path_offer (GPtrArray *offers, const InfPlaceView *place, const Request *request,
                GError **error)
{
  static const InfOfferKind kinds[] = {
    [INF_PLACE_VIEW_DATA] = INF_OFFER_NAMED,
    [INF_PLACE_VIEW_SOFTWARE] = INF_OFFER_SOFTWARE,
    [INF_PLACE_VIEW_PRIVATE] = INF_OFFER_PRIVATE,
    [INF_PLACE_VIEW_LEFT_OUT] = INF_OFFER_PRIVATE,
    [INF_PLACE_VIEW_DESTINATION] = INF_OFFER_DESTINATION,
  };
  gboolean is_destination = place->kind == INF_PLACE_VIEW_DESTINATION;
  g_autofree char *home
      = inf_path_resolve (g_environ_getenv (request->env, "HOME") ?: g_get_home_dir ());

  if (!g_path_is_absolute (place->path))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not an absolute path", place->path);
  /* Job files from HTTP have no path of their own. */
  if (is_destination && !is_job_file (request->project)
      && !g_str_equal (request->project, INF_JOB_FOLDER_DEFAULT_DIR))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "only a job file needs an answer about its destination" INF_HINT
                          "name the job file with --project");
  g_autofree char *real
      = is_destination ? resolve_destination (place->path) : realpath (place->path, NULL);
  if (!real)
    return inf_error_set_errno (error, INF_ERROR_NOT_FOUND, "cannot add '%s'", place->path);
  const char *refusal = is_destination ? explain_destination_refusal (real)
                                       : explain_refusal (real, home, request->project);
  if (refusal)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot add '%s': %s", real, refusal);

  gboolean may_be_shared = !is_destination && place->kind != INF_PLACE_VIEW_DATA;
  const InfOfferView offer = {
    .path = real,
    .kind = kinds[place->kind],
    .source = "",
    .is_left_out = place->kind == INF_PLACE_VIEW_LEFT_OUT,
    .is_for_all_projects = may_be_shared && inf_installation_contains (real, home, request->env),
  };
  inf_record_list_add (offers, &inf_offer_view_type, &offer);
  return TRUE;
}

static gboolean
add_variable_offer (GPtrArray *offers, const InfPlaceView *place, GError **error)
{
  g_autofree char *entry = g_strconcat (place->path, "=text", NULL);
  const InfOfferView offer = { place->path, INF_OFFER_VARIABLE, "",
                               .is_left_out = place->kind == INF_PLACE_VIEW_LEFT_OUT };

  if (!inf_place_view_is_variable_name (place->path))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not the name of a variable",
                          place->path);
  if (!offer.is_left_out && inf_environment_is_secret (entry))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "cannot add %s: it looks like a secret" INF_HINT
                          "submit each job that needs it with '-x %s'",
                          place->path, place->path);
  inf_record_list_add (offers, &inf_offer_view_type, &offer);
  return TRUE;
}

static gboolean
add_places (InfOp *op, GError **error)
{
  const Request *request = op->data;
  g_autoptr (GPtrArray) offers = inf_record_list_new ();

  if (!g_path_is_absolute (request->project))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not an absolute path",
                          request->project);
  for (guint i = 0; i < request->places->len; i++)
    {
      const InfPlaceView *place = request->places->pdata[i];
      gboolean is_variable
          = place->kind == INF_PLACE_VIEW_VARIABLE
            || (place->kind == INF_PLACE_VIEW_LEFT_OUT && !g_path_is_absolute (place->path));
      gboolean is_valid = is_variable ? add_variable_offer (offers, place, error)
                                      : add_path_offer (offers, place, request, error);

      if (!is_valid)
        return FALSE;
    }
  return inf_approvals_add (request->state_dir, request->project, offers, error);
}

void
inf_ops_add_places (InfOp *op, const char *project, GVariant *list, const char *const *env,
                    GError **error)
{
  GPtrArray *places = inf_record_list_from_variant (&inf_place_view_type, list, error);

  if (!places)
    return;
  inf_op_own (op, places, (GDestroyNotify)g_ptr_array_unref);
  run_request (op, (Request){ .project = project, .places = places, .env = (char **)env },
               add_places);
}

static gboolean
remove_places (InfOp *op, GError **error)
{
  const Request *request = op->data;

  return inf_approvals_remove (request->state_dir, request->project, request->paths, error);
}

void
inf_ops_remove_places (InfOp *op, const char *project, const char *const *paths, GError **error)
{
  run_request (op, (Request){ .project = project, .paths = paths }, remove_places);
}
