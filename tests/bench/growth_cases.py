"""The cases of bench-growth.py, in groups that share their data.

A case is a line of bash, with the functions of growth-functions.sh and the group's size in $N. The
cases of a group run in order, in one folder. oak submits the jobs, and elm hosts them."""

import dataclasses

FACTOR = 10
LINEAR = 12
CONSTANT = 2


@dataclasses.dataclass
class Case:
    """`calls` names the D-Bus methods that do the work of the line's command."""

    line: str
    limit: int
    is_repeatable: bool
    calls: str = ""
    node: str = "oak"

    @property
    def label(self) -> str:
        text = self.line.replace("infinity ", "")
        return (text if len(text) <= 60 else text[:59] + "…") + ("" if self.node == "oak" else f" on {self.node}")


@dataclasses.dataclass
class Group:
    """With `sizes_grid`, the size is the number of nodes."""

    size: int
    unit: str
    cases: list[Case]
    sizes_grid: bool = False


def prepare(line: str, node: str = "oak") -> Case:
    """A line that is not measured."""
    return Case(line, 0, False, node=node)


def linear(line: str, calls: str = "", node: str = "oak", once: bool = False) -> Case:
    """A line whose input or answer grows with N. With `once`, it cannot be repeated."""
    return Case(line, LINEAR, not once, calls, node)


def constant(line: str, calls: str = "", node: str = "oak", once: bool = False) -> Case:
    """A line whose input and answer have the same size for every N."""
    return Case(line, CONSTANT, not once, calls, node)


ADDED_FILES = [
    prepare("sign_in; make_files in $N; make_files more 1"),
    linear("infinity files add in/*", "Files1.Add", once=True),
    prepare("await 'infinity files search $(printf f%05d $((N - 1))) | grep f0'", "elm"),
    linear("infinity files list", "Files1.List"),
    linear("infinity files list oak", "Files1.ListShared", "elm"),
    linear("infinity complete files remove f"),
    constant("infinity files search f00007", "Files1.Search", "elm"),
    constant("infinity files get f00007 --to $(mktemp -d)", "Files1.Fetch", "elm"),
    constant("call Files1.Save f00007 $(mktemp -u) ''"),
    constant("infinity files add more/*; infinity files remove $(sha more/*)"),
    constant("infinity status"),
    constant("http GET /metrics"),
    constant("http GET /api/node"),
    linear("http GET /api/node/resources"),
    constant("http GET '/api/node/resources?offset=50&limit=10'"),
    constant("http GET /api/node/resources/find?hash_ids=$(sha in/f00007)"),
    prepare("sha in/f00007 >hash"),
    constant("http GET /api/node/resources/$(<hash)"),
    constant("http GET /api/supernode/search?file_name=f00007"),
    constant("http GET /api/supernode/search/$(<hash)"),
    linear("infinity files remove in/*", "Files1.Remove", once=True),
]

SHARED_FOLDER = [
    prepare("sign_in; make_files data $N; sleep 0.6"),
    linear("infinity files add data", "Files1.SetShared", once=True),
    prepare("await 'infinity files search $(printf f%05d $((N - 1))) | grep f0'", "elm"),
    constant("call Files1.GetSharing"),
    linear("infinity files list --json"),
    linear("infinity files list oak", node="elm"),
    linear("infinity files search data", node="elm"),
    constant("infinity files search f00007", node="elm"),
    constant("infinity files get data/f00007 --to $(mktemp -d)", node="elm"),
    constant("http GET /metrics"),
    constant("http GET '/api/node/resources?limit=10'"),
    prepare("""seq $N | jq -n '{location: "http://127.0.0.1:1",
                resources: [inputs | {hash_id: ("0" * 64 + tostring)[-64:], file_name: "guest-\\(.)"}]}' >guest.json"""),
    linear("infinity files remove data", once=True),
    prepare('echo "Authorization: Bearer $(infinity web token --node guest)" >~/authorization'),
    linear("post /api/supernode/register @guest.json"),
]

