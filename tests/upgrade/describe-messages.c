#include "discovery/gossip/message/inf-accusation.h"
#include "discovery/gossip/message/inf-datagram-seal.h"
#include "discovery/gossip/message/inf-heartbeat.h"
#include "discovery/gossip/message/inf-messages.h"
#include "discovery/gossip/message/inf-peer-record.h"
#include "discovery/identity/inf-invite.h"
#include "discovery/link/mux/inf-link-frame.h"
#include "discovery/rpc/inf-rpc.h"
#include "grid/chat/inf-chat-frame.h"
#include "grid/lease/inf-spool-frame.h"
#include "tests/fuzz/fuzz-grid.h"

#include <stdio.h>
#include <stdlib.h>

/* usage: describe-messages TRANSIENT [mOFFSET | tOFFSET]...
 *
 * Decodes the messages in the current directory, and prints lines of MESSAGE, FIELD and VALUE,
 * separated by tabs. The arguments locate the RPC methods and record types, many of which are
 * static, relative to inf_chat_frame_types. A missing record is first generated from its fields.
 * Records are skipped if their names match the regular expression TRANSIENT. */

#define PRINT(name, field, format, ...) printf ("%s\t%s\t" format "\n", name, field, __VA_ARGS__)

static const char *transient_pattern;

static void
print_data (const char *name, const char *field, const void *data, gsize size)
{
  g_autofree char *text = g_base64_encode (data, size);
  g_autofree char *hash = g_compute_checksum_for_data (G_CHECKSUM_SHA256, data, size);

  PRINT (name, field, "%.24s", size > 16 ? hash : text);
}

static void
print_fields (const char *name, const char *prefix, const InfRecordType *type, gconstpointer record)
{
  for (const InfField *field = type->fields; field < type->fields + type->n_fields; field++)
    {
      g_autofree char *path = g_strconcat (prefix, ".", field->name, NULL);
      gconstpointer member = (const char *)record + field->offset;

      if (field->type == &inf_field_record)
        print_fields (name, path, field->record, member);
      else if (field->type == &inf_field_list)
        {
          const GPtrArray *list = *(GPtrArray *const *)member;

          if (list && list->len > 0)
            print_fields (name, path, field->record, list->pdata[list->len - 1]);
        }
      else if (!inf_field_is_omitted (field, record))
        {
          g_autoptr (GVariant) value = g_variant_take_ref (inf_field_get (field, record));
          g_autofree char *text = g_variant_print (value, FALSE);

          if (!g_variant_is_container (value))
            PRINT (name, path, "%s", text);
          else if (g_variant_get_size (value) > 0)
            print_data (name, path, g_variant_get_data (value), g_variant_get_size (value));
        }
    }
}

/* Gives each field a different value, if it accepts one. */
static void
fill (const InfRecordType *type, gpointer record)
{
  for (guint i = 0; i < type->n_fields; i++)
    {
      const InfField *field = &type->fields[i];
      gpointer member = (char *)record + field->offset;
      g_autofree char *signature = inf_field_dup_signature (field);
      g_autofree char *letters = g_strnfill (CLAMP (field->min, 2, 1000), 'a' + i % 26);
      g_autofree char *text
          = g_str_equal (signature, "s")    ? g_strdup_printf ("'%s'", letters)
            : g_str_equal (signature, "as") ? g_strdup_printf ("['%s']", letters)
            : g_str_equal (signature, "ay")
                ? g_strdup_printf ("b'%s'", letters + 1)
                : g_strdup_printf ("%" G_GINT64_FORMAT, MAX (field->min, (gint64)i + 1));
      g_autoptr (GVariant) value
          = g_variant_parse (G_VARIANT_TYPE (signature), text, NULL, NULL, NULL);

      if (field->type == &inf_field_record)
        fill (field->record, member);
      else if (field->type == &inf_field_fixed_bytes)
        memset (member, (int)i + 1, field->size);
      else if (value)
        inf_field_set (field, record, value, NULL);
    }
}

static GBytes *
load (const char *name)
{
  char *data;
  gsize size;

  return g_file_get_contents (name, &data, &size, NULL) ? g_bytes_new_take (data, size) : NULL;
}

static void
describe_record (const InfRecordType *type)
{
  g_autoptr (GBytes) bytes = load (type->name);
  g_autoptr (GError) error = NULL;
  gpointer record;

  if (g_regex_match_simple (transient_pattern, type->name, G_REGEX_EXTENDED, 0))
    return;
  if (!bytes)
    {
      record = inf_record_new (type);
      fill (type, record);
      bytes = inf_message_encode (type, record);
      inf_record_unref (record);
      g_file_set_contents (type->name, g_bytes_get_data (bytes, NULL),
                           (gssize)g_bytes_get_size (bytes), NULL);
    }
  record = inf_message_decode (type, bytes, &error);
  PRINT (type->name, "status", "%s", record ? "ok" : error->message);
  if (record)
    print_fields (type->name, "", type, record);
  g_clear_pointer (&record, inf_record_unref);
}

