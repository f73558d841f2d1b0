#!/usr/bin/env python3
"""Changes the submitter's software while its jobs wait for bare hosts.

usage: test-software-upgrade.py BUILD-DIR"""

import json
import sys
import time

sys.dont_write_bytecode = True
import lab_packages
from program_cases import SUBMITTER, LabGrid

TIMEOUT_S = 120
NOTICE = "using the new versions: "
OWN = "--with ~/lib/solver --with ~/lib/libown.so"
BUILD_SOLVER = r"""mkdir -p lib
echo 'int own (void) { return NUMBER; }' | cc -xc - -shared -fPIC -o lib/libown.so
echo 'int own (void), version (void); int main (void) { printf ("own %d with %d\\n", own (), version ()); }' |
  cc -include stdio.h -xc - -o lib/solver -Llib -lown -l:liblabtool.so.1 -Wl,-rpath,$PWD/lib"""


def type_on(lab, line, host=SUBMITTER):
    return lab.on(host, "sh", "-ec", f'mkdir -p ~/work; cd; infinity() {{ "$0" "$@"; }}; {line}', lab.infinity)


def wait_for(lab, line, text):
    deadline = time.monotonic() + TIMEOUT_S
    while text not in (printed := type_on(lab, line)):
        assert time.monotonic() < deadline, printed
        time.sleep(0.1)


def submit(lab, name, own, options="--retries 0", then="true"):
    """Submits a job that uses the package and the user's own library. Then replaces that library."""
    type_on(lab, BUILD_SOLVER.replace("NUMBER", str(own)))
    type_on(lab, f"cd work; infinity submit --name {name} -n 1 {options} {OWN} sh -c "
                 f"'labtool; $HOME/lib/solver; echo generated $(cat /usr/share/labtool/generated); {then}'")
    type_on(lab, BUILD_SOLVER.replace("NUMBER", "0"))


def check(lab, name, own, version, changes, attempt=1):
    log = type_on(lab, f"infinity job wait {name}; infinity job log {name} 2>&1")
    assert (f"tool {version} library {version} data {version}\nown {own} with {version}\n"
            f"generated {version}\n") in log and "own 0" not in log, log
    assert (NOTICE + ", ".join(changes) in log) == bool(changes), log
    job = json.loads(type_on(lab, f"infinity job show --json {name}"))
    manifest = json.loads(lab.on(SUBMITTER, "cat", f"{job['result']}/manifest.json"))
    assert manifest.get("software-changes", []) == changes, manifest
    assert job["attempt"] == attempt, job


def run_on_elm(lab, *arguments, **options):
    type_on(lab, "infinity host start", "elm")
    check(lab, *arguments, **options)
    type_on(lab, "infinity host stop", "elm")


def generated_and_own_files_are_saved(lab):
    submit(lab, "saved", 11)
    type_on(lab, "cp /etc/ld.so.cache old; cp lib/libown.so /usr/lib; /sbin/ldconfig -X; "
                 "if cmp -s old /etc/ld.so.cache; then false; fi; echo edited >/usr/share/labtool/generated; "
                 "infinity daemon stop; infinity daemon start; infinity cache clear")
    run_on_elm(lab, "saved", 11, 1, [])
    type_on(lab, "echo 1 >/usr/share/labtool/generated")


def submission_waits_for_ldconfig(lab):
    """The file changes until the submission has copied two versions of it to the store, or has ended."""
    type_on(lab, """umask 022; cp /etc/ld.so.cache cache; touch busy
        while [ -e busy ]; do { cat cache; date +rewritten-%N; } >/etc/ld.so.cache~; mv /etc/ld.so.cache~ /etc/ld.so.cache; done &
        while cmp -s cache /etc/ld.so.cache; do sleep 0.1; done
        (while [ -e busy ] && [ $(grep -rls rewritten- infinity/objects | wc -l) -lt 2 ]; do sleep 0.1; done; rm -f busy) &
        infinity submit --name busy -n 1 true || status=$?
        rm -f busy; wait; cp cache /etc/ld.so.cache; infinity job cancel busy; exit $status""")


