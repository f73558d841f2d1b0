#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "discovery/identity/inf-enrollment.h"

#include <glib/gstdio.h>
#include <string.h>

#define NOW_US G_GINT64_CONSTANT (1700000000000000)
#define HOUR_US (G_GINT64_CONSTANT (3600) * G_USEC_PER_SEC)

typedef struct
{
  InfKeypair *founder;
  InfKeypair *joiner;
  InfMembership *membership;
  InfInviteStore *store;
  InfInvite *invite;
} Fixture;

[[gnu::nonstring]] static const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES] = "sixteen bytes...";

static const InfInviteTerms once = { HOUR_US, .n_uses = 1, .gives_grant = TRUE };

static InfInvite *
invite_with_secret (Fixture *fixture, const guint8 *invite_secret)
{
  const char *addresses[] = { "10.0.0.1:7848", "[fd00::1]:7848", NULL };

  return inf_invite_new (inf_membership_get_grid (fixture->membership),
                         inf_keypair_get_public_key (fixture->founder), addresses, invite_secret,
                         NOW_US + HOUR_US);
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->founder = inf_keypair_generate ();
  fixture->joiner = inf_keypair_generate ();
  fixture->membership = inf_membership_create_grid (fixture->founder, NULL, "lab", "founder",
                                                    &(InfGridCredits){ 1000 }, NOW_US, NULL);
  fixture->store = inf_record_new (&inf_invite_store_type);
  g_assert_true (inf_invite_store_add (fixture->store, secret, NOW_US, &once, NULL));
  fixture->invite = invite_with_secret (fixture, secret);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_keypair_unref (fixture->founder);
  inf_keypair_unref (fixture->joiner);
  inf_membership_unref (fixture->membership);
  inf_record_unref (fixture->store);
  inf_record_unref (fixture->invite);
}

static InfEnrollmentReply *
request_join (Fixture *fixture, InfKeypair *joiner, const InfInvite *invite, gint64 now_us,
              GError **error)
{
  g_autoptr (GBytes) request = inf_enrollment_apply (joiner, invite, "oak", NULL);

  g_assert_nonnull (request);
  return inf_enrollment_admit (fixture->membership, fixture->store, request, now_us, error);
}

static void
assert_refused (Fixture *fixture, InfKeypair *joiner, const InfInvite *invite, gint64 now_us,
                InfError code)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (request_join (fixture, joiner, invite, now_us, &error));
  g_assert_error (error, INF_ERROR, (int)code);
}

static void
test_token_makes_a_member (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  g_autofree char *token = inf_invite_to_text (fixture->invite);
  g_autoptr (InfInvite) invite = inf_invite_from_text (token, &error);
  g_assert_no_error (error);
  g_assert_cmpstr (invite->addresses[1], ==, "[fd00::1]:7848");

  g_autoptr (InfEnrollmentReply) reply
      = request_join (fixture, fixture->joiner, invite, NOW_US, &error);
  g_assert_no_error (error);
  g_autoptr (InfMembership) joined
      = inf_enrollment_accept (fixture->joiner, invite, reply, NOW_US, &error);
  g_assert_no_error (error);
  g_assert_cmpuint (
      inf_membership_get_granted (joined, inf_keypair_get_peer_id (fixture->joiner), NOW_US), ==,
      1000);
  g_assert_false (inf_membership_is_founder (joined));

  InfCertificate *certificate = inf_membership_get_certificate (joined);
  g_assert_true (inf_membership_check_certificate (fixture->membership, certificate, &error));
  g_assert_no_error (error);
  g_assert_cmpstr (certificate->terms.name, ==, "oak");
}

static void
test_damaged_token_is_detected (Fixture *fixture, gconstpointer data)
{
  g_autofree char *token = inf_invite_to_text (fixture->invite);
  gsize length = strlen (token);

  for (gsize i = 0; i < length; i++)
    {
      g_autofree char *changed = g_strdup (token);
      changed[i] = changed[i] == 'q' ? 'r' : 'q';
      g_assert_null (inf_invite_from_text (changed, NULL));
      g_autofree char *cut = g_strndup (token, i);
      g_assert_null (inf_invite_from_text (cut, NULL));
    }
}

