#!/usr/bin/env python3
"""Runs real cluster programs on two bare hosts of a lab.

Each program runs under mpirun in one copy of its folder and under `infinity run --input .` in
another. The results must match.

usage: test-programs.py BUILD-DIR [NAME…]"""

import os
import shutil
import sys

sys.dont_write_bytecode = True
from program_cases import BENCH, MPI4PY, run_cases

MRBAYES = "/usr/lib/mrbayes-mpi/mb-mpi"


def lammps(case):
    shutil.copy(BENCH / "in.melt", case.folder)
    steps = case.compare("-n 4 lmp < in.melt", r"^ +\d+(?: +-?[\d.]+){5} *$", then="grep -q 'on 4 procs' log.lammps")
    assert len(steps) == 6


def hpcc(case):
    # The lines of HPL.dat: a matrix of order 200 in blocks of 40 on 2 × 2 ranks, with one variant
    # of each algorithm.
    case.write("hpccinf.txt", "\n".join("- - HPL.out 8 1 200 1 40 0 1 2 2 16.0 1 2 1 4 1 2 1 1 1 1 1 1 2 64 0 0 1 8 - 0 0 0 0".split()) + "\n")
    found = case.compare("-n 4 hpcc", r"^(?:Success|CommWorldProcs|HPL_Anorm1|PTRANS_residual|MPIFFT_N)=.*", then="cat hpccoutf.txt")
    assert "Success=1" in found and "CommWorldProcs=4" in found


def mrbayes(case):
    """BEAGLE and diagnostics are off, because they can crash MrBayes at exit, under mpirun too.
    The seeds are set first, because it draws the initial trees when it reads the data."""
    case.write("trees.nex", """#NEXUS
begin mrbayes; set usebeagle=no autoclose=yes seed=7 swapseed=7; end;
begin data; dimensions ntax=5 nchar=16; format datatype=dna; matrix
oak ACGTACGTTGCAAGCT
elm ACGTACGATGCAAGCT
ash ACCTACGATGGAAGTT
fir TCCTAGGATGGACGTT
yew TCCTAGGAAGGACGTA
; end;
begin mrbayes; mcmc mcmcdiagn=no ngen=1000 samplefreq=100 nchains=2; end;
""")
    assert len(case.compare(f"-n 4 {MRBAYES} trees.nex", r"^\d+\t-.*", then="cat trees.nex.run?.p")) == 22


def gromacs(case):
    """A box of water. The force field is among the package's data files."""
    case.write("topol.top", '#include "oplsaa.ff/forcefield.itp"\n#include "oplsaa.ff/spce.itp"\n[system]\nwater\n[molecules]\n')
    case.write("grompp.mdp", "nsteps = 10\nrvdw = 0.6\nrcoulomb = 0.6\n")
    case.type("gmx solvate -box 2.5 -p topol.top -o conf.gro 2>&1; gmx grompp 2>&1")
    for command, threads in (("-n 4 gmx_mpi mdrun", 1), ("-n 2 gmx_mpi mdrun -ntomp 2", 2)):
        found = case.compare(command, r"^Using \d (?:MPI|OpenMP)|^Initial temperature.*|^ +-\d\.\d\d(?=\d+e)", then="cat md.log; rm md.log",
                             threads=threads)
        assert f"Using {threads} OpenMP" in found and len(found) > 3, found


def quantum_espresso(case):
    case.write("si.in", """&control pseudo_dir='/usr/share/espresso/pseudo' /
&system ibrav=2, celldm(1)=10.2, nat=2, ntyp=1, ecutwfc=8 /
&electrons conv_thr=0.1 /
ATOMIC_SPECIES
Si 28.086 Si.pz-vbc.UPF
ATOMIC_POSITIONS alat
Si 0 0 0
Si 0.25 0.25 0.25
K_POINTS gamma
""")
    assert len(case.compare("-n 4 pw.x -in si.in", r"^! +total energy += +-\d+\.\d{5}|running on +4", then="test -d pwscf.save")) == 2


def nwchem(case):
    """Uses one-sided communication, and finds its basis sets through a file in /etc."""
    case.write("h2.nw", "geometry; H 0 0 0; H 0 0 0.74; end\nbasis; H library sto-3g; end\ntask scf\n")
    assert len(case.compare("-n 4 nwchem.openmpi h2.nw", r"Total SCF energy = +-\d\.\d{6}|nproc += +4")) == 2