def host_with_the_old_version_uses_it(lab):
    submit(lab, "old", 12)
    lab_packages.install(lab, SUBMITTER, 2)
    run_on_elm(lab, "old", 12, 1, [])


def queued_job_waits_for_the_whole_upgrade(lab):
    submit(lab, "queued", 13)
    type_on(lab, "rm -r lib")
    lab_packages.install(lab, SUBMITTER, 3, "--unpack")
    type_on(lab, "infinity host start", "elm")
    wait_for(lab, "infinity job show queued", "waiting for a package installation")
    lab_packages.dpkg(lab, SUBMITTER, "--configure", "labtool")
    run_on_elm(lab, "queued", 13, 3, ["labtool 2 -> 3"])


def missing_software_keeps_the_saved_files(lab):
    """The rebuilt program no longer needs the package."""
    type_on(lab, BUILD_SOLVER.replace("NUMBER", "14"))
    type_on(lab, f"cd work; infinity submit --name missing -n 1 {OWN} sh -c "
                 "'$(echo pkg)conf --version && $HOME/lib/solver'; cp /bin/true ~/lib/solver")
    type_on(lab, "infinity host start", "elm")
    log = type_on(lab, "infinity job wait missing; infinity job log missing 2>&1")
    assert "retrying with the missing" in log and "own 14 with 3" in log and NOTICE not in log, log
    type_on(lab, "infinity host stop", "elm")


def last_retry_uses_the_new_version(lab):
    submit(lab, "retried", 15, "--retries 1", 'labtool | grep -q "tool 4" || sleep 1000')
    type_on(lab, "infinity host start", "elm")
    wait_for(lab, "infinity job log retried", "generated 3")
    lab_packages.install(lab, SUBMITTER, 4)
    type_on(lab, "infinity host start", "ash")
    type_on(lab, "infinity daemon stop", "elm")
    check(lab, "retried", 15, 4, ["labtool 3 -> 4"], attempt=2)
    type_on(lab, "infinity host stop", "ash")


def only_a_changed_venv_fails(lab):
    """The other job's package is removed."""
    lab_packages.install(lab, SUBMITTER, 5)
    type_on(lab, "mkdir -p venv/lib; touch venv/pyvenv.cfg; echo old >venv/lib/module.py; cd work; "
                 "infinity submit --name venv --with labtool --with ~/venv true; echo new >~/venv/lib/module.py; "
                 "infinity submit --name removed --with labtool true")
    lab_packages.dpkg(lab, SUBMITTER, "--remove", "labtool")
    type_on(lab, "infinity host start", "ash")
    assert "labtool 5 -> removed" in type_on(lab, "infinity job wait removed; infinity job log removed 2>&1")
    printed = type_on(lab, "! infinity job wait venv 2>&1")
    assert "the virtual environment '/home/owner/venv' changed after" in printed, printed
    assert "cost nothing" in printed and "infinity job retry venv-1" in printed, printed
    assert "submit the job again" not in printed, printed
    lab_packages.install(lab, SUBMITTER, 5)
    type_on(lab, "infinity job retry venv-1; infinity job wait venv-1")


def first_import_does_not_fail_a_job(lab):
    """Conda edits some modules as it installs them, so their first import replaces their byte code."""
    type_on(lab, "infinity host stop", "ash")
    type_on(lab, """mkdir -p new/lib/__pycache__; cd new; touch pyvenv.cfg lib/edited.py lib/intact.py
        echo stale >lib/__pycache__/edited.cpython-311.pyc; touch -d yesterday lib/__pycache__/edited.*
        echo valid >lib/__pycache__/intact.cpython-311.pyc; touch -r lib/intact.py lib/__pycache__/intact.*
        cd ~/work; infinity submit --name imported --with ~/new sh -c 'cat $HOME/new/lib/*/intact.*'
        echo compiled >~/new/lib/__pycache__/edited.cpython-311.pyc""")
    type_on(lab, "infinity host start", "ash")
    assert "valid" in type_on(lab, "infinity job wait imported; infinity job log imported")