LARGE_FILE = [
    prepare("sign_in; for name in shared sent offered input upload; do head -c ${N}M /dev/urandom >~/$name; done; sha ~/shared >hash"),
    linear("infinity files add ~/shared", once=True),
    linear("infinity files get $(<hash) --to ~/got", node="elm", once=True),
    linear("http GET /api/node/resources/$(<hash) -H 'Accept: application/octet-stream'"),
    constant("http GET /api/node/resources/$(<hash) -H 'Accept: application/octet-stream' -r 0-99"),
    prepare("in_background 'until infinity files accept 2 --to ~/accepted; do sleep 0.2; done'", "elm"),
    linear("infinity files send ~/sent elm", "Files1.Send", once=True),
    prepare("in_background 'infinity files send ~/offered elm'"),
    prepare("await 'infinity files transfers | grep offered'", "elm"),
    linear("infinity files accept 3 --to ~/accepted-too", "Files1.Accept", "elm", once=True),
    prepare("infinity run true"),
    linear("infinity run wc -c <~/input", "Jobs1.SubmitWithInput"),
    linear("infinity run --input ~/input=input wc -c input", once=True),
    linear("""http POST /api/uploads -F 'spec={"program": "true", "name": "up"}' -F input=@$HOME/upload""", once=True),
    prepare("infinity job wait up"),
    linear("infinity run --name loud sh -c \"seq -f %079.0f $((N * 13000))\"", once=True),
    linear("infinity job log loud", "Jobs1.OpenLog"),
    constant("infinity job log --tail 10 loud"),
    constant("infinity job show loud"),
    linear("http GET /api/jobs/loud-1/log"),
    constant("http GET /api/jobs/loud-1/log -r 0-99"),
    prepare("infinity submit --name live sh -c \"head -c ${N}M /dev/urandom >made; seq -f %079.0f $((N * 13000)); >done; sleep 1h\";"
            "await 'infinity job ls live | grep done'"),
    linear("infinity job get live made", "Jobs1.ReadFile"),
    linear("infinity job exec live cat made", "Jobs1.OpenChannel"),
    constant("infinity host log $(\"$INFINITY\" host leases -q)", "Host1.ReadLeaseLog", "elm"),
    prepare("infinity job cancel live"),
]

KEYS = [
    prepare("""sign_in; seq -f '{"key": "bench/%05.0f", "value": "some text"}' $N >keys.jsonl"""),
    linear("infinity dht import keys.jsonl", once=True),
    linear("infinity dht list bench/", "Dht1.List"),
    linear("infinity dht export"),
    constant("infinity dht list bench/0007"),
    constant("infinity put one value", "Dht1.Put"),
    constant("infinity get bench/00007", "Dht1.Get"),
    constant("infinity put one value; infinity del one", "Dht1.Delete"),
    constant("call Dht1.Watch bench/00007 0"),
    constant("infinity dht stats", "Dht1.Stats"),
    constant("infinity dht stats bench/00007", "Dht1.ListReplicas"),
    constant("infinity status"),
    constant("infinity credits audit"),
    constant("http GET /metrics"),
    constant("http GET /api/node/dht"),
    constant("http GET /api/dht?prefix=bench/0007"),
    constant("http PUT /api/dht/one -H 'Content-Type: application/octet-stream' -d value"),
    constant("http GET /api/dht/one"),
    constant("http DELETE /api/dht/one", once=True),
    prepare("head -c $((N * 6)) /dev/urandom >value"),
    linear("infinity put large --file value"),
    linear("infinity get large"),
]