static void
describe_method (const InfRpcMethod *method)
{
  g_autofree char *name = g_strconcat (
      "method ", method->name, method->flags & INF_RPC_ENROLLMENT ? " (enrollment)" : "", NULL);

  PRINT (name, "request", "%s", method->request ? method->request->name : "");
  PRINT (name, "reply", "%s", method->reply ? method->reply->name : "");
  if (method->request)
    describe_record (method->request);
  if (method->reply)
    describe_record (method->reply);
}

static const InfPublicKey *
get_key (guint64 hint, gpointer keypair)
{
  return inf_keypair_get_public_key (keypair);
}

/* Evaluates @decodes with the message in `bytes`, and then prints @number. */
#define DESCRIBE(name, decodes, number)                                                            \
  do                                                                                               \
    {                                                                                              \
      g_autoptr (GBytes) bytes = load (name);                                                      \
      gboolean ok = bytes && (decodes);                                                            \
      PRINT (name, "status", "%s", ok ? "ok" : "cannot decode");                                   \
      PRINT (name, "number", "%" G_GUINT64_FORMAT, ok ? (guint64)(number) : 0);                    \
    }                                                                                              \
  while (0)

static void
describe_datagrams (void)
{
  g_autoptr (InfGrid) grid = fuzz_grid ();
  g_autoptr (InfKeypair) recipient = fuzz_keypair (1);
  g_autoptr (InfKeypair) sender = fuzz_keypair (7);
  g_autoptr (InfSealer) sealer = inf_sealer_new (recipient, grid, 0);
  g_autoptr (InfCertificate) certificate = NULL;
  g_autoptr (InfInvite) invite = NULL;
  g_autoptr (InfPeerRecord) record = NULL;
  g_autoptr (GArray) introductions = NULL;
  g_auto (InfHello) hello = { 0 };
  g_auto (InfProbe) probe = { 0 };
  g_auto (InfDigest) digest = { 0 };
  g_auto (InfWant) want = { 0 };
  InfAccusation accusation;
  InfHeartbeat heartbeat;
  InfBuckets buckets;
  guint64 number;
  gint64 age_us;

  DESCRIBE ("kind 1", certificate = inf_certificate_from_bytes (bytes, NULL),
            certificate->peer_id.bytes[0]);
  DESCRIBE ("kind 20",
            (record = inf_peer_record_from_bytes (bytes, grid, NULL))
                && inf_peer_record_verify (record),
            inf_peer_record_get_info (record)->slots_free);
  DESCRIBE ("kind 21", inf_hello_decode (bytes, &hello), hello.type);
  DESCRIBE ("kind 22", inf_probe_decode (bytes, &probe), probe.sequence);
  DESCRIBE ("kind 23", inf_digest_decode (bytes, &digest), digest.entries->len);
  DESCRIBE ("kind 24", inf_want_decode (bytes, &want), want.unknown->len);
  DESCRIBE ("kind 25", introductions = inf_introductions_decode (bytes), introductions->len);
  DESCRIBE ("kind 26", inf_membership_digest_decode (bytes, &number), number);
  DESCRIBE ("kind 28", inf_buckets_decode (bytes, &buckets), buckets.hashes[1]);
  DESCRIBE ("invite-token", invite = inf_invite_from_text (g_bytes_get_data (bytes, NULL), NULL),
            invite->expires_unix_us);
  DESCRIBE ("liveness-accusation",
            inf_accusation_decode (bytes, &accusation, &age_us)
                && inf_accusation_verify (&accusation, grid, get_key (0, recipient)),
            age_us);
  DESCRIBE ("liveness-heartbeat",
            inf_heartbeat_decode (bytes, &heartbeat)
                && inf_heartbeat_verify (&heartbeat, grid, get_key (0, recipient)),
            heartbeat.incarnation);
  for (int i = 0; i < 2; i++)
    {
      g_auto (InfOpened) opened = { 0 };

      DESCRIBE (i ? "datagram-first-contact" : "datagram-pairwise",
                inf_sealer_open (sealer, g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes),
                                 get_key, sender, &opened),
                g_bytes_get_size (opened.payload));
    }
}

/* Frame headers cannot be extended, so their encoding must stay the same. These use the last type
 * of each enum, which changes if one is inserted. */
static void
describe_frames (void)
{
  guint8 head[MAX (INF_LINK_FRAME_HEADER_BYTES, INF_SPOOL_HEADER_BYTES)];

  inf_link_frame_write_header (&(InfLinkFrameHeader){ INF_LINK_FRAME_ACK, 2, 8 }, head);
  print_data ("frames", "link", head, INF_LINK_FRAME_HEADER_BYTES);
  inf_spool_frame_write_header (head, INF_SPOOL_EXIT, 4);
  print_data ("frames", "spool", head, INF_SPOOL_HEADER_BYTES);
}

int
main (int argc, char **argv)
{
  transient_pattern = argv[1];
  for (int i = 2; i < argc; i++)
    {
      gconstpointer symbol = (gconstpointer)((gintptr)inf_chat_frame_types + atol (argv[i] + 1));

      if (argv[i][0] == 'm')
        describe_method (symbol);
      else
        describe_record (symbol);
    }
  for (int kind = INF_CHAT_ENTER; kind <= INF_CHAT_DIRECT_REPLY; kind++)
    describe_record (&inf_chat_frame_types[kind]);
  describe_datagrams ();
  describe_frames ();
  return 0;
}
