#include "grid/host/stage/inf-lease-files.h"

#include "common/inf-blocking.h"
#include "common/inf-error.h"
#include "discovery/files/inf-chunk-list.h"
#include "grid/cache/inf-kept-cache.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/lease/inf-tree-download.h"

#define DISK_ADVICE "its owner can share more disk space"

/* Staging waits for the leader, if there is one. Each step then runs in a thread, after the
 * download of what it needs and the cache lacks:
 *
 *   open_software ─▶ commit_software ─▶ plan_inputs ─▶ fill
 *   (the manifest)   (packs)             (a stored list)  (packs and large files) */

/* A decoded manifest and its cache entry need about this multiple of its encoded size. */
#define MANIFEST_MEMORY_FACTOR 4
#define MIN_MEMORY_BYTES (64 * 1024 * 1024)

/* While a step runs, only its thread uses these fields. */
typedef struct
{
  guint64 space_bytes;        /* for the cache and the packs, when the run was started */
  guint64 largest_pack_bytes; /* of the next run */
  gboolean has_manifest;      /* it was added to the download */
  gboolean has_list;          /* likewise, for a stored list of inputs */
  InfFileList *list;
  InfTree *packable;
  InfStorePins *pins; /* the inputs that are cached or arrive in packs */
  GHashTable *needed; /* a set of InfObject: the inputs that must be put into the store */
  GArray *kept;       /* InfObject of those to cache there */
  guint64 disk_bytes; /* the space for the inputs that no layer has */
} Plan;

struct _InfLeaseFiles
{
  GObject parent;

  InfJobContext *context;
  InfTenant tenant;
  InfMeterHost *meter;
  InfLeasePrepare *prepare;
  GBytes *request; /* @prepare as it arrived, or NULL */
  InfLeaseDir *dir;
  _Atomic guint64 disk_bytes; /* current or expected disk usage */
  InfTreeDownload *download;  /* after staging, it holds packs for the job's other hosts */
  InfCachedInputs *inputs;
  InfStorePins *originals; /* (nullable): the copied inputs, for a rollback */
  InfCachedSoftware *software;
  InfManifest *manifest;
  InfKeptCache *kept_cache;
  InfLeaseOutcome outcome;
  gboolean is_cache_ended;   /* from then on, only a thread uses the two fields above */
  GCancellable *cancellable; /* cancelled when the lease stops */
  gint64 staging_us;         /* how long staging took; 0 until it has ended */
  gboolean is_staged;
  gboolean is_rolling_back;

  /* These are set only during staging. */
  GTask *task;              /* keeps this object alive */
  InfSoftwareLimits limits; /* its service is a weak pointer */
  InfLeaseFiles *leader;    /* the lease whose files this one is waiting for */
  gboolean needs_software;
  Plan plan;
  guint64 reserved_bytes; /* for the largest pack */
  guint64 software_bytes; /* the size of the software, once it is present */
  guint64 noted_bytes;    /* bytes downloaded at the last progress check */
  gint64 began_us;
};

G_DEFINE_FINAL_TYPE (InfLeaseFiles, inf_lease_files, G_TYPE_OBJECT)

static void
remove_in_thread (gpointer data, GError **error)
{
  inf_lease_dir_free (data);
}

static void
inf_lease_files_finalize (GObject *object)
{
  InfLeaseFiles *self = INF_LEASE_FILES (object);

  inf_lease_files_release_software (self);
  g_clear_pointer (&self->kept_cache, inf_kept_cache_free);
  /* The directory may be large, so remove it in a thread. */
  if (self->dir)
    inf_blocking_run (remove_in_thread, self->dir, NULL, NULL, NULL);
  g_object_unref (self->cancellable);
  g_bytes_unref (self->request);
  inf_record_unref (self->prepare);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_lease_files_parent_class)->finalize (object);
}