JOB_RECORDS = [
    prepare("infinity run --name a-job-of-many taskadd --generate 10; infinity daemon stop; copy_jobs $N; infinity daemon start; sign_in"),
    prepare("await 'infinity peers | grep elm.*alive'; infinity jobs --all -q | sed -n 7p >id"),
    linear("infinity jobs --all", "Jobs1.ListSummaries"),
    linear("infinity jobs --all --json", "Jobs1.ListRange"),
    linear("call Jobs1.List ''"),
    linear("infinity table '*'"),
    linear("infinity complete job show ''"),
    constant("infinity jobs"),
    constant("infinity status"),
    constant("infinity job show $(<id)"),
    constant("call Jobs1.Get $(<id)"),
    constant("infinity job show"),
    constant("infinity job show 12345678 || true"),
    constant("call Jobs1.GetSpec $(<id)"),
    constant("call Jobs1.ListRange '' 50 10"),
    constant("call Jobs1.GetStandby"),
    constant("infinity slurm squeue"),
    constant("infinity run taskadd --generate 10"),
    constant("http GET '/api/jobs?offset=50&limit=10'"),
    constant("http GET /api/jobs/$(<id)"),
    constant("http GET /metrics"),
    constant("infinity job rm $(<id)", "Jobs1.Remove", once=True),
    linear("infinity job rm --older-than 1s", "Jobs1.RemoveMany", once=True),
]

FINISHED_JOBS = [
    prepare("""sign_in; script sim 'echo "amplitude = $2"; echo $2 >out-$2'; infinity credits grant oak 1000
               for i in $(seq $N); do infinity submit --name sim --no-software ./sim --gamma $i; done; infinity job wait 'sim-*'"""),
    linear("infinity job wait 'sim-*'"),
    linear("infinity table --sort amplitude", "Jobs1.OpenTable"),
    constant("infinity table sim-2"),
    linear("http GET /api/table"),
    constant("infinity job diff sim-2 sim-3"),
    linear("infinity results", "Results1.ListSummaries"),
    linear("infinity results --json", "Results1.List"),
    constant("infinity results sim-2"),
    linear("http GET /api/results"),
    constant("http GET /api/results?limit=5"),
    constant("http GET /api/results/sim-2"),
    linear("infinity credits history --limit 1000", "Credits1.History"),
    constant("infinity credits history --limit 5"),
    constant("http GET /api/credits/history?limit=5"),
    constant("infinity credits"),
    constant("call Credits1.GetCoreTime 30"),
    constant("http GET /api/credits"),
    linear("infinity credits audit", "Credits1.Audit"),
    linear("infinity host history", "Host1.ListPastLeases", "elm"),
    constant("infinity host history --days 7", "Resources1.GetEarnings", "elm"),
    linear("infinity cache", "Host1.ListCache", "elm"),
    linear("infinity cache clear", "Host1.ClearCache", "elm", once=True),
    constant("call Node1.CheckDisk"),
    linear("infinity identity export ~/identity --passphrase-fd 0 <<<'correct horse battery'", "Identity1.Export", once=True),
    linear("infinity job rm 'sim-*'", once=True),
    linear("infinity results rm $(\"$INFINITY\" results -q)", "Results1.Remove", once=True),
]

# The standby gets its copy a second after a change, which would count toward a later case.
AWAIT_COPY = prepare("await 'infinity status | grep \"can switch off\"'")

QUEUE = [
    prepare("""sign_in; script job.sh $'#SBATCH --nodes=1\\ntrue'; infinity credits grant oak 100000
               infinity submit --name first --no-software --slots 2 sleep 1h; await 'infinity jobs | grep running'"""),
    linear("for i in $(seq $N); do infinity submit --name wait --no-software ./job.sh; done", "Jobs1.Submit", once=True),
    AWAIT_COPY,
    linear("infinity jobs"),
    constant("infinity status"),
    constant("call Jobs1.GetStandby"),
    constant("infinity host show", node="elm"),
    constant("infinity submit --no-software ./job.sh"),
    constant("infinity slurm sbatch job.sh"),
    linear("infinity slurm squeue"),
    linear("infinity slurm sacct", "Jobs1.ListFields"),
    constant("""post /api/plan '{"program": "taskadd"}'"""),
    constant("""post /api/jobs '{"program": "taskadd", "args": ["--generate", "5"]}'"""),
    AWAIT_COPY,
    constant("infinity job extend first 1s", "Jobs1.Extend"),
    AWAIT_COPY,
    constant("""post /api/jobs/first-1/extend '{"extra-us": 1000000}'"""),
    AWAIT_COPY,
    constant("http DELETE /api/jobs/wait-2", once=True),
    AWAIT_COPY,
    constant("post /api/jobs/wait-2/retry {}", once=True),
    linear("infinity submit --no-software --after 'wait-*' true", once=True),
    AWAIT_COPY,
    linear("infinity job cancel 'wait-*'", "Jobs1.Cancel", once=True),
    linear("infinity job retry 'wait-*'", "Jobs1.Retry", once=True),
    linear("infinity job cancel --all", once=True),
]

