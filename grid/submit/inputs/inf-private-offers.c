#include "grid/submit/inputs/inf-private-offers.h"

#include "grid/detect/inf-installation.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/views/inf-plan-view.h"

#include <string.h>
#include <sys/stat.h>

/* This many owner-only files in a folder and below it become one offer. */
#define MIN_MERGED_FILES 10

static guint
get_count (GHashTable *counts, const char *path)
{
  return GPOINTER_TO_UINT (g_hash_table_lookup (counts, path));
}

static void
count (GHashTable *counts, const char *path)
{
  g_hash_table_insert (counts, g_strdup (path), GUINT_TO_POINTER (get_count (counts, path) + 1));
}

/* A yes for a folder would not cover a file that is private for another reason than its mode. */
static gboolean
may_be_merged (const char *path, InfVerdict answer)
{
  struct stat info;

  if (answer == INF_VERDICT_DECLINED)
    return TRUE;
  return lstat (path, &info) == 0 && inf_file_mode_is_private (info.st_mode)
         && !inf_file_name_suggests_secret (strrchr (path, '/') + 1)
         && !inf_installation_script_sets_secret (path);
}

/* Decides which private paths are shown as their folder. */
typedef struct
{
  InfPlaceSet *places;
  GHashTable *paths;    /* the set of the private ones */
  GHashTable *counts;   /* a folder → the number of those below it that may be merged */
  GHashTable *is_group; /* caches may_be_group() */
} Grouper;

static gboolean
has_only_private_files (const Grouper *self, const char *path)
{
  struct stat info;

  if (g_hash_table_contains (self->paths, path) || lstat (path, &info) != 0)
    return TRUE;
  g_autoptr (GDir) dir = S_ISDIR (info.st_mode) ? g_dir_open (path, 0, NULL) : NULL;
  for (const char *name; dir && (name = g_dir_read_name (dir));)
    {
      g_autofree char *child = g_build_filename (path, name, NULL);

      if (*name != '.' && !has_only_private_files (self, child))
        return FALSE;
    }
  return S_ISDIR (info.st_mode);
}

/* Among readable files, a mode is the user's decision about one file, and so is the answer. Tools
 * leave owner-only files all over an installation. */
static gboolean
may_be_group (const Grouper *self, const char *dir)
{
  gpointer known;

  if (g_hash_table_lookup_extended (self->is_group, dir, NULL, &known))
    return GPOINTER_TO_INT (known);

  gboolean is_group = inf_place_set_has (self->places, INF_PLACE_KIND_INSTALLATION, dir)
                      || (inf_place_set_has (self->places, INF_PLACE_KINDS_SENT, dir)
                          && has_only_private_files (self, dir));
  g_hash_table_insert (self->is_group, g_strdup (dir), GINT_TO_POINTER (is_group));
  return is_group;
}

/* Returns: (transfer full): the nearest folder that has many private paths, or else @path */
static char *
find_group (const Grouper *self, const char *path)
{
  g_autofree char *dir = g_path_get_dirname (path);

  while (get_count (self->counts, dir) < MIN_MERGED_FILES && !g_str_equal (dir, "/"))
    inf_set_string (&dir, g_path_get_dirname (dir));
  return may_be_group (self, dir) ? g_steal_pointer (&dir) : g_strdup (path);
}

/* Stops once there are too many files. */
static void
measure (const char *path, InfOfferView *offer)
{
  struct stat info;

  if (inf_project_folder_is_large (offer->n_files, 0) || lstat (path, &info) != 0)
    return;
  if (S_ISREG (info.st_mode))
    {
      offer->n_files++;
      offer->size_bytes += (guint64)info.st_size;
    }
  g_autoptr (GDir) dir = S_ISDIR (info.st_mode) ? g_dir_open (path, 0, NULL) : NULL;
  for (const char *name; dir && (name = g_dir_read_name (dir));)
    {
      g_autofree char *child = g_build_filename (path, name, NULL);

      measure (child, offer);
    }
}