def gpaw(case):
    case.write("h2.py", """from ase import Atoms
from gpaw import GPAW, mpi
atoms = Atoms("H2", [(2, 2, 1.6), (2, 2, 2.4)], cell=(4, 4, 4))
atoms.calc = GPAW(mode="fd", h=0.25, txt="h2.txt", convergence={"density": 0.1, "energy": 0.1, "eigenstates": 0.1})
print(f"energy {atoms.get_potential_energy():.4f} on {mpi.size}\\n", end="")
""")
    for command in ("gpaw python", "python3"):
        assert len(case.compare(f"-n 2 {command} h2.py", r"energy \S+ on 2")) == 2


def freefem(case):
    """Loads a plugin from another package."""
    case.write("area.edp", """load "msh3"
mesh3 box = cube(2, 2, 2, [x * (mpirank + 1), y, z]);
real own = int3d(box)(1.), sum;
mpiAllReduce(own, sum, mpiCommWorld, mpiSUM);
if (mpirank == 0) cout << "volume " << sum << endl;
""")
    assert case.compare("-n 4 FreeFem++-mpi -nw area.edp", r"^volume (\S+)", first="export FF_LOADPATH=/usr/lib/freefem++") == ["10"]


def elk(case):
    case.write("elk.in", "tasks\n0\n\nmaxscl\n2\n\nrgkmax\n4\n\ngmaxvr\n8\n\navec\n0 3.8 3.8\n3.8 0 3.8\n3.8 3.8 0\n\n"
               "sppath\n'/usr/share/elk-lapw/species/'\n\natoms\n1\n'Al.in'\n1\n0 0 0\n\nngridk\n2 2 2\n")
    assert len(case.compare("-n 2 elk-lapw", r"^ *-\d+\.\d{4}|MPI processes : +2", then="cat TOTENERGY.OUT")) == 3


def phyml(case):
    case.write("trees.phy", "5 16\noak ACGTACGTTGCAAGCT\nelm ACGTACGATGCAAGCT\nash ACCTACGATGGAAGTT\nfir TCCTAGGATGGACGTT\nyew TCCTAGGAAGGACGTA\n")
    case.compare("-n 4 phyml-mpi -i trees.phy -b 4 --r_seed 7", r"^\(.*;", then="cat trees.phy_phyml_tree.txt")


def yorick(case):
    case.write("sum.i", 'mp_exec, "total = mp_handin(mp_rank)";\nwrite, format="total %d\\n", total;\nquit;\n')
    assert case.compare("-n 2 mpy -batch sum.i", r"total (\d+)") == ["1"]


def case_folder(case):
    """As in OpenFOAM, each rank reads and writes its own folder, and scripts call each other."""
    for rank in range(4):
        case.write(f"processor{rank}/0/U", f"{rank}\n")
    case.write("system/controlDict", "end=0.5\n")
    (case.folder / "constant").mkdir()
    case.write("bin/step", '#!/bin/sh -e\nmkdir "$1/$2"; echo "U $(($(cat "$1/0/U") * 2))" >"$1/$2/U"\n')
    case.write("Allrun", "#!/bin/sh -e\n. system/controlDict; test -d constant; bin/step processor$OMPI_COMM_WORLD_RANK $end\n")
    assert case.compare("-n 4 ./Allrun", r"^U (\d)", then="cat processor?/0.5/U") == list("0246")


def mpi4py_modules(case):
    case.write("model/__init__.py", "def square(x): return x * x\n")
    case.write("main.py", "from mpi4py import MPI\nimport model\n"
               "total = MPI.COMM_WORLD.reduce(model.square(MPI.COMM_WORLD.rank))\nif total: print('sum', total)\n")
    assert case.compare("-n 4 python3 main.py", r"sum (\d+)") == ["14"]


def mpi4py_futures(case):
    case.write("main.py", "from mpi4py.futures import MPIPoolExecutor\ndef square(x): return x * x\n"
               "if __name__ == '__main__':\n    with MPIPoolExecutor() as pool: print('sum', sum(pool.map(square, range(10))))\n")
    assert case.compare("-n 1 python3 main.py", r"sum (\d+)", options="-N 2 --slots 2") == ["285"]


def checkpoint(case):
    """On SIGTERM the ranks send their state to rank 0, and exit without MPI_Finalize() while
    rank 0 is still writing."""
    case.write("main.py", """import os, signal, time
signal.signal(signal.SIGTERM, lambda number, _: signal.signal(number, signal.SIG_IGN))
from mpi4py import MPI
MPI.COMM_WORLD.barrier()
print("up", flush=True)
while signal.getsignal(signal.SIGTERM) != signal.SIG_IGN:
    time.sleep(0.05)
state = MPI.COMM_WORLD.allgather(MPI.COMM_WORLD.rank)
if MPI.COMM_WORLD.rank == 0:
    time.sleep(4)
    print(state, file=open("restart", "w"), flush=True)
os._exit(0)
""")
    saved = case.type("job=$(infinity submit -n 4 --input . --to . python3 main.py); "
                      "until infinity job log $job | grep -q up; do sleep 0.1; done; "
                      "infinity job cancel $job >&2; cat restart")
    assert saved == "[0, 1, 2, 3]\n", saved


