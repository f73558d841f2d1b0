#include "grid/lease/inf-lease-prepare.h"

#include "common/inf-job-folder.h"
#include "grid/job/inf-job-name.h"
#include "grid/lease/inf-message-private.h"
#include "grid/software/inf-manifest.h"

#define PARTICIPANT_TYPE "(uayasu)"
#define PREPARE_TYPE "(ayaya" PARTICIPANT_TYPE "u(yssaytx)(ssas)" INF_FILE_LIST_FIELD_TYPE "aytttb)"
#define PREPARE_MAX_SIZE_BYTES (512 * 1024)
#define PREPARED_MAX_SIZE_BYTES 64
#define MAX_ADDRESS_BYTES 64

InfLeaseParticipant *
inf_lease_participant_new (guint index, const InfPublicKey *public_key,
                           const char *const *addresses, guint slots)
{
  InfLeaseParticipant *participant = g_new0 (InfLeaseParticipant, 1);

  participant->index = index;
  participant->public_key = *public_key;
  inf_peer_id_of_key (public_key, &participant->peer_id);
  participant->addresses = g_strdupv ((char **)addresses);
  participant->slots = slots;
  return participant;
}

void
inf_lease_participant_free (InfLeaseParticipant *participant)
{
  if (!participant)
    return;
  g_strfreev (participant->addresses);
  g_free (participant);
}

void
inf_lease_prepare_init (InfLeasePrepare *prepare)
{
  *prepare = (InfLeasePrepare){ 0 };
  prepare->participants
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_lease_participant_free);
  prepare->files = inf_file_list_new ();
  prepare->working_dir = g_strdup (INF_JOB_FOLDER_DEFAULT_DIR);
  prepare->shared_paths = g_strsplit (INF_JOB_FOLDER_DEFAULT_DIR, ":", 1);
}

void
inf_lease_prepare_clear (InfLeasePrepare *prepare)
{
  g_clear_pointer (&prepare->participants, g_ptr_array_unref);
  g_clear_pointer (&prepare->files, inf_file_list_unref);
  g_clear_pointer (&prepare->program_name, g_free);
  g_clear_pointer (&prepare->program_path, g_free);
  g_clear_pointer (&prepare->working_dir, g_free);
  g_clear_pointer (&prepare->home_dir, g_free);
  g_clear_pointer (&prepare->shared_paths, g_strfreev);
}

static GVariant *
digest_of (const InfJobObject *object)
{
  return inf_wire_variant_from_data (object->sha256, sizeof object->sha256);
}

GBytes *
inf_lease_prepare_encode (const InfLeasePrepare *prepare)
{
  GVariantBuilder participants;

  g_variant_builder_init (&participants, G_VARIANT_TYPE ("a" PARTICIPANT_TYPE));
  for (guint i = 0; i < prepare->participants->len; i++)
    {
      const InfLeaseParticipant *one = prepare->participants->pdata[i];
      g_variant_builder_add (&participants, "(u@ay^asu)", one->index,
                             inf_public_key_to_variant (&one->public_key), one->addresses,
                             one->slots);
    }
  GVariant *body = g_variant_new (
      "(@ay@aya" PARTICIPANT_TYPE "u(yss@aytx)(ss^as)@" INF_FILE_LIST_FIELD_TYPE "@aytttb)",
      inf_wire_variant_from_data (prepare->lease_id, sizeof prepare->lease_id),
      inf_wire_variant_from_data (prepare->job_id, sizeof prepare->job_id), &participants,
      prepare->own_index, (guint8)prepare->program_kind, prepare->program_name,
      prepare->program_path ? prepare->program_path : "", digest_of (&prepare->program),
      prepare->program.size_bytes, prepare->program_mtime_unix_ns, prepare->working_dir,
      prepare->home_dir ? prepare->home_dir : prepare->working_dir, prepare->shared_paths,
      inf_file_list_to_field (prepare->files, &prepare->list, prepare->list_content_bytes),
      digest_of (&prepare->manifest), prepare->manifest.size_bytes, prepare->memory_bytes,
      prepare->time_limit_us, prepare->shares_folder);
  return inf_wire_encode (INF_KIND_LEASE_PREPARE, body);
}