WAITING_TASKS = [
    prepare("infinity host pause", "elm"),
    prepare("sign_in; seq $N >~/lines; (echo a,b; seq -f %.0f,x $N) >~/rows.csv; make_files data $((N / 10))"),
    linear("infinity submit --host elm --no-software --name numbers --array 1-$N true {}", once=True),
    linear("infinity submit --host elm --no-software --name sweep --sweep a=1-100 --sweep b=1-$((N / 100)) true {a} {b}", once=True),
    linear("infinity submit --host elm --no-software --name lines --each-line ~/lines true {}", once=True),
    linear("infinity submit --host elm --no-software --name rows --each-row ~/rows.csv true {a} {b}", once=True),
    linear("infinity submit --host elm --no-software --name files --each 'data/*' true {}", once=True),
    linear("infinity job tasks rows", "Jobs1.ListArrayTasks"),
    linear("infinity job tasks sweep --csv", "Jobs1.OpenTaskTable"),
    linear("infinity table sweep-1"),
    constant("infinity job show rows"),
    constant("infinity jobs"),
    constant("infinity status"),
    linear("infinity slurm squeue"),
    constant("http GET '/api/jobs/rows-1/tasks?offset=500&limit=10'"),
    constant("http DELETE /api/jobs/rows-1/tasks?indices=1-5", once=True),
    linear("infinity job cancel \"numbers-1_[2-$N]\"", "Jobs1.CancelTasks", once=True),
    linear("infinity job cancel --all", once=True),
    linear("infinity job rm '*'", once=True),
]

FINISHED_TASKS = [
    prepare("""sign_in; script sim 'echo "amplitude = $1"; echo $1 >out-$1'; infinity run --no-software true"""),
    linear("infinity run --no-software --name sim --sweep gamma=1-$N ./sim {gamma}", once=True),
    linear("infinity job tasks sim"),
    linear("infinity table --sort -amplitude"),
    linear("infinity job log sim"),
    linear("infinity slurm sacct"),
    constant("infinity job show sim"),
    constant("infinity job log sim-1_7", "Jobs1.ReadTaskLog"),
    constant("http GET /api/jobs/sim-1/tasks/log?index=7"),
    constant("http GET /api/jobs/sim-1/tasks?limit=10"),
    linear("http GET '/api/table?sort=amplitude&limit=10'"),
]

OUTPUTS = [
    prepare("""sign_in; infinity run --no-software true
               script make 'mkdir -p $1; seq -f "$1 %.0f" $2 | split -l 1 -a 5 -d - $1/f; >ready; sleep $3'
               script outside 'cd $(echo ~); mkdir made; seq $1 | split -l 1 -a 5 -d - made/f'"""),
    linear("infinity run --no-software --name many --to ~/many ./make out $N 0", once=True),
    constant("infinity job show many", "Jobs1.GetSummary"),
    constant("infinity jobs --all"),
    constant("infinity results"),
    constant("infinity run --no-software true"),
    linear("infinity results many-1", "Results1.Get"),
    linear("infinity results many-1 --verify", "Results1.Verify"),
    linear("infinity results many-1 --to $(mktemp -d)", "Results1.Export"),
    constant("infinity results many-1 out/f00007 --to $(mktemp -d)"),
    linear("http GET /api/results/many-1"),
    constant("http GET /api/results/many-1/output?name=out/f00007"),
    linear("infinity results rm many-1", once=True),
    prepare("infinity submit --no-software --name live --retrieve none ./make live $N 1h; await 'infinity job get live ready'"),
    linear("infinity job ls live", "Jobs1.ListFiles"),
    constant("infinity job get live live/f00007"),
    linear("infinity job get live live --to $(mktemp -u)"),
    prepare("infinity job cancel live; infinity run --no-software --name far ./outside $((N / 10))"),
    linear("call Results1.GetOffer far-1 ''"),
    linear("call Results1.Decline far-1"),
    prepare("{ infinity results far-1 --deliver 2>&1 || true; } | sed -n 's/.*--deliver //p' >~/code"),
    linear("infinity results far-1 --deliver $(<~/code)", "Results1.Deliver", once=True),
]