static void
inf_lease_files_class_init (InfLeaseFilesClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_lease_files_finalize;
  g_signal_new ("step-ended", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_lease_files_init (InfLeaseFiles *self)
{
  self->prepare = inf_record_new (&inf_lease_prepare_type);
  self->cancellable = g_cancellable_new ();
}

/* Staging extends the deadlines of @meter, which must exist until staging has ended. */
InfLeaseFiles *
inf_lease_files_new (InfJobContext *context, const InfTenant *tenant, InfMeterHost *meter)
{
  InfLeaseFiles *self = g_object_new (INF_TYPE_LEASE_FILES, NULL);

  self->context = inf_job_context_ref (context);
  self->tenant = *tenant;
  self->meter = meter;
  return self;
}

/* Creates the lease's directory, which must not exist yet. Keeps a reference to @prepare. */
gboolean
inf_lease_files_open (InfLeaseFiles *self, InfLeasePrepare *prepare, GError **error)
{
  g_autofree char *id = g_uuid_string_random ();
  g_autofree char *path = g_build_filename (self->context->local_dir, "leases", id, NULL);

  self->dir = inf_lease_dir_new (path, error);
  if (!self->dir)
    return FALSE;
  inf_record_unref (self->prepare);
  self->prepare = inf_record_ref (prepare);
  self->request = inf_message_encode (&inf_lease_prepare_type, prepare);
  return TRUE;
}

/* Like inf_lease_files_open(), for a directory that was staged before a restart. */
void
inf_lease_files_restore (InfLeaseFiles *self, const char *path, InfLeasePrepare *prepare)
{
  self->dir = inf_lease_dir_restore (path, prepare);
  inf_record_unref (self->prepare);
  self->prepare = inf_record_ref (prepare);
  self->request = inf_message_encode (&inf_lease_prepare_type, prepare);
  self->is_staged = TRUE;
  inf_lease_files_end_cache (self, INF_LEASE_UNDECIDED);
}

/* Extends the time to start the program. Cached files count too, because the job's other hosts may
 * lack them. */
static void
note_present (InfLeaseFiles *self, guint64 input_bytes)
{
  inf_meter_host_expect (self->meter, g_get_monotonic_time (), input_bytes + self->software_bytes);
}

static void
end_software (InfLeaseFiles *self)
{
  self->needs_software = FALSE;
  g_signal_emit_by_name (self, "step-ended");
}

/* @error: (transfer full) (nullable) */
static void
end_staging (InfLeaseFiles *self, GError *error)
{
  g_autoptr (GTask) task = g_steal_pointer (&self->task);

  self->staging_us = g_get_monotonic_time () - self->began_us;
  self->is_staged = !error;
  self->reserved_bytes = 0;
  g_clear_weak_pointer (&self->limits.service);
  g_clear_pointer (&self->plan.list, inf_file_list_unref);
  g_clear_pointer (&self->plan.packable, g_ptr_array_unref);
  g_clear_pointer (&self->plan.needed, g_hash_table_unref);
  g_clear_pointer (&self->plan.kept, g_array_unref);
  g_clear_pointer (&self->plan.pins, inf_store_pins_free);
  inf_store_pins_free (inf_tree_download_steal_pins (self->download));
  if (error)
    inf_lease_files_release_software (self);
  /* This code lets the job try other hosts. */
  if (self->needs_software && g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
    error->code = INF_ERROR_REFUSED;
  end_software (self);
  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_boolean (task, TRUE);
}

/* Ends staging if a run failed or the lease was stopped. Returns whether staging continues. */
static gboolean
end_run (InfLeaseFiles *self, GAsyncResult *result)
{
  GError *error = NULL;

  if (inf_tree_download_run_finish (result, &error)
      && (g_cancellable_is_cancelled (self->cancellable)
          || g_cancellable_is_cancelled (g_task_get_cancellable (self->task))))
    error = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the lease was stopped");
  if (!error)
    return TRUE;
  end_staging (self, error);
  return FALSE;
}

static guint64
get_pack_bytes (InfLeaseFiles *self)
{
  return self->download
             ? MAX (inf_tree_download_get_pack_bytes (self->download), self->reserved_bytes)
             : 0;
}

/* Returns: the disk space for the whole cache and this lease's packs. Other leases change it. */
static guint64
get_space (InfLeaseFiles *self)
{
  guint64 space_bytes
      = self->limits.service ? self->limits.get_space_bytes (self->limits.service) : G_MAXUINT64;

  return space_bytes + MIN (get_pack_bytes (self), G_MAXUINT64 - space_bytes);
}

static guint64
get_pack_space (gpointer data)
{
  InfLeaseFiles *self = data;
  guint64 space_bytes = get_space (self);
  guint64 used_bytes = inf_file_cache_get_used_bytes (self->context->file_cache);

  return space_bytes - MIN (used_bytes, space_bytes);
}

static void
run (InfLeaseFiles *self, InfTreeDownloadFinisher step, GAsyncReadyCallback callback)
{
  self->plan.space_bytes = get_space (self);
  inf_tree_download_run_async (self->download, step, self->cancellable, callback, self);
}

/* Evicts cache entries until @needed_bytes fit beside the cache and the lease's reserved space. */
static gboolean
make_space (InfLeaseFiles *self, guint64 needed_bytes, GError **error)
{
  InfFileCache *cache = self->context->file_cache;
  guint64 space_bytes = self->plan.space_bytes;
  guint64 disk_bytes = self->disk_bytes + needed_bytes;
  guint64 used_bytes = inf_file_cache_get_used_bytes (cache);

  /* The size is 0 until the cache is loaded. */
  if (used_bytes == 0 || used_bytes + needed_bytes > space_bytes)
    inf_file_cache_trim (cache, space_bytes - MIN (needed_bytes, space_bytes));
  used_bytes = inf_file_cache_get_used_bytes (cache);
  if (!inf_store_has_space (self->context->store, 0, disk_bytes, NULL))
    inf_file_cache_trim (cache, used_bytes - MIN (disk_bytes, used_bytes));
  used_bytes = inf_file_cache_get_used_bytes (cache);
  if (used_bytes + needed_bytes <= space_bytes)
    return TRUE;
  g_autofree char *space = g_format_size (space_bytes);
  g_autofree char *missing = g_format_size (used_bytes + needed_bytes - space_bytes);
  return inf_error_set (error, INF_ERROR_TOO_LARGE,
                        "not enough disk space: the job's files and software would exceed the "
                        "host's disk limit, which leaves %s, by %s; " DISK_ADVICE,
                        space, missing);
}

/* Returns: (transfer full) (element-type InfPeerId) */
static GArray *
list_hosts (const InfLeasePrepare *prepare)
{
  GArray *hosts = g_array_new (FALSE, FALSE, sizeof (InfPeerId));

  /* The first participant is the submitter. */
  for (guint i = 1; i < prepare->participants->len; i++)
    g_array_append_val (hosts, ((InfParticipant *)prepare->participants->pdata[i])->peer_id);
  return hosts;
}

static gboolean
restore_cache (InfLeaseFiles *self, InfCopy *copy, GError **error)
{
  const InfLeasePrepare *prepare = self->prepare;
  InfFileCache *cache = self->context->file_cache;
  const InfTreeEntry program = { .path = prepare->program_name,
                                 .mode = 0755,
                                 .object = prepare->program,
                                 .mtime_unix_ns = prepare->program_mtime_unix_ns };
  g_autoptr (GArray) hosts = list_hosts (prepare);
  const InfKeptCacheJob job = { .submitter = &self->tenant.id,
                                .project = prepare->working_dir,
                                .hosts = hosts,
                                .software = self->manifest,
                                .inputs = prepare->files->files,
                                .program = &program };
  g_autofree char *path = inf_lease_dir_dup_cache_path (self->dir);
  guint64 taken_bytes = inf_file_cache_get_pinned_bytes (cache) + self->plan.disk_bytes;
  guint64 space_bytes = self->plan.space_bytes - MIN (taken_bytes, self->plan.space_bytes);

  self->kept_cache = inf_kept_cache_new (cache, &job, path, space_bytes);
  return inf_kept_cache_restore (self->kept_cache, copy, error);
}

static gboolean
fill (gpointer data, InfCopy *copy, GError **error)
{
  InfLeaseFiles *self = data;
  const Plan *plan = &self->plan;

  if (!restore_cache (self, copy, error))
    return FALSE;
  inf_file_cache_keep_worthwhile (
      self->context->file_cache, plan->kept, &self->tenant.id, self->prepare->program_name,
      plan->space_bytes - MIN (get_pack_bytes (self), plan->space_bytes));
  /* From now on, the cache counts these files. */
  if (inf_cached_inputs_fills_tree (self->inputs))
    self->disk_bytes = 0;
  else if (self->limits.may_roll_back)
    inf_stored_tree_pin (self->originals = inf_store_pins_new (self->context->store),
                         inf_cached_inputs_get_missing (self->inputs));
  return inf_lease_dir_fill (self->dir, self->context->store, self->prepare, self->inputs, copy,
                             error);
}

static void
on_filled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseFiles *self = user_data;

  if (!end_run (self, result))
    return;
  note_present (self, self->limits.input_bytes);
  end_staging (self, NULL);
}

/* Returns whether the cache has @object, and pins it in the store if so. Only the submitter's own
 * inputs count: those of others are private. */
static gboolean
find_input (InfLeaseFiles *self, const InfObject *object, InfCopy *copy)
{
  InfStore *store = self->context->store;

  if (inf_file_cache_holds (self->context->file_cache, object, &self->tenant.id, self->plan.pins))
    return inf_store_is_untouched (store, &object->id)
           || inf_store_check (store, &object->id, copy, NULL);
  return self->inputs && inf_cached_inputs_recover (self->inputs, object, self->plan.pins, copy);
}

static void
need_input (Plan *plan, const InfObject *object, gboolean is_kept)
{
  if (g_hash_table_add (plan->needed, (gpointer)object) && is_kept)
    g_array_append_val (plan->kept, *object);
}

/* Returns: the space that the inputs need beyond what is reserved */
static guint64
get_unreserved_bytes (InfLeaseFiles *self)
{
  return self->plan.disk_bytes - MIN (self->disk_bytes, self->plan.disk_bytes);
}

/* Finds the layers of the job folder, and the inputs that they lack. */
static gboolean
open_inputs (InfLeaseFiles *self, InfCopy *copy, GError **error)
{
  const InfLeasePrepare *prepare = self->prepare;
  Plan *plan = &self->plan;
  g_autoptr (GHashTable) wanted = inf_lease_dir_plan (self->dir, prepare, plan->list, error);

  if (!wanted)
    return FALSE;
  self->inputs
      = inf_file_cache_open_inputs (self->context->file_cache, wanted, &self->tenant.id,
                                    prepare->working_dir, self->limits.mounts_inputs, copy);
  plan->disk_bytes = inf_cached_inputs_get_missing_bytes (self->inputs);
  if (inf_object_is_known (&prepare->list))
    g_array_append_val (plan->kept, prepare->list);
  if (prepare->program_kind == INF_PROGRAM_BUILTIN)
    need_input (plan, &prepare->program, TRUE);
  const InfTree *missing = inf_cached_inputs_get_missing (self->inputs);
  for (guint i = 0; i < missing->len; i++)
    if (inf_tree_get (missing, i)->kind == INF_ENTRY_FILE)
      need_input (plan, &inf_tree_get (missing, i)->object,
                  !inf_cached_inputs_fills_tree (self->inputs));
  return TRUE;
}

/* @space_bytes: what the disk limit leaves beside the reserved space of all leases */
static gboolean
check_input_space (InfLeaseFiles *self, guint64 space_bytes, GError **error)
{
  if (get_unreserved_bytes (self) <= space_bytes)
    return TRUE;
  g_autofree char *needed = g_format_size (self->plan.disk_bytes);
  g_autofree char *space = g_format_size (self->disk_bytes + space_bytes);
  return inf_error_set (error, INF_ERROR_TOO_LARGE,
                        "not enough disk space: the job's files and folders need %s, but "
                        "the host's disk limit leaves %s; " DISK_ADVICE,
                        needed, space);
}

static void
plan_small_inputs (InfLeaseFiles *self)
{
  InfStore *store = self->context->store;
  InfTree *tree = inf_pack_list_inputs (self->plan.list->files, &self->prepare->program);
  g_autoptr (GArray) missing = g_array_new (FALSE, FALSE, sizeof (guint32));

  self->plan.packable = tree;
  for (guint32 i = 0; i < tree->len; i++)
    if (g_hash_table_contains (self->plan.needed, &inf_tree_get (tree, i)->object))
      g_array_append_val (missing, i);
  guint64 content_bytes = inf_pack_count_content (tree, missing);
  guint64 pack_bytes = inf_pack_get_largest_size (tree, missing);
  /* Packs must not make a job fail that fits without them. Files from this node need none. */
  gboolean uses_packs
      = content_bytes >= INF_PACK_MIN_INPUT_BYTES && pack_bytes <= self->plan.space_bytes / 2
        && !inf_peer_id_equal (&self->tenant.payer,
                               inf_keypair_get_peer_id (self->context->keypair))
        && inf_store_has_space (store, 0, self->plan.disk_bytes + 2 * content_bytes, NULL)
        && make_space (self, get_unreserved_bytes (self) + pack_bytes, NULL);
  for (guint i = 0; i < missing->len; i++)
    if (uses_packs)
      inf_store_pins_add (self->plan.pins, &inf_pack_get_entry (tree, missing, i)->object.id);
    else
      inf_tree_download_add (self->download, &inf_pack_get_entry (tree, missing, i)->object);
  if (uses_packs)
    inf_tree_download_add_packs (self->download, INF_PACK_INPUTS, &(InfPackFiles){ tree, store },
                                 missing);
  self->plan.largest_pack_bytes = uses_packs ? pack_bytes : 0;
}

/* Succeeds without a list if that must be downloaded first. */
static gboolean
plan_inputs (gpointer data, InfCopy *copy, GError **error)
{
  InfLeaseFiles *self = data;
  const InfLeasePrepare *prepare = self->prepare;
  gboolean is_stored = inf_object_is_known (&prepare->list);
  Plan *plan = &self->plan;

  if (is_stored && !plan->has_list && !find_input (self, &prepare->list, copy))
    {
      inf_tree_download_add (self->download, &prepare->list);
      plan->has_list = TRUE;
      return TRUE;
    }
  plan->list = is_stored ? inf_stored_list_get (self->context->store, &prepare->list, error)
                         : inf_file_list_ref (prepare->files);
  if (!plan->list)
    return FALSE;
  const InfTree *files = plan->list->files;
  /* The disk limit was checked against the declared size. */
  if (is_stored && inf_tree_count_bytes (files) > prepare->list_content_bytes)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the job's files are larger than the submitter declared");
  if (!open_inputs (self, copy, error) || !check_input_space (self, plan->space_bytes, error))
    return FALSE;
  /* Cached files are pinned before any are evicted. */
  const InfObject *object;
  GHashTableIter iter;
  g_hash_table_iter_init (&iter, plan->needed);
  while (g_hash_table_iter_next (&iter, (gpointer *)&object, NULL))
    if (find_input (self, object, copy))
      g_hash_table_iter_remove (&iter);
    else if (inf_object_is_chunked (object->size_bytes))
      inf_tree_download_add (self->download, object);
  if (!make_space (self, get_unreserved_bytes (self), error))
    return FALSE;
  if (g_hash_table_size (plan->needed) > 0)
    plan_small_inputs (self);
  return TRUE;
}

static void
on_inputs_planned (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseFiles *self = user_data;
  GError *error = NULL;

  if (!end_run (self, result))
    return;
  if (!self->plan.list)
    {
      run (self, plan_inputs, on_inputs_planned);
      return;
    }
  inf_file_list_unref (self->prepare->files);
  self->prepare->files = g_steal_pointer (&self->plan.list);
  self->reserved_bytes = self->plan.largest_pack_bytes;
  /* Another lease may have taken the space while the thread ran. */
  guint64 content_bytes = inf_tree_count_bytes (inf_cached_inputs_get_missing (self->inputs));
  guint64 space_bytes = get_space (self);
  guint64 pinned_bytes = inf_file_cache_get_pinned_bytes (self->context->file_cache);
  if (!check_input_space (self, space_bytes - MIN (pinned_bytes, space_bytes), &error)
      || !inf_store_has_space (self->context->store, 0, self->plan.disk_bytes - content_bytes,
                               &error))
    {
      end_staging (self, error);
      return;
    }
  self->disk_bytes += get_unreserved_bytes (self);
  run (self, fill, on_filled);
}

static gboolean
commit_software (gpointer data, InfCopy *copy, GError **error)
{
  InfLeaseFiles *self = data;

  return !self->software || inf_cached_software_commit (self->software, copy, error);
}

static void
on_software_committed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseFiles *self = user_data;

  if (!end_run (self, result))
    return;
  self->software_bytes = self->manifest ? self->manifest->content_bytes : 0;
  note_present (self, 0);
  end_software (self);
  run (self, plan_inputs, on_inputs_planned);
}

static gboolean
add_manifest (InfLeaseFiles *self, GError **error)
{
  const InfObject *object = &self->prepare->manifest;

  if (object->size_bytes > self->plan.space_bytes
      || object->size_bytes
             > MAX (self->limits.memory_bytes, MIN_MEMORY_BYTES) / MANIFEST_MEMORY_FACTOR)
    return inf_error_set (
        error, INF_ERROR_TOO_LARGE,
        "the job's software has too many files for the lease's memory or the host's disk limit; "
        "request more memory, or try other hosts");
  inf_tree_download_add (self->download, object);
  self->plan.has_manifest = TRUE;
  return TRUE;
}

/* Succeeds without opening the cache entry if the manifest must be downloaded first. */
static gboolean
open_software (gpointer data, InfCopy *copy, GError **error)
{
  InfLeaseFiles *self = data;
  InfFileCache *cache = self->context->file_cache;
  const InfPeerId *submitter = &self->tenant.id;
  const InfObject *object = &self->prepare->manifest;

  if (!inf_object_is_known (object) || self->software)
    return make_space (self, self->plan.largest_pack_bytes, error);
  self->manifest = self->plan.has_manifest
                       ? inf_stored_manifest_get (self->context->store, object, error)
                       : inf_file_cache_lookup_manifest (cache, object->id.bytes, submitter);
  if (!self->manifest)
    return !self->plan.has_manifest && add_manifest (self, error);
  self->software
      = inf_file_cache_open (cache, object->id.bytes, self->manifest, submitter,
                             self->limits.can_overlay, self->plan.space_bytes, copy, error);
  if (!self->software)
    return FALSE;
  inf_cached_software_describe (self->software, self->prepare->program_name);
  g_autoptr (GArray) missing = inf_cached_software_list_missing (self->software);
  self->plan.largest_pack_bytes = inf_pack_get_largest_size (self->manifest->entries, missing);
  return make_space (self, self->plan.largest_pack_bytes, error);
}

static void
on_software_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseFiles *self = user_data;
  guint64 used_bytes = inf_file_cache_get_used_bytes (self->context->file_cache);

  if (!end_run (self, result))
    return;
  /* Another lease may have taken the space while the thread ran. */
  if ((self->plan.has_manifest && !self->software)
      || used_bytes + self->plan.largest_pack_bytes > get_space (self))
    {
      run (self, open_software, on_software_opened);
      return;
    }
  if (self->software)
    {
      const InfPackFiles files
          = { self->manifest->entries, self->context->store, .cached = self->software };
      g_autoptr (GArray) missing = inf_cached_software_list_missing (self->software);

      inf_tree_download_add_packs (self->download, INF_PACK_SOFTWARE, &files, missing);
    }
  self->reserved_bytes = self->plan.largest_pack_bytes;
  run (self, commit_software, on_software_committed);
}

