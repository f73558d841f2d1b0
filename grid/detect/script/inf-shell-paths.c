/* Finds the paths in the words of an evaluated command. A word may be a path, an option with one, a
 * list, or code in another language. */

#include "grid/detect/script/inf-shell-paths.h"

#include "grid/detect/script/inf-pattern.h"

#include <string.h>

#define UNKNOWN_PART "\\$(?:\\(\\.\\.\\.\\)|\\{[^}]{0,99}\\}|\\w*)"
#define BRACES "\\{[-\\w.,/%]{0,999}\\}"
/* The first group is a string in code, which may have spaces. */
#define CANDIDATE                                                                                  \
  "(?=(?<=[\"'])([^\"'\\n{%*$]{1,999}+)[\"']|)"                                                    \
  "((?:[-+./\\w\\x80-\\xff*?~]++|" UNKNOWN_PART "|" BRACES "|\\[[-\\w]{1,99}\\]|%\\w)++)"
#define UNCERTAIN "$*?[{%"
/* A pattern for the files of one folder, which the command needs. */
#define FILES_OF_FOLDER "^[^$*?[{%]+/[^$%/]+$"

typedef struct
{
  const InfShellCommand *command;
  InfShellPathFunc func;
  gpointer user_data;
  bool is_computed; /* these two describe the current word */
  bool is_assigned;
} Search;

static bool
has_kind (const Search *search, const char *name, GFileTest kind)
{
  g_autofree char *path = g_build_filename (*name == '/' ? "/" : search->command->dir, name, NULL);

  return *path == '/' && g_file_test (path, kind);
}

/* Reports the folder in which the first @length bytes of @name end, or its parent that exists.
 * That "/work" exists here says nothing about a deep path of another machine. */
static void
guess_folder (const Search *search, const char *name, gsize length)
{
  g_autofree char *folder = g_strndup (name, length);

  for (guint n_missing = 0; *folder && strchr (folder + 1, '/'); n_missing++)
    {
      *strrchr (folder, '/') = '\0';
      if (n_missing > 0 && strrchr (folder, '/') == folder)
        return;
      /* A relative name may be meant for the folder that the job has copied it from. */
      if (*folder != '/' || has_kind (search, folder, G_FILE_TEST_IS_DIR))
        {
          search->func (folder, true, search->user_data);
          return;
        }
    }
}

static void
add_name (const Search *search, const char *name)
{
  /* Scripts compute their project's folder in many ways. */
  if (*name == '$')
    name = strchr (name, '/') ? strchr (name, '/') + 1 : "";
  gsize n_certain = strcspn (name, UNCERTAIN);

  if (!*name || strlen (name) >= PATH_MAX)
    return;
  bool is_literal = !name[n_certain] || has_kind (search, name, G_FILE_TEST_EXISTS);
  if (!is_literal && inf_pattern_matches (FILES_OF_FOLDER, name))
    {
      g_autofree char *folder = g_path_get_dirname (name);

      search->func (folder, false, search->user_data);
    }
  else if (!is_literal)
    guess_folder (search, name, n_certain);
  else if (search->is_computed && !has_kind (search, name, G_FILE_TEST_EXISTS))
    {
      /* The job may create it, and needs its folder then. */
      g_autofree char *folder = g_path_get_dirname (name);

      search->func (name, false, search->user_data);
      if (strchr (name, '/'))
        search->func (folder, true, search->user_data);
    }
  else
    search->func (name, search->is_assigned && has_kind (search, name, G_FILE_TEST_IS_DIR),
                  search->user_data);
}

static void
add_candidates (const Search *search, const char *word)
{
  g_autoptr (GMatchInfo) match = NULL;

  for (g_regex_match (inf_pattern_get (CANDIDATE), word, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_autofree char *string = g_match_info_fetch (match, 1);
      g_autofree char *name = g_match_info_fetch (match, 2);

      if (*string && has_kind (search, string, G_FILE_TEST_EXISTS))
        add_name (search, string);
      else if (g_str_has_prefix (name, "~/"))
        inf_set_string (&name, g_build_filename (g_get_home_dir (), name + 2, NULL));
      /* A letter for an option may precede a path, as in "-I/opt/include". */
      add_name (search, inf_pattern_matches ("^-\\w/", name) ? name + 2 : name);
    }
}

/* Returns: whether @text exists, or starts with a folder that has a space in its name */
static bool
is_one_path (const Search *search, const char *text)
{
  g_autofree char *certain = g_strndup (text, strcspn (text, UNCERTAIN));
  g_autofree char *folder = g_path_get_dirname (certain);

  return has_kind (search, text, G_FILE_TEST_EXISTS)
         || (strchr (folder, ' ') && has_kind (search, folder, G_FILE_TEST_IS_DIR));
}

static void
add_word (Search *search, const char *word)
{
  const char *equals = strchr (word, '=');
  const char *value = equals && *word != '/' && *word != '.' ? equals + 1 : word;

  search->is_computed = g_strv_contains ((const char *const *)search->command->computed, word);
  /* The words of a file's name are not further names. */
  if (strlen (value) < PATH_MAX && is_one_path (search, value))
    add_name (search, value);
  else
    add_candidates (search, word);
}

/* Calls @func for each word of @command that may be a path. Blocks to test which exist. */
void
inf_shell_paths_find (const InfShellCommand *command, InfShellPathFunc func, gpointer user_data)
{
  Search search = { command, func, user_data };

  /* The job needs no module files, and few of the folders in a search path. */
  if (inf_pattern_matches ("^(module|ml)$", command->argv[0] ?: ""))
    return;
  for (char **file = command->files; *file; file++)
    add_word (&search, *file);
  search.is_assigned = command->kind == INF_SHELL_BUILTIN
                       && inf_pattern_matches ("^(local|readonly|)$", command->argv[0] ?: "");
  for (char **word = command->words; *word; word++)
    if (g_str_equal (*word, "--exclude") && word[1])
      word++;
    else if (!inf_pattern_matches ("^(--exclude|MODULEPATH)=", *word))
      add_word (&search, *word);
}