def foreign_scripts(case):
    for first_line, cause in (("#!/opt/none/python -u", "needs the interpreter '/opt/none/python'"), ("#!/bin/sh\r", "Windows line endings"),
                              ("\ufeff#!/bin/sh", "byte order mark"), ("# no interpreter\rfalse", "old Mac line endings"),
                              ("\0".join("#!/bin/sh\n"), "not UTF-8")):
        case.write("script", first_line + "\n")
        assert cause in case.type("! infinity run ./script 2>&1")


def fortran(case):
    """Puts 64 MB on the stack."""
    case.write("field.f90", """program field
  use mpi
  integer :: status, n_ranks
  call mpi_init(status)
  call mpi_comm_size(mpi_comm_world, n_ranks, status)
  call fill(2000000 * n_ranks)
  call mpi_finalize(status)
contains
  subroutine fill(n)
    real(8) :: values(n)
    values = 1
    call mpi_allreduce(mpi_in_place, values, 10, mpi_real8, mpi_sum, mpi_comm_world, status)
    print *, 'sum', nint(sum(values))
  end subroutine
end program
""")
    case.type("mpif90 -fstack-arrays -o field field.f90")
    assert case.compare("-n 4 ./field", r"sum +(\d+)") == ["8000030"] * 4


def openmp(case):
    """Puts 4 MB on each thread's stack."""
    case.write("threads.c", '#include <stdio.h>\nint main (void) {\n#pragma omp parallel\n{ volatile char a[4000000]; a[0] = 1; puts ("deep"); } }\n')
    case.type("cc -fopenmp -fstack-clash-protection -o threads threads.c")
    assert case.type("infinity run -n 1 --slots 2 --env OMP_NUM_THREADS=2 ./threads").count("deep") == 2


def java(case):
    """Digests need the file java.security, which is in /etc."""
    case.write("Digest.java", """class Digest { public static void main(String[] args) throws Exception {
  byte[] rank = System.getenv("OMPI_COMM_WORLD_RANK").getBytes();
  System.out.println("digest " + new java.math.BigInteger(1, java.security.MessageDigest.getInstance("SHA-256").digest(rank)));
} }
""")
    case.type("javac Digest.java")
    assert len(case.compare("-n 3 java Digest", r"digest \d+")) == 3


def r(case):
    case.write("mean.R", 'set.seed(1); cat(paste("mean", mean(rnorm(100)), "\\n"))\n')
    case.compare("-n 1 Rscript mean.R", r"mean \S+")
    assert os.path.getsize("/etc/R/Renviron.site") > 0, "this check needs a non-empty Renviron.site"
    assert case.type("infinity run Rscript -e 'cat(file.size(\"/etc/R/Renviron.site\"))'") == "NA"


# The file that each test needs, and the Debian package that provides it.
NEEDS = {
    lammps: ("/usr/bin/lmp", "lammps"),
    hpcc: ("/usr/bin/hpcc", "hpcc"),
    mrbayes: (MRBAYES, "mrbayes-mpi"),
    gromacs: ("/usr/bin/gmx_mpi", "gromacs"),
    quantum_espresso: ("/usr/bin/pw.x", "quantum-espresso"),
    nwchem: ("/usr/bin/nwchem.openmpi", "nwchem-openmpi"),
    gpaw: ("/usr/bin/gpaw", "gpaw"),
    freefem: ("/usr/lib/freefem++/msh3.so", "libfreefem++, with freefem++"),
    elk: ("/usr/bin/elk-lapw", "elk-lapw"),
    phyml: ("/usr/bin/phyml-mpi", "phyml"),
    yorick: ("/usr/bin/mpy.openmpi", "yorick-mpy-openmpi"),
    case_folder: ("/bin/sh", "dash"),
    mpi4py_modules: MPI4PY,
    mpi4py_futures: MPI4PY,
    checkpoint: MPI4PY,
    foreign_scripts: ("/bin/sh", "dash"),
    fortran: ("/usr/bin/gfortran", "gfortran"),
    openmp: ("/usr/bin/cc", "gcc"),
    java: ("/usr/bin/javac", "default-jdk-headless"),
    r: ("/usr/bin/Rscript", "r-base-core"),
}

if __name__ == "__main__":
    run_cases(NEEDS)