PROJECT = [
    prepare("""make_files data $N; make_files code $((N / 10)) .py; make_files ~/places $((N / 10)); infinity run --no-software true
               script job.sh $'#SBATCH --nodes=1\\ntrue'; script ~/long.sh "$(seq -f 'x=%.0f; echo $x' $N)"
               echo "{'program': <'$PWD/job.sh'>, 'working-dir': <'$PWD'>}" >~/spec"""),
    linear("infinity run --no-software --dry-run --input . ./job.sh", "Jobs1.Preview"),
    linear("infinity run --no-software --name code --input . ./job.sh", once=True),
    prepare("sed -i s/code/edit/ code/*"),
    linear("infinity run --no-software --name code --input . ./job.sh", once=True),
    linear("infinity job diff code-1 code-2", "Jobs1.Diff"),
    constant("infinity job show code-2"),
    constant("infinity table"),
    linear('call Jobs1.Plan "$(<~/spec)"'),
    linear("""call Jobs1.Inspect "{'program': <'$HOME/long.sh'>}" """),
    linear("infinity run --no-software --dry-run --no-project true $(seq $((N / 10)))"),
    linear("infinity places add ~/places/*", "Jobs1.AddPlaces", once=True),
    linear("infinity places", "Jobs1.ListPlaces"),
    linear("infinity run --no-software --dry-run wc ~/places/*"),
    linear("infinity places remove ~/places/*", "Jobs1.RemovePlaces", once=True),
    prepare("""printf "{'path': <'%s'>, 'kind': <'named'>}\\n" ~/places/* | paste -sd, >~/offers"""),
    linear('call Jobs1.Approve "$(<~/spec)" "[$(<~/offers)]"', once=True),
]

NODES = [
    prepare("sign_in; infinity host set --managed yes"),
    linear("infinity peers", "Node1.ListPeers"),
    constant("infinity peers elm", "Node1.GetPeer"),
    linear("infinity grid members", "Node1.ListMembers"),
    linear("infinity status"),
    linear("infinity jobs --grid"),
    linear("infinity slurm sinfo"),
    linear("infinity credits grant --all 1", "Node1.GrantCredits"),
    linear("infinity credits audit"),
    linear("infinity host show --on all", "Host1.CallNodes"),
    linear("infinity files search nothing"),
    linear("infinity dht list"),
    linear("infinity run --no-software --nodes $((N - 1)) true"),
    linear("http GET /api/peers"),
    constant("http GET /api/peers/elm"),
    linear("http GET /api/supernode/alive"),
    linear("post /api/supernode/alive {}"),
    prepare("infinity chat serve lobby", "elm"),
    linear("infinity chat --list", "Chat1.List"),
    linear("printf %0${N}000d 0 | infinity chat lobby", "Chat1.Enter Chat1.Send"),
]

