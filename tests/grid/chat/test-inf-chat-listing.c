#include "grid/chat/inf-chat-listing.h"
#include "tests/grid/chat/chat-fixture.h"

/* Verifies a listing that reports the lobby as closed at CHAT_NOW_UNIX_US. Frees @closure. */
static gboolean
verify_closed (ChatGrid *grid, GBytes *closure)
{
  g_autoptr (GPtrArray) listings = inf_record_list_new ();
  InfChatListing *listing = inf_chat_listing_new (grid->descriptor);

  g_clear_pointer (&listing->descriptor, inf_record_unref);
  listing->state = INF_CHAT_ROOM_CLOSED;
  listing->changed_unix_us = CHAT_NOW_UNIX_US;
  listing->closure = closure;
  g_ptr_array_add (listings, listing);
  return inf_chat_listings_verify (listings, &grid->descriptor->grid, NULL);
}

static void
test_closure_needs_creator (void)
{
  g_autoptr (ChatGrid) grid = chat_grid_new ();
  const InfChatDescriptor *lobby = grid->descriptor;
  const InfKeypair *creator = chat_keypair (grid, 0), *member = chat_keypair (grid, 1);
  g_autoptr (InfChatDescriptor) attic
      = inf_chat_descriptor_new (creator, &lobby->grid, "attic", CHAT_NOW_UNIX_US, NULL);
  const gint64 now_us = CHAT_NOW_UNIX_US;

  g_assert_true (verify_closed (grid, inf_chat_descriptor_sign_closure (lobby, creator, now_us)));
  g_assert_false (verify_closed (grid, NULL));
  g_assert_false (verify_closed (grid, inf_chat_descriptor_sign_closure (lobby, member, now_us)));
  g_assert_false (verify_closed (grid, inf_chat_descriptor_sign_closure (attic, creator, now_us)));
  g_assert_false (
      verify_closed (grid, inf_chat_descriptor_sign_closure (lobby, creator, now_us - 1)));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat-listing/closure-needs-creator", test_closure_needs_creator);
  return g_test_run ();
}
