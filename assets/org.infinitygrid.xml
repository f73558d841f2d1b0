<!DOCTYPE node PUBLIC "-//freedesktop//DTD D-BUS Object Introspection 1.0//EN"
  "http://www.freedesktop.org/standards/dbus/1.0/introspect.dtd">
<!--
  The contract between infinityd and its clients: the command line, the apps, and whatever else.

  infinityd serves D-Bus peer to peer (there is no bus) on the Unix socket `bus` in its state
  directory ($INFINITY_HOME, else $XDG_STATE_HOME/infinity; on a network file system, a subdirectory
  of the latter for each machine, which "infinity status" shows). Only the user that runs it may connect.
  Every interface is on the one object /org/infinitygrid.

  Errors are org.infinitygrid.Error.NAME; common/inf-error.h lists them.
  Money is in micro-credits. Times named `…-unix` are microseconds since 1970; durations carry
  their unit in the key. Keys of an a{sv} are always present unless "may be missing" is said.
-->
<node name="/org/infinitygrid">

  <!--
    org.infinitygrid.Identity1: who this node is, and the passphrase that keeps it.

    State:
      unregistered   there is no identity yet. Register or Import makes one; CreateGrid, JoinGrid and Submit make one
                     without a passphrase, as they always did
      locked         the identity is sealed with a passphrase and nobody has unlocked it since infinityd started or Lock.
                     Everything but this interface, the settings and what lies on disk is refused with Denied
      moved          it was exported to another machine; Unlock with the option "reclaim" takes it back
      unlocked       the node can act; an identity without a passphrase is always so

    A wrong passphrase is Denied. After three in a row each further try must wait, 5 s at first and twice as long each time, up
    to an hour; until then it is Refused, right or wrong, and RetryUnix says when. Restarting infinityd does not help.
  -->
  <interface name="org.infinitygrid.Identity1">
    <property name="State" type="s" access="read"/>
    <!-- whether a passphrase seals it -->
    <property name="Sealed" type="b" access="read"/>
    <!-- what its owner calls it, "" when it was never said; also the name this node suggests to a grid -->
    <property name="Name" type="s" access="read"/>
    <!-- known also while it is locked; "" when unregistered -->
    <property name="PeerId" type="s" access="read"/>
    <!-- wrong passphrases in a row, and from when on another try is looked at: 0 at once -->
    <property name="Failures" type="u" access="read"/>
    <property name="RetryUnix" type="x" access="read"/>

    <!-- Makes the identity and seals it; unlocked afterwards. PASSPHRASE: at least 8 bytes, or "" for none.
         Exists when there is one already. -->
    <method name="Register">
      <arg name="name" type="s" direction="in"/>
      <arg name="passphrase" type="s" direction="in"/>
    </method>
    <!-- Answers when the identity is open (about a second); connecting to the grid begins then, if the owner has not
         disconnected it. OPTIONS: reclaim b: take a moved identity back. -->
    <method name="Unlock">
      <arg name="passphrase" type="s" direction="in"/>
      <arg name="options" type="a{sv}" direction="in"/>
    </method>
    <!-- Signs out: disconnects as Disconnect does, HOW as there, then forgets the key. Refused without a passphrase to
         unlock it again with. -->
    <method name="Lock">
      <arg name="how" type="s" direction="in"/>
    </method>
    <!-- OLD: "" where there is none yet. NEW: "" takes the seal off. -->
    <method name="ChangePassphrase">
      <arg name="old" type="s" direction="in"/>
      <arg name="new" type="s" direction="in"/>
    </method>
    <!-- The identity, its grid and its account as one sealed file, for another machine or for safe keeping.
         PASSPHRASE: the identity's; of one without, the one to seal the file with. OPTIONS: move b: disconnect, and
         be "moved" here from now on (the default is a copy to keep); Refused while jobs or leases are open. -->
    <method name="Export">
      <arg name="passphrase" type="s" direction="in"/>
      <arg name="options" type="a{sv}" direction="in"/>
      <arg name="data" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
    </method>
    <!-- Takes an exported file; unlocked afterwards. Exists when this node is somebody already who is or was in a grid. -->
    <method name="Import">
      <arg name="data" type="ay" direction="in">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
      <arg name="passphrase" type="s" direction="in"/>
    </method>
  </interface>

  <!--
    org.infinitygrid.Node1: this node, its grid and the peers in it.

    A peer is an a{sv}:
      id s            whole peer id (52 characters)       name s          its name in the grid
      state s         self; alive; reclaimed: alive, but its owner, who lends it, needs it now; suspect: did not
                      answer; away: said that it sleeps until away-until-unix; dead; left: said goodbye
      away-until-unix x   0 while it is not away          expires-unix x  when all this ceases to hold unless renewed
      address s       ip:port, "" when unknown            observed-address s  how others see it, where it does not
                                                          know that address itself; "" otherwise
      cores u                                             memory-bytes t
      slots-total u                                       slots-free u
      load-milli u    load average times 1000             price t         micro-credits per node and second
      hosting b       takes jobs now                      open-mpi s      "4.1.4", "" without
      arch s          "x86_64"                            os s            "Debian GNU/Linux 12"
      version s       of Infinity there, "0.1.0"; "" if it does not say
      offers as       programs installed for jobs         supernode b     keeps a registry of what others share
      rtt-us x        round trip from here, -1 unknown    loss-permille i probes from here that got no answer, of a
                                                          thousand; -1 unknown
      heard-ms x      since last heard here, -1 never     neighbors a(sxi)  whom it exchanges probes with: peer id, its
                                                          round trip in us, its loss in permille (-1 unknown)
      coordinate ad   where it is in the network (Vivaldi): x, y, height in us and relative error; empty unknown
  -->
  <interface name="org.infinitygrid.Node1">
    <property name="Version" type="s" access="read"/>
    <property name="PeerId" type="s" access="read"/>
    <property name="Name" type="s" access="read"/>
    <!-- "" while this node is in no grid -->
    <property name="GridName" type="s" access="read"/>
    <property name="GridId" type="s" access="read"/>
    <!-- whether this node founded its grid -->
    <property name="IsFounder" type="b" access="read"/>
    <property name="Port" type="q" access="read"/>
    <!-- the port in the settings, 0 for any; Port is another when this one was in use -->
    <property name="WantedPort" type="q" access="read"/>
    <property name="StateDirectory" type="s" access="read"/>
    <!-- what this machine can do: name, whether it can, what was found, why it matters, the command that mends it -->
    <property name="Capabilities" type="a(sbsss)" access="read"/>
    <!-- other members that are alive -->
    <property name="PeersAlive" type="u" access="read"/>

    <!-- Where this node stands with its grid:
           unregistered, locked, moved   as in Identity1
           no-grid         signed in, member of none
           offline         member of one, and disconnected from it
           connecting      looking for the other members
           connected       some member is there, or nobody else has joined yet
           disconnecting   no new work; waiting for what still runs -->
    <property name="State" type="s" access="read"/>
    <!-- More of it, an a{sv}:
           reason s        "" or: of offline: owner, failed; of connecting: searching, nobody-answers, no-network;
                           of connected: alone (nobody else has joined yet), nobody-answers (all others are gone);
                           of disconnecting: finishing, stopping
           message s       of failed: what went wrong, for people; "" otherwise
           removed b       of nobody-answers: members turn this node away as none of theirs
           since-unix x    when State and reason became what they are
           peers-found u   other members in contact     peers-known u   others remembered from before
           leases-left u   jobs-left u                  what disconnecting waits for -->
    <property name="StateDetail" type="a{sv}" access="read"/>

    <!-- Founds a grid. NAME: the grid's; NODE_NAME: this node's in it, "" for the identity's name, else the host's. OPTIONS:
         grant t: welcome grant of every member (default 1000 credits). -->
    <method name="CreateGrid">
      <arg name="name" type="s" direction="in"/>
      <arg name="node_name" type="s" direction="in"/>
      <arg name="options" type="a{sv}" direction="in"/>
    </method>
    <!-- Makes an invite. LIFETIME_S: seconds, 0 for a day. USES: how many nodes may join by it, 0 for one. GIVES_GRANT: whether
         they get the grid's welcome grant. For the founder and inviters. The founder's node carries this out, and
         WithdrawInvites, RemoveMember, SetInviter and ListInviters too: they are Unreachable while it is off. -->
    <method name="Invite">
      <arg name="lifetime_s" type="u" direction="in"/>
      <arg name="uses" type="u" direction="in"/>
      <arg name="gives_grant" type="b" direction="in"/>
      <arg name="token" type="s" direction="out"/>
      <arg name="expires_unix" type="x" direction="out"/>
    </method>
    <!-- Lets open invites expire now: an inviter's own, and for the founder all. USES: how many nodes could still have joined. -->
    <method name="WithdrawInvites">
      <arg name="uses" type="u" direction="out"/>
    </method>
    <!-- Joins with an invite; answers when the certificate is stored. -->
    <method name="JoinGrid">
      <arg name="token" type="s" direction="in"/>
      <arg name="node_name" type="s" direction="in"/>
    </method>
    <!-- Says goodbye to the grid and forgets it; refused while jobs or leases are open. -->
    <method name="LeaveGrid"/>
    <!-- Founder and inviters: revokes the certificate of a member, given by name or unique id prefix. -->
    <method name="RemoveMember">
      <arg name="member" type="s" direction="in"/>
    </method>
    <!-- Founder only: whether a member may invite and remove. A former inviter's open invites expire. -->
    <method name="SetInviter">
      <arg name="member" type="s" direction="in"/>
      <arg name="is_inviter" type="b" direction="in"/>
    </method>
    <!-- INVITERS: peer id and name of each. -->
    <method name="ListInviters">
      <arg name="inviters" type="a(ss)" direction="out"/>
    </method>
    <!-- Takes part in the grid again; the owner's word, kept over restarts. Answers when the network is open, or with
         what prevents it; State tells of the rest. Ends a disconnecting that has not ended. -->
    <method name="Connect"/>
    <!-- Keeps out of the grid until Connect, also after a restart. HOW, when jobs submitted here or leases of others run:
         "": refused, so that the owner can be asked; "finish": no new ones, and disconnect when the last has ended (answers at
         once); "stop": end them now (answers when nothing runs). -->
    <method name="Disconnect">
      <arg name="how" type="s" direction="in"/>
    </method>
    <!-- Has another member dial this node's TCP port; takes up to 6 s, and a success holds for a minute.
         MEMBER: its name, "" if none could be asked. -->
    <method name="CheckPort">
      <arg name="member" type="s" direction="out"/>
      <arg name="is_reached" type="b" direction="out"/>
    </method>
    <method name="ListPeers">
      <arg name="peers" type="aa{sv}" direction="out"/>
    </method>
    <!-- PEER: a name or a unique prefix of an id. -->
    <method name="GetPeer">
      <arg name="peer" type="s" direction="in"/>
      <arg name="info" type="a{sv}" direction="out"/>
    </method>
    <!-- ADDRESS: "ip:port" of any member, tried at once and remembered. -->
    <method name="AddPeerAddress">
      <arg name="address" type="s" direction="in"/>
    </method>
    <!-- Says that this node will not answer before UNTIL_UNIX, 7 days from now at most, so that nobody takes it for dead;
         0: it is here. -->
    <method name="SetAway">
      <arg name="until_unix" type="x" direction="in"/>
    </method>
    <!-- Ends infinityd in order: jobs and leases are stopped and settled first. -->
    <method name="Quit"/>

    <!-- Until UnsubscribePeers, or until this connection ends, the three signals about peers come. -->
    <method name="SubscribePeers"/>
    <method name="UnsubscribePeers"/>

    <!-- The three signals about peers come to those who subscribed. They tell what changed, never the whole list: subscribe,
         call ListPeers once, then follow them. ID is the whole peer id. A peer is told of twice a second at most; what changes in between is told together. -->
    <!-- Became known, or came back. PEER: as above. -->
    <signal name="PeerJoined">
      <arg name="id" type="s"/>
      <arg name="peer" type="a{sv}"/>
    </signal>
    <!-- CHANGED: the keys whose values changed, as above, and heard-ms. -->
    <signal name="PeerChanged">
      <arg name="id" type="s"/>
      <arg name="changed" type="a{sv}"/>
    </signal>
    <!-- LAST: state s: dead or left (also of one that was removed), and heard-ms. -->
    <signal name="PeerGone">
      <arg name="id" type="s"/>
      <arg name="last" type="a{sv}"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Host1: this machine as one that takes jobs.

    The policy is an a{sv}; SetPolicy takes any part of it. It holds in infinityd, with no app running:
      hosting b          take jobs at all (a node that can't contain them refuses to turn this on)
      slots u            ranks at once; 0: the number of cores
      memory-bytes t     for all jobs together; 0: three quarters of the machine's
      disk-bytes t       what the files of all jobs together may take; 0: no limit
      upload-rate t      bytes of files that this node sends a second; 0, as for the next two: no limit
      download-rate t    that it fetches
      monthly-bytes t    both together in a month
      price t            micro-credits per node and second
      max-seconds u      longest lease; 0: no limit
      grace-seconds u    from SIGTERM to the end of a program when the owner takes the machine back; 5 to 90
      patience-seconds u how long a job runs on while its client is silent, 600 at most; 0: a minute
      offers s           installed programs that jobs may run by name, separated by commas
      hours a(uuu)       when: weekday (1 Monday … 7 Sunday), from and to in minutes of that day (0 to 1440, local time); several
                         may be of one day; none: always
      idle-minutes u     only when nobody has used the computer for so long; 0: whether used or not
      mains-only b       not on battery
      busy-percent u     not while other programs use more than this share of the processors for a while; 0: whatever they use
      internet s         whom on the internet jobs may reach that ask for it: "" nobody, "*" everybody, or names with commas between
                         them: example.org, *.example.org (all below it)
      internet-inside s  of these, whom also in networks of this machine's own; names as above
      internet-ports s   ports that jobs may CONNECT to, "443"
      internet-rate t    bytes that a job may send and receive in a second; 0: no limit
      internet-volume t  the same in all
      clients s          whom: "all" members, "listed" ones, or "ask" the owner about all but the listed
      allowed as         the listed: whole peer ids
      when-paused s      what a pause does with jobs that run: "finish" lets them, "stop" ends them
      inhibit-suspend b  keep the machine awake while a job of others runs
      supernode s        keep a registry of what others share: "yes", "no", or "auto": while the grid needs it

    State is an a{sv} that tells what the machine does, for clients to put into words:
      state s            hosting (a job runs), ready, paused (by a rule or by the owner, for a while), off (not lent), unable
      reason s           of ready and hosting "";
                         of off: sharing-off;
                         of unable: no-sandbox (see Obstacle), or Node1's State when it is not connected: unregistered, locked, moved,
                         no-grid, offline, disconnecting;
                         of paused: snoozed, outside-hours, on-battery, power-unknown, in-use, idle-unknown, busy, lent-by-another,
                         traffic-used
      until-unix x       when it will end by itself, as far as known; 0 unknown
      leases u           jobs of others here now
      running s          while paused with leases: finish or stop

    A lease is an a{sv}:
      id s               lease id                     job s             the client's job id
      client s           client's peer id             client-name s
      program s          what it runs                 slots u
      state s            leased, staging, ready, running, stopping, closed
      since-unix x       when it was signed           price t           per node and second
      earned t           so far                       ended-unix x      0 before
      cpu-milli x        processors in use times 1000, -1 unknown
      memory-used x      bytes, -1 unknown            memory-bytes t    what it may use; missing once it is history
      end-reason s       why this host ended it, "" otherwise

    A request is an a{sv}; there are some only where clients is "ask":
      id s               of the request               client s          client's peer id
      client-name s                                   program s         "" when it brings its own
      slots u            memory-bytes t               seconds u         how long at most
      price t            per node and second          worth t           at most, micro-credits
      asked-unix x       expires-unix x               when it is declined by itself
  -->
  <interface name="org.infinitygrid.Host1">
    <property name="Policy" type="a{sv}" access="read"/>
    <!-- "" while this node can host; otherwise one line that says why it can't -->
    <property name="Obstacle" type="s" access="read"/>
    <method name="SetPolicy">
      <arg name="policy" type="a{sv}" direction="in"/>
    </method>
    <method name="ListLeases">
      <arg name="leases" type="aa{sv}" direction="out"/>
    </method>
    <!-- The owner's click: everything the lease runs is gone when this answers. -->
    <method name="StopLease">
      <arg name="id" type="s" direction="in"/>
    </method>
    <!-- What the programs of a lease printed on this machine, from OFFSET on, or from START where OFFSET is before it: at most
         64 KiB; an empty answer means nothing more yet. The last MiB is kept, and goes with the lease: START is where what is
         kept begins. -->
    <method name="ReadLeaseLog">
      <arg name="id" type="s" direction="in"/>
      <arg name="offset" type="t" direction="in"/>
      <arg name="start" type="t" direction="out"/>
      <arg name="data" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
    </method>
    <signal name="LeaseChanged">
      <arg name="lease" type="a{sv}"/>
    </signal>
    <property name="State" type="a{sv}" access="read"/>
    <!-- Takes no new jobs for a while, kept over restarts. UNTIL: "time" (SECONDS from now), "tomorrow" (6 in the morning) or
         "resumed". RUNNING, what becomes of jobs that run: "" as the policy says, "finish" or "stop". -->
    <method name="Pause">
      <arg name="until" type="s" direction="in"/>
      <arg name="seconds" type="u" direction="in"/>
      <arg name="running" type="s" direction="in"/>
    </method>
    <!-- Ends a pause of the owner's; the rules go on. -->
    <method name="Resume"/>
    <!-- What the rules go by, an a{sv}: idle-seconds x (-1 can't tell), idle-source s (logind, terminals, ""), power s (mains,
         battery, unknown), busy-percent i (of all processors, by what are no jobs; -1 can't tell yet). -->
    <method name="GetSensors">
      <arg name="sensors" type="a{sv}" direction="out"/>
    </method>
    <method name="ListRequests">
      <arg name="requests" type="aa{sv}" direction="out"/>
    </method>
    <!-- ANSWER: accept, decline, or always (accept, and list this client as allowed). NotFound when it is answered, withdrawn
         or expired already. -->
    <method name="AnswerRequest">
      <arg name="id" type="s" direction="in"/>
      <arg name="answer" type="s" direction="in"/>
    </method>
    <!-- Leases that are over, newest first; as a lease, with state closed. At most LIMIT (1000 at most) after the first OFFSET. -->
    <method name="ListPastLeases">
      <arg name="offset" type="u" direction="in"/>
      <arg name="limit" type="u" direction="in"/>
      <arg name="leases" type="aa{sv}" direction="out"/>
    </method>
    <signal name="RequestAdded">
      <arg name="request" type="a{sv}"/>
    </signal>
    <!-- OUTCOME: accepted, declined, withdrawn (by the client), expired. -->
    <signal name="RequestRemoved">
      <arg name="id" type="s"/>
      <arg name="outcome" type="s"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Resources1: what this machine is used for and earns, over time.

    Kinds of a history:
      cpu             percent of all processors, by everything       cpu-jobs      by jobs of others alone
      memory          bytes in use, by everything                     memory-jobs   by jobs of others alone
      earned          micro-credits per hour
    A sample is a minute's mean, kept for a week, also over restarts; of the last ten minutes, those of single seconds while somebody
    was subscribed.

    A live sample is an a{sv}: time-unix x, and cpu d, cpu-jobs d, memory d, memory-jobs d, earned d, as above, and
    earned-today t. LeaseChanged comes along with it for each job that runs.
  -->
  <interface name="org.infinitygrid.Resources1">
    <!-- memory-bytes and cores of this machine, what percentages are of -->
    <property name="MemoryTotal" type="t" access="read"/>
    <property name="Cores" type="u" access="read"/>
    <!-- Oldest first, from SINCE_UNIX on. STEP_S: 1 or 60. A time without a sample has none. -->
    <method name="GetHistory">
      <arg name="kind" type="s" direction="in"/>
      <arg name="since_unix" type="x" direction="in"/>
      <arg name="step_s" type="u" direction="in"/>
      <arg name="samples" type="a(xd)" direction="out"/>
    </method>
    <!-- Earned in each of the last DAYS days (366 at most) of local time, oldest first: the day's begin in unix microseconds,
         micro-credits, jobs ended. Days without are there. What runs now counts for today. -->
    <method name="GetEarnings">
      <arg name="days" type="u" direction="in"/>
      <arg name="earnings" type="a(xtu)" direction="out"/>
    </method>
    <!-- Until Unsubscribe, or until this connection ends, Sample comes once a second. -->
    <method name="Subscribe"/>
    <method name="Unsubscribe"/>
    <signal name="Sample">
      <arg name="sample" type="a{sv}"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Jobs1: jobs submitted from this node.

    A job's specification is an a{sv}, as grid/job/inf-job-spec.h documents it.

    A job is an a{sv}:
      id s               whole job id                 name s            also of its result
      program s                                       state s           queued planning leasing staging checking
                                                                        launching running collecting settling
                                                                        keeping done failed cancelled
      reason s           why it waits or failed, "" otherwise           failure s         an error's name, "" otherwise
      cause a{sv}        the reason for programs, as docs/causes.md has it: code s and what it is about; empty where there is none
      progress d         0 to 1, -1 unknown           progress-text s   the program's own words, or how far its files are
      held-up b          whether progress-text says what it waits for instead: a silent host, a full disk
      summary s          the program's last summary   exit-status i     of the program, -1 before
      nodes u            asked for                    hosts as          names, rank 0's first
      spent t            so far, micro-credits        host-spent a(st)  host name, micro-credits, of all attempts
      submitted-unix x   started-unix x   finished-unix x               0 before
      steps a(sxx)       step, begin and end in unix microseconds, 0 while it lasts
      attempt u          from 1                       result s          the directory of its outputs, "" before
      unkept s           why the result of a job that is over can't be written, "" otherwise; see Keep
      to s               the directory that its outputs are to be copied to, "" for none
      copied-to s        the same once all of them are there           notice s          what is missing, was replaced or could not
                                                                        be written, one message per line; "" for nothing
      lost-outputs b     whether it wrote output data that its result lacks
      log-bytes t                                     price t           of all its hosts, per second; 0 before they are leased
      worst-case t       what all attempts made and left cost together, at most; 0 before it is planned

    A task is an a{sv}: a program that comes with Infinity, as the file NAME.task beside it describes it (tasks/README.md):
      name s             of the program               title s           for people, in the caller's language where translated
      description s      what it does, a sentence or two
      icon s             a symbolic icon's name, "" for none
      internet b         it is of no use without a way to the internet, and asks for one unless its job says otherwise
      parameters aa{sv}  what its form asks, in order:
        name s           unique in the task           title s           for people
        description s    "" for none                  type s            file, integer, size, text, choice, boolean
        required b       default s                    as typed; "" for none
        minimum x        maximum x                    of an integer and a size
        choices a(ss)    of a choice: value and title
        option s         the argument that stands before the value; "" for none. A boolean that is true is its option alone
        excludes s       the name of a parameter that can't be given together with this one, "" for none
  -->
  <interface name="org.infinitygrid.Jobs1">
    <!-- What Submit would do now. Answers an a{sv}: possible b; reason s; cause a{sv}, as of a job; hosts a(sut) (name, slots, price
         per second); price-per-minute t; worst-case t; time-limit-us t; credits-last-us x, only where the balance lasts
         less than the time limit; separate-folders b, whether several hosts would each have their own /job (false for tasks,
         which don't use it to communicate). Nothing is spent or reserved. -->
    <method name="Plan">
      <arg name="spec" type="a{sv}" direction="in"/>
      <arg name="plan" type="a{sv}" direction="out"/>
    </method>
    <!-- Copies the programs and inputs before it answers, so call it without a timeout. COPY: see Copies1; closing the connection
         cancels it too. SKIPPED: the first 100 of the N_SKIPPED entries of input folders that are not sent; a folder ends with "/". -->
    <method name="Submit">
      <arg name="spec" type="a{sv}" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
      <arg name="id" type="s" direction="out"/>
      <arg name="skipped" type="as" direction="out"/>
      <arg name="n_skipped" type="u" direction="out"/>
    </method>
    <!-- As Submit. INPUT is open for reading: a file, a pipe or a socket, which rank 0 reads as its standard input. NEEDED: whether the
         job rather fails than runs without it, when infinityd is restarted and has it no more. -->
    <method name="SubmitWithInput">
      <annotation name="org.gtk.GDBus.C.UnixFD" value="true"/>
      <arg name="spec" type="a{sv}" direction="in"/>
      <arg name="input" type="h" direction="in"/>
      <arg name="needed" type="b" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
      <arg name="id" type="s" direction="out"/>
      <arg name="skipped" type="as" direction="out"/>
      <arg name="n_skipped" type="u" direction="out"/>
    </method>
    <!-- LANGUAGE: of the texts: "de", "de_AT"; "" for English. -->
    <method name="ListTasks">
      <arg name="language" type="s" direction="in"/>
      <arg name="tasks" type="aa{sv}" direction="out"/>
    </method>
    <!-- Newest first, the last 1000 of them. FILTER: "" for all, a state, or "active". -->
    <method name="List">
      <arg name="filter" type="s" direction="in"/>
      <arg name="jobs" type="aa{sv}" direction="out"/>
    </method>
    <!-- Any of them: at most LIMIT (1000 at most) after the first OFFSET, and how many there are in all. -->
    <method name="ListRange">
      <arg name="filter" type="s" direction="in"/>
      <arg name="offset" type="u" direction="in"/>
      <arg name="limit" type="u" direction="in"/>
      <arg name="total" type="u" direction="out"/>
      <arg name="jobs" type="aa{sv}" direction="out"/>
    </method>
    <!-- What a job was submitted with: submitted again, it is the same job under another name. -->
    <method name="GetSpec">
      <arg name="job" type="s" direction="in"/>
      <arg name="spec" type="a{sv}" direction="out"/>
    </method>
    <!-- JOB, here and below: a name, or a unique prefix of an id. -->
    <method name="Get">
      <arg name="job" type="s" direction="in"/>
      <arg name="info" type="a{sv}" direction="out"/>
    </method>
    <!-- Answers once the program is stopped on every host that can be reached. -->
    <method name="Cancel">
      <arg name="job" type="s" direction="in"/>
    </method>
    <!-- Tries again to write the result of a job that is over, once there is room on the disk for example. Answers at once; the
         job is “keeping” then, and over again. -->
    <method name="Keep">
      <arg name="job" type="s" direction="in"/>
    </method>
    <!-- Reads the log from OFFSET on: at most 64 KiB; an empty answer means nothing more yet. -->
    <method name="ReadLog">
      <arg name="job" type="s" direction="in"/>
      <arg name="offset" type="t" direction="in"/>
      <arg name="data" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
    </method>
    <!-- The same in pieces, each with whether it went to standard error. -->
    <method name="ReadOutput">
      <arg name="job" type="s" direction="in"/>
      <arg name="offset" type="t" direction="in"/>
      <arg name="pieces" type="a(bay)" direction="out"/>
    </method>
    <!-- What lies in /job on its hosts while it runs: name, size in bytes, host; 20,000 of a host at most. -->
    <method name="ListFiles">
      <arg name="job" type="s" direction="in"/>
      <arg name="files" type="a(sts)" direction="out"/>
    </method>
    <!-- Reads such a file from OFFSET on, 1 MiB at most; an empty answer is its end for now. HOST: "" for the first that has it. -->
    <method name="ReadFile">
      <arg name="job" type="s" direction="in"/>
      <arg name="host" type="s" direction="in"/>
      <arg name="file" type="s" direction="in"/>
      <arg name="offset" type="t" direction="in"/>
      <arg name="data" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
    </method>
    <!-- Forgets a job that has ended, with its log. Its result stays. -->
    <method name="Remove">
      <arg name="job" type="s" direction="in"/>
    </method>
    <!-- ID: of a job that was removed. -->
    <signal name="JobRemoved">
      <arg name="id" type="s"/>
    </signal>
    <!-- A job is new, or anything but its log changed. -->
    <signal name="JobChanged">
      <arg name="id" type="s"/>
      <arg name="info" type="a{sv}"/>
    </signal>
    <!-- SIZE_BYTES: the log's length now. -->
    <signal name="LogGrew">
      <arg name="id" type="s"/>
      <arg name="size_bytes" type="t"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Results1: what jobs left behind.

    A result is an a{sv}:
      name s   job s   program s   directory s   finished-unix x
      complete b: the job is done, and all that it left is here
      outputs a(stss): relative name, size in bytes, SHA-256 in hexadecimal, host it came from; of a link neither size nor hash
      missing a(sss): name, why it did not come, host; missing-count t: how many these are, where the list is cut off
      notice s: a warning about output patterns that match no file, or ""
  -->
  <interface name="org.infinitygrid.Results1">
    <method name="List">
      <arg name="results" type="aa{sv}" direction="out"/>
    </method>
    <method name="Get">
      <arg name="name" type="s" direction="in"/>
      <arg name="result" type="a{sv}" direction="out"/>
    </method>
    <!-- Hashes every output again. Answers relative name and one of verified, changed, missing. -->
    <method name="Verify">
      <arg name="name" type="s" direction="in"/>
      <arg name="outputs" type="a(ss)" direction="out"/>
    </method>
    <!-- Copies OUTPUTS (relative names; empty for all) to DIRECTORY, which is created if needed. FORCE overwrites files that differ.
         docs/results.md has the rules. COPY, here and below, as in Copies1. REPORT has:
           complete b: nothing conflicted or failed        notice s: the lists below as messages, one per line
           replaced as: unchanged inputs, now in the result's replaced-inputs/     not-executable as: copied without that permission
           withheld as: hidden files and links, not copied                         conflicts as: a different file exists
           protected as: a different program or script exists                      blocked as: a link, directory or file is in the way
           failed as: could not be written -->
    <method name="Export">
      <arg name="name" type="s" direction="in"/>
      <arg name="outputs" type="as" direction="in"/>
      <arg name="directory" type="s" direction="in"/>
      <arg name="force" type="b" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
      <arg name="report" type="a{sv}" direction="out"/>
    </method>
    <!-- Writes all of the result (outputs, manifest, log) to FILE, an absolute path, verified; its ending says how: .zip, .tar.gz or
         .tar.zst. An existing file is replaced once the new one is complete. -->
    <method name="Archive">
      <arg name="name" type="s" direction="in"/>
      <arg name="file" type="s" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
    </method>
    <!-- Removes a result with all that is in it; ResultChanged follows. -->
    <method name="Remove">
      <arg name="name" type="s" direction="in"/>
    </method>
    <!-- A result is new, or gone. -->
    <signal name="ResultChanged">
      <arg name="name" type="s"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Files1: what this node holds, by content.

    A file is an a{sv}:
      sha256 s           in hexadecimal               size t            bytes
      name s             what it was called when it was added or fetched, "" of what only jobs brought
      added-unix x       when it came here            shared b          added or fetched by the owner: kept until it is removed
      in-use b           by a job or a transfer now; can't be removed then

    A transfer is an a{sv}; one that has ended is listed until another run of infinityd, fifty at most:
      id s               of the transfer              sha256 s          name s
      size t             0 while unknown              got t             bytes so far
      from s             the peer's name, "" before   state s           offered, looking, fetching, done, failed, cancelled
      rate t             bytes a second, now          sources u         how many send it now
      message s          of failed: why, for people   to s              the file it is saved to as well, "" for none
      began-unix x       ended-unix x                 0 before

    What is found is an a{sv}:
      sha256 s           name s                       what it is called there, "" for nothing
      size t             peer s                       whole id of the member that shares it
      peer-name s        here b                       whether that is this node
      peer-address s     host:port of that member's links; "" where none is known
      rtt-us x           round trip to it from here, 0 here, -1 unknown
      rtt-forecast b     whether that was not measured but foretold
      guest s            where a node has it that is not Infinity, which PEER answers for: what that is called; "" otherwise
      guest-address s    host:port where that one answers; "" otherwise
  -->
  <interface name="org.infinitygrid.Files1">
    <!-- By time of coming, newest first. -->
    <method name="List">
      <arg name="files" type="aa{sv}" direction="out"/>
    </method>
    <!-- Takes a copy of a file of this machine, so that others can fetch it by its hash. PATH: absolute. COPY: as in Copies1. -->
    <method name="Add">
      <arg name="path" type="s" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
      <arg name="sha256" type="s" direction="out"/>
    </method>
    <!-- Looks for files that anybody in the grid shares. TERMS: 1 to 16 of them, each a hash, the beginning of one (four digits at
         least) or the beginning of a name. Answers within three seconds, the nearest first; MORE: whether there is more than is
         told. -->
    <method name="Search">
      <arg name="terms" type="as" direction="in"/>
      <arg name="found" type="aa{sv}" direction="out"/>
      <arg name="more" type="b" direction="out"/>
    </method>
    <!-- Fetches a file from whoever shares it; answers once it is found, within three seconds. FILE: a hash, a unique beginning of
         one, or a name that only one has. NAME: what to call it, "" for what the peer that has it does. TO: an absolute path to
         save it to as well, or a folder for it, "" for none; never over an existing file. -->
    <method name="Fetch">
      <arg name="file" type="s" direction="in"/>
      <arg name="name" type="s" direction="in"/>
      <arg name="to" type="s" direction="in"/>
      <arg name="transfer" type="s" direction="out"/>
    </method>
    <!-- Shares a folder or a file where it lies, or does so no longer. PATH: absolute. Its files are hashed afterwards. -->
    <method name="SetShared">
      <arg name="path" type="s" direction="in"/>
      <arg name="shared" type="b" direction="in"/>
    </method>
    <!-- paths as, files u (that can be found in them), left-out u (that can't be read or named), busy b (whether they are being looked
         through), to-hash t (bytes). -->
    <method name="GetSharing">
      <arg name="sharing" type="a{sv}" direction="out"/>
    </method>
    <!-- Hashes all that is shared, and drops what is damaged. DAMAGED: names, or hashes of what has none. COPY: as in Copies1. -->
    <method name="Check">
      <arg name="copy" type="s" direction="in"/>
      <arg name="checked" type="u" direction="out"/>
      <arg name="damaged" type="as" direction="out"/>
    </method>
    <!-- Offers a file to one peer, and to nobody else. Answers when it has arrived, within a day; Refused when it is declined.
         COPY: as in Copies1; cancelling it withdraws the offer. -->
    <method name="Send">
      <arg name="path" type="s" direction="in"/>
      <arg name="peer" type="s" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
    </method>
    <!-- Fetches a file that is offered; it is not shared. TO: as for Fetch, but not "". CancelTransfer declines. -->
    <method name="Accept">
      <arg name="transfer" type="s" direction="in"/>
      <arg name="to" type="s" direction="in"/>
    </method>
    <method name="ListTransfers">
      <arg name="transfers" type="aa{sv}" direction="out"/>
    </method>
    <!-- Of one that has arrived and is being saved, only the saving ends. -->
    <method name="CancelTransfer">
      <arg name="transfer" type="s" direction="in"/>
    </method>
    <!-- Copies a file that is here to PATH, absolute; never over an existing file. FILE, here and below: a unique prefix of a
         hash, or a name that only one has. COPY: as in Copies1. -->
    <method name="Save">
      <arg name="file" type="s" direction="in"/>
      <arg name="path" type="s" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
    </method>
    <!-- Refused while it is in use. -->
    <method name="Remove">
      <arg name="file" type="s" direction="in"/>
    </method>
    <!-- New, or it has another name now. -->
    <signal name="FileAdded">
      <arg name="file" type="a{sv}"/>
    </signal>
    <signal name="FileRemoved">
      <arg name="sha256" type="s"/>
    </signal>
    <!-- New, further (four times a second at most), or ended. -->
    <signal name="TransferChanged">
      <arg name="transfer" type="a{sv}"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Copies1: how far it is with what Files1, Jobs1 and Results1 copy on this machine.

    What copies takes COPY: what its caller calls it, another name than that of any other copy that this caller has under way; ""
    when nobody is to be told. It answers when all of it is there. Cancelled, it fails with Cancelled, and nothing of it is left;
    nor is when infinityd ends meanwhile.
  -->
  <interface name="org.infinitygrid.Copies1">
    <!-- COPY: of this caller's. NotFound when it has ended. -->
    <method name="Cancel">
      <arg name="copy" type="s" direction="in"/>
    </method>
    <!-- To the caller alone, four times a second at most. TOTAL_BYTES: 0 while it is unknown. -->
    <signal name="Progress">
      <arg name="copy" type="s"/>
      <arg name="done_bytes" type="t"/>
      <arg name="total_bytes" type="t"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Table1: small values that the members of the grid keep together.

    A key is at most 1024 bytes and begins with whose it is: user/… is every member's, peer/ID/… that peer's alone, job/ID/… its
    submitter's while the job runs. A value is at most 64 KiB; larger things belong in Files1.

    What a key has comes with an a{sv}:
      version t          greater with each change; 0: it has nothing, and the value is empty
      writer s           whole peer id of who signed it, "" for nothing
      writer-name s      its name in the grid, "" when it is not known here
      written-unix x     by the writer's clock
      ttl-s u            for how long, from then on; 0 for good

    Options: if-version t: only if the key has that version, 0: nothing; else Exists. Writing answers when a majority of the key's
    owners has it on disk. Unreachable: too few of them answer, nothing was changed. TimedOut: it may have been changed or not.
  -->
  <interface name="org.infinitygrid.Table1">
    <!-- OPTIONS: local b: what this node has itself will do, if it keeps the key; it may be old, and INFO then has stale b set. -->
    <method name="Get">
      <arg name="key" type="s" direction="in"/>
      <arg name="options" type="a{sv}" direction="in"/>
      <arg name="value" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
      <arg name="info" type="a{sv}" direction="out"/>
    </method>
    <!-- OPTIONS: if-version t; ttl-s u: forget it after so many seconds. -->
    <method name="Put">
      <arg name="key" type="s" direction="in"/>
      <arg name="value" type="ay" direction="in">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
      <arg name="options" type="a{sv}" direction="in"/>
      <arg name="version" type="t" direction="out"/>
    </method>
    <!-- OPTIONS: if-version t. NotFound when there is nothing. -->
    <method name="Delete">
      <arg name="key" type="s" direction="in"/>
      <arg name="options" type="a{sv}" direction="in"/>
    </method>
    <!-- Answers when the key has another version than VERSION, however long that takes: call without a time-out. -->
    <method name="Watch">
      <arg name="key" type="s" direction="in"/>
      <arg name="version" type="t" direction="in"/>
      <arg name="value" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
      <arg name="info" type="a{sv}" direction="out"/>
    </method>
    <!-- Keys that begin with PREFIX and come after AFTER, in the order of their bytes, 1000 at most: key s, version t. NEXT is the
         AFTER of the next call, "" at the end. -->
    <method name="List">
      <arg name="prefix" type="s" direction="in"/>
      <arg name="after" type="s" direction="in"/>
      <arg name="keys" type="aa{sv}" direction="out"/>
      <arg name="next" type="s" direction="out"/>
    </method>
    <!-- The founder has the table go on without the members that don't answer; unless MEANT, it only hears what that would cost:
         the names of those, and how many of the 256 shards may lose their last changes, or all. Refused where there is no need. -->
    <method name="Recover">
      <arg name="meant" type="b" direction="in"/>
      <arg name="missing" type="as" direction="out"/>
      <arg name="behind" type="u" direction="out"/>
      <arg name="lost" type="u" direction="out"/>
    </method>
    <!-- Who has a key: an a{sv} each: id s, name s, alive b. The first that is alive carries out what is asked. -->
    <method name="Where">
      <arg name="key" type="s" direction="in"/>
      <arg name="owners" type="aa{sv}" direction="out"/>
    </method>
    <!-- The table as this node has it: epoch t (grows when others keep it), members u (how many do), member b (whether this node
         does), shards u (how many of 256 parts it has), ready u (how many of them in full), keys u, used t (bytes of this member's
         quota). -->
    <method name="Stats">
      <arg name="stats" type="a{sv}" direction="out"/>
    </method>
  </interface>

  <!--
    org.infinitygrid.Chat1: rooms in which members of the grid write to each other.

    A room is served by one node, found by its name, and goes on elsewhere when that node dies. Text is as people wrote it: it may hold
    control characters and what swaps the order of letters, which whoever shows it has to escape.

    An event is an a{sv} with its kind under `event` s. Of a message:
      said              to all in the room               told              to one alone: `whom` s and `way` s when this node told it
      muted, unmuted, removed, readmitted                by the room's founder: `whom` s is a short id, `whom-name` s its name where known, the text a reason
      id s, name s      whose it is; `name` is missing in one's own that was told
      own b             written on this node             text s
      time-unix x       when the room took it            number t          its place in the room; not of one that was told
      history b         said before this visit; missing where it makes no difference
    Others:
      entered           the visit is in: room s, server s, way s (link, mpi), founder b (may mute and remove), muted b. Again after `lost`
      way               the visit goes on by another way: way s
      here, gone, typing   a member: name s, id s, own b
      reached           everybody has all messages up to number t
      refused           text s was not taken: why s
      lost              text s: the room's server is gone, and another is looked for; what is said waits
      closed            text s: why the visit is over; the last event
  -->
  <interface name="org.infinitygrid.Chat1">
    <!-- Who is where, a row each, and one with an empty member for a room with nobody in it:
         room s   server s   founder s (a short id)   member s   way s (link, mpi, "")   since-unix x -->
    <method name="List">
      <arg name="people" type="aa{sv}" direction="out"/>
    </method>
    <!-- Opens a room on this node; with the history of a former one of that name, if this node was in it. Exists when somebody has
         one of that name open. -->
    <method name="Open">
      <arg name="room" type="s" direction="in"/>
    </method>
    <!-- Ends a room of this node, for everybody. Its history stays. -->
    <method name="Close">
      <arg name="room" type="s" direction="in"/>
    </method>
    <!-- Enters a room; events tell whether it could be done. The visit ends with Leave, or with this connection. ROOM: "" for "lobby" or, where there
         is none, the oldest. -->
    <method name="Enter">
      <arg name="room" type="s" direction="in"/>
      <arg name="visit" type="u" direction="out"/>
    </method>
    <method name="Leave">
      <arg name="visit" type="u" direction="in"/>
    </method>
    <!-- VERB: said, told, muted, unmuted, removed, readmitted. WHOM: a name or id, "" for `said`. TEXT: up to 65536 bytes. -->
    <method name="Say">
      <arg name="visit" type="u" direction="in"/>
      <arg name="verb" type="s" direction="in"/>
      <arg name="whom" type="s" direction="in"/>
      <arg name="text" type="s" direction="in"/>
    </method>
    <!-- Somebody is writing; once a second at most is told. -->
    <method name="Type">
      <arg name="visit" type="u" direction="in"/>
    </method>
    <!-- The latest messages that this node was shown in a room and that contain TEXT, in whatever case, the earliest first.
         ROOM: "" for the one that it entered or served last. BEFORE_UNIX: 0 for now. LIMIT: up to 200. -->
    <method name="Search">
      <arg name="room" type="s" direction="in"/>
      <arg name="text" type="s" direction="in"/>
      <arg name="before_unix" type="x" direction="in"/>
      <arg name="limit" type="u" direction="in"/>
      <arg name="events" type="aa{sv}" direction="out"/>
    </method>
    <!-- To whom the visit belongs alone. -->
    <signal name="Event">
      <arg name="visit" type="u"/>
      <arg name="event" type="a{sv}"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Credits1: this node's account. The properties follow each change of the ledger at once.

    An entry is an a{sv}:
      number t   kind s (grant, escrow, release, pay, earn)   amount x   balance x (after it)
      peer s (name or short id, "" for none)   job s   lease s   time-unix x
  -->
  <interface name="org.infinitygrid.Credits1">
    <property name="Balance" type="x" access="read"/>
    <property name="Escrowed" type="x" access="read"/>
    <!-- earned and paid since the account began -->
    <property name="Earned" type="x" access="read"/>
    <property name="Paid" type="x" access="read"/>
    <!-- Newest first; at most LIMIT entries (1000 at most) after the first OFFSET. -->
    <method name="History">
      <arg name="offset" type="u" direction="in"/>
      <arg name="limit" type="u" direction="in"/>
      <arg name="entries" type="aa{sv}" direction="out"/>
    </method>
  </interface>

  <!--
    org.infinitygrid.Web1: this node over HTTP (docs/http.md).
  -->
  <interface name="org.infinitygrid.Web1">
    <!-- "http://127.0.0.1:7849", "" where it can't listen -->
    <property name="Address" type="s" access="read"/>
    <!-- SHA-256 of its certificate, as browsers show it; "" without TLS -->
    <property name="Fingerprint" type="s" access="read"/>

    <!-- The page's address for the owner's browser. It lets one in, within a minute, and ends the one that was made before;
         "" where Address is. -->
    <method name="MakeLogin">
      <arg name="address" type="s" direction="out"/>
    </method>
    <!-- NODE: "" for the owner's token, which may do everything; else the name of a node, whose token may register, search
         and report under it and nothing else. The same each time. -->
    <method name="MakeToken">
      <arg name="node" type="s" direction="in"/>
      <arg name="token" type="s" direction="out"/>
    </method>
    <!-- The owner's word, kept over restarts. ADDRESS: an IP address of this machine, "0.0.0.0" or "::" for all; "" for this
         machine alone. PLAIN: without TLS there. Answers Address and Fingerprint as they are then. -->
    <method name="Listen">
      <arg name="address" type="s" direction="in"/>
      <arg name="plain" type="b" direction="in"/>
      <arg name="now_address" type="s" direction="out"/>
      <arg name="fingerprint" type="s" direction="out"/>
    </method>
  </interface>
</node>
