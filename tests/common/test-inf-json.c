#include "common/inf-error.h"
#include "common/inf-json.h"
#include "common/record/inf-record-json.h"
#include "common/record/inf-record-schema.h"
#include "libinfinity/views/inf-job-view.h"
#include "tests/common/sample-record.h"

#include <json-glib/json-glib.h>
#include <math.h>
#include <string.h>

static JsonNode *
render (GVariant *value)
{
  g_autoptr (GVariant) owned = g_variant_ref_sink (value);
  g_autofree char *json = inf_record_json_write (NULL, owned);
  g_autoptr (GError) error = NULL;
  JsonNode *node;

  g_assert_true (g_str_has_suffix (json, "\n"));
  node = json_from_string (json, &error);
  g_assert_no_error (error);
  return node;
}

static void
test_keeps_numbers_whole (void)
{
  g_autoptr (JsonNode) node
      = render (g_variant_new_parsed ("{'a': <@t 9007199254740993>, 'b': <@x -9223372036854775808>,"
                                      " 'c': <@y 255>, 'd': <0.5>, 'e': <true>, 'f': <@q 9>}"));
  JsonObject *object = json_node_get_object (node);

  g_assert_cmpint (json_object_get_int_member (object, "a"), ==,
                   G_GINT64_CONSTANT (9007199254740993));
  g_assert_cmpint (json_object_get_int_member (object, "b"), ==, G_MININT64);
  g_assert_cmpint (json_object_get_int_member (object, "c"), ==, 255);
  g_assert_cmpfloat (json_object_get_double_member (object, "d"), ==, 0.5);
  g_assert_true (json_object_get_boolean_member (object, "e"));
  g_assert_cmpint (json_object_get_int_member (object, "f"), ==, 9);
}

static void
test_names_tuple_fields (void)
{
  g_autofree char *json = inf_record_json_write (
      &inf_job_view_type,
      g_variant_new_parsed ("[{'hosts': <['oak']>, 'host-spent': <[('oak', @t 5)]>,"
                            " 'steps': <[('running', @x 1, @x 2)]>}]"));
  g_autoptr (JsonNode) node = json_from_string (json, NULL);
  g_autofree char *line = g_strdelimit (json_to_string (node, FALSE), "\"", '\'');

  g_assert_cmpstr (line, ==,
                   "[{'hosts':['oak'],'host-spent':[{'host':'oak','spent':5}],"
                   "'steps':[{'step':'running','begin-unix':1,'end-unix':2}]}]");
}

static void
test_writes_nan_as_null (void)
{
  g_autoptr (JsonNode) node = render (g_variant_new_double (NAN));

  g_assert_true (json_node_is_null (node));
}

static void
test_escapes_control_characters (void)
{
  static const char hostile[] = "a\x1b[2J\"\\\xc2\x9b\x7f\xe2\x80\xae\xf3\xa0\x80\x81 ä";
  g_autoptr (GVariant) value = g_variant_ref_sink (g_variant_new_string (hostile));
  g_autofree char *json = inf_record_json_write (NULL, value);
  g_autoptr (JsonNode) node = json_from_string (json, NULL);

  for (const char *p = json; *p; p = g_utf8_next_char (p))
    g_assert_true (*p == '\n' || g_unichar_isprint (g_utf8_get_char (p)));
  g_assert_nonnull (node);
  g_assert_cmpstr (json_node_get_string (node), ==, hostile);
}

#define STRICT (&sample_types[INF_RECORD_STRICT_DICTIONARY])

typedef struct
{
  Host host;
} Pair;

static const InfRecordType host_array_type
    = { "host", INF_FIELDS (Host, host_fields), .is_json_array = TRUE };
static const InfField pair_fields[] = { { "host", INF_RECORD (Pair, host, host_array_type) } };
static const InfRecordType pair_type
    = { "pair", INF_FIELDS (Pair, pair_fields), INF_RECORD_DICTIONARY };

static gpointer
parse (const InfRecordType *type, const char *text, GError **error)
{
  g_autoptr (JsonObject) object = inf_json_parse_object (text, strlen (text));

  g_assert_nonnull (object);
  return inf_record_json_read (type, object, error);
}

static void
assert_round_trip (const InfRecordType *type, const char *text)
{
  g_autoptr (GError) error = NULL;
  gpointer record = parse (type, text, &error);

  g_assert_no_error (error);
  g_autoptr (GVariant) value = g_variant_ref_sink (inf_record_to_variant (type, record));
  g_autofree char *line = inf_record_json_write_line (type, value);
  g_assert_cmpstr (g_strchomp (line), ==, text);
  inf_record_unref (record);
}

static void
test_round_trip (void)
{
  for (guint i = 0; i < G_N_ELEMENTS (sample_types); i++)
    assert_round_trip (
        &sample_types[i],
        "{\"flag\":false,\"small\":5,\"port\":65535,\"status\":-1,\"count\":10,"
        "\"offset\":-9007199254740993,\"size-bytes\":9223372036854775807,\"progress\":0.5,"
        "\"color\":\"red\",\"text\":\"größe\",\"word\":\"\",\"reason\":\"\",\"words\":[\"a\"],"
        "\"data\":[255],\"id\":[1,2,3,4],\"first\":{\"name\":\"ada\",\"slots\":4},"
        "\"hosts\":[{\"name\":\"bo\",\"slots\":1}],\"retries\":4294967295,\"added\":9}");
  assert_round_trip (&pair_type, "{\"host\":[\"ada\",4]}");
}

