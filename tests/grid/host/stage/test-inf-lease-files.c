#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/host/stage/inf-lease-files.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/stage/inf-tree-upload.h"
#include "tests/discovery/link/link-fixture.h"
#include "tests/grid/lease/inf-market-fixture.h"

#include <string.h>

/* A host downloads an environment of one file over real links, from submitters that may lie. */

#define CONTENT "a licensed library"

typedef enum
{
  REPLY_HONEST,
  REPLY_TOO_LARGE,
  REPLY_NO_SPACE,
  REPLY_NEVER,
} Reply;

typedef struct
{
  Node *node;
  InfFiles *files;
  InfTreeUpload *upload;
  Reply reply;
  InfRpcCall *call; /* the request that has no reply yet */
  guint n_packs;
} Submitter;

typedef struct
{
  char *dir;
  char *file;
  InfStore *store; /* both submitters' */
  InfStorePins *pins;
  InfSoftware *software;
  InfLeasePrepare *prepare;
  InfMeterHost *meter;
  InfPackFiles inputs; /* sent instead of the software, if set */
  Submitter elm, ash;
  Node *host;
  InfJobContext *context; /* only the fields that a download needs */
} Fixture;

static void
on_served (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Submitter *submitter = user_data;
  InfObject object;

  g_assert_true (inf_tree_upload_serve_finish (result, &object, NULL));
  if (submitter->reply == REPLY_TOO_LARGE)
    object.size_bytes = inf_pack_get_max_size (strlen (CONTENT)) + 1;
  if (submitter->reply == REPLY_NO_SPACE)
    object = (InfObject){ 0 };
  inf_rpc_return (g_steal_pointer (&submitter->call), &object);
}

static void
on_request (InfRpcCall *call, gpointer data, gpointer user_data)
{
  Submitter *submitter = user_data;
  const InfPackRequest *request = data;

  submitter->n_packs++;
  submitter->call = call;
  if (submitter->reply != REPLY_NEVER)
    inf_tree_upload_serve_async (submitter->upload, inf_rpc_get_peer_id (call), request, on_served,
                                 submitter);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "");

  f->dir = g_dir_make_tmp ("infinity-download-XXXXXX", NULL);
  f->file = g_build_filename (f->dir, "library", NULL);
  InfTreeEntry entry = { .path = f->file, .object.size_bytes = strlen (CONTENT) };
  g_assert_true (g_file_set_contents (f->file, CONTENT, -1, NULL));
  inf_sha256_of_data (CONTENT, entry.object.size_bytes, entry.object.id.bytes);
  inf_manifest_add (manifest, &entry);
  g_assert_true (inf_manifest_finish (manifest, NULL));
  f->software = inf_software_new (manifest);

  g_autofree char *sent = g_build_filename (f->dir, "sent", NULL);
  f->store = inf_store_new (sent, NULL);
  f->pins = inf_store_pins_new (f->store);
  f->prepare = inf_record_new (&inf_lease_prepare_type);
  inf_set_string (&f->prepare->working_dir, g_strdup ("/job"));
  g_assert_true (
      inf_stored_manifest_put (f->store, f->pins, manifest, &f->prepare->manifest, NULL));
  Submitter *submitters[] = { &f->elm, &f->ash };
  for (guint i = 0; i < G_N_ELEMENTS (submitters); i++)
    {
      submitters[i]->node = node_new ();
      submitters[i]->files = inf_files_new (submitters[i]->node->links, f->store, NULL);
      inf_rpc_add_handler (submitters[i]->node->links, &inf_method_job_pack, on_request,
                           submitters[i], NULL);
    }

  g_autofree char *received = g_build_filename (f->dir, "received", NULL);
  g_autofree char *cache = g_build_filename (f->dir, "cache", NULL);
  f->host = node_new ();
  f->context = g_atomic_rc_box_new0 (InfJobContext);
  g_autoptr (InfLease) lease = fixture_lease (0);
  f->meter = inf_meter_host_new (lease);
  f->context->local_dir = f->dir;
  f->context->keypair = f->host->keypair;
  f->context->links = f->host->links;
  f->context->store = inf_store_new (received, NULL);
  f->context->files = inf_files_new (f->host->links, f->context->store, NULL);
  f->context->file_cache = inf_file_cache_new (cache, f->context->store, NULL);
  inf_store_pins_grant (f->pins, inf_keypair_get_peer_id (f->host->keypair));
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  Submitter *submitters[] = { &f->elm, &f->ash };

  inf_links_stop (f->host->links);
  for (guint i = 0; i < G_N_ELEMENTS (submitters); i++)
    {
      inf_links_stop (submitters[i]->node->links);
      settle_main_context ();
      g_clear_object (&submitters[i]->upload);
      unref_and_wait (submitters[i]->files);
      node_free (submitters[i]->node);
    }
  unref_and_wait (f->context->files);
  node_free (f->host);
  inf_file_cache_unref (f->context->file_cache);
  inf_store_unref (f->context->store);
  g_atomic_rc_box_release (f->context);
  inf_record_unref (f->prepare);
  inf_meter_host_free (f->meter);
  inf_record_unref (f->software);
  inf_store_pins_free (f->pins);
  inf_store_unref (f->store);
  g_assert_true (inf_tree_remove (f->dir, NULL));
  g_free (f->file);
  g_free (f->dir);
}