static void
stop_waiting (InfLeaseFiles *self)
{
  g_signal_handlers_disconnect_by_data (self->leader, self);
  g_clear_object (&self->leader);
  run (self, open_software, on_software_opened);
}

static void
on_leader_step_ended (InfLeaseFiles *leader, InfLeaseFiles *self)
{
  if (!inf_lease_files_is_leading (leader, &self->tenant, self->prepare))
    stop_waiting (self);
}

/* Returns: the download of the first lease in the line that @self is waiting in */
static InfTreeDownload *
get_awaited_download (InfLeaseFiles *self)
{
  while (self->leader)
    self = self->leader;
  return self->download;
}

/* Returns: (transfer full) (element-type InfPeerId): starting with the host after this one */
static GPtrArray *
list_other_hosts (InfLeaseFiles *self)
{
  GPtrArray *hosts = g_ptr_array_new_with_free_func (g_free);
  const GPtrArray *all = self->prepare->participants;

  for (guint i = 0; i < all->len; i++)
    {
      const InfParticipant *other = all->pdata[(self->prepare->own_index + i) % all->len];
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, &other->peer_id);

      if (info && !info->is_self && !inf_peer_id_equal (&info->id, &self->tenant.payer))
        g_ptr_array_add (hosts, inf_peer_id_copy (&info->id));
    }
  return hosts;
}

