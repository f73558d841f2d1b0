#!/usr/bin/env python3
"""Runs a copy of ./dev on a machine with no packages, with fake build tools and a fake apt."""

import json
import os
import pathlib
import pty
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
FAKE = r"""#!/bin/sh
echo "${0##*/} $*" >>calls
case "${0##*/} $*" in
  'id '*) echo 0 ;;
  'apt-get install'*) printf '%s installed\n' "$@" | tee -a installed ;;
  'dpkg-query '*) cat installed ;;
  'apt-cache '*)
    shift
    for name; do
      case $name in "$LACKING") version='(none)' ;; "$OLD") version=1:0.1 ;; *) version=99 ;; esac
      printf '%s:\n  Installed: (none)\n  Candidate: %s\n' "$name" "$version"
    done ;;
  'meson setup'*) seq 100; cp -r meson-info build ;;
  'meson test'*) echo '{"name": "plain", "result": "OK"}' >build/meson-logs/testlog-main.json ;;
  'ninja '*) seq -f '[%g/100] Compiling' 100; [ "$3" = -n ] || [ -z "$ERROR" ] || ! echo "$ERROR" ;;
esac
"""
TESTS = [{"name": "plain", "suite": ["unit"], "priority": 0, "depends": []},
         {"name": "app", "suite": ["gui"], "priority": 0, "depends": []}]


@unittest.skipUnless(shutil.which("dpkg"), "./dev installs only Debian packages")
class Dev(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ["dev", "packages.txt", "meson.build", "tests/run-tests.py", "tests/changed_tests.py"]:
            self.write(name, (ROOT / name).read_text())
        for name in ["bin/id", "bin/apt-get", "bin/apt-cache", "bin/dpkg-query", "bin/meson", "bin/ninja",
                     "build/infinity", "tests/fetch-checkers.sh", "tests/lab/vm/namespaces.sh"]:
            self.write(name, FAKE)
        self.write("installed", "")
        self.write("meson-info/intro-tests.json", json.dumps(TESTS))
        self.write("meson-info/intro-targets.json", "[]")
        (self.dir / "build/meson-logs").mkdir()

    def write(self, name, text):
        (self.dir / name).parent.mkdir(parents=True, exist_ok=True)
        (self.dir / name).write_text(text)
        (self.dir / name).chmod(0o755)

    def read(self, name):
        return (self.dir / name).read_text()

    def dev(self, line, status=0, stdin=subprocess.DEVNULL, **variables):
        env = {"PATH": f"{self.dir}/bin:{os.environ['PATH']}", "TMPDIR": self.dir, **variables}
        done = subprocess.run(["./dev", *line.split()], cwd=self.dir, env=env, stdin=stdin, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_each_step_prints_one_line(self):
        output = self.dev("build")
        self.assertEqual(len(output.splitlines()), 4, output)
        self.assertRegex(output, "Building: .*50%")
        self.assertRegex(self.read("build/dev.log"), "(?s)gcc installed.*Compiling")

    def test_failure_shows_the_end_of_the_log(self):
        self.assertRegex(self.dev("build", 1, ERROR="no space"), "no space\n.*build/dev.log")

    def test_commands_install_only_their_packages(self):
        self.dev("run infinity status")
        self.assertRegex(self.read("calls"), "ninja -C build demo\ninfinity status")
        self.assertNotIn("gtk", self.read("installed"))
        self.dev("build")
        self.assertIn("gtk", self.read("installed"))
        self.assertNotRegex(self.read("installed"), "chromium|user-mode-linux|xvfb|clang")

    def test_unsuitable_system_is_left_alone(self):
        self.assertIn("2.74 or newer", self.dev("build", 1, OLD="libglib2.0-dev"))
        self.assertIn("1.0.0 or newer", self.dev("build", 1, OLD="meson"))
        self.write("bin/old-gcc", "#!/bin/sh\necho 14.2.0")
        self.assertIn("GCC 16 or newer", self.dev("build", 1, CC="old-gcc"))
        self.assertIn("GCC 16 or newer", self.dev("build", 1, CC="no-such-compiler"))
        self.assertIn("no package libssh-dev", self.dev("build", 1, LACKING="libssh-dev"))
        self.assertEqual(self.read("installed"), "")

    def test_offers_a_profile_on_ubuntu(self):
        script = "packaging/apparmor/allow-namespaces.sh"
        self.write(script, (ROOT / script).read_text().replace("/etc/apparmor.d", str(self.dir)))
        self.write("bin/apparmor_parser", "#!/bin/sh\ncat >loaded")
        self.write("tests/lab/vm/namespaces.sh", f"#!/bin/sh\ntest -e loaded || ! echo {script} .")
        self.write("tests/lab/demo.py", "print('the demo ran')")
        keyboard, terminal = (self.enterContext(open(fd, "r+b", 0)) for fd in pty.openpty())
        self.assertIn(script, self.dev("demo", 1, LACKING="user-mode-linux"))
        keyboard.write(b"\n")
        self.assertIn("Nothing was changed", self.dev("demo", 1, terminal, LACKING="user-mode-linux"))
        keyboard.write(b"y\n")
        self.assertIn("the demo ran", self.dev("demo", 0, terminal, LACKING="user-mode-linux"))
        self.assertIn(f'"{self.dir.resolve()}/**"', self.read("loaded"))
        self.assertEqual([path.read_text() for path in self.dir.glob("infinity-" + "?" * 12)], [self.read("loaded")])

    @unittest.skipUnless(os.uname().machine == "x86_64" and pathlib.Path("/etc/os-release").read_text().startswith(
        ('PRETTY_NAME="Debian GNU/Linux 12', 'PRETTY_NAME="Debian GNU/Linux 13')), "the stick needs Debian on x86-64")
    def test_release_sums_exactly_its_products(self):
        products = {"debian": "infinity_1.deb infinity-desktop_1.deb", "image": "infinity-image.tar",
                    "stick": "infinity-stick.img", "portable": "infinity-1-x86_64.tar.gz"}
        for script, names in products.items():
            self.write(f"packaging/{script}.sh", f"#!/bin/sh\ncd build/package && touch {names}")
        self.write("build/package/infinity-0-x86_64.tar.gz", "")
        self.dev("release")
        self.assertCountEqual(self.read("build/package/SHA256SUMS").split()[1::2], " ".join(products.values()).split())

    def test_check_needs_a_known_commit(self):
        self.assertIn("cannot find 'origin/main'", self.dev("check", 2))
        self.assertEqual(self.read("installed"), "")

    def test_lacking_package_skips_its_tests(self):
        self.assertIn("skipped: app (needs xdotool)\n1 passed, 0 failed, 1 skipped", self.dev("test", LACKING="xdotool"))


if __name__ == "__main__":
    unittest.main()
