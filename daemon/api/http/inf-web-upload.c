#include "daemon/api/http/inf-web-upload.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "daemon/api/http/inf-http-body.h"
#include "grid/detect/inf-script-survey.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <stdio.h>
#include <sys/stat.h>

/* A job that is submitted together with its input files, as multipart/form-data (RFC 7578). */

/* Deletes the uploaded files. */
void
inf_web_upload_free (InfWebUpload *upload)
{
  g_autoptr (GError) error = NULL;

  if (!upload)
    return;
  if (upload->directory && !inf_tree_remove (upload->directory, &error))
    g_warning ("cannot remove uploaded files: %s", error->message);
  g_clear_pointer (&upload->spec, inf_record_unref);
  g_free (upload->directory);
  g_free (upload);
}

/* Saves @content under a name of our own, because @name is untrusted. The job spec validates it. */
static gboolean
add_input (const char *directory, guint index, const char *name, GBytes *content,
           InfJobSpec *uploaded, GError **error)
{
  g_autofree char *path = g_strdup_printf ("%s/%u", directory, index);
  gsize size_bytes;
  const char *data = g_bytes_get_data (content, &size_bytes);

  if (!g_utf8_validate (name, -1, NULL))
    return inf_error_set (error, INF_ERROR_INVALID, "a file name is not valid UTF-8");
  inf_job_spec_add_input (uploaded, name, path);
  return g_file_set_contents_full (path, data ?: "", size_bytes, G_FILE_SET_CONTENTS_NONE, 0644,
                                   error);
}

static gboolean
is_job_script (const char *path)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, path);
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
  g_autoptr (InfScriptSurvey) survey = inf_script_survey_new (spec, findings);

  return inf_script_survey_finds_job_script (survey);
}

/* Lets the spec name an uploaded job script as its program. The file gets its real name, because
 * the job is named after it. */
static gboolean
find_script (InfJobSpec *spec, const char *directory, GError **error)
{
  const char *name = spec->program + (g_str_has_prefix (spec->program, "./") ? 2 : 0);
  g_autofree char *folder = g_build_filename (directory, "script", NULL);

  for (guint i = 0; i < spec->inputs->len && inf_job_name_is_safe (name); i++)
    {
      InfJobInput *input = spec->inputs->pdata[i];

      if (!g_str_equal (input->name, name) || !is_job_script (input->path))
        continue;
      g_autofree char *path = g_build_filename (folder, name, NULL);
      if (mkdir (folder, 0700) != 0 || rename (input->path, path) != 0)
        return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot save '%s'", name);
      inf_set_string (&input->path, g_strdup (path));
      inf_set_string (&spec->program, g_steal_pointer (&path));
      break;
    }
  return TRUE;
}

static InfJobSpec *
read_parts (const GPtrArray *parts, const char *directory, GError **error)
{
  g_autoptr (InfJobSpec) uploaded = inf_record_new (&inf_job_spec_type), spec = NULL;
  gboolean lists_inputs = FALSE;

  if (parts->len > INF_JOB_SPEC_MAX_INPUTS + 1)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "a job can have at most %d input files",
                   INF_JOB_SPEC_MAX_INPUTS);
      return NULL;
    }
  for (guint i = 0; i < parts->len; i++)
    {
      const InfHttpFormPart *part = parts->pdata[i];
      g_autoptr (GBytes) content = g_bytes_new_static (part->content->data, part->content->len);

      if (g_strcmp0 (part->name, "spec") == 0 && !spec)
        {
          g_autoptr (JsonObject) object = inf_http_body_parse (content, error);

          if (!object)
            return NULL;
          spec = inf_http_body_read_job (object, error);
          if (!spec)
            return NULL;
          lists_inputs = json_object_has_member (object, "inputs");
        }
      else if (g_strcmp0 (part->name, "input") != 0 || !part->file_name)
        {
          g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                               "expected one field 'spec', and files in fields named 'input', "
                               "with quotes around each name and file name");
          return NULL;
        }
      else if (!add_input (directory, i, part->file_name, content, uploaded, error))
        return NULL;
    }

  if (!spec || lists_inputs)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the field 'spec' must hold a job spec without the key 'inputs'");
      return NULL;
    }
  spec->never_asks = TRUE;
  g_ptr_array_extend_and_steal (spec->inputs, g_steal_pointer (&uploaded->inputs));
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (g_strcmp0 (spec->each_line, input->name) == 0)
        inf_set_string (&spec->each_line, g_strdup (input->path));
      if (g_strcmp0 (spec->each_row, input->name) == 0)
        inf_set_string (&spec->each_row, g_strdup (input->path));
    }
  return find_script (spec, directory, error) ? g_steal_pointer (&spec) : NULL;
}

/**
 * inf_web_upload_read:
 * @parts: (element-type InfHttpFormPart) (nullable): a job spec as JSON in the field "spec", and
 *   files in fields named "input"; %NULL if the request had no valid form
 * @error: #INF_ERROR_INVALID, or the error from saving a file
 *
 * Saves the files in @parts. Blocks, and may be called from any thread.
 *
 * Returns: (transfer full) (nullable): the upload
 */
InfWebUpload *
inf_web_upload_read (const GPtrArray *parts, GError **error)
{
  g_autoptr (InfWebUpload) upload = g_new0 (InfWebUpload, 1);

  if (!parts)
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "the request body is not valid " INF_HTTP_FORM_TYPE ", or Content-Type does "
                     "not end with a boundary of at least two characters");
      return NULL;
    }
  upload->directory = g_dir_make_tmp ("infinity-upload-XXXXXX", error);
  if (!upload->directory)
    return NULL;
  upload->spec = read_parts (parts, upload->directory, error);
  if (!upload->spec)
    return NULL;
  return g_steal_pointer (&upload);
}