static void
test_used_expired_and_forged_differ (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfKeypair) other = inf_keypair_generate ();
  [[gnu::nonstring]] const guint8 invented[INF_INVITE_SECRET_SIZE_BYTES] = "never given out.";
  g_autoptr (InfInvite) forged = invite_with_secret (fixture, invented);

  assert_refused (fixture, other, forged, NOW_US, INF_ERROR_DENIED);
  assert_refused (fixture, other, fixture->invite, NOW_US + HOUR_US, INF_ERROR_EXPIRED);

  g_autoptr (InfEnrollmentReply) reply
      = request_join (fixture, fixture->joiner, fixture->invite, NOW_US, NULL);
  g_assert_nonnull (reply);
  assert_refused (fixture, other, fixture->invite, NOW_US, INF_ERROR_REFUSED);
}

static void
test_retry_after_lost_reply (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfEnrollmentReply) first
      = request_join (fixture, fixture->joiner, fixture->invite, NOW_US, NULL);
  g_autoptr (InfEnrollmentReply) second
      = request_join (fixture, fixture->joiner, fixture->invite, NOW_US + 2 * HOUR_US, NULL);

  g_assert_true (g_bytes_equal (first->certificate, second->certificate));
  g_assert_cmpuint (
      inf_statement_set_get_size (inf_membership_get_statements (fixture->membership)), ==, 2);
}

