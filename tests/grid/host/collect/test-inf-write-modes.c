#include "grid/host/collect/inf-write-modes.h"

#include <stdlib.h>
#include <sys/xattr.h>

/* Runs shell commands with infinity-opens.so, and checks the mode of the file "f". */

typedef struct
{
  const char *name;
  const char *command;
  InfWriteMode expected;
  gboolean is_input;
} Case;

#define UNWATCHED "LD_PRELOAD= "
/* Runs Perl code with the file open for updating, as F. */
#define UPDATE(code) "perl -MFcntl -e 'sysopen F, \"f\", O_RDWR | O_CREAT; " code "'; "
#define SEEK_APPEND UPDATE ("sysseek F, 0, 2; syswrite F, 1")
#define FORTRAN(specifiers)                                                                        \
  "echo \"character(9) :: p = 'Append'; open(9, file='f'" specifiers "); "                         \
  "write(9, *) 1; end\" >a.f90; "
#define FORTRAN_PROGRAM(specifiers) FORTRAN (specifiers) "gfortran a.f90; ./a.out; "

static const Case cases[] = {
  { "sh", "echo a >>f; cat f >g; echo a >>f", INF_WRITE_APPENDED },
  { "tee", "echo a | tee -a f >/dev/null", INF_WRITE_APPENDED },
  { "awk", "awk 'BEGIN { print 1 >>\"f\" }'", INF_WRITE_APPENDED },
  { "perl", "perl -e 'open F, \">>f\"; print F 1'", INF_WRITE_APPENDED },
  { "python", "python3 -c 'open(\"f\", \"a\").write(\"1\")'", INF_WRITE_APPENDED },
  { "signals", "\"$SIGNALLED_APPEND\" f", INF_WRITE_APPENDED },
  { "concurrent", "for i in $(seq 30); do echo $i >>f & done; wait", INF_WRITE_APPENDED },
  { "link", "mkdir d; cd d; ln -s ../f l; echo a >>l", INF_WRITE_APPENDED },
  { "dirfd",
    "mkdir d; python3 -c 'from os import *; "
    "open(\"../f\", O_WRONLY | O_CREAT | O_APPEND, dir_fd=open(\"d\", 0))'",
    INF_WRITE_APPENDED },
  { "locked", "flock f sh -c 'echo a >>f'", INF_WRITE_APPENDED },
  { "touched", "touch f; echo a >>f; touch f", INF_WRITE_APPENDED },
  { "update", "echo a 1<>f", INF_WRITE_UNKNOWN },
  { "update-append", "echo a 1<>f; echo b >>f", INF_WRITE_UPDATED },
  { "seek", SEEK_APPEND SEEK_APPEND "echo a >>f; " SEEK_APPEND, INF_WRITE_APPENDED },
  { "seek-to-size", UPDATE ("sysseek F, 2, 0; syswrite F, 1"), INF_WRITE_APPENDED, TRUE },
  { "seek-back", UPDATE ("sysseek F, 0, 2; sysseek F, 0, 0; syswrite F, 1"), INF_WRITE_UPDATED },
  { "write-seek", UPDATE ("syswrite F, 1; sysseek F, 0, 2; syswrite F, 1"), INF_WRITE_UNKNOWN },
  { "seek-update", SEEK_APPEND "echo a 1<>f; " SEEK_APPEND, INF_WRITE_UPDATED },
  { "replace-seek", "echo a >f; " SEEK_APPEND, INF_WRITE_RESTARTED },
  { "fortran", FORTRAN_PROGRAM (", position=p") "./a.out", INF_WRITE_APPENDED },
  { "fortran-access", FORTRAN_PROGRAM (", access='append'"), INF_WRITE_APPENDED },
  { "fortran-new", FORTRAN_PROGRAM (", position='rewind'"), INF_WRITE_UNKNOWN },
  { "fortran-overwrite", FORTRAN_PROGRAM (""), INF_WRITE_RESTARTED, TRUE },
  /* Each module has its own copy of libgfortran. The wrong one would write to fort.9. */
  { "fortran-modules",
    "echo \"subroutine s; open(9, file='f', position='append'); write(9, *) 1; close(9); end\" "
    ">a.f90; gfortran -shared -fPIC a.f90 -o a.so; rename=s/libgfortran.so/libgfortra2.so/g; "
    "perl -pe $rename a.so >b.so; "
    "perl -pe $rename \"$(gfortran -print-file-name=libgfortran.so.5)\" >libgfortra2.so.5; "
    "LD_LIBRARY_PATH=. python3 -c 'from ctypes import *; "
    "[CDLL(name).s_() for name in (\"./a.so\", \"./b.so\")]'; test $(wc -l <f) = 2",
    INF_WRITE_APPENDED },
  { "input", "echo a >>f", INF_WRITE_APPENDED, TRUE },
  { "write", "echo a >f; echo b >f", INF_WRITE_REPLACED },
  { "write-rename", "echo a >g; mv g f", INF_WRITE_REPLACED },
  { "write-copy", "echo a >g; cp -a g f", INF_WRITE_REPLACED },
  { "write-append", "echo a >f; echo b >>f", INF_WRITE_RESTARTED },
  { "write-update", "echo a >f; echo b 1<>f", INF_WRITE_RESTARTED },
  { "append-write", "echo a >>f; echo b >f", INF_WRITE_RESTARTED },
  { "append-truncate", "perl -e 'open F, \">>f\"; truncate F, 0'", INF_WRITE_RESTARTED },
  { "append-rename", "mkdir d; echo a >>d/f; mv d/f f", INF_WRITE_RESTARTED },
  { "append-sort", "echo a >>f; sort f >g; mv g f", INF_WRITE_RESTARTED },
  { "append-copy", "echo a >>g; cp -a g f", INF_WRITE_RESTARTED },
  { "removed-input", "rm f; echo a >>f", INF_WRITE_RESTARTED, TRUE },
  /* The two files must not be born in the same clock tick. */
  { "copied-over-input", "until touch t; [ t -nt f ]; do :; done; seq 2 >g; cp -a g f",
    INF_WRITE_RESTARTED, TRUE },
  { "renamed-over-input", UNWATCHED "sh -c 'seq 2 >g'; mv g f", INF_WRITE_REPLACED, TRUE },
  { "unwatched-append", UNWATCHED "sh -c 'echo a >f'; echo b >>f", INF_WRITE_UPDATED },
  { "unwatched", UNWATCHED "sh -c 'echo a >>f'", INF_WRITE_UNKNOWN },
};

