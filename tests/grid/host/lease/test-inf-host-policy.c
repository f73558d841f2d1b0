#include "grid/host/lease/inf-host-policy.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-owned-id.h"
#include "tests/grid/lease/inf-market-fixture.h"

/* A host with 4 slots and 1 GiB of memory, and a request that it accepts. */
typedef struct
{
  InfHostPolicy policy;
  InfHostState state;
  InfLeaseRequest request;
  InfPeerId submitter;
} Case;

static const char *const offers[] = { "povray", "gromacs", NULL };

static Case
acceptable (void)
{
  Case c = {
    .policy = { .hosting = TRUE, .slots = 4, .memory_bytes = 1 << 30, .price_ucredits = 1000 },
    .state = { .arch = "x86_64", .open_mpi_version = "4.1.4", .offers = offers },
    .request = { .slots = 4,
                 .memory_bytes = 512 << 20,
                 .max_price_ucredits = 1000,
                 .duration_us = 60 * G_USEC_PER_SEC,
                 .advance_us = 3 * G_USEC_PER_SEC,
                 .program = (char *)"gromacs",
                 .arch = (char *)"x86_64",
                 .open_mpi_series = (char *)"4.1" },
  };

  memset (c.state.peer_id.bytes, 1, sizeof c.state.peer_id.bytes);
  memset (c.submitter.bytes, 2, sizeof c.submitter.bytes);
  inf_owned_id_generate (&c.submitter, c.request.job_id);
  return c;
}

static gboolean
decide (const Case *c, GError **error)
{
  const InfTenant tenant = inf_tenant_make (&c->submitter, &c->submitter);

  return inf_host_policy_decide (&c->policy, &c->state, &c->request, &tenant, error);
}

static void
assert_refused (const Case *c, const char *fragment)
{
  g_autoptr (GError) error = NULL;

  g_assert_false (decide (c, &error));
  g_assert_error (error, INF_ERROR,
                  (g_str_equal (fragment, "busy") ? INF_ERROR_BUSY : INF_ERROR_REFUSED));
  g_assert_true (g_str_has_prefix (error->message, "lease refused: "));
  if (!strstr (error->message, fragment))
    g_error ("'%s' does not contain '%s'", error->message, fragment);
}

static void
test_accepts_valid_request (void)
{
  Case c = acceptable ();
  g_autoptr (GError) error = NULL;

  g_assert_true (decide (&c, &error));
  g_assert_no_error (error);
}

static void
test_refuses_when_not_hosting (void)
{
  Case c = acceptable ();

  c.policy.hosting = FALSE;
  assert_refused (&c, "start sharing");
}

static void
test_refuses_the_job_id_of_another_node (void)
{
  Case c = acceptable ();

  c.submitter.bytes[0]++;
  assert_refused (&c, "belongs to another node");
}

static void
test_refuses_when_paused (void)
{
  Case c = acceptable ();

  c.policy.paused_reason = "paused";
  assert_refused (&c, "paused; try again later");
}

static void
test_refuses_when_draining (void)
{
  Case c = acceptable ();

  c.state.is_draining = TRUE;
  assert_refused (&c, "about to leave");
}

static void
test_refuses_without_sandbox (void)
{
  Case c = acceptable ();

  c.state.blocked_reason = "bubblewrap is missing; its owner can run: sudo apt install bubblewrap";
  assert_refused (&c, "cannot sandbox jobs: bubblewrap is missing");
}

static void
test_refuses_missing_slots (void)
{
  Case c = acceptable ();

  c.state.slots_used = 2;
  assert_refused (&c, "busy");
  c.state.slots_used = 4;
  assert_refused (&c, "busy");
  c.state.slots_used = 0;
  c.request.slots = 5;
  assert_refused (&c, "shares 4; request at most 4");
}

static void
test_slots_lowered_below_use_count_as_none (void)
{
  Case c = acceptable ();

  c.state.slots_used = 7;
  assert_refused (&c, "busy");
}

static void
test_refuses_missing_memory (void)
{
  Case c = acceptable ();

  c.state.memory_used_bytes = 768 << 20;
  assert_refused (&c, "busy");
  c.request.memory_bytes = 1025 << 20;
  assert_refused (&c, "request less memory");
}

static void
test_refuses_a_lease_without_memory (void)
{
  Case c = acceptable ();

  c.policy.memory_bytes = c.request.memory_bytes = 0;
  inf_host_policy_complete_request (&c.policy, &c.request);
  assert_refused (&c, "no memory");
}

static void
test_explicit_memory_is_unchanged (void)
{
  Case c = acceptable ();

  inf_host_policy_complete_request (&c.policy, &c.request);
  g_assert_cmpuint (c.request.memory_bytes, ==, 512 << 20);
}