/**
 * inf_lease_files_stage_async:
 * @leader: (nullable): a lease to wait for, so that no file is downloaded twice; see
 *   inf_lease_files_is_leading()
 * @cancellable: (nullable): takes effect between two steps
 *
 * Puts the program and the input files into the directory, and the software into the cache. Call
 * this once, after inf_lease_files_open().
 */
void
inf_lease_files_stage_async (InfLeaseFiles *self, const InfSoftwareLimits *limits,
                             InfLeaseFiles *leader, GCancellable *cancellable,
                             GAsyncReadyCallback callback, gpointer user_data)
{
  const InfPackSwarm swarm
      = { self->context->links, self->prepare->job_id, list_other_hosts (self), get_pack_space };

  self->task = g_task_new (self, cancellable, callback, user_data);
  g_task_set_check_cancellable (self->task, FALSE);
  self->limits = *limits;
  /* The cache may have mounted inputs already, so planning reserves their space. */
  self->disk_bytes = limits->mounts_inputs ? 0 : limits->input_bytes;
  if (limits->service)
    g_object_add_weak_pointer (limits->service, (gpointer *)&self->limits.service);
  self->plan.pins = inf_store_pins_new (self->context->store);
  self->plan.needed = g_hash_table_new (inf_object_hash, inf_object_equal);
  self->plan.kept = g_array_new (FALSE, FALSE, sizeof (InfObject));
  self->began_us = g_get_monotonic_time ();
  self->needs_software = TRUE;
  self->download = inf_tree_download_new (self->context->files, self->context->store,
                                          &self->tenant.payer, &swarm, self);
  if (g_set_object (&self->leader, leader))
    g_signal_connect (leader, "step-ended", G_CALLBACK (on_leader_step_ended), self);
  else
    run (self, open_software, on_software_opened);
}