LEASES = [
    prepare("sign_in; infinity host set --slots $N", "elm"),
    prepare("""for i in $(seq $N); do infinity host set --on elm --price 1.$((i + 10)); infinity submit --no-software --memory 16M sleep 1h; done
               await 'test $(infinity jobs --state running -q | wc -l) = $N'"""),
    linear("infinity host leases", "Host1.ListLeases", "elm"),
    linear("http GET /api/leases", node="elm"),
    linear("infinity host history --changes", "Host1.ListChanges", "elm"),
    linear("infinity host pause; infinity host resume", "Host1.Pause Host1.Resume", "elm"),
    # Each round stops another lease. Only the fastest of several is free of the periodic work for the others.
    prepare("infinity host leases -q >leases", "elm"),
    constant("infinity host stop-lease $(head -1 leases); sed -i 1d leases", "Host1.StopLease", "elm"),
    prepare("infinity job cancel --all"),
]

GROUPS = {
    "added-files": Group(300, "added files", ADDED_FILES),
    "shared-folder": Group(1000, "files in a shared folder", SHARED_FOLDER),
    "large-file": Group(4, "MiB in a file, a pipe or a log", LARGE_FILE),
    "keys": Group(1000, "DHT keys", KEYS),
    "job-records": Group(500, "copies of a finished job", JOB_RECORDS),
    "finished-jobs": Group(15, "jobs that have run", FINISHED_JOBS),
    "queue": Group(20, "waiting jobs, with a standby", QUEUE),
    "waiting-tasks": Group(3000, "waiting tasks", WAITING_TASKS),
    "finished-tasks": Group(300, "tasks that have run", FINISHED_TASKS),
    "outputs": Group(200, "output files", OUTPUTS),
    "project": Group(300, "input files, and a tenth as many scripts and places", PROJECT),
    "nodes": Group(2, "nodes", NODES, sizes_grid=True),
    "leases": Group(3, "running jobs", LEASES),
}

# The commands, methods and routes that have no case, by the reason.
WITHOUT_SIZE = {
    "takes and returns a few short values":
        "help, completion, web, web token, web address, connect, disconnect, host start, host stop, host set, peers add, "
        "grid create, grid invite, grid join, grid leave, grid remove, grid appoint, grid dismiss, "
        "identity create, identity unlock, identity lock, identity passphrase, "
        "daemon start, daemon stop, daemon enable, daemon adopt, chat serve, chat close, chat name, files cancel, "
        "Identity1.Register, Identity1.Unlock, Identity1.Lock, Identity1.ChangePassphrase, "
        "Node1.EnsureGrid, Node1.CreateGrid, Node1.Invite, Node1.ResolveInvite, Node1.WithdrawInvites, Node1.JoinGrid, "
        "Node1.LeaveGrid, Node1.RemoveMember, Node1.AppointAdministrator, Node1.DismissAdministrator, Node1.Connect, "
        "Node1.Disconnect, Node1.CheckPort, Node1.AddPeerAddress, Node1.GetPeerAtAddress, Node1.Quit, "
        "Node1.SubscribePeers, Node1.UnsubscribePeers, Host1.SetPolicy, Host1.GetSensors, "
        "Resources1.Subscribe, Resources1.Unsubscribe, Files1.CancelTransfer, Copies1.Cancel, "
        "Chat1.Open, Chat1.Close, Chat1.Leave, Chat1.NotifyTyping, Chat1.GetDisplayName, Chat1.SetDisplayName, "
        "Credits1.GetUsualPrice, Web1.CreateLogin, Web1.CreateToken, Web1.Listen, GET /api/node/health",
    "returns a part of the installation": "Jobs1.ListTasks, GET /api/tasks, GET /, GET /page/{part}, GET /api/openapi.json",
    "lists the machine's GPUs": "Host1.TestGpus",
    "lists at most 50 finished transfers": "files transfers, Files1.ListTransfers",
    "lists the recipients of the last two seconds": "Files1.ListRecipients",
    "lists the paths of one remedy": "Jobs1.ListMissing",
    "lists at most 32 ranks": "Chat1.ListRanks",
    "returns at most a week of samples": "Resources1.GetHistory",
    "repeats Dht1.Watch until it is interrupted": "dht watch",
    "relays a Jobs1.OpenChannel until it is interrupted": "job forward",
    "runs the same steps over SSH for each host": "deploy",
    "restores what one Identity1.Export has written, on a new node": "identity import, Identity1.Import",
}
