#include "grid/submit/inputs/inf-answer-file.h"

#include "common/inf-error.h"

typedef struct
{
  GQueue paths;
  GHashTable *links; /* a path → its link in @paths */
} PathList;

struct InfAnswerFile
{
  GKeyFile *keys;
  GHashTable *lists; /* a key → its PathList, once that has been read */
};

static void
path_list_free (gpointer data)
{
  PathList *list = data;

  g_hash_table_unref (list->links);
  g_queue_clear_full (&list->paths, g_free);
  g_free (list);
}

static void
path_list_add (PathList *list, const char *path)
{
  if (g_hash_table_contains (list->links, path))
    return;
  g_queue_push_tail (&list->paths, g_strdup (path));
  g_hash_table_insert (list->links, list->paths.tail->data, list->paths.tail);
}

/* @keys: (transfer full) */
InfAnswerFile *
inf_answer_file_new (GKeyFile *keys)
{
  InfAnswerFile *self = g_new (InfAnswerFile, 1);

  self->keys = keys;
  self->lists = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, path_list_free);
  return self;
}

void
inf_answer_file_free (InfAnswerFile *self)
{
  g_hash_table_unref (self->lists);
  g_key_file_unref (self->keys);
  g_free (self);
}

/* Returns: (transfer none): the key file, for the values that are not lists */
GKeyFile *
inf_answer_file_get_keys (InfAnswerFile *self)
{
  return self->keys;
}

static PathList *
get_list (InfAnswerFile *self, const char *key)
{
  PathList *list = g_hash_table_lookup (self->lists, key);

  if (list)
    return list;
  list = g_new0 (PathList, 1);
  list->links = g_hash_table_new (g_str_hash, g_str_equal);
  g_auto (GStrv) paths
      = g_key_file_get_string_list (self->keys, INF_ANSWER_FILE_GROUP, key, NULL, NULL);
  for (char **path = paths; path && *path; path++)
    path_list_add (list, *path);
  g_hash_table_insert (self->lists, g_strdup (key), list);
  return list;
}

/* Returns: (transfer full): the paths in the list @key */
char **
inf_answer_file_list (InfAnswerFile *self, const char *key)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (const GList *link = get_list (self, key)->paths.head; link; link = link->next)
    g_strv_builder_add (builder, link->data);
  return g_strv_builder_end (builder);
}

bool
inf_answer_file_has (InfAnswerFile *self, const char *key, const char *path)
{
  return g_hash_table_contains (get_list (self, key)->links, path);
}

void
inf_answer_file_add (InfAnswerFile *self, const char *key, const char *path)
{
  path_list_add (get_list (self, key), path);
}

void
inf_answer_file_remove (InfAnswerFile *self, const char *key, const char *path)
{
  PathList *list = get_list (self, key);
  GList *link = g_hash_table_lookup (list->links, path);

  if (!link)
    return;
  g_hash_table_remove (list->links, path);
  g_free (link->data);
  g_queue_delete_link (&list->paths, link);
}

/* Also creates the folder of @file. */
gboolean
inf_answer_file_save (InfAnswerFile *self, const char *file, GError **error)
{
  g_autofree char *dir = g_path_get_dirname (file);
  GHashTableIter iter;
  gpointer key;

  g_hash_table_iter_init (&iter, self->lists);
  while (g_hash_table_iter_next (&iter, &key, NULL))
    {
      g_auto (GStrv) paths = inf_answer_file_list (self, key);

      g_key_file_set_string_list (self->keys, INF_ANSWER_FILE_GROUP, key,
                                  (const char *const *)paths, g_strv_length (paths));
    }
  if (g_mkdir_with_parents (dir, 0700) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", dir);
  return g_key_file_save_to_file (self->keys, file, error);
}
