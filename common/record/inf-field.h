#pragma once

#include <glib.h>

typedef struct _InfField InfField;
typedef struct _InfRecordType InfRecordType;

/**
 * InfFieldType:
 * @signature: the GVariant type; %NULL for the types that contain records
 * @pack: returns the value of the struct member, as a new reference that may be floating
 * @unpack: stores a checked value in a zeroed member; the error says what the value must be
 * @clear: (nullable): frees the member
 * @init: (nullable): sets a zeroed member to its default
 * @is_record_list: whether a type without @signature holds a list of records, instead of one
 *
 * Converts one C type to a GVariant and back. A module can define its own, such as for an id.
 */
typedef struct
{
  const char *signature;
  GVariant *(*pack) (const InfField *field, gconstpointer member);
  gboolean (*unpack) (const InfField *field, gpointer member, GVariant *value, GError **error);
  void (*clear) (const InfField *field, gpointer member);
  void (*init) (const InfField *field, gpointer member);
  gboolean is_record_list;
} InfFieldType;

/**
 * InfFieldFlags:
 * @INF_FIELD_REQUIRED: a dictionary must have this key
 * @INF_FIELD_OPTIONAL: a dictionary omits the field while it has its default, and a tuple may end
 *   before it. To extend a message, append a field with this flag.
 * @INF_FIELD_NULLABLE: zero or empty means unset, and is valid whatever the range. An empty string
 *   or byte array is stored as %NULL.
 * @INF_FIELD_NOT_EMPTY: an empty string is rejected, even if the field is nullable. For optional
 *   keys of a dictionary, which are left out to be unset.
 * @INF_FIELD_PATH: a local path, which is relative to the current directory in an option, and to
 *   the file's folder in a key file. The record's module resolves it.
 * @INF_FIELD_KEY_FILE_ONLY: a dictionary never has the field, so inf_record_copy() loses it
 * @INF_FIELD_SANITIZED: the string is reduced to one printable line of at most `max` bytes, instead
 *   of being rejected
 */
typedef enum
{
  INF_FIELD_REQUIRED = 1 << 0,
  INF_FIELD_OPTIONAL = 1 << 1,
  INF_FIELD_NULLABLE = 1 << 2,
  INF_FIELD_SANITIZED = 1 << 3,
  INF_FIELD_NOT_EMPTY = 1 << 7,
  INF_FIELD_PATH = 1 << 8,
  INF_FIELD_KEY_FILE_ONLY = 1 << 9,
} InfFieldFlags;

typedef enum
{
  INF_UNIT_NONE,
  INF_UNIT_BYTES,
  INF_UNIT_BYTES_PER_SECOND,
  INF_UNIT_SECONDS,
  INF_UNIT_MICROSECONDS,
  INF_UNIT_UNIX_MICROSECONDS,
  INF_UNIT_MICROCREDITS,
} InfUnit;

/* Converts untrusted UTF-8 to a floating value of a field's type. Returns %NULL on error. */
typedef GVariant *(*InfParseFunc) (const char *text, GError **error);

/**
 * InfField:
 * @name: the key in dictionaries and JSON, and the name in errors
 * @type: set by a macro such as INF_UINT32(), together with @offset and @size
 * @record: the type of a nested record, or of the items of a list
 * @names: (array zero-terminated=1): the names of an enum's values
 * @presence: set by INF_PRESENCE()
 * @min: the lowest number, or the fewest bytes or items
 * @max: the highest number, or the most bytes or items; 0 for no limit. A number has no range only
 *   if both are 0.
 * @is_valid: (nullable): accepts or rejects a string, or each string of a list
 * @expected: (nullable): what @is_valid accepts, such as "an IP address"; for errors
 * @initial: the default of a number, boolean or enum
 * @initial_text: (nullable): the default of a string
 * @help: (nullable): the description in help and reference pages
 * @default_help: (nullable): the default in words, such as "one per slot", if the value isn't clear
 * @zero_help: (nullable): what zero or empty stands for, such as "unlimited"
 * @label: (nullable): the title of the value in a command's output
 * @key: (nullable): the place in a key file, as "GROUP/KEY" or "KEY"; see inf-record-key-file.c
 * @parse_key: (nullable): replaces the usual syntax of @key, together with @format_key
 * @option: (nullable): the long command-line option; see inf-record-options.c
 * @short_option: its letter, or 0
 * @placeholder: (nullable): the option's value in help, if the type and unit don't imply it
 * @parse_option: (nullable): replaces the usual syntax of the option's value
 *
 * One row of a field table.
 */