static guint64 space_bytes = G_MAXUINT64;

static guint64
get_space (GObject *service)
{
  return space_bytes;
}

static InfLeaseFiles *
start (Fixture *f, Submitter *submitter, Reply reply, InfLeaseFiles *leader, Waiter *waiter)
{
  g_autoptr (InfCopy) copy = inf_copy_new ();
  const InfTenant tenant = inf_tenant_make (submitter->node->id, submitter->node->id);
  InfLeaseFiles *download = inf_lease_files_new (f->context, &tenant, f->meter);
  const InfSoftwareLimits limits = { .service = G_OBJECT (f->host->links),
                                     .get_space_bytes = get_space,
                                     .input_bytes = inf_lease_prepare_count_bytes (f->prepare) };
  const InfPackFiles software = { f->software->manifest->entries, f->store, f->software };

  submitter->reply = reply;
  g_clear_object (&submitter->upload);
  submitter->upload = inf_tree_upload_new (f->inputs.tree ? &f->inputs : &software, copy);
  inf_tree_upload_add_host (submitter->upload, inf_keypair_get_peer_id (f->host->keypair));
  /* Packs of inputs are only stored for several hosts. */
  inf_tree_upload_add_host (submitter->upload, &(InfPeerId){ 0 });
  g_assert_true (inf_lease_files_open (download, f->prepare, NULL));
  inf_lease_dir_set_kept (inf_lease_files_get_dir (download), TRUE);
  inf_lease_files_stage_async (download, &limits, leader, NULL, on_result, waiter);
  return download;
}

/* Returns: the error code, or -1 if the download has produced a tree with the file */
static int
finish (Fixture *f, InfLeaseFiles *download, Waiter *waiter)
{
  InfManifest *manifest;
  g_autoptr (GError) error = NULL;
  g_autofree char *content = NULL;

  wait_until (waiter->result);
  g_autoptr (GAsyncResult) result = g_steal_pointer (&waiter->result);
  if (!inf_lease_files_stage_finish (result, &error))
    return error->code;
  InfCachedSoftware *software = inf_lease_files_get_software (download, &manifest);
  g_autofree char *path
      = f->inputs.tree ? g_build_filename (
            inf_lease_dir_get_job_path (inf_lease_files_get_dir (download)), "job", "input", NULL)
                       : g_build_filename (inf_cached_software_get_tree (software), f->file, NULL);
  g_assert_true (g_file_get_contents (path, &content, NULL, NULL));
  g_assert_cmpstr (content, ==, CONTENT);
  return -1;
}

static int
run (Fixture *f, Submitter *submitter, Reply reply)
{
  Waiter waiter = { 0 };
  g_autoptr (InfLeaseFiles) download = start (f, submitter, reply, NULL, &waiter);

  return finish (f, download, &waiter);
}

static void
test_each_submitter_sends_its_software (Fixture *f, gconstpointer data)
{
  g_assert_cmpint (run (f, &f->elm, REPLY_HONEST), ==, -1);
  g_assert_cmpint (run (f, &f->ash, REPLY_HONEST), ==, -1);
  g_assert_cmpuint (f->ash.n_packs, ==, 1);
}

