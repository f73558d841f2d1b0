#include "tasks/fetch/inf-robots-cache.h"

#include <glib.h>

static void
check (const char *text, const char *path, gboolean is_allowed)
{
  InfRobots robots;

  inf_robots_parse (text, strlen (text), "taskfetch", &robots);
  g_test_message ("%s in %s", path, text);
  g_assert_cmpint (inf_robots_allow (&robots, path), ==, is_allowed);
  inf_robots_clear (&robots);
}

static void
test_user_agent_groups (void)
{
  const char *text
      = "\xef\xbb\xbfUser-Agent: other\nDisallow: /\n\n"
        "user-agent: more\nUSER-AGENT: TaskFetch # that's us\nAllow: /a\nDisallow: /b\n"
        "User-agent: *\nDisallow: /\nSitemap: http://a/\n"
        "User-agent: taskfetch\r\nDisallow: /c";

  check (text, "/", TRUE);
  check (text, "/b/d", FALSE);
  check (text, "/c", FALSE);
  check ("User-agent: other\nDisallow: /\nUser-agent: *\nDisallow: /a", "/b", TRUE);
  check ("User-agent: other\nDisallow: /\nUser-agent: *\nDisallow: /a", "/a", FALSE);
  /* An empty group for taskfetch overrides the * group. */
  check ("User-agent: *\nDisallow: /\nUser-agent: taskfetch\nDisallow:", "/a", TRUE);
}

static void
test_the_longest_rule_counts (void)
{
  const char *text
      = "User-agent: *\nDisallow: /a\nAllow: /a/b\nDisallow: /a/b/c\nAllow: /d\nDisallow: /d";

  check (text, "/a/x", FALSE);
  check (text, "/a/b/x", TRUE);
  check (text, "/a/b/c", FALSE);
  check (text, "/d", TRUE);
}

static void
test_patterns (void)
{
  const char *text = "User-agent: *\nDisallow: /*.gif$\nDisallow: /p*q*r\nDisallow: /end$";

  check (text, "/a/b.gif", FALSE);
  check (text, "/a/b.gif?c", TRUE);
  check (text, "/b.gif.gif", FALSE);
  check (text, "/p/q/r/s", FALSE);
  check (text, "/p/r/q", TRUE);
  check (text, "/end", FALSE);
  check (text, "/end$", TRUE);
}

/* These are the examples in RFC 9309, section 2.2.2. */
static void
test_escapes (void)
{
  check ("User-agent: *\nDisallow: /foo/bar/ツ", "/foo/bar/%E3%83%84", FALSE);
  check ("User-agent: *\nDisallow: /foo/bar/%E3%83%84", "/foo/bar/%e3%83%84", FALSE);
  check ("User-agent: *\nDisallow: /foo/bar/%62%61%7A", "/foo/bar/baz", FALSE);
  check ("User-agent: *\nDisallow: /foo/bar?baz=https%3A%2F%2Fa", "/foo/bar?baz=https%3A%2F%2Fa",
         FALSE);
  check ("User-agent: *\nDisallow: /a%2Fb", "/a/b", TRUE);
}

/* Overfills the cache. Entries with waiters must not be evicted. */
static void
test_cache_is_bounded (void)
{
  InfRobotsCache cache = { .entries = NULL };
  InfRobotsEntry *first = inf_robots_cache_get (&cache, "http://first", 12);
  InfRobotsEntry *entry = NULL;

  first->waiting = &cache;
  for (int i = 0; i < 5000; i++)
    {
      g_autofree char *origin = g_strdup_printf ("http://h%d", i);

      entry = inf_robots_cache_get (&cache, origin, strlen (origin));
      g_assert_cmpint (entry->state, ==, INF_ROBOTS_UNKNOWN);
      inf_robots_cache_store (&cache, entry, "User-agent: *\nDisallow: /", 25);
    }
  g_assert_cmpuint (cache.n_entries, <, 2000);
  g_assert_true (inf_robots_cache_get (&cache, "http://h4999/", 12) == entry);
  g_assert_false (inf_robots_allow (&entry->rules, "/"));
  g_assert_true (inf_robots_cache_get (&cache, "http://first", 12) == first);
  first->waiting = NULL;
  inf_robots_cache_clear (&cache);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/robots/user-agent-groups", test_user_agent_groups);
  g_test_add_func ("/robots/the-longest-rule-counts", test_the_longest_rule_counts);
  g_test_add_func ("/robots/patterns", test_patterns);
  g_test_add_func ("/robots/escapes", test_escapes);
  g_test_add_func ("/robots/cache-is-bounded", test_cache_is_bounded);
  return g_test_run ();
}
