#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "grid/chat/inf-chat-frame.h"
#include "grid/chat/inf-chat-listing.h"
#include "tests/grid/chat/chat-fixture.h"

#include <string.h>

static const InfGrid *
get_grid (ChatGrid *grid)
{
  return inf_membership_get_grid (grid->members[0]);
}

static void
test_entry_round_trip (void)
{
  g_autoptr (ChatGrid) grid = chat_grid_new ();
  g_autoptr (InfChatEntry) entry = chat_entry (grid, 1, 7, "Grüße \u202e \033[31m\n");
  g_autoptr (GError) error = NULL;
  g_autoptr (InfChatEntry) read = inf_chat_entry_parse (entry->frame, &error);

  g_assert_no_error (error);
  g_assert_true (inf_chat_entry_verify (read, grid->room_id, get_grid (grid), NULL, &error));
  g_assert_no_error (error);
  g_assert_cmpuint (read->number, ==, 7);
  g_assert_cmpint (read->time_unix_us, ==, CHAT_NOW_UNIX_US + 7);
  g_assert_cmpstr (read->message->text, ==, "Grüße \u202e \033[31m\n");
  g_assert_cmpstr (read->author->terms.name, ==, "elm");
}

static void
assert_verify_fails (ChatGrid *grid, InfChatEntry *entry, InfError code)
{
  g_autoptr (GError) error = NULL;

  g_assert_false (inf_chat_entry_verify (entry, grid->room_id, get_grid (grid), NULL, &error));
  g_assert_error (error, INF_ERROR, (int)code);
}

static void
test_tampering_is_detected (void)
{
  g_autoptr (ChatGrid) grid = chat_grid_new ();
  g_autoptr (InfChatEntry) entry = chat_entry (grid, 1, 7, "yes, I will");
  gsize size = g_bytes_get_size (entry->frame);
  g_autofree guint8 *data = g_memdup2 (g_bytes_get_data (entry->frame, NULL), size);
  guint8 *word = memmem (data, size, "will", 4);

  memcpy (word, "wont", 4);
  g_autoptr (GBytes) frame = g_bytes_new (data, size);
  g_autoptr (InfChatEntry) forged = inf_chat_entry_parse (frame, NULL);
  g_assert_cmpstr (forged->message->text, ==, "yes, I wont");
  assert_verify_fails (grid, forged, INF_ERROR_CORRUPT);
}

static void
test_non_member_is_rejected (void)
{
  g_autoptr (ChatGrid) grid = chat_grid_new ();
  g_autoptr (ChatGrid) other = chat_grid_new ();
  g_autoptr (GError) error = NULL;
  InfChatMessage *message = inf_chat_message_new (
      chat_keypair (other, 1), grid->room_id, INF_CHAT_MESSAGE, NULL, 1, NULL, "let me in", &error);
  g_autoptr (InfChatEntry) entry = inf_chat_entry_new (
      1, CHAT_NOW_UNIX_US, message, inf_membership_get_certificate (other->members[1]));

  assert_verify_fails (grid, entry, INF_ERROR_DENIED);
}

static void
test_wrong_room_is_rejected (void)
{
  g_autoptr (ChatGrid) grid = chat_grid_new ();
  g_autoptr (InfChatEntry) entry = chat_entry (grid, 1, 1, "hello");

  inf_chat_room_id_of_name (get_grid (grid), "attic", grid->room_id);
  assert_verify_fails (grid, entry, INF_ERROR_INVALID);
}

static void
test_text_size_is_limited (void)
{
  g_autoptr (ChatGrid) grid = chat_grid_new ();
  g_autofree char *text = g_strnfill (INF_CHAT_MAX_TEXT_BYTES + 1, 'x');
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_chat_message_new (chat_keypair (grid, 1), grid->room_id, INF_CHAT_MESSAGE,
                                       NULL, 1, NULL, text, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  text[INF_CHAT_MAX_TEXT_BYTES] = '\0';
  g_autoptr (InfChatEntry) entry = chat_entry (grid, 1, 1, text);
  g_autoptr (InfChatEntry) read = inf_chat_entry_parse (entry->frame, NULL);
  g_assert_cmpstr (read->message->text, ==, text);
}

static void
test_frames_survive_any_split (void)
{
  g_autoptr (ChatGrid) grid = chat_grid_new ();
  g_autoptr (InfChatParser) parser = inf_chat_parser_new ();
  g_autoptr (InfChatEntry) entry = chat_entry (grid, 1, 1, "hello");
  gsize size, n_frames = 0;
  const guint8 *data = g_bytes_get_data (entry->frame, &size);
  guint32 length = GUINT32_TO_LE ((guint32)size);

  for (guint round = 0; round < 3; round++)
    for (gsize i = 0; i < sizeof length + size; i++)
      {
        g_autoptr (GBytes) frame = NULL;
        inf_chat_parser_push (
            parser, i < sizeof length ? (guint8 *)&length + i : data + i - sizeof length, 1);
        g_assert_true (inf_chat_parser_pop (parser, &frame, NULL));
        g_assert_true (!frame || g_bytes_equal (frame, entry->frame));
        n_frames += frame != NULL;
      }
  g_assert_cmpuint (n_frames, ==, 3);
}

static void
test_frame_size_is_limited (void)
{
  g_autoptr (InfChatParser) parser = inf_chat_parser_new ();
  const guint32 length = GUINT32_TO_LE (INF_CHAT_MAX_FRAME_BYTES + 1);
  g_autoptr (GBytes) frame = NULL;
  g_autoptr (GError) error = NULL;

  inf_chat_parser_push (parser, &length, sizeof length);
  g_assert_false (inf_chat_parser_pop (parser, &frame, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
}

static void
test_room_list_is_limited (void)
{
  const InfRecordType *type = inf_chat_rooms_method.reply;
  g_autoptr (InfChatRoomList) list = inf_record_new (type);

  for (guint i = 0; i < INF_CHAT_MAX_ROOMS; i++)
    g_ptr_array_add (list->listings, inf_chat_listing_new ("lobby", 1));
  g_assert_true (inf_record_validate (type, list, NULL));
  g_ptr_array_add (list->listings, inf_chat_listing_new ("lobby", 1));
  g_assert_false (inf_record_validate (type, list, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/chat-message/unchanged", test_entry_round_trip);
  g_test_add_func ("/chat-message/tampering", test_tampering_is_detected);
  g_test_add_func ("/chat-message/non-member", test_non_member_is_rejected);
  g_test_add_func ("/chat-message/other-room", test_wrong_room_is_rejected);
  g_test_add_func ("/chat-message/largest-text", test_text_size_is_limited);
  g_test_add_func ("/chat-frame/cut-anywhere", test_frames_survive_any_split);
  g_test_add_func ("/chat-frame/largest", test_frame_size_is_limited);
  g_test_add_func ("/chat-message/room-list", test_room_list_is_limited);
  return g_test_run ();
}