gboolean
inf_lease_files_stage_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

static void
roll_back_in_thread (GTask *task, gpointer source, gpointer outputs, GCancellable *cancellable)
{
  InfLeaseFiles *self = source;
  GError *error = NULL;

  /* A task that was killed may have left a lock or half a file in the cache. */
  if (inf_kept_cache_restore (self->kept_cache, NULL, &error)
      && inf_lease_dir_roll_back (self->dir, self->prepare, self->inputs, outputs, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

/* See inf_lease_dir_roll_back(). @outputs must exist until @callback has finished the result. */
void
inf_lease_files_roll_back_async (InfLeaseFiles *self, InfFileList *outputs,
                                 GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, self->cancellable, callback, user_data);

  self->is_rolling_back = TRUE;
  g_task_set_task_data (task, outputs, NULL);
  g_task_run_in_thread (task, roll_back_in_thread);
}

gboolean
inf_lease_files_roll_back_finish (InfLeaseFiles *self, GAsyncResult *result, GError **error)
{
  self->is_rolling_back = FALSE;
  if (g_cancellable_is_cancelled (self->cancellable))
    inf_lease_files_release_software (self);
  return g_task_propagate_boolean (G_TASK (result), error);
}

/* Resets the meter's idle timeout if staging has made progress since the last call. */
void
inf_lease_files_note_progress (InfLeaseFiles *self)
{
  InfFetchProgress progress;

  if (!self->task)
    return;
  gboolean is_local = inf_tree_download_get_progress (get_awaited_download (self), &progress);
  /* The submitter may need a long time to pack software, so only the total wait limits that. */
  if (self->needs_software || is_local || progress.got_bytes != self->noted_bytes)
    note_present (self, progress.got_bytes);
  self->noted_bytes = progress.got_bytes;
}

void
inf_lease_files_cancel (InfLeaseFiles *self)
{
  g_cancellable_cancel (self->cancellable);
  if (self->leader)
    stop_waiting (self);
}

/* Drops the packs that were kept for the job's other hosts. */
void
inf_lease_files_release_packs (InfLeaseFiles *self)
{
  if (!self->task)
    g_clear_object (&self->download);
}

static void
end_cache_in_thread (gpointer data, GError **error)
{
  InfLeaseFiles *self = data;
  g_autofree char *path = inf_lease_dir_dup_cache_path (self->dir);

  if (self->outcome == INF_LEASE_SUCCEEDED)
    inf_kept_cache_save (self->kept_cache);
  else if (self->outcome == INF_LEASE_FAILED)
    inf_kept_cache_note_failure (self->kept_cache);
  else if (self->outcome == INF_LEASE_OUT_OF_SPACE)
    inf_kept_cache_discard (self->kept_cache);
  g_clear_pointer (&self->kept_cache, inf_kept_cache_free);
  inf_kept_cache_remove_folder (path, error);
}

static void
on_cache_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseFiles) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    g_message ("%s", error->message);
}

