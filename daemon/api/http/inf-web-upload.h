#pragma once

#include "daemon/api/http/inf-http-form.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <gio/gio.h>

#define INF_WEB_UPLOAD_MAX_BYTES (64 * 1024 * 1024)

/**
 * InfWebUpload:
 * @spec: the job spec, whose inputs are the uploaded files
 * @directory: the temporary folder that holds those files
 */
typedef struct
{
  InfJobSpec *spec;
  char *directory;
} InfWebUpload;

InfWebUpload *inf_web_upload_read (const GPtrArray *parts, GError **error);
void inf_web_upload_free (InfWebUpload *upload);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfWebUpload, inf_web_upload_free)