static InfOfferView *
add_offer (GPtrArray *offers, const char *path, InfVerdict answer, const InfJobSpec *spec)
{
  g_auto (GStrv) env = inf_job_spec_dup_shell_env (spec);
  const char *home = spec->home_dir ?: g_get_home_dir ();
  const char *reader = inf_installation_find_startup_command (path, home, env);
  const InfOfferView offer = {
    .path = path,
    .kind = reader ? INF_OFFER_STARTUP : INF_OFFER_PRIVATE,
    .source = reader ?: "",
    .is_approved = answer == INF_VERDICT_DECLINED,
    .is_left_out = answer == INF_VERDICT_DECLINED,
    .is_for_all_projects
    = inf_installation_contains (path, home, env) && !inf_job_spec_sends_path (spec, NULL, path),
  };

  inf_record_list_add (offers, &inf_offer_view_type, &offer);
  return offers->pdata[offers->len - 1];
}

/* @paths: sorted, and all with the same @answer */
static void
add_offers (GPtrArray *offers, const GPtrArray *paths, InfVerdict answer, const InfJobSpec *spec,
            InfPlaceSet *places)
{
  g_autoptr (GHashTable) counts = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) sizes = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) added = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GPtrArray) groups = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GHashTable) all = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GHashTable) is_group = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  const Grouper grouper = { places, all, counts, is_group };

  for (guint i = 0; i < paths->len; i++)
    {
      g_autofree char *dir = g_strdup (paths->pdata[i]);

      g_hash_table_add (all, paths->pdata[i]);
      if (!may_be_merged (dir, answer))
        continue;
      for (*strrchr (dir, '/') = '\0'; *dir; *strrchr (dir, '/') = '\0')
        count (counts, dir);
    }
  for (guint i = 0; i < paths->len; i++)
    {
      const char *path = paths->pdata[i];
      char *group = may_be_merged (path, answer) ? find_group (&grouper, path) : g_strdup (path);

      count (sizes, group);
      g_ptr_array_add (groups, group);
    }
  for (guint i = 0; i < paths->len; i++)
    {
      /* Most of a folder's count may be from a subfolder that is a group of its own. */
      gboolean is_merged = get_count (sizes, groups->pdata[i]) >= MIN_MERGED_FILES;
      char *shown = is_merged ? groups->pdata[i] : paths->pdata[i];
      InfOfferView *offer
          = g_hash_table_lookup (added, shown) ?: add_offer (offers, shown, answer, spec);

      g_hash_table_insert (added, shown, offer);
      measure (paths->pdata[i], offer);
    }
}

/**
 * inf_private_offers_add:
 * @offers: (element-type InfOfferView): receives the open questions, and the paths that the user
 *   has chosen to leave out
 * @paths: (element-type filename): real paths that were left out as private. They may repeat
 */
void
inf_private_offers_add (GPtrArray *offers, const GPtrArray *paths, const InfJobSpec *spec,
                        InfPlaceSet *places)
{
  g_autoptr (GHashTable) seen = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GPtrArray) open = g_ptr_array_new ();
  g_autoptr (GPtrArray) declined = g_ptr_array_new ();

  for (guint i = 0; i < paths->len; i++)
    {
      char *path = paths->pdata[i];
      InfVerdict answer = inf_place_filter_get_answer (inf_place_set_get_filter (places), path);

      if (g_hash_table_add (seen, path))
        g_ptr_array_add (answer == INF_VERDICT_DECLINED ? declined : open, path);
    }
  g_ptr_array_sort (open, inf_compare_strings);
  g_ptr_array_sort (declined, inf_compare_strings);
  add_offers (offers, open, INF_VERDICT_PRIVATE, spec, places);
  add_offers (offers, declined, INF_VERDICT_DECLINED, spec, places);
}