/* Keeps the job's cache for later leases, or removes it. No process of the lease may be left. Only
 * the first call has an effect. Doesn't block. */
void
inf_lease_files_end_cache (InfLeaseFiles *self, InfLeaseOutcome outcome)
{
  if (!self->is_staged || self->is_rolling_back || self->is_cache_ended)
    return;
  self->is_cache_ended = TRUE;
  self->outcome = outcome;
  inf_blocking_run (end_cache_in_thread, self, NULL, on_cache_ended, g_object_ref (self));
}

/* Lets the cache evict the software and the inputs. No process of the lease may be left. */
void
inf_lease_files_release_software (InfLeaseFiles *self)
{
  /* Staging and a rollback release the software when they are cancelled. */
  if (self->task || self->is_rolling_back)
    {
      inf_lease_files_cancel (self);
      return;
    }
  g_clear_object (&self->download);
  g_clear_pointer (&self->originals, inf_store_pins_free);
  g_clear_pointer (&self->inputs, inf_cached_inputs_free);
  g_clear_pointer (&self->software, inf_cached_software_free);
  g_clear_pointer (&self->manifest, inf_manifest_unref);
}

/* Returns: (transfer none): the job's description; empty before inf_lease_files_open() */
InfLeasePrepare *
inf_lease_files_get_prepare (InfLeaseFiles *self)
{
  return self->prepare;
}

