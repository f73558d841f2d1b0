#include "common/inf-db.h"
#include "common/inf-error.h"
#include "daemon/node/inf-state.h"
#include "tests/system/lying/lying-wrap.h"

/* Linked into infinityd with --wrap. It adds a table to every database and a comment to
 * settings.ini. $FAIL_MIGRATION is "settings" or the label of a database whose migration fails. */

#define NEW_TABLE "CREATE TABLE next_release (n INTEGER) STRICT;"
#define MAX_ITEMS 256

LYING_WRAP (inf_db_check);
LYING_WRAP (inf_db_open);
LYING_WRAP (inf_state_upgrade);

static gboolean
should_fail (const char *name)
{
  return g_strcmp0 (g_getenv ("FAIL_MIGRATION"), name) == 0;
}

static const InfDbSchema *
extend_schema (const InfDbSchema *schema)
{
  static InfDbSchema schemas[MAX_ITEMS];
  static int n_schemas;
  InfDbSchema *next = &schemas[g_atomic_int_add (&n_schemas, 1)];
  InfDbMigration *step = g_new0 (InfDbMigration, MAX_ITEMS);

  *next = *schema;
  next->sql = g_strconcat (NEW_TABLE, schema->sql, NULL);
  next->migrations = step;
  for (const InfDbMigration *old = schema->migrations; old && (old->sql || old->convert); old++)
    *step++ = *old;
  step->sql = should_fail (schema->label) ? NEW_TABLE NEW_TABLE : NEW_TABLE;
  return next;
}

gboolean
__wrap_inf_db_check (const char *path, const InfDbSchema *schema, gboolean *ret_is_outdated,
                     GError **error)
{
  return __real_inf_db_check (path, extend_schema (schema), ret_is_outdated, error);
}

InfDb *
__wrap_inf_db_open (const char *path, const InfDbSchema *schema, GError **error)
{
  return __real_inf_db_open (path, extend_schema (schema), error);
}

static GBytes *
add_comment (GBytes *contents, GError **error)
{
  if (should_fail ("settings"))
    {
      inf_error_set (error, INF_ERROR_FAILED, "test failure");
      return NULL;
    }
  GString *text = g_string_new ("# migrated\n");
  g_string_append_len (text, g_bytes_get_data (contents, NULL),
                       (gssize)g_bytes_get_size (contents));
  return g_string_free_to_bytes (text);
}

gboolean
__wrap_inf_state_upgrade (const char *state_dir, const InfStateMigration *migrations,
                          GError **error)
{
  InfStateMigration steps[MAX_ITEMS] = { 0 }, *step = steps;

  while (migrations->pattern)
    *step++ = *migrations++;
  *step = (InfStateMigration){ "settings.in?", add_comment };
  return __real_inf_state_upgrade (state_dir, steps, error);
}