/* Accepts "ip:port" or "[ip]:port". Host names are rejected, because resolving one would let the
 * sender make this node contact an arbitrary DNS server. */
static gboolean
is_address (const char *text)
{
  g_autofree char *host = NULL;
  const char *colon = strrchr (text, ':');
  guint64 port;

  if (strlen (text) > MAX_ADDRESS_BYTES || !colon || colon == text
      || !g_ascii_string_to_unsigned (colon + 1, 10, 1, 65535, &port, NULL))
    return FALSE;
  if (text[0] == '[' && colon[-1] == ']')
    host = g_strndup (text + 1, (gsize)(colon - text - 2));
  else
    host = g_strndup (text, (gsize)(colon - text));
  return g_hostname_is_ip_address (host) && (text[0] == '[') == (strchr (host, ':') != NULL);
}

static gboolean
read_participants (GVariant *value, InfLeasePrepare *prepare, GError **error)
{
  gsize n = g_variant_n_children (value);

  if (n < 2 || n > INF_LEASE_MAX_PARTICIPANTS)
    return inf_message_invalid (error, "job has too few or too many participants");
  for (gsize i = 0; i < n; i++)
    {
      guint32 index, slots;
      g_autoptr (GVariant) key = NULL;
      g_auto (GStrv) addresses = NULL;
      InfPublicKey public_key;

      g_variant_get_child (value, i, "(u@ay^asu)", &index, &key, &addresses, &slots);
      if (index != i + 1 || slots > INF_JOB_SPEC_MAX_SLOTS || (slots == 0) != (index == 1))
        return inf_message_invalid (error, "invalid index or slot count for a participant");
      if (!inf_public_key_from_variant (key, &public_key))
        return inf_message_invalid (error, "invalid public key for a participant");
      if (g_strv_length (addresses) > INF_LEASE_MAX_ADDRESSES)
        return inf_message_invalid (error, "too many addresses for a participant");
      for (char **address = addresses; *address; address++)
        if (!is_address (*address))
          return inf_message_invalid (error, "invalid address for a participant: expected ip:port");
      g_ptr_array_add (
          prepare->participants,
          inf_lease_participant_new (index, &public_key, (const char *const *)addresses, slots));
    }
  return TRUE;
}

static gboolean
read_object (GVariant *digest, guint64 size_bytes, InfJobObject *object, GError **error)
{
  object->size_bytes = size_bytes;
  if (size_bytes > G_MAXINT64)
    return inf_message_invalid (error, "file size is out of range");
  return inf_message_get_fixed (digest, object->sha256, sizeof object->sha256, "object id", error);
}

static gboolean
read_program (GVariant *value, InfLeasePrepare *prepare, GError **error)
{
  g_autoptr (GVariant) digest = NULL;
  guint64 size_bytes;
  gint64 mtime_unix_ns;
  guint8 kind;

  g_variant_get (value, "(yss@aytx)", &kind, &prepare->program_name, &prepare->program_path,
                 &digest, &size_bytes, &mtime_unix_ns);
  prepare->program_mtime_unix_ns = inf_file_time_clamp (mtime_unix_ns);
  if (kind > INF_PROGRAM_INSTALLED || !inf_job_name_is_safe (prepare->program_name)
      || (*prepare->program_path
          && (kind != INF_PROGRAM_OWN || !inf_job_path_is_safe (prepare->program_path))))
    return inf_message_invalid (error, "invalid program kind or name");
  prepare->program_kind = (InfProgramKind)kind;
  if (!read_object (digest, size_bytes, &prepare->program, error))
    return FALSE;
  if (kind == INF_PROGRAM_OWN && inf_job_object_is_known (&prepare->manifest))
    return TRUE;
  if (inf_job_object_is_known (&prepare->program)
      != (kind == INF_PROGRAM_BUILTIN || *prepare->program_path))
    return inf_message_invalid (error, "program must be either installed or identified by a hash");
  return TRUE;
}