/* Returns: (transfer none) (nullable): the encoded request of inf_lease_files_open() */
GBytes *
inf_lease_files_get_request (InfLeaseFiles *self)
{
  return self->request;
}

/* Returns: (transfer none) (nullable): %NULL before inf_lease_files_open() */
InfLeaseDir *
inf_lease_files_get_dir (InfLeaseFiles *self)
{
  return self->dir;
}

/* Returns: whether staging has succeeded. Until then, a worker thread may be changing the
 * directory, even after inf_lease_files_cancel(). */
gboolean
inf_lease_files_is_staged (InfLeaseFiles *self)
{
  return self->is_staged;
}

/* Returns: whether @self is updating the tree of the project that @prepare needs, or will. Or else
 *   whether it is getting the same software, and is not waiting for another lease itself */
gboolean
inf_lease_files_is_leading (InfLeaseFiles *self, const InfTenant *tenant,
                            const InfLeasePrepare *prepare)
{
  if (!self->task || !inf_peer_id_equal (&self->tenant.id, &tenant->id))
    return FALSE;
  if (self->limits.mounts_inputs && prepare->mounts_inputs
      && g_str_equal (self->prepare->working_dir, prepare->working_dir))
    return TRUE;
  return self->needs_software && !self->leader && inf_object_is_known (&prepare->manifest)
         && inf_object_equal (&self->prepare->manifest, &prepare->manifest);
}