/* The memory is not divisible by three, so the remainder stays unused. */
static void
test_slots_share_the_memory (void)
{
  Case c = acceptable ();
  InfLeaseRequest one = c.request;

  c.policy.slots = 3;
  for (guint i = 0; i < c.policy.slots; i++)
    {
      one.slots = 1;
      one.memory_bytes = 0;
      inf_host_policy_complete_request (&c.policy, &one);
      g_assert_cmpuint (one.memory_bytes, ==, (1 << 30) / 3);
      c.request = one;
      g_assert_true (decide (&c, NULL));
      c.state.slots_used += one.slots;
      c.state.memory_used_bytes += one.memory_bytes;
    }
  g_assert_cmpuint (c.state.memory_used_bytes, <=, c.policy.memory_bytes);
}

/* A lease that requested more than its share leaves too little for later requests. */
static void
test_refuses_a_share_that_is_taken (void)
{
  Case c = acceptable ();

  c.state.slots_used = 1;
  c.state.memory_used_bytes = 768 << 20;
  c.request.slots = 2;
  c.request.memory_bytes = 0;
  inf_host_policy_complete_request (&c.policy, &c.request);
  assert_refused (&c, "busy");
}

static void
test_refuses_another_architecture (void)
{
  Case c = acceptable ();

  c.request.arch = (char *)"aarch64";
  assert_refused (&c, "x86_64, but the program needs aarch64");
}

static void
test_refuses_another_open_mpi (void)
{
  Case c = acceptable ();

  c.request.open_mpi_series = (char *)"5.0";
  assert_refused (&c, "4.1.4, but the job needs 5.0");
  c.state.open_mpi_version = NULL;
  assert_refused (&c, "openmpi-bin");
}

static void
test_refuses_programs_not_offered (void)
{
  Case c = acceptable ();

  c.request.program = (char *)"blender";
  assert_refused (&c, "'blender'");
}

static void
test_refuses_disallowed_internet_access (void)
{
  Case c = acceptable ();
  InfInternetPolicy internet = { .names = "*.example.org" };

  c.request.internet = (char *)"a.example.org,example.net";
  assert_refused (&c, "does not allow internet access");
  c.policy.internet = &internet;
  assert_refused (&c, "access to example.net;");
  c.request.internet = (char *)"*";
  assert_refused (&c, "only to *.example.org");
  c.request.internet = (char *)"a.example.org";
  g_assert_true (decide (&c, NULL));
}

static void
test_refuses_prices_below_its_own (void)
{
  Case c = acceptable ();

  c.request.max_price_ucredits = 999;
  assert_refused (&c, "0.001 per second, but 0.000999 was planned");
  c.request.slots = 1;
  c.request.max_price_ucredits = 250;
  assert_refused (&c, "0.0005 per second");

  /* The default memory costs no more than the slots, even if it doesn't divide evenly. */
  c.policy.memory_bytes += 3;
  c.request.memory_bytes = 0;
  inf_host_policy_complete_request (&c.policy, &c.request);
  g_assert_true (decide (&c, NULL));
}

static void
test_refuses_unlisted_submitters (void)
{
  Case c = acceptable ();
  g_autoptr (GHashTable) allowed = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);

  c.policy.allowed_submitters = allowed;
  assert_refused (&c, "listed submitters");
  g_hash_table_add (allowed, &c.submitter);
  g_assert_true (decide (&c, NULL));
}

static void
test_refuses_leases_too_long (void)
{
  Case c = acceptable ();

  c.policy.max_duration_us = 30 * G_USEC_PER_SEC;
  c.request.duration_us = 60 * G_USEC_PER_SEC + 1;
  assert_refused (&c, "30 s, but 61 s");
  c.request.min_duration_us = 40 * G_USEC_PER_SEC;
  inf_host_policy_complete_request (&c.policy, &c.request);
  assert_refused (&c, "30 s, but 40 s");
  c.request.min_duration_us = 10 * G_USEC_PER_SEC;
  inf_host_policy_complete_request (&c.policy, &c.request);
  g_assert_cmpint (c.request.duration_us, ==, c.policy.max_duration_us);
}

static void
test_own_jobs_are_free (void)
{
  Case c = acceptable ();
  g_autoptr (GHashTable) allowed = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);

  c.policy.allowed_submitters = allowed;
  c.submitter = c.state.peer_id;
  inf_owned_id_generate (&c.submitter, c.request.job_id);
  c.request.max_price_ucredits = 1;
  g_assert_true (decide (&c, NULL));
  const InfTenant owner = inf_tenant_make (&c.submitter, &c.submitter);
  g_assert_cmpuint (inf_host_policy_get_rate (&c.policy, &c.state, &c.request, &owner), ==, 0);
}

static const InfPeerId principal = { { 3 } };

static gboolean
decide_for (const Case *c, const InfPeerId *principal_id)
{
  const InfTenant tenant = inf_tenant_make (&c->submitter, principal_id);

  return inf_host_policy_decide (&c->policy, &c->state, &c->request, &tenant, NULL);
}