static void
test_oversized_pack_is_refused (Fixture *f, gconstpointer data)
{
  Waiter waiter = { 0 };
  g_autoptr (InfLeaseFiles) download = start (f, &f->elm, REPLY_TOO_LARGE, NULL, &waiter);

  g_assert_cmpint (finish (f, download, &waiter), ==, INF_ERROR_INVALID);
  g_assert_cmpuint (inf_lease_files_get_disk_bytes (download), ==, 0);
  g_assert_cmpint (run (f, &f->elm, REPLY_HONEST), ==, -1);
}

static void
test_download_continues_after_its_leader_is_cancelled (Fixture *f, gconstpointer data)
{
  Waiter first = { 0 }, second = { 0 };
  g_autoptr (InfLeaseFiles) leader = start (f, &f->elm, REPLY_NEVER, NULL, &first);

  wait_until (f->elm.call);
  InfRpcCall *ignored = f->elm.call;
  g_autoptr (InfLeaseFiles) follower = start (f, &f->elm, REPLY_HONEST, leader, &second);
  inf_lease_files_cancel (leader);
  g_assert_cmpint (finish (f, leader, &first), ==, INF_ERROR_CANCELLED);
  g_assert_cmpint (finish (f, follower, &second), ==, -1);
  inf_rpc_return_new_error (ignored, INF_ERROR_CANCELLED, "cancelled");
}

static void
test_other_leases_take_the_space (Fixture *f, gconstpointer data)
{
  Waiter waiter = { 0 };
  g_autoptr (InfLeaseFiles) first = start (f, &f->elm, REPLY_HONEST, NULL, &waiter);

  space_bytes = 4096;
  g_assert_cmpint (finish (f, first, &waiter), ==, INF_ERROR_REFUSED);
  space_bytes = G_MAXUINT64;
  g_assert_cmpint (run (f, &f->elm, REPLY_HONEST), ==, -1);

  /* Now the manifest is cached, so the thread that opens the entry has the old figure. */
  g_autoptr (InfLeaseFiles) second = start (f, &f->elm, REPLY_HONEST, NULL, &waiter);
  space_bytes = 4096;
  g_assert_cmpint (finish (f, second, &waiter), ==, INF_ERROR_REFUSED);
  space_bytes = G_MAXUINT64;
}

static void
add_input (Fixture *f, InfTree *tree, const char *text)
{
  InfTreeEntry entry = { .path = "input", .object.size_bytes = INF_PACK_MIN_INPUT_BYTES };
  g_autoptr (GBytes) bytes = g_bytes_new_take (strcpy (g_malloc0 (entry.object.size_bytes), text),
                                               entry.object.size_bytes);

  g_assert_true (inf_store_add_bytes (f->store, bytes, &entry.object.id, NULL));
  inf_store_pins_take (f->pins, &entry.object.id);
  inf_tree_add (tree, &entry);
}

static void
test_hash_does_not_give_access_to_an_input (Fixture *f, gconstpointer data)
{
  g_autoptr (InfTree) guess = inf_tree_new ();

  f->prepare->manifest = (InfObject){ 0 };
  f->inputs = (InfPackFiles){ f->prepare->files->files, f->store };
  add_input (f, f->inputs.tree, CONTENT);
  g_assert_cmpint (run (f, &f->elm, REPLY_NO_SPACE), ==, -1);
  g_assert_cmpint (run (f, &f->elm, REPLY_HONEST), ==, -1);
  g_assert_cmpuint (f->elm.n_packs, ==, 1);

  f->inputs.tree = guess;
  add_input (f, guess, "a guess");
  g_assert_cmpint (run (f, &f->ash, REPLY_HONEST), ==, INF_ERROR_CORRUPT);
  g_assert_cmpint (run (f, &f->ash, REPLY_HONEST), ==, INF_ERROR_CORRUPT);
}

#define ADD(path, func) g_test_add ("/lease-files/" path, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("private-software", test_each_submitter_sends_its_software);
  ADD ("oversized-pack", test_oversized_pack_is_refused);
  ADD ("other-leases-take-the-space", test_other_leases_take_the_space);
  ADD ("leader-is-cancelled", test_download_continues_after_its_leader_is_cancelled);
  ADD ("private-input", test_hash_does_not_give_access_to_an_input);
  return g_test_run ();
}