static void
test_request_for_foreign_key_is_rejected (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) request = inf_enrollment_apply (fixture->joiner, fixture->invite, "oak", NULL);
  gsize size = g_bytes_get_size (request);
  guint8 *changed = g_memdup2 (g_bytes_get_data (request, NULL), size);
  gboolean is_found = FALSE;

  /* Replace the joiner's key with another one, but keep the joiner's signature. */
  for (gsize i = 0; i + INF_PUBLIC_KEY_SIZE_BYTES <= size && !is_found; i++)
    if (memcmp (changed + i, inf_keypair_get_public_key (fixture->joiner),
                INF_PUBLIC_KEY_SIZE_BYTES)
        == 0)
      {
        memcpy (changed + i, inf_keypair_get_public_key (fixture->founder),
                INF_PUBLIC_KEY_SIZE_BYTES);
        is_found = TRUE;
      }
  g_assert_true (is_found);
  g_autoptr (GBytes) forged = g_bytes_new_take (changed, size);
  g_assert_null (
      inf_enrollment_admit (fixture->membership, fixture->store, forged, NOW_US, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
test_reply_about_another_grid_is_refused (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfKeypair) rogue = inf_keypair_generate ();
  g_autoptr (InfMembership) rogue_grid = inf_membership_create_grid (
      rogue, NULL, "lab", "rogue", &(InfGridCredits){ 1 }, NOW_US, NULL);
  g_autoptr (InfInviteStore) rogue_store = inf_record_new (&inf_invite_store_type);
  inf_invite_store_add (rogue_store, secret, NOW_US, &once, NULL);
  const char *nowhere[] = { NULL };
  g_autoptr (InfInvite) rogue_invite
      = inf_invite_new (inf_membership_get_grid (rogue_grid), inf_keypair_get_public_key (rogue),
                        nowhere, secret, NOW_US + HOUR_US);
  g_autoptr (GBytes) request = inf_enrollment_apply (fixture->joiner, rogue_invite, "oak", NULL);
  g_autoptr (InfEnrollmentReply) reply
      = inf_enrollment_admit (rogue_grid, rogue_store, request, NOW_US, NULL);

  g_assert_null (inf_enrollment_accept (fixture->joiner, fixture->invite, reply, NOW_US, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
}

static guint64
join_and_read_grant (Fixture *fixture, const InfInvite *invite)
{
  g_autoptr (InfKeypair) joiner = inf_keypair_generate ();
  g_autoptr (InfEnrollmentReply) reply = request_join (fixture, joiner, invite, NOW_US, NULL);
  g_autoptr (InfEnrollmentReply) second = request_join (fixture, joiner, invite, NOW_US, NULL);

  g_assert_nonnull (reply);
  g_assert_true (g_bytes_equal (reply->certificate, second->certificate));
  g_autoptr (InfMembership) joined = inf_enrollment_accept (joiner, invite, reply, NOW_US, NULL);
  return inf_membership_get_granted (joined, &inf_membership_get_certificate (joined)->peer_id,
                                     NOW_US);
}

static void
test_multi_use_invite (Fixture *fixture, gconstpointer data)
{
  static const guint8 shared[INF_INVITE_SECRET_SIZE_BYTES] = "for three nodes";
  const InfInviteTerms terms = { HOUR_US, .n_uses = 3, .gives_grant = FALSE };
  const InfInviteTerms too_many = { HOUR_US, .n_uses = G_MAXUINT };
  g_autoptr (InfInvite) invite = invite_with_secret (fixture, shared);

  g_assert_false (inf_invite_store_add (fixture->store, shared, NOW_US, &too_many, NULL));
  g_assert_true (inf_invite_store_add (fixture->store, shared, NOW_US, &terms, NULL));
  g_assert_cmpuint (join_and_read_grant (fixture, invite), ==, 0);
  g_autoptr (GBytes) bytes = inf_message_encode (&inf_invite_store_type, fixture->store);
  inf_record_unref (fixture->store);
  fixture->store = inf_message_decode (&inf_invite_store_type, bytes, NULL);
  g_assert_cmpuint (join_and_read_grant (fixture, invite), ==, 0);
  g_assert_cmpuint (join_and_read_grant (fixture, invite), ==, 0);
  assert_refused (fixture, fixture->joiner, invite, NOW_US, INF_ERROR_REFUSED);
  g_assert_cmpuint (join_and_read_grant (fixture, fixture->invite), ==, 1000);
}

static void
test_store_survives_a_restart (Fixture *fixture, gconstpointer data)
{
  g_autofree char *dir = g_dir_make_tmp ("infinity-test-XXXXXX", NULL);
  g_autofree char *file = g_build_filename (dir, "invites", NULL);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfEnrollmentReply) reply
      = request_join (fixture, fixture->joiner, fixture->invite, NOW_US, NULL);
  g_assert_nonnull (reply);

  g_assert_true (inf_invite_store_save (fixture->store, dir, &error));
  g_clear_pointer (&fixture->store, inf_record_unref);
  fixture->store = inf_invite_store_load (dir, &error);
  g_assert_no_error (error);
  assert_refused (fixture, fixture->founder, fixture->invite, NOW_US, INF_ERROR_REFUSED);
  g_unlink (file);
  g_rmdir (dir);
}

static GBytes *
reply_to (Fixture *fixture, const InfInviteCode *code, gint64 now_us)
{
  g_autoptr (GBytes) request = inf_invite_code_make_request (code);
  const guint8 *tag
      = inf_invite_code_read_request (g_bytes_get_data (request, NULL), g_bytes_get_size (request));

  return inf_invite_store_get_code_reply (fixture->store, tag, now_us);
}

static gboolean
opens (const InfInviteCode *code, GBytes *reply)
{
  g_autoptr (InfInvite) invite
      = inf_invite_code_open_reply (code, g_bytes_get_data (reply, NULL), g_bytes_get_size (reply));

  return invite != NULL;
}

static InfInviteCode
add_code (Fixture *fixture, const InfInvite *invite)
{
  InfInviteCode code;

  g_assert_true (inf_invite_code_derive (&code, invite, NULL));
  inf_invite_store_add_code (fixture->store, invite, &code);
  return code;
}

static void
test_code_spelling (Fixture *fixture, gconstpointer data)
{
  const char *const wrong[]
      = { "", "011v-2f7q-9ht", "011v-2f7q-9htee", "011v-2f7q-9ht!", "011v-2f7q-9hä" };
  InfInviteCode code, typed;

  g_assert_true (inf_invite_code_parse (&code, "011v-2f7q-9hte", NULL));
  g_assert_true (inf_invite_code_parse (&typed, " OIlu2F7 q9-hte\n", NULL));
  g_assert_cmpmem (&code, sizeof code, &typed, sizeof typed);
  for (guint i = 0; i < G_N_ELEMENTS (wrong); i++)
    g_assert_false (inf_invite_code_parse (&typed, wrong[i], NULL));
}

static void
test_code_eavesdropper (Fixture *fixture, gconstpointer data)
{
  const InfInviteCode code = add_code (fixture, fixture->invite);
  g_autoptr (GBytes) request = inf_invite_code_make_request (&code);
  g_autoptr (GBytes) saved = inf_message_encode (&inf_invite_store_type, fixture->store);
  GBytes *reply = reply_to (fixture, &code, NOW_US);
  GBytes *seen[] = { request, reply, saved };
  const void *hidden[]
      = { code.text, code.key, secret, &fixture->invite->grid_id, &fixture->invite->issuer };

  for (guint i = 0; i < G_N_ELEMENTS (seen); i++)
    for (guint j = 0; j < G_N_ELEMENTS (hidden); j++)
      g_assert_null (
          memmem (g_bytes_get_data (seen[i], NULL), g_bytes_get_size (seen[i]), hidden[j], 8));

  /* A replay gets the same bytes, and the tag neither opens them nor admits a node. */
  InfInviteCode overheard = { 0 };
  memcpy (overheard.tag, code.tag, sizeof code.tag);
  g_assert_true (g_bytes_equal (reply_to (fixture, &overheard, NOW_US), reply));
  g_assert_false (opens (&overheard, reply));
  g_assert_false (inf_invite_store_check (fixture->store, code.tag, NULL, NOW_US, NULL));
  g_assert_true (inf_invite_store_check (fixture->store, secret, NULL, NOW_US, NULL));
  overheard.tag[15] ^= 1;
  g_assert_null (reply_to (fixture, &overheard, NOW_US));

  g_assert_cmpuint (g_bytes_get_size (reply), <, g_bytes_get_size (request));
  for (gsize size = 0; size < g_bytes_get_size (request); size++)
    g_assert_null (inf_invite_code_read_request (g_bytes_get_data (request, NULL), size));
}

static void
test_code_false_replies (Fixture *fixture, gconstpointer data)
{
  const InfInviteCode code = add_code (fixture, fixture->invite);
  GBytes *reply = reply_to (fixture, &code, NOW_US);
  gsize size = g_bytes_get_size (reply);
  InfInviteCode other;

  for (gsize i = 0; i < size; i++)
    {
      g_autofree guint8 *changed = g_memdup2 (g_bytes_get_data (reply, NULL), size);
      changed[i] ^= 1;
      g_assert_null (inf_invite_code_open_reply (&code, changed, size));
      g_assert_null (inf_invite_code_open_reply (&code, changed, i));
    }

  /* The attacker knows the code, and changes the issuer's key, name or address. */
  for (guint i = 0; i < 3; i++)
    {
      g_autoptr (InfInvite) forged = invite_with_secret (fixture, secret);
      if (i == 0)
        forged->issuer = *inf_keypair_get_public_key (fixture->joiner);
      else if (i == 1)
        forged->issuer_name = g_strdup ("mallory");
      else
        inf_invite_prefer_address (forged, "192.0.2.66:7848");
      g_autoptr (GBytes) false_reply = inf_invite_code_seal_reply (&code, forged);
      g_assert_false (opens (&code, false_reply));
      g_assert_true (inf_invite_code_derive (&other, forged, NULL));
      g_assert_false (opens (&other, reply));
    }
  g_assert_true (opens (&code, reply));
}

static void
test_code_ends_with_invite (Fixture *fixture, gconstpointer data)
{
  const guint8 shared[INF_INVITE_SECRET_SIZE_BYTES] = "for two nodes";
  g_autoptr (InfInvite) invite = invite_with_secret (fixture, shared);

  inf_invite_store_add (fixture->store, shared, NOW_US, &(InfInviteTerms){ HOUR_US, 2 }, NULL);
  const InfInviteCode used = add_code (fixture, invite),
                      unused = add_code (fixture, fixture->invite);
  for (guint i = 0; i < 2; i++)
    {
      g_autoptr (InfKeypair) joiner = inf_keypair_generate ();
      g_assert_nonnull (reply_to (fixture, &used, NOW_US));
      inf_record_unref (request_join (fixture, joiner, invite, NOW_US, NULL));
    }
  g_assert_null (reply_to (fixture, &used, NOW_US));
  g_assert_null (reply_to (fixture, &(InfInviteCode){ 0 }, NOW_US));
  g_assert_nonnull (reply_to (fixture, &unused, NOW_US + HOUR_US - 1));
  g_assert_null (reply_to (fixture, &unused, NOW_US + HOUR_US));
  inf_invite_store_withdraw (fixture->store, NOW_US);
  g_assert_null (reply_to (fixture, &unused, NOW_US));
}

static void
add (const char *path, void (*test) (Fixture *, gconstpointer))
{
  g_test_add (path, Fixture, NULL, set_up, test, tear_down);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  add ("/enrollment/token-makes-a-member", test_token_makes_a_member);
  add ("/enrollment/damaged-token-is-detected", test_damaged_token_is_detected);
  add ("/enrollment/used-expired-and-forged-differ", test_used_expired_and_forged_differ);
  add ("/enrollment/retry-after-lost-reply", test_retry_after_lost_reply);
  add ("/enrollment/request-for-foreign-key-is-rejected", test_request_for_foreign_key_is_rejected);
  add ("/enrollment/reply-about-another-grid-is-refused", test_reply_about_another_grid_is_refused);
  add ("/enrollment/multi-use-invite", test_multi_use_invite);
  add ("/enrollment/store-survives-a-restart", test_store_survives_a_restart);
  add ("/enrollment/code-spelling", test_code_spelling);
  add ("/enrollment/code-eavesdropper", test_code_eavesdropper);
  add ("/enrollment/code-false-replies", test_code_false_replies);
  add ("/enrollment/code-ends-with-invite", test_code_ends_with_invite);
  return g_test_run ();
}