def registered_library_is_sent_alone(lab):
    """A compiler in /opt registers its runtime in this way. It may be a conda environment."""
    type_on(lab, """mount -t tmpfs -o mode=755 tmpfs /opt; umask 022; mkdir -p /opt/kit/lib /opt/kit/conda-meta; cd /opt/kit/lib
        touch ../conda-meta/history; echo key >license
        echo 'int kit (void) { return 42; }' | cc -xc - -shared -fPIC -Wl,-soname,libkit.so.1 -o libkit.so.1.0
        ln -s libkit.so.1.0 libkit.so.1; cd ~/work
        echo 'int kit (void); int main (void) { printf ("kit %d ", kit ()); }' |
          cc -include stdio.h -xc - -o uses-kit -xnone /opt/kit/lib/libkit.so.1 -Wl,-rpath,/opt/kit/lib""")
    run = "cd work; infinity run -q -H ash sh -c './uses-kit; ls /opt/kit/lib' 2>&1"
    assert "places add --with /opt/kit" in type_on(lab, f"{run} || true")
    type_on(lab, "/usr/sbin/ldconfig -X /opt/kit/lib")
    printed = type_on(lab, run)
    assert printed.split() == ["kit", "42", "libkit.so.1", "libkit.so.1.0"], printed
    type_on(lab, "chmod 600 /opt/kit/lib/libkit.so.1.0")
    assert "places add" in type_on(lab, f"{run} || true")


def package_gets_registered_library(lab):
    """Only the package's own command needs the library, and detection does not see that it runs."""
    type_on(lab, """mount -t tmpfs -o mode=755 tmpfs /opt; umask 022; mkdir -p /opt/new/lib; cd /opt/new/lib
        echo 'int version (void) { return 77; }' | cc -xc - -shared -fPIC -Wl,-soname,liblabtool.so.1 -o liblabtool.so.1.77
        echo 'int unused;' | cc -xc - -shared -fPIC -Wl,-soname,libunused.so.1 -o libunused.so.1
        ln -s liblabtool.so.1.77 liblabtool.so.1; /usr/sbin/ldconfig -X /opt/new/lib""")
    printed = type_on(lab, "cd work; infinity run -q -H ash --with labtool sh -c '$(echo lab)tool; ls /opt/new/lib' 2>&1 || true")
    assert "library 77 " in printed and "libunused" not in printed, printed


def registered_mpi_asks_for_its_plugins(lab):
    type_on(lab, """mount -t tmpfs -o mode=755 tmpfs /opt; umask 022; mkdir -p /opt/mpi/lib; cd /opt/mpi/lib
        mkdir openmpi; echo plugin >openmpi/mca_btl_self.so
        echo 'int pal (void) { return 0; }' | cc -xc - -shared -fPIC -Wl,-soname,libopen-pal.so.7 -o libopen-pal.so.7
        /usr/sbin/ldconfig -X /opt/mpi/lib; cd ~/work
        echo 'int pal (void); int main (void) { return pal (); }' |
          cc -xc - -o uses-pal -xnone /opt/mpi/lib/libopen-pal.so.7""")
    printed = type_on(lab, "cd work; infinity run -q -H ash ./uses-pal 2>&1 || true")
    assert "--with /opt/mpi" in printed, printed


def main():
    cases = [generated_and_own_files_are_saved, submission_waits_for_ldconfig, host_with_the_old_version_uses_it,
             queued_job_waits_for_the_whole_upgrade, missing_software_keeps_the_saved_files,
             last_retry_uses_the_new_version, only_a_changed_venv_fails, first_import_does_not_fail_a_job,
             registered_library_is_sent_alone, package_gets_registered_library, registered_mpi_asks_for_its_plugins]
    print(f"1..{len(cases)}")
    with LabGrid(sys.argv[1], n_hosts=3, bare=True) as lab:
        lab_packages.make_private(lab, SUBMITTER)
        lab_packages.install(lab, SUBMITTER, 1)
        for host in lab.hosts[1:]:
            type_on(lab, "infinity host stop", host)
        for number, case in enumerate(cases, 1):
            case(lab)
            print(f"ok {number} {case.__name__}", flush=True)


if __name__ == "__main__":
    main()