static void
test_allowed_list_applies_to_the_principal (void)
{
  Case c = acceptable ();
  g_autoptr (GHashTable) allowed = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);

  c.policy.allowed_submitters = allowed;
  g_hash_table_add (allowed, &c.submitter);
  g_assert_false (decide_for (&c, &principal));
  g_hash_table_remove_all (allowed);
  g_hash_table_add (allowed, (gpointer)&principal);
  g_assert_true (decide_for (&c, &principal));
}

/* Neither the payer nor the principal passes on the privileges that it has as the owner. */
static void
test_standby_job_is_never_the_owners (void)
{
  for (guint is_payer = 0; is_payer < 2; is_payer++)
    {
      Case c = acceptable ();

      c.state.peer_id = is_payer ? c.submitter : principal;
      g_assert_true (decide_for (&c, &principal));
      Case paused = c, loaded = c, unpaid = c;
      paused.policy.paused_reason = "paused";
      paused.policy.admits_own_jobs = TRUE;
      g_assert_false (decide_for (&paused, &principal));
      loaded.policy.slots_withheld = 1;
      g_assert_false (decide_for (&loaded, &principal));
      unpaid.request.max_price_ucredits = 999;
      g_assert_false (decide_for (&unpaid, &principal));
    }
}

static void
test_terms_match_request (void)
{
  Case c = acceptable ();
  g_autoptr (InfKeypair) submitter = fixture_keypair (1);
  g_autoptr (InfKeypair) host = fixture_keypair (2);
  const InfPublicKey *submitter_key = inf_keypair_get_public_key (submitter);
  const InfPublicKey *host_key = inf_keypair_get_public_key (host);
  const InfTenant tenant = inf_tenant_make (&c.submitter, &c.submitter);
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES] = { 42 };
  InfLeaseTerms terms;
  g_autoptr (GError) error = NULL;

  inf_host_policy_make_terms (&c.policy, &c.state, &c.request, host_key, submitter_key, &tenant,
                              lease_id, 5000, &terms);
  g_autoptr (InfLease) lease = inf_lease_sign (&terms, host);
  g_autoptr (InfLease) read = inf_lease_from_bytes (inf_lease_get_bytes (lease), &error);
  g_assert_no_error (error);
  g_assert_true (inf_lease_verify (read, host_key, submitter_key, &c.request, &error));
  g_assert_no_error (error);
  g_assert_cmpuint (terms.price_ucredits, ==, 1000);
  g_assert_cmpint (terms.advance_us, ==, c.request.advance_us);
  g_assert_cmpint (terms.expires_unix_us, ==, 5000 + c.request.duration_us + INF_LEASE_MARGIN_US);
}

#define ADD(name, func) g_test_add_func ("/host-policy/" name, func)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("accepts-valid-request", test_accepts_valid_request);
  ADD ("allowed-list-applies-to-the-principal", test_allowed_list_applies_to_the_principal);
  ADD ("standby-job-is-never-the-owners", test_standby_job_is_never_the_owners);
  ADD ("refuses-when-not-hosting", test_refuses_when_not_hosting);
  ADD ("refuses-the-job-id-of-another-node", test_refuses_the_job_id_of_another_node);
  ADD ("refuses-when-paused", test_refuses_when_paused);
  ADD ("refuses-when-draining", test_refuses_when_draining);
  ADD ("refuses-without-sandbox", test_refuses_without_sandbox);
  ADD ("refuses-missing-slots", test_refuses_missing_slots);
  ADD ("slots-lowered-below-use-count-as-none", test_slots_lowered_below_use_count_as_none);
  ADD ("refuses-missing-memory", test_refuses_missing_memory);
  ADD ("refuses-a-lease-without-memory", test_refuses_a_lease_without_memory);
  ADD ("explicit-memory-is-unchanged", test_explicit_memory_is_unchanged);
  ADD ("slots-share-the-memory", test_slots_share_the_memory);
  ADD ("refuses-a-share-that-is-taken", test_refuses_a_share_that_is_taken);
  ADD ("refuses-another-architecture", test_refuses_another_architecture);
  ADD ("refuses-another-open-mpi", test_refuses_another_open_mpi);
  ADD ("refuses-programs-not-offered", test_refuses_programs_not_offered);
  ADD ("refuses-disallowed-internet-access", test_refuses_disallowed_internet_access);
  ADD ("refuses-prices-below-its-own", test_refuses_prices_below_its_own);
  ADD ("refuses-unlisted-submitters", test_refuses_unlisted_submitters);
  ADD ("refuses-leases-too-long", test_refuses_leases_too_long);
  ADD ("own-jobs-are-free", test_own_jobs_are_free);
  ADD ("terms-match-request", test_terms_match_request);
  return g_test_run ();
}
