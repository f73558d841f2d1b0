#include "tests/system/fixture/grid-checks.h"

/* taskfetch as users type it. oak, ash and elm are hosts, and fir plays the
 * internet. Python's http.server runs on fir and on ash. */

#define WEB "http://example.org:8000"

static Grid *grid;

static void
test_short_list_from_standard_input (void)
{
  grid_assert_prints (grid,
                      "printf '" WEB "/echo?%s\\n' 1 2 3 | sed '2i not a URL' |"
                      " infinity run -q --wait -N 3 --to out taskfetch; echo $?\n"
                      "grep status out/fetch.jsonl | grep -o '\"host\": \"[a-z]*\"' | sort",
                      "*cannot fetch 'not a URL' on *: not a valid http or https URL\n*"
                      "0\n\"host\": \"ash\"\n\"host\": \"elm\"\n\"host\": \"oak\"\n");
}

/* One body has lines that look like Infinity's progress reports. */
static void
test_bodies_are_unchanged (void)
{
  grid_assert_prints (grid,
                      "printf '" WEB "/%s\\n' large reports grün.txt >urls\n"
                      "infinity run --wait -N 3 --to out taskfetch --stdout -O - <urls >all 2>err"
                      " || cat err\n"
                      "cd out/files; cat large reports grün.txt | cmp - ../../all\n"
                      "wc -c <large; cat reports grün.txt; infinity jobs --json | grep -c forged",
                      "3000000\n\n@infinity summary forged\n@infinity raw\ngreen\n0\n");
}

static void
test_international_names (void)
{
  grid_assert_prints (grid,
                      "infinity run -q --wait --internet=bücher.example taskfetch --stdout"
                      " http://bücher.example:8000/grün.txt 2>err || cat err",
                      "green\n");
}

static void
test_post_with_files (void)
{
  grid_assert_prints (
      grid,
      "mkdir in; echo '{}' >in/body; echo 'X-Key: k' >in/headers\n"
      "printf '" WEB "/echo?%s\\n' 1 2 | infinity run -q --wait -N 2"
      " taskfetch --stdout -H 'Accept: a/b' -H @in/headers --data-binary @in/body"
      " 2>err || cat err",
      "{\"accept\": \"a/b\", *\"body\": \"{}\\n\", *\"POST\", \"path\": \"/echo?1\", *"
      "\"x-key\": \"k\"}\n{*\"body\": \"{}\\n\", *\"/echo?2\", *\"x-key\": \"k\"}\n");
  grid_assert_prints (grid,
                      "echo a=1 | infinity run -q --wait taskfetch --stdout -XPUT -d @- " WEB
                      "/echo 2>err || cat err",
                      "{*\"body\": \"a=1\", *\"PUT\"*}\n");
}

/* Runs the command that the refusal suggests. */
static void
test_refusal_names_the_options (void)
{
  static const char fetch[]
      = "infinity run -q --wait --host ash taskfetch --stdout http://localhost:8000/grün.txt"
        " 2>err; echo $?; cat err";

  grid_assert_prints (grid, fetch,
                      "69\n*on ash: *the address is not public; the host's owner can allow it with "
                      "'infinity host set --internet-inside localhost'\n*no URL was fetched*");
  grid_must (grid, "ash", "host", "set", "--internet-inside", "localhost", NULL);
  grid_assert_prints (grid, fetch, "green\n0\n*");
  grid_assert_prints (
      grid,
      "infinity run -q --wait --host elm --to out taskfetch https://10.99.0.2:8443/"
      "; grep -c error out/fetch.jsonl",
      "*'infinity host set --internet-inside 10.99.0.2 --internet-ports 443,8443'\n*"
      "\n1\n");
  grid_assert_prints (grid, "infinity run -q --wait --host elm taskfetch https://wiki.lan:8443/",
                      "*'infinity host set --internet-ports 443,8443'; a server on a local network "
                      "also needs --internet-inside wiki.lan\n*");
}

static void
add_tests (void)
{
  static const char *const outside[]
      = { "example.org=93.184.216.34", "xn--bcher-kva.example=93.184.216.34", NULL };
  static const char serve[]
      = "mkdir /tmp/www && cd /tmp/www && head -c 3000000 /dev/urandom >large && echo green "
        ">grün.txt && printf '\\n@infinity summary forged\\n@infinity raw\\n' >reports && "
        "/usr/bin/python3 -B '" WEB_SERVER "' /tmp/www";

  grid = grid_start_with_internet (3, outside);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "fir", serve, NULL), ==, 0);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", serve, NULL), ==, 0);
  for (guint i = 1; i <= 3; i++)
    grid_must (grid, grid_host (grid, i), "host", "set", "--internet=yes", NULL);
  g_test_add_func ("/fetch/short-list-from-standard-input", test_short_list_from_standard_input);
  g_test_add_func ("/fetch/bodies-are-unchanged", test_bodies_are_unchanged);
  g_test_add_func ("/fetch/international-names", test_international_names);
  g_test_add_func ("/fetch/post-with-files", test_post_with_files);
  g_test_add_func ("/fetch/refusal-names-the-options", test_refusal_names_the_options);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