const InfTenant *
inf_lease_files_get_tenant (InfLeaseFiles *self)
{
  return &self->tenant;
}

gboolean
inf_lease_files_began_after (InfLeaseFiles *self, InfLeaseFiles *other)
{
  return self->began_us > other->began_us;
}

/* Returns: (transfer full): the layers of a staged job folder, the highest first */
char **
inf_lease_files_dup_layers (InfLeaseFiles *self)
{
  return inf_cached_inputs_dup_layers (self->inputs);
}

/* Returns: (transfer none) (nullable): the job's software environment, if it has one */
InfCachedSoftware *
inf_lease_files_get_software (InfLeaseFiles *self, InfManifest **ret_manifest)
{
  *ret_manifest = self->manifest;
  return self->software;
}

/* Returns: the progress of the current step of staging; otherwise all zero */
InfLeaseProgress
inf_lease_files_get_progress (InfLeaseFiles *self)
{
  InfFetchProgress fetch = { 0 };

  if (self->task)
    inf_tree_download_get_progress (get_awaited_download (self), &fetch);
  return (InfLeaseProgress){ fetch.got_bytes, fetch.size_bytes, fetch.rate };
}

gint64
inf_lease_files_get_staging_us (InfLeaseFiles *self)
{
  return self->staging_us;
}

/**
 * inf_lease_files_get_disk_bytes:
 *
 * Returns: the disk usage at the last scan, or the expected usage while files are being staged
 */
guint64
inf_lease_files_get_disk_bytes (InfLeaseFiles *self)
{
  return self->disk_bytes + get_pack_bytes (self);
}

/* Returns: the part of a running lease's disk usage that is its copy of a kept cache */
guint64
inf_lease_files_get_cache_copy_bytes (InfLeaseFiles *self)
{
  if (!self->is_staged || self->is_cache_ended)
    return 0;
  return inf_kept_cache_get_copied_bytes (self->kept_cache);
}

/* Returns: the size of the inputs that the lease keeps in the cache */
guint64
inf_lease_files_get_mounted_bytes (InfLeaseFiles *self)
{
  return self->is_staged && self->inputs && self->limits.mounts_inputs ? self->limits.input_bytes
                                                                       : 0;
}

void
inf_lease_files_set_disk_bytes (InfLeaseFiles *self, guint64 disk_bytes)
{
  self->disk_bytes = disk_bytes;
}