static gboolean
read_paths (GVariant *value, InfLeasePrepare *prepare, GError **error)
{
  gboolean is_working_dir_shared = FALSE;

  g_free (prepare->working_dir);
  g_strfreev (prepare->shared_paths);
  g_variant_get (value, "(ss^as)", &prepare->working_dir, &prepare->home_dir,
                 &prepare->shared_paths);
  if (!inf_job_folder_can_cover (prepare->working_dir)
      || !inf_job_folder_can_cover (prepare->home_dir))
    return inf_message_invalid (error, "invalid working or home directory");
  if (g_strv_length (prepare->shared_paths) > INF_JOB_FOLDER_MAX_SHARED_PATHS)
    return inf_message_invalid (error, "too many shared paths");
  for (char **path = prepare->shared_paths; *path; path++)
    {
      if (!inf_job_folder_can_hold (*path))
        return inf_message_invalid (error, "invalid shared path");
      is_working_dir_shared |= inf_path_get_below (prepare->working_dir, *path) != NULL;
    }
  return is_working_dir_shared
         || inf_message_invalid (error, "the working directory is not in a shared path");
}

static gboolean
read_prepare (GVariant *body, InfLeasePrepare *prepare, GError **error)
{
  g_autoptr (GVariant) lease_id = NULL, job_id = NULL, participants = NULL;
  g_autoptr (GVariant) program = NULL, paths = NULL, inputs = NULL, manifest = NULL;
  guint64 manifest_bytes;

  g_variant_get (
      body, "(@ay@ay@a" PARTICIPANT_TYPE "u@(yssaytx)@(ssas)@" INF_FILE_LIST_FIELD_TYPE "@aytttb)",
      &lease_id, &job_id, &participants, &prepare->own_index, &program, &paths, &inputs, &manifest,
      &manifest_bytes, &prepare->memory_bytes, &prepare->time_limit_us, &prepare->shares_folder);
  if (!inf_message_get_fixed (lease_id, prepare->lease_id, sizeof prepare->lease_id, "lease id",
                              error)
      || !inf_message_get_fixed (job_id, prepare->job_id, sizeof prepare->job_id, "job id", error)
      || !read_participants (participants, prepare, error)
      || !read_object (manifest, manifest_bytes, &prepare->manifest, error)
      || !read_program (program, prepare, error) || !read_paths (paths, prepare, error))
    return FALSE;
  inf_file_list_unref (prepare->files);
  prepare->files
      = inf_file_list_from_field (inputs, &prepare->list, &prepare->list_content_bytes, error);
  if (!prepare->files)
    return FALSE;
  if (manifest_bytes > INF_MANIFEST_MAX_SIZE_BYTES)
    return inf_message_invalid (error, "manifest of the software environment is too large");
  if (prepare->own_index < 2 || prepare->own_index > prepare->participants->len)
    return inf_message_invalid (error, "receiver is not one of the job's hosts");
  if (prepare->memory_bytes > G_MAXINT64 || prepare->time_limit_us == 0
      || prepare->time_limit_us > INF_JOB_SPEC_MAX_TIME_US)
    return inf_message_invalid (error, "job's memory or time limit is out of range");
  return TRUE;
}

/**
 * inf_lease_prepare_decode:
 * @prepare: (out caller-allocates): free with inf_lease_prepare_clear(); unchanged on failure
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Decodes untrusted bytes. On success, indices are consecutive from 1, peer ids match the keys, and
 * file names are unique and safe to append to a directory.
 */
gboolean
inf_lease_prepare_decode (InfLeasePrepare *prepare, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_LEASE_PREPARE, G_VARIANT_TYPE (PREPARE_TYPE), PREPARE_MAX_SIZE_BYTES, error);
  InfLeasePrepare found;

  if (!body)
    return FALSE;
  inf_lease_prepare_init (&found);
  if (!read_prepare (body, &found, error))
    {
      inf_lease_prepare_clear (&found);
      return FALSE;
    }
  *prepare = found;
  return TRUE;
}

/* Returns: (transfer full): the reply to `lease.prepare`, which has no fields */
GBytes *
inf_lease_prepared_encode (void)
{
  return inf_wire_encode (INF_KIND_LEASE_PREPARED, g_variant_new ("()"));
}

/**
 * inf_lease_prepared_check:
 * @bytes: untrusted
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_lease_prepared_check (GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (bytes, INF_KIND_LEASE_PREPARED, G_VARIANT_TYPE_UNIT,
                                               PREPARED_MAX_SIZE_BYTES, error);

  return body != NULL;
}