static void
test_case (gconstpointer data)
{
  const Case *test = data;
  g_autofree char *compiler = g_find_program_in_path ("gfortran");

  if (!compiler && g_str_has_prefix (test->name, "fortran"))
    {
      g_test_skip ("gfortran is not installed");
      return;
    }
  g_autofree char *made = g_dir_make_tmp ("infinity-modes-XXXXXX", NULL);
  g_autofree char *dir = realpath (made, NULL);
  /* LD_PRELOAD cannot hold a path with a space. */
  g_autofree char *setup = g_strconcat (test->is_input ? "echo i >f; " : "",
                                        "exec 9<\"$OPENS_LIBRARY\"; "
                                        "LD_PRELOAD=/proc/$$/fd/9 sh -ec \"$0\"",
                                        NULL);
  const char *argv[] = { "/bin/sh", "-ec", setup, test->command, NULL };
  g_autoptr (InfTree) inputs = inf_tree_new (), outputs = inf_tree_new ();
  const InfTreeEntry *file = inf_tree_add (outputs, &(InfTreeEntry){ "f" });
  int status;

  g_assert_true (g_spawn_sync (dir, (char **)argv, NULL, 0, NULL, NULL, NULL, NULL, &status, NULL));
  g_assert_cmpint (status, ==, 0);
  if (test->is_input)
    inf_tree_add (inputs, &(InfTreeEntry){ "f", .object.size_bytes = 2 });
  inf_write_modes_read (outputs, inputs, "", dir);
  gboolean has_attributes = setxattr (dir, "user.test", "1", 1, 0) == 0;
  g_assert_cmpint (file->write_mode, ==, has_attributes ? test->expected : INF_WRITE_UNKNOWN);
  g_assert_true (inf_tree_remove (dir, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_setenv ("OPENS_LIBRARY", argv[1], TRUE);
  g_setenv ("SIGNALLED_APPEND", argv[2], TRUE);
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *path = g_strconcat ("/write-modes/", cases[i].name, NULL);

      g_test_add_data_func (path, &cases[i], test_case);
    }
  return g_test_run ();
}
