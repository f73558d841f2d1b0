#pragma once

#include "common/record/inf-record-json.h"
#include "libinfinity/spec/inf-job-spec.h"

/* Parsers for request bodies. All input is untrusted. */

JsonObject *inf_http_body_parse (GBytes *body, GError **error);

InfJobSpec *inf_http_body_read_job (JsonObject *object, GError **error);

typedef struct
{
  char *sha256;
  char *name;
  guint64 size_bytes;
} InfGuestFile;

/* POST /api/supernode/register */
typedef struct
{
  char *name;
  gboolean has_name;
  char *location;
  GPtrArray *files; /* of InfGuestFile */
} InfRegistration;

/* POST /api/supernode/alive */
typedef struct
{
  char *name;
  gboolean has_name;
} InfHealthCheck;

/* POST /api/jobs/{job}/extend */
typedef struct
{
  guint64 extra_us;
} InfJobExtension;

extern const InfRecordType inf_registration_type, inf_health_check_type, inf_job_extension_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRegistration, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfHealthCheck, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobExtension, inf_record_unref)