static void
test_errors_name_the_field (void)
{
  static const struct
  {
    const InfRecordType *type;
    const char *text, *message;
  } cases[] = {
    { STRICT, "{}", "'text' is missing" },
    { STRICT, "{\"txet\": 1}", "unknown key 'txet'" },
    { STRICT, "{\"text\": null}", "'text' must be a string" },
    { STRICT, "{\"flag\": 1}", "'flag' must be true or false" },
    { STRICT, "{\"count\": 1.5}", "'count' must be an integer" },
    { STRICT, "{\"count\": 11}", "'count' must be between 1 and 10" },
    { STRICT, "{\"count\": 4294967297}", "'count' cannot be 4294967297" },
    { STRICT, "{\"small\": 65536}", "'small' cannot be 65536" },
    { STRICT, "{\"data\": [256]}", "'data' item 1 cannot be 256" },
    { STRICT, "{\"size-bytes\": -1}", "'size-bytes' cannot be -1" },
    { STRICT, "{\"progress\": \"1\"}", "'progress' must be a number" },
    { STRICT, "{\"words\": \"a\"}", "'words' must be an array" },
    { STRICT, "{\"words\": [\"a\", 1]}", "'words' item 2 must be a string" },
    { STRICT, "{\"first\": [\"a\", 1]}", "'first' must be an object" },
    { STRICT, "{\"hosts\": [{\"name\": \"a\"}]}",
      "'hosts' item 1 is an invalid host: 'slots' is missing" },
    { &pair_type, "{\"host\": [\"a\"]}", "'host' must be an array of 2 values" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GError) error = NULL;

      g_assert_null (parse (cases[i].type, cases[i].text, &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
      g_assert_cmpstr (strstr (error->message, ": ") + 2, ==, cases[i].message);
    }
}

static void
test_rejects_what_json_glib_mishandles (void)
{
  static const char *const texts[] = { "{\"a\": \"\\ud83d\\uDE00\"}",
                                       "{\"a\": \"\\ud800\\u0041\"}",
                                       "{\"a\": \"\\udc00xy\"}",
                                       "{\"a\": \"\\ud800\", \"}",
                                       "8{}",
                                       "{\"\\ud10\"\": 1}",
                                       "{}{}" };

  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    {
      g_autoptr (JsonObject) object = inf_json_parse_object (texts[i], strlen (texts[i]));

      g_assert_true ((object != NULL) == (i == 0));
    }
}

/* json-glib would overflow the stack on these, or leak. */
static void
test_rejects_hostile_text (void)
{
  const char *const prefixes[]
      = { "",        "{\"a\":",  "{\"a\":\"\\ud800\"x\",\"b\":", "{\"a\":\"\\u1\"x\",\"b\":",
          "['\"', ", "[/* \" */" };
  const char *const texts[] = {
    "{}{}", "1 {}", "{} 1", "{\"a\":\"\\ud800\\u0041\"}", "{\"a\":\"\\udc00\"}", "{\"a\":\"\\"
  };
  const char valid[] = " {\"a\":\"\\ud83d\\ude00\\u00e4\\\\u\\\"[/#'\"}\n";
  g_autofree char *brackets = g_strnfill (2000000, '[');
  g_autoptr (JsonObject) object = inf_json_parse_object (valid, strlen (valid));

  g_assert_cmpstr (json_object_get_string_member (object, "a"), ==, "\U0001f600ä\\u\"[/#'");
  for (guint i = 0; i < G_N_ELEMENTS (prefixes); i++)
    {
      g_autofree char *text = g_strconcat (prefixes[i], brackets, NULL);

      g_assert_null (inf_json_parse_object (text, strlen (text)));
    }
  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    g_assert_null (inf_json_parse_object (texts[i], strlen (texts[i])));
}

static char *
format_schema (const InfRecordType *type, gboolean is_request)
{
  g_autoptr (JsonObject) schema = inf_record_schema_new (type, is_request);
  g_autoptr (JsonNode) node = json_node_init_object (json_node_alloc (), schema);

  return g_strdelimit (json_to_string (node, FALSE), "\"", '\'');
}

static void
test_schema (void)
{
  g_autofree char *pair = format_schema (&pair_type, FALSE);
  g_autofree char *request = format_schema (STRICT, TRUE);
  g_autofree char *reply = format_schema (STRICT, FALSE);

  g_assert_cmpstr (pair, ==,
                   "{'type':'object','required':['host'],'properties':{'host':{'type':'array',"
                   "'prefixItems':[{'type':'string'},{'type':'integer','minimum':1,'maximum':4}],"
                   "'minItems':2,'maxItems':2}}}");
  g_assert_nonnull (strstr (request, "'required':['text']"));
  g_assert_nonnull (strstr (request, "'color':{'type':'string','enum':['red','green']}"));
  g_assert_nonnull (strstr (request, "'hosts':{'type':'array','items':{'type':'object'"));
  g_assert_nonnull (strstr (reply, "'first','hosts'],"));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/json/keeps-numbers-whole", test_keeps_numbers_whole);
  g_test_add_func ("/json/names-tuple-fields", test_names_tuple_fields);
  g_test_add_func ("/json/writes-nan-as-null", test_writes_nan_as_null);
  g_test_add_func ("/json/escapes-control-characters", test_escapes_control_characters);
  g_test_add_func ("/json/round-trip", test_round_trip);
  g_test_add_func ("/json/errors-name-the-field", test_errors_name_the_field);
  g_test_add_func ("/json/hostile-text", test_rejects_hostile_text);
  g_test_add_func ("/json/schema", test_schema);
  g_test_add_func ("/json/rejects-what-json-glib-mishandles",
                   test_rejects_what_json_glib_mishandles);
  return g_test_run ();
}