struct _InfField
{
  const char *name;
  const InfFieldType *type;
  gsize offset;
  gsize size;
  const InfRecordType *record;
  const char *const *names;
  gsize presence;
  InfFieldFlags flags;
  gint64 min;
  gint64 max;
  gboolean (*is_valid) (const char *text);
  const char *expected;
  gint64 initial;
  const char *initial_text;
  InfUnit unit;
  const char *help;
  const char *default_help;
  const char *zero_help;
  const char *label;
  const char *key;
  InfParseFunc parse_key;
  char *(*format_key) (GVariant *value);
  const char *option;
  char short_option;
  const char *placeholder;
  InfParseFunc parse_option;
};

/* Locates a struct member. It fails to compile unless @has_type. */
#define INF_MEMBER(Struct, member, field_type, has_type)                                           \
  .type = &(field_type), .size = sizeof (((Struct *)0)->member),                                   \
  .offset = offsetof (Struct, member) + INF_ZERO_OR_ERROR (has_type)
#define INF_ZERO_OR_ERROR(condition) 0 * sizeof (char[(condition) ? 1 : -1])
#define INF_IS(S, m, CType) __builtin_types_compatible_p (typeof (((S *)0)->m), CType)

#define INF_BOOLEAN(S, m) INF_MEMBER (S, m, inf_field_boolean, INF_IS (S, m, gboolean))
#define INF_UINT16(S, m) INF_MEMBER (S, m, inf_field_uint16, INF_IS (S, m, guint16))
#define INF_INT32(S, m) INF_MEMBER (S, m, inf_field_int32, INF_IS (S, m, gint32))
#define INF_UINT32(S, m) INF_MEMBER (S, m, inf_field_uint32, INF_IS (S, m, guint32))
#define INF_INT64(S, m) INF_MEMBER (S, m, inf_field_int64, INF_IS (S, m, gint64))
#define INF_UINT64(S, m) INF_MEMBER (S, m, inf_field_uint64, INF_IS (S, m, guint64))
#define INF_DOUBLE(S, m) INF_MEMBER (S, m, inf_field_double, INF_IS (S, m, double))
/* An enum whose values count from 0. It is encoded by name. */
#define INF_ENUM(S, m, value_names)                                                                \
  INF_MEMBER (S, m, inf_field_enum, INF_IS (S, m, guint)), .names = (value_names)
/* NULL is encoded as empty. A decoded string, list or byte array is never NULL unless the field is
 * nullable. */
#define INF_STRING(S, m)                                                                           \
  INF_MEMBER (S, m, inf_field_string, INF_IS (S, m, char *) || INF_IS (S, m, const char *))
/* A string in a char array, which limits its length. */
#define INF_CHARS(S, m)                                                                            \
  INF_MEMBER (S, m, inf_field_chars, INF_IS (S, m, char[])), .max = sizeof (((S *)0)->m) - 1
#define INF_STRV(S, m) INF_MEMBER (S, m, inf_field_strv, INF_IS (S, m, char **))
#define INF_BYTES(S, m) INF_MEMBER (S, m, inf_field_bytes, INF_IS (S, m, GBytes *))
/* An id, key or hash: an array of bytes, or a struct that holds only one. */
#define INF_FIXED_BYTES(S, m)                                                                      \
  INF_MEMBER (S, m, inf_field_fixed_bytes, _Alignof(typeof (((S *)0)->m)) == 1)
/* An `a{sv}` whose keys vary. NULL is encoded as empty; a decoded one is never NULL. */
#define INF_DICTIONARY(S, m) INF_MEMBER (S, m, inf_field_dictionary, INF_IS (S, m, GVariant *))
/* A gboolean that says whether the dictionary has the key, for when no value can mean "unset". */
#define INF_PRESENCE(S, m) .presence = offsetof (S, m) + 1

extern const InfFieldType inf_field_boolean, inf_field_uint16, inf_field_int32, inf_field_uint32,
    inf_field_int64, inf_field_uint64, inf_field_double, inf_field_enum, inf_field_string,
    inf_field_chars, inf_field_strv, inf_field_bytes, inf_field_fixed_bytes, inf_field_dictionary;

gboolean inf_field_check (const InfField *field, GVariant *value, GError **error);
gboolean inf_field_check_number (const InfField *field, long double number, GError **error);
gboolean inf_field_check_length (const InfField *field, gsize length, const char *unit,
                                 GError **error);
gboolean inf_field_check_string (const InfField *field, const char *text, GError **error);
gboolean inf_field_reject (GError **error, const char *format, ...) G_GNUC_PRINTF (2, 3);

int inf_compare_strings (gconstpointer a, gconstpointer b);
void inf_set_string (char **member, char *text);
void inf_set_strv (char ***member, char **items);

gboolean inf_enum_from_name (const char *const *names, const char *name, guint *ret_value);
