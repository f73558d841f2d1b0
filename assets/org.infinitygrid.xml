<!DOCTYPE node PUBLIC "-//freedesktop//DTD D-BUS Object Introspection 1.0//EN"
  "http://www.freedesktop.org/standards/dbus/1.0/introspect.dtd">
<!--
  The D-Bus interface of infinityd. The command line and the apps use nothing else.

  infinityd serves D-Bus peer to peer, without a message bus, on the Unix socket `bus` in its state
  directory. That directory is $INFINITY_HOME, or else $XDG_STATE_HOME/infinity. On a network file
  system each machine uses a subdirectory of the latter, which 'infinity status' shows. Only the
  user who runs infinityd can connect. All interfaces are on the object /org/infinitygrid.

  Conventions:
  - Errors are named org.infinitygrid.Error.NAME. common/inf-error.h lists them.
  - Amounts are in micro-credits. Prices are in micro-credits per node and second.
  - Times whose name ends in "unix" are in microseconds since 1970. Durations have their unit in the
    name.
  - Dictionary keys are listed with their D-Bus type, and are always present unless noted.
    libinfinity/views/KEYS.md lists those of the dictionaries that are called a "view" here.
-->
<node name="/org/infinitygrid">

  <!--
    org.infinitygrid.Identity1: the node's key pair and its passphrase.

    A wrong passphrase fails with Denied. After three in a row, each further attempt must wait: 5
    seconds at first, doubling up to one hour. Earlier attempts fail with Refused, even if the
    passphrase is correct. Restarting infinityd does not reset the delay.
  -->
  <interface name="org.infinitygrid.Identity1">
    <!-- One of:
           unregistered  There is no identity. Register or Import creates one. CreateGrid,
                         JoinGrid and Submit create one without a passphrase.
           locked        The identity has a passphrase and has not been unlocked since startup
                         or the last Lock. Only this interface, the settings and data on disk
                         are available; other calls fail with Denied.
           moved         The identity was exported to another machine. Unlock with the option
                         "reclaim" takes it back.
           unlocked      The identity can be used. An identity without a passphrase is never
                         locked. -->
    <property name="State" type="s" access="read"/>
    <!-- Whether the identity is encrypted with a passphrase. -->
    <property name="Sealed" type="b" access="read"/>
    <!-- The name given at registration, or "". It is the default node name in a grid. -->
    <property name="Name" type="s" access="read"/>
    <!-- Available even while locked; "" if unregistered. -->
    <property name="PeerId" type="s" access="read"/>
    <!-- The number of consecutive wrong passphrases. -->
    <property name="Failures" type="u" access="read"/>
    <!-- When the next attempt is allowed; 0 if there is no delay. -->
    <property name="RetryUnix" type="x" access="read"/>

    <!-- Creates the identity and unlocks it. PASSPHRASE must have at least 8 characters, or be ""
         for none. Fails with Exists if there already is an identity. -->
    <method name="Register">
      <arg name="name" type="s" direction="in"/>
      <arg name="passphrase" type="s" direction="in"/>
    </method>
    <!-- Unlocks the identity, which takes about a second. The node then connects to its grid,
         unless the owner has disconnected it. OPTIONS is the view "unlock options". -->
    <method name="Unlock">
      <arg name="passphrase" type="s" direction="in"/>
      <arg name="options" type="a{sv}" direction="in"/>
    </method>
    <!-- Disconnects like Node1.Disconnect with the same MODE, and then removes the key from
         memory. Fails with Refused if the identity has no passphrase. -->
    <method name="Lock">
      <arg name="mode" type="s" direction="in"/>
    </method>
    <!-- OLD is "" if there is no passphrase yet. A NEW of "" removes the passphrase. -->
    <method name="ChangePassphrase">
      <arg name="old" type="s" direction="in"/>
      <arg name="new" type="s" direction="in"/>
    </method>
    <!-- Returns the identity, its grid membership and its ledger as one encrypted file.
         PASSPHRASE is the identity's passphrase or, if it has none, a passphrase for the file.
         OPTIONS is the view "export options". -->
    <method name="Export">
      <arg name="passphrase" type="s" direction="in"/>
      <arg name="options" type="a{sv}" direction="in"/>
      <arg name="data" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
    </method>
    <!-- Imports an exported file and unlocks the identity. Fails with Exists if this node
         already has an identity that has a passphrase or has been in a grid. -->
    <method name="Import">
      <arg name="data" type="ay" direction="in">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
      <arg name="passphrase" type="s" direction="in"/>
    </method>
  </interface>

  <!--
    org.infinitygrid.Node1: this node, its grid and its peers.

    A peer is the view "peer".
  -->
  <interface name="org.infinitygrid.Node1">
    <property name="Version" type="s" access="read"/>
    <property name="PeerId" type="s" access="read"/>
    <property name="Name" type="s" access="read"/>
    <!-- "" while this node is not in a grid, or its identity is locked. -->
    <property name="GridName" type="s" access="read"/>
    <property name="GridId" type="s" access="read"/>
    <!-- Whether this node created its grid and was not dismissed. -->
    <property name="IsFounder" type="b" access="read"/>
    <!-- False in a grid that was created automatically to run a job. -->
    <property name="HasRecoveryKey" type="b" access="read"/>
    <property name="Port" type="q" access="read"/>
    <!-- The port in the settings; 0 for any. Port differs if this one was in use. -->
    <property name="ConfiguredPort" type="q" access="read"/>
    <property name="StateDirectory" type="s" access="read"/>
    <!-- The machine's capabilities, each the view "capability". -->
    <property name="Capabilities" type="a(sbsss)" access="read"/>
    <!-- The number of live peers, not counting this node. -->
    <property name="PeersAlive" type="u" access="read"/>

    <!-- The connection state:
           unregistered, locked, moved
                                 as in Identity1.State
           no-grid               unlocked, but not in a grid
           offline               in a grid, but disconnected
           cloned                disconnected, because it is a copy of another node; JoinGrid
                                 enrolls it with a new identity, and Connect checks again
           connecting            searching for peers
           connected             a peer was found, or no other node has joined yet
           disconnecting         accepting no new work and waiting for running jobs -->
    <property name="State" type="s" access="read"/>
    <!-- Details of State: the view "connection detail". -->
    <property name="StateDetail" type="a{sv}" access="read"/>
    <!-- Whether this node can switch off: the view "standby". It is empty while the node is
         disconnected. Changes are rate-limited; Jobs1.GetStandby returns the current value. -->
    <property name="Standby" type="a{sv}" access="read"/>

    <!-- Creates a single-node grid without a recovery key, unless this node is in a grid.
         Submitting a job does the same. -->
    <method name="EnsureGrid"/>
    <!-- Creates a grid named NAME. NODE_NAME is this node's name in it; "" selects the
         identity's name, or else the host name. OPTIONS is the view "grid options".
         Show RECOVERY_KEY to the user: it is not stored. -->
    <method name="CreateGrid">
      <arg name="name" type="s" direction="in"/>
      <arg name="node_name" type="s" direction="in"/>
      <arg name="options" type="a{sv}" direction="in"/>
      <arg name="recovery_key" type="s" direction="out"/>
    </method>
    <!-- Creates an invite that is valid for LIFETIME_S seconds (0: one day) and USES nodes (0:
         one). GIVES_GRANT says whether those nodes get the welcome grant. Only administrators
         may call it. This node must be online when the invite is used. IS_LOCAL says that it
         probably works only on this node's network. CODE, such as "k4xm-2f7q-9hte", fetches TOKEN
         through ResolveInvite. -->
    <method name="Invite">
      <arg name="lifetime_s" type="u" direction="in"/>
      <arg name="uses" type="u" direction="in"/>
      <arg name="gives_grant" type="b" direction="in"/>
      <arg name="token" type="s" direction="out"/>
      <arg name="expires_unix" type="x" direction="out"/>
      <arg name="is_local" type="b" direction="out"/>
      <arg name="code" type="s" direction="out"/>
    </method>
    <!-- Describes an invite without using it, and needs no identity. TEXT is a token, a code, or
         CODE@HOST[:PORT]. INVITER is "" if an older token doesn't name it. Fails with Invalid for
         malformed text, Expired for an expired token, NotFound if HOST is unknown, and Unreachable
         if no node replies to the code within a few seconds. -->
    <method name="ResolveInvite">
      <arg name="text" type="s" direction="in"/>
      <arg name="token" type="s" direction="out"/>
      <arg name="grid_name" type="s" direction="out"/>
      <arg name="inviter" type="s" direction="out"/>
    </method>
    <!-- Revokes this node's open invites. USES is the number of nodes that could still have
         joined. -->
    <method name="WithdrawInvites">
      <arg name="uses" type="u" direction="out"/>
    </method>
    <!-- Joins a grid with an invite. Returns once the certificate is saved. Like CreateGrid, it
         replaces a grid that has no other members. Unless FORCE is set, both fail with
         NeedsApproval if that would delete DHT keys. -->
    <method name="JoinGrid">
      <arg name="token" type="s" direction="in"/>
      <arg name="node_name" type="s" direction="in"/>
      <arg name="force" type="b" direction="in"/>
    </method>
    <!-- Hands over the DHT keys, which takes up to a minute, and deletes the membership. Fails with
         Refused while jobs or leases are active. Unless FORCE is set, fails with NeedsApproval if
         keys would have no copy on an online node, or if this node is disconnected. -->
    <method name="LeaveGrid">
      <arg name="force" type="b" direction="in"/>
    </method>
    <!-- Removes MEMBER, a name or an id, which must not be an administrator. Only administrators
         may call it. -->
    <method name="RemoveMember">
      <arg name="member" type="s" direction="in"/>
    </method>
    <!-- Allows MEMBER to invite and remove nodes. RECOVERY_KEY may be "" on the founder. -->
    <method name="AppointAdministrator">
      <arg name="member" type="s" direction="in"/>
      <arg name="recovery_key" type="s" direction="in"/>
    </method>
    <!-- Ends the authority of MEMBER permanently. OPTIONS is the view "dismiss options". Each
         item of DISCARDED is the view "membership change". -->
    <method name="DismissAdministrator">
      <arg name="member" type="s" direction="in"/>
      <arg name="recovery_key" type="s" direction="in"/>
      <arg name="options" type="a{sv}" direction="in"/>
      <arg name="discarded" type="aa{sv}" direction="out"/>
    </method>
    <!-- Gives AMOUNT new micro-credits to each of MEMBERS, or to every member if it is empty.
         RECOVERY_KEY may be "" on the founder, and on administrators that the recovery key has
         appointed. -->
    <method name="GrantCredits">
      <arg name="members" type="as" direction="in"/>
      <arg name="amount" type="t" direction="in"/>
      <arg name="recovery_key" type="s" direction="in"/>
    </method>
    <!-- Returns the view "grid member" for each member, including those that are offline. -->
    <method name="ListMembers">
      <arg name="members" type="aa{sv}" direction="out"/>
    </method>
    <!-- Connects to the grid, or cancels a disconnect in progress. The choice persists across
         restarts. Returns once the node is listening; State reports the further progress. -->
    <method name="Connect"/>
    <!-- Disconnects until the next Connect, even across restarts. MODE applies if jobs or
         leases are active:
           ""        fail with Refused, so that the client can ask the owner
           "finish"  accept no new work and disconnect when the last job ends; returns
                     immediately
           "stop"    stop them now; returns once nothing is running -->
    <method name="Disconnect">
      <arg name="mode" type="s" direction="in"/>
    </method>
    <!-- Asks a peer to connect to this node's TCP port. Takes up to 6 seconds; a success is
         cached for a minute. MEMBER is the peer's name, or "" if no peer could do the check.
         A node that a relay serves counts as reached by it, unless it has the "address" setting. -->
    <method name="CheckPort">
      <arg name="member" type="s" direction="out"/>
      <arg name="is_reached" type="b" direction="out"/>
    </method>
    <!-- Returns the size of all results, of the files that finished jobs keep for a retry, and of
         the disk that holds them. -->
    <method name="CheckDisk">
      <arg name="results_bytes" type="t" direction="out"/>
      <arg name="jobs_bytes" type="t" direction="out"/>
      <arg name="disk_bytes" type="t" direction="out"/>
    </method>
    <method name="ListPeers">
      <arg name="peers" type="aa{sv}" direction="out"/>
    </method>
    <!-- PEER is a name, or at least eight characters of an id. -->
    <method name="GetPeer">
      <arg name="peer" type="s" direction="in"/>
      <arg name="info" type="a{sv}" direction="out"/>
    </method>
    <!-- Contacts a peer at ADDRESS ("ip:port") now, and remembers the address. -->
    <method name="AddPeerAddress">
      <arg name="address" type="s" direction="in"/>
    </method>
    <!-- Returns the name of the live peer that responded at an ADDRESS given to AddPeerAddress, or
         "" if none has so far. -->
    <method name="GetPeerAtAddress">
      <arg name="address" type="s" direction="in"/>
      <arg name="name" type="s" direction="out"/>
    </method>
    <!-- Stops and settles all jobs and leases, hands over the DHT keys, and then exits infinityd. -->
    <method name="Quit"/>

    <!-- Enables PeerJoined, PeerChanged and PeerGone for this connection. These signals carry
         only changes, so subscribe first and then call ListPeers once. Changes to one peer are
         merged into at most two signals per second. ID is the full peer id. -->
    <method name="SubscribePeers"/>
    <method name="UnsubscribePeers"/>

    <!-- A peer appeared or came back. PEER has all keys. -->
    <signal name="PeerJoined">
      <arg name="id" type="s"/>
      <arg name="peer" type="a{sv}"/>
    </signal>
    <!-- CHANGED has the keys whose values changed, plus last-seen-ms. -->
    <signal name="PeerChanged">
      <arg name="id" type="s"/>
      <arg name="changed" type="a{sv}"/>
    </signal>
    <!-- LAST has last-seen-ms and state, which is "dead" or "left". A removed peer counts as
         "left". -->
    <signal name="PeerGone">
      <arg name="id" type="s"/>
      <arg name="last" type="a{sv}"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Host1: running other nodes' jobs on this machine.

    A lease is the view "lease".
  -->
  <interface name="org.infinitygrid.Host1">
    <!-- The owner's hosting settings: the view "settings". infinityd enforces them whether or not
         an app is running.
         hosting cannot be turned on while BlockedReason is set. Each range in hours is a weekday
         (1 is Monday, 7 is Sunday), a start and an end in minutes of local time (0 to 1440).
         internet is "*" for all domains; a name such as *.example.org covers subdomains. -->
    <property name="Policy" type="a{sv}" access="read"/>
    <!-- A one-line message that says why this node cannot host jobs, or "" if it can. -->
    <property name="BlockedReason" type="s" access="read"/>
    <!-- Changes any subset of the keys of Policy. -->
    <method name="SetPolicy">
      <arg name="policy" type="a{sv}" direction="in"/>
    </method>
    <method name="ListLeases">
      <arg name="leases" type="aa{sv}" direction="out"/>
    </method>
    <!-- Sends a "remote request" to TARGET, which is a node's name or id, or "all". Returns one
         "remote reply" per node, sorted by name, including the nodes that are off. -->
    <method name="CallNodes">
      <arg name="target" type="s" direction="in"/>
      <arg name="request" type="a{sv}" direction="in"/>
      <arg name="replies" type="aa{sv}" direction="out"/>
    </method>
    <!-- Returns each "remote change" to this host, newest first. -->
    <method name="ListChanges">
      <arg name="changes" type="aa{sv}" direction="out"/>
    </method>
    <!-- Stops a lease. Returns once all its processes have exited. -->
    <method name="StopLease">
      <arg name="id" type="s" direction="in"/>
    </method>
    <!-- Returns up to 64 KiB of what the lease's programs printed on this machine, starting at
         OFFSET. Only the last MiB is stored, and only until the lease is closed. START is the
         first stored offset; reading begins there if OFFSET is lower. Empty DATA means that
         there is no new output yet. -->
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
    <!-- The view "sharing state". -->
    <property name="State" type="a{sv}" access="read"/>
    <!-- Stops accepting jobs temporarily, even across restarts. UNTIL is "time" (SECONDS from
         now), "tomorrow" (the next 06:00) or "resumed" (until Resume). RUNNING says what
         happens to running jobs: "stop", or "" to follow the policy. -->
    <method name="Pause">
      <arg name="until" type="s" direction="in"/>
      <arg name="seconds" type="u" direction="in"/>
      <arg name="running" type="s" direction="in"/>
    </method>
    <!-- Ends a pause that Pause started. The policy's rules still apply. -->
    <method name="Resume"/>
    <!-- Returns the view "sensor readings", which the policy's rules use. -->
    <method name="GetSensors">
      <arg name="sensors" type="a{sv}" direction="out"/>
    </method>
    <!-- The submitters whose jobs this node holds as their standby, each as the view
         "held jobs". -->
    <property name="HeldJobs" type="aa{sv}" access="read"/>
    <!-- The cards that have been found, each as the view "GPU". It is empty until the owner shares
         a card, or TestGpus is called. -->
    <property name="Gpus" type="aa{sv}" access="read"/>
    <!-- Finds all cards, and runs the self-test on those that are shared and not in use. Returns
         the new value of Gpus. This can take two minutes for each card. -->
    <method name="TestGpus">
      <arg name="gpus" type="aa{sv}" direction="out"/>
    </method>
    <!-- Returns leases that have ended, newest first. Skips OFFSET and returns up to LIMIT (at
         most 1000). -->
    <method name="ListPastLeases">
      <arg name="offset" type="u" direction="in"/>
      <arg name="limit" type="u" direction="in"/>
      <arg name="leases" type="aa{sv}" direction="out"/>
    </method>
    <!-- Returns the cached software environments, inputs and unpacked images, most recently used
         first. An entry is the view "cache entry". -->
    <method name="ListCache">
      <arg name="entries" type="aa{sv}" direction="out"/>
    </method>
    <!-- Removes the cache entries that are not in use. KEPT counts the remaining entries. -->
    <method name="ClearCache">
      <arg name="freed_bytes" type="t" direction="out"/>
      <arg name="kept" type="u" direction="out"/>
    </method>
  </interface>

  <!--
    org.infinitygrid.Resources1: this machine's resource use and earnings over time.

    The kinds of samples are:
      cpu          total CPU use, in percent of all cores
      cpu-jobs     the part of it that this node and its jobs use; the rest is the owner's load
      memory       total memory use, in bytes
      memory-jobs  the memory use of hosted jobs
      earned       earnings, in micro-credits per second

    One-minute averages are stored on disk for a week. One-second samples are taken only while a
    client is subscribed, and the last 600 are held in memory.
  -->
  <interface name="org.infinitygrid.Resources1">
    <!-- The machine's memory in bytes. -->
    <property name="MemoryTotal" type="t" access="read"/>
    <!-- The size in bytes of the file system that holds the files of jobs; 0 if unknown. -->
    <property name="DiskTotal" type="t" access="read"/>
    <property name="Cores" type="u" access="read"/>
    <!-- Returns the time and value of the samples of KIND since SINCE_UNIX, oldest first.
         STEP_S is 1 or 60. Times without a sample are omitted. -->
    <method name="GetHistory">
      <arg name="kind" type="s" direction="in"/>
      <arg name="since_unix" type="x" direction="in"/>
      <arg name="step_s" type="u" direction="in"/>
      <arg name="samples" type="a(xd)" direction="out"/>
    </method>
    <!-- Returns one entry for each of the last DAYS days (at most 366) in local time, oldest
         first: the start of the day, the amount earned, and the number of finished jobs.
         Running jobs count for today. -->
    <method name="GetEarnings">
      <arg name="days" type="u" direction="in"/>
      <arg name="earnings" type="a(xtu)" direction="out"/>
    </method>
    <!-- Enables the Sample signal for this connection. -->
    <method name="Subscribe"/>
    <method name="Unsubscribe"/>
    <!-- Emitted once a second, together with Host1.LeaseChanged for each running lease. SAMPLE
         has time-unix x, earned-today t, and each kind of sample as a double. -->
    <signal name="Sample">
      <arg name="sample" type="a{sv}"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Jobs1: the jobs submitted from this node.

    A job spec is an a{sv}; docs/reference/job-file.md lists its keys. A JOB argument is a job name
    or a unique id prefix. A job is the view "job".

    A task is a built-in program, described by its NAME.task file (see tasks/README.md). It is the
    view "task", and each of its parameters is the view "task parameter".
  -->
  <interface name="org.infinitygrid.Jobs1">
    <!-- Returns what Submit would do now, without spending or reserving anything: the view "plan". -->
    <method name="Plan">
      <arg name="spec" type="a{sv}" direction="in"/>
      <arg name="plan" type="a{sv}" direction="out"/>
    </method>
    <!-- Evaluates the job's shell scripts without running them. SCRIPT is the view "script". -->
    <method name="Inspect">
      <arg name="spec" type="a{sv}" direction="in"/>
      <arg name="script" type="a{sv}" direction="out"/>
    </method>
    <!-- Returns Node1.Standby as it is now, which includes a job that was just submitted. -->
    <method name="GetStandby">
      <arg name="standby" type="a{sv}" direction="out"/>
    </method>
    <!-- Returns what a job would send to its hosts, without sending or reserving anything. It
         hashes the software, so call it without a timeout. COPY is as for Submit.
         PREVIEW is the view "preview". -->
    <method name="Preview">
      <arg name="spec" type="a{sv}" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
      <arg name="preview" type="a{sv}" direction="out"/>
    </method>
    <!-- Returns the paths of the job's remedy, if that sends more. A host has named them, so ask the
         user before you pass them to Approve. OFFERS are views "offer". -->
    <method name="ListMissing">
      <arg name="job" type="s" direction="in"/>
      <arg name="offers" type="aa{sv}" direction="out"/>
    </method>
    <!-- Saves the user's answers to OFFERS, which come from Preview or ListMissing, for all jobs of
         the project or job file of SPEC. Set "left-out" in those that the user leaves out. Submit
         fails with NeedsApproval while a job has an offer without an answer. -->
    <method name="Approve">
      <arg name="spec" type="a{sv}" direction="in"/>
      <arg name="offers" type="aa{sv}" direction="in"/>
    </method>
    <!-- Returns the saved answers for PROJECT, which is the path of a project or a job file, and those
         for all projects. An empty PROJECT lists every answer. PLACES are views "place". -->
    <method name="ListPlaces">
      <arg name="project" type="s" direction="in"/>
      <arg name="places" type="aa{sv}" direction="out"/>
    </method>
    <!-- Saves all of PLACES or none, without a job. Their key "project" is ignored: an answer about
         an installation is saved for all projects, and any other for PROJECT. ENV has HOME and the
         user's variables that locate software, as NAME=VALUE. -->
    <method name="AddPlaces">
      <arg name="project" type="s" direction="in"/>
      <arg name="places" type="aa{sv}" direction="in"/>
      <arg name="env" type="as" direction="in"/>
    </method>
    <!-- Removes the answers about PATHS, as ListPlaces returns them, from PROJECT and from those for
         all projects. PROJECT may be empty. Fails with NotFound, and changes nothing, if one of
         PATHS has no answer. -->
    <method name="RemovePlaces">
      <arg name="project" type="s" direction="in"/>
      <arg name="paths" type="as" direction="in"/>
    </method>
    <!-- Submits a job. It copies the program and the input files before it returns, so call it
         without a timeout. COPY is described in Copies1; closing the connection also cancels
         the call. N_SKIPPED paths that the job names were not sent, and SKIPPED lists the first
         100. Folder names end with "/". -->
    <method name="Submit">
      <arg name="spec" type="a{sv}" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
      <arg name="id" type="s" direction="out"/>
      <arg name="skipped" type="as" direction="out"/>
      <arg name="n_skipped" type="u" direction="out"/>
    </method>
    <!-- Like Submit, with a readable file, pipe or socket as the standard input of rank 0.
         INPUT is lost if infinityd restarts. The job then fails if NEEDED is true, and
         otherwise runs without it. -->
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
    <!-- LANGUAGE selects the translation, such as "de" or "de_AT"; "" for English. -->
    <method name="ListTasks">
      <arg name="language" type="s" direction="in"/>
      <arg name="tasks" type="aa{sv}" direction="out"/>
    </method>
    <!-- Returns the newest 1000 jobs, newest first. FILTER is a state, "active", "" for all,
         "undelivered" for jobs whose outputs were lost, withheld or not copied, or a pattern of
         names such as "night-*". -->
    <method name="List">
      <arg name="filter" type="s" direction="in"/>
      <arg name="jobs" type="aa{sv}" direction="out"/>
    </method>
    <!-- Like List, but skips OFFSET jobs and returns up to LIMIT (at most 1000). TOTAL is the
         number of jobs that match. -->
    <method name="ListRange">
      <arg name="filter" type="s" direction="in"/>
      <arg name="offset" type="u" direction="in"/>
      <arg name="limit" type="u" direction="in"/>
      <arg name="total" type="u" direction="out"/>
      <arg name="jobs" type="aa{sv}" direction="out"/>
    </method>
    <!-- Like ListRange, but faster: each job has only those of KEYS whose values are not the
         default. -->
    <method name="ListFields">
      <arg name="filter" type="s" direction="in"/>
      <arg name="offset" type="u" direction="in"/>
      <arg name="limit" type="u" direction="in"/>
      <arg name="keys" type="as" direction="in"/>
      <arg name="total" type="u" direction="out"/>
      <arg name="jobs" type="aa{sv}" direction="out"/>
    </method>
    <!-- Like ListRange, but fastest: each job has only what `infinity jobs` shows by default. It is
         an encoded "job summary" message, whose format may change with each release. -->
    <method name="ListSummaries">
      <arg name="filter" type="s" direction="in"/>
      <arg name="offset" type="u" direction="in"/>
      <arg name="limit" type="u" direction="in"/>
      <arg name="total" type="u" direction="out"/>
      <arg name="jobs" type="aay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
    </method>
    <!-- Returns the job's spec, which can be submitted again as a new job. The exception is a job
         that read standard input: its spec has the key "needs-stdin", which Submit rejects. -->
    <method name="GetSpec">
      <arg name="job" type="s" direction="in"/>
      <arg name="spec" type="a{sv}" direction="out"/>
    </method>
    <method name="Get">
      <arg name="job" type="s" direction="in"/>
      <arg name="info" type="a{sv}" direction="out"/>
    </method>
    <!-- Like Get, but INFO has no "notice-lists", so the reply does not grow with the job's files.
         OUTPUTS and SIZE count the files and links in its result, and their bytes. -->
    <method name="GetSummary">
      <arg name="job" type="s" direction="in"/>
      <arg name="info" type="a{sv}" direction="out"/>
      <arg name="has_result" type="b" direction="out"/>
      <arg name="outputs" type="u" direction="out"/>
      <arg name="size" type="t" direction="out"/>
    </method>
    <!-- Returns once the program has stopped on every reachable host. -->
    <method name="Cancel">
      <arg name="job" type="s" direction="in"/>
    </method>
    <!-- Adds time to the job's limit, for this and all later attempts, and returns the job. Fails
         and changes nothing unless all of its hosts agree and the balance covers the new limit. -->
    <method name="Extend">
      <arg name="job" type="s" direction="in"/>
      <arg name="extra_us" type="t" direction="in"/>
      <arg name="info" type="a{sv}" direction="out"/>
    </method>
    <!-- Starts another attempt from the last checkpoint, and returns the job with its new maximum
         cost. Fails unless the job has "can-retry". A job with a "save-error" does not run; it only
         passes through the state "saving" again. A job that has ended reads its input files again,
         and accepts "time-limit-us" and "memory-bytes" as limits. -->
    <method name="Retry">
      <arg name="job" type="s" direction="in"/>
      <arg name="limits" type="a{sv}" direction="in"/>
      <arg name="copy_id" type="s" direction="in"/>
      <arg name="info" type="a{sv}" direction="out"/>
    </method>
    <!-- Returns two read-only files, or none if the job has no log yet. The first is the log. The
         second has the offsets, as little-endian 64-bit integers, at which the log switches
         between standard output, which comes first, and standard error. An offset is written
         before the data that follows it. LogAppended announces new output. -->
    <method name="OpenLog">
      <annotation name="org.gtk.GDBus.C.UnixFD" value="true"/>
      <arg name="job" type="s" direction="in"/>
      <arg name="files" type="ah" direction="out"/>
    </method>
    <!-- Lists the files of a running job: name, size in bytes, host and modification time in
         microseconds. Returns at most 20,000 per host. For an array, lists the output files that
         have been copied back so far, without a host. The last member is the value of the array
         task that wrote a picture, or empty. -->
    <method name="ListFiles">
      <arg name="job" type="s" direction="in"/>
      <arg name="files" type="a(stsxs)" direction="out"/>
    </method>
    <!-- Returns up to 1 MiB of such a file, starting at OFFSET. Empty DATA means the current
         end of the file. A HOST of "" selects the first host that has it. -->
    <method name="ReadFile">
      <arg name="job" type="s" direction="in"/>
      <arg name="host" type="s" direction="in"/>
      <arg name="file" type="s" direction="in"/>
      <arg name="offset" type="t" direction="in"/>
      <arg name="data" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
    </method>
    <!-- Returns a socket to the server in a running job that runs commands and forwards ports; see
         common/inf-step-wire.h. It is closed when the caller disconnects. Fails with Busy before
         the job starts, and with Refused while the server is not listening. -->
    <method name="OpenChannel">
      <annotation name="org.gtk.GDBus.C.UnixFD" value="true"/>
      <arg name="job" type="s" direction="in"/>
      <arg name="channel" type="h" direction="out"/>
    </method>
    <!-- Lists an array's tasks or a workflow's steps in order, as the view "array task". STATE is a
         task state, or "" for all. The other arguments are as for ListRange. -->
    <method name="ListArrayTasks">
      <arg name="job" type="s" direction="in"/>
      <arg name="state" type="s" direction="in"/>
      <arg name="offset" type="u" direction="in"/>
      <arg name="limit" type="u" direction="in"/>
      <arg name="total" type="u" direction="out"/>
      <arg name="tasks" type="aa{sv}" direction="out"/>
    </method>
    <!-- Returns a CSV file with a header, and a line for each task or step. STATE is as for
         ListArrayTasks. The file does not change. -->
    <method name="OpenTaskTable">
      <annotation name="org.gtk.GDBus.C.UnixFD" value="true"/>
      <arg name="job" type="s" direction="in"/>
      <arg name="state" type="s" direction="in"/>
      <arg name="table" type="h" direction="out"/>
    </method>
    <!-- Returns a file with a row for each job, task and step, which does not change. It covers
         JOBS, or else the jobs of the folder PROJECT, or else all jobs. SORT is empty, or a
         column's name, with a "-" before it for descending order. FORMAT is "csv", "json" or
         "tsv". A line before the header of "tsv" has the role of each column. -->
    <method name="OpenTable">
      <annotation name="org.gtk.GDBus.C.UnixFD" value="true"/>
      <arg name="project" type="s" direction="in"/>
      <arg name="jobs" type="as" direction="in"/>
      <arg name="sort" type="s" direction="in"/>
      <arg name="format" type="s" direction="in"/>
      <arg name="table" type="h" direction="out"/>
    </method>
    <!-- Returns how the job SECOND differs from FIRST: views "difference". -->
    <method name="Diff">
      <arg name="first" type="s" direction="in"/>
      <arg name="second" type="s" direction="in"/>
      <arg name="differences" type="aa{sv}" direction="out"/>
    </method>
    <!-- Returns up to 1 MiB of an array task's standard output and error, starting at OFFSET.
         Empty DATA means the end. -->
    <method name="ReadTaskLog">
      <arg name="job" type="s" direction="in"/>
      <arg name="index" type="u" direction="in"/>
      <arg name="offset" type="t" direction="in"/>
      <arg name="data" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
    </method>
    <!-- Cancels some of an array's tasks. INDICES is a list such as "3" or "1-5,9". -->
    <method name="CancelTasks">
      <arg name="job" type="s" direction="in"/>
      <arg name="indices" type="s" direction="in"/>
    </method>
    <!-- Deletes a finished job and its log, but not its result. -->
    <method name="Remove">
      <arg name="job" type="s" direction="in"/>
    </method>
    <!-- Like Remove, for up to 100 whole names or ids. It skips jobs that do not exist, and removes
         none after any other error. -->
    <method name="RemoveMany">
      <arg name="jobs" type="as" direction="in"/>
      <arg name="removed" type="u" direction="out"/>
    </method>
    <signal name="JobRemoved">
      <arg name="id" type="s"/>
    </signal>
    <!-- A job was added, or something other than its log changed. -->
    <signal name="JobChanged">
      <arg name="id" type="s"/>
      <arg name="info" type="a{sv}"/>
    </signal>
    <!-- SIZE_BYTES is the new size of the log. -->
    <signal name="LogAppended">
      <arg name="id" type="s"/>
      <arg name="size_bytes" type="t"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Results1: the output files of finished jobs.

    A result is the view "result".
  -->
  <interface name="org.infinitygrid.Results1">
    <method name="List">
      <arg name="results" type="aa{sv}" direction="out"/>
    </method>
    <!-- Like List, but the lists of files and notices are empty, so the reply does not grow with
         the jobs' files. -->
    <method name="ListSummaries">
      <arg name="results" type="aa{sv}" direction="out"/>
    </method>
    <method name="Get">
      <arg name="name" type="s" direction="in"/>
      <arg name="result" type="a{sv}" direction="out"/>
    </method>
    <!-- Hashes every output file again. Returns each relative name with "verified", "changed"
         or "missing". -->
    <method name="Verify">
      <arg name="name" type="s" direction="in"/>
      <arg name="outputs" type="a(ss)" direction="out"/>
    </method>
    <!-- Copies OUTPUTS (relative names; empty for all) to DIRECTORY, which is created if
         needed. FORCE overwrites files that differ. COPY is described in Copies1.
         REPORT is the view "export report". -->
    <method name="Export">
      <arg name="name" type="s" direction="in"/>
      <arg name="outputs" type="as" direction="in"/>
      <arg name="directory" type="s" direction="in"/>
      <arg name="force" type="b" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
      <arg name="report" type="a{sv}" direction="out"/>
    </method>
    <!-- Returns the view "output offer": the files that the result's job wrote outside its folders,
         and that can be put at their paths. The job must still exist. -->
    <method name="GetOffer">
      <arg name="name" type="s" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
      <arg name="offer" type="a{sv}" direction="out"/>
    </method>
    <!-- Writes the files of the offer with this CODE, which the user must have seen in full. Fails
         with Invalid if the offer has changed. REPORT is the view "delivery report". -->
    <method name="Deliver">
      <arg name="name" type="s" direction="in"/>
      <arg name="code" type="s" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
      <arg name="report" type="a{sv}" direction="out"/>
    </method>
    <!-- Saves the user's no to the offer. Its files can still be delivered later. -->
    <method name="Decline">
      <arg name="name" type="s" direction="in"/>
    </method>
    <!-- Deletes a result with all its files, and emits ResultChanged. -->
    <method name="Remove">
      <arg name="name" type="s" direction="in"/>
    </method>
    <!-- A result was added or removed. -->
    <signal name="ResultChanged">
      <arg name="name" type="s"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Files1: this node's file store, file sharing and downloads.

    Files are identified by their SHA-256. PATH arguments must be absolute. COPY arguments are
    described in Copies1.

    See the views "file", "transfer" and "search result". Up to 50 finished transfers stay listed
    until infinityd restarts.
  -->
  <interface name="org.infinitygrid.Files1">
    <!-- Returns the stored files, newest first. -->
    <method name="List">
      <arg name="files" type="aa{sv}" direction="out"/>
    </method>
    <!-- Copies a local file into the store and shares it. -->
    <method name="Add">
      <arg name="path" type="s" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
      <arg name="sha256" type="s" direction="out"/>
    </method>
    <!-- Searches the grid for shared files. Each of the 1 to 16 TERMS is a hash, a hash prefix
         of at least four digits, part of a file or folder name, "/member/" and a full peer id (that
         node's files), or "/all". Returns within 3 seconds, nearest first. MORE says whether the
         list was truncated; matches of earlier terms take precedence. -->
    <method name="Search">
      <arg name="terms" type="as" direction="in"/>
      <arg name="found" type="aa{sv}" direction="out"/>
      <arg name="more" type="b" direction="out"/>
    </method>
    <!-- Lists up to 1000 files that a member or guest shares, as search results. AFTER is "" or
         the previous call's NEXT, which is "" on the last page. -->
    <method name="ListShared">
      <arg name="node" type="s" direction="in"/>
      <arg name="after" type="s" direction="in"/>
      <arg name="found" type="aa{sv}" direction="out"/>
      <arg name="next" type="s" direction="out"/>
    </method>
    <!-- Starts a download, and returns within 3 seconds once the file is found. FILE is a hash,
         a unique hash prefix or a unique name. NAME is the local name; "" uses the peer's name
         for it. TO is an absolute path or folder to which the file is also saved, or "".
         Existing files are never overwritten. -->
    <method name="Fetch">
      <arg name="file" type="s" direction="in"/>
      <arg name="name" type="s" direction="in"/>
      <arg name="to" type="s" direction="in"/>
      <arg name="transfer" type="s" direction="out"/>
    </method>
    <!-- Starts or stops sharing a folder or file in place, without copying it. Its files are
         hashed in the background. -->
    <method name="SetShared">
      <arg name="path" type="s" direction="in"/>
      <arg name="shared" type="b" direction="in"/>
    </method>
    <!-- Returns the view "shared folders". -->
    <method name="GetSharing">
      <arg name="sharing" type="a{sv}" direction="out"/>
    </method>
    <!-- Offers a file to one peer only. Returns when the peer has received it, within a day.
         Fails with Refused if the peer declines. Cancelling COPY withdraws the offer. -->
    <method name="Send">
      <arg name="path" type="s" direction="in"/>
      <arg name="peer" type="s" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
    </method>
    <!-- Downloads an offered file without sharing it. TO is as for Fetch, but required. To
         decline, call CancelTransfer. -->
    <method name="Accept">
      <arg name="transfer" type="s" direction="in"/>
      <arg name="to" type="s" direction="in"/>
    </method>
    <method name="ListTransfers">
      <arg name="transfers" type="aa{sv}" direction="out"/>
    </method>
    <!-- Returns the full ids of the peers that received file data from this node in the last two
         seconds, including the files of jobs. -->
    <method name="ListRecipients">
      <arg name="peers" type="as" direction="out"/>
    </method>
    <!-- If the download is complete and is being saved to its destination, only the saving is
         cancelled. -->
    <method name="CancelTransfer">
      <arg name="transfer" type="s" direction="in"/>
    </method>
    <!-- Copies a stored file to PATH, which must not exist. FILE is a unique name, or a unique
         hash prefix of at least eight digits. -->
    <method name="Save">
      <arg name="file" type="s" direction="in"/>
      <arg name="path" type="s" direction="in"/>
      <arg name="copy" type="s" direction="in"/>
    </method>
    <!-- Removes FILE, given as for Save. Fails with Refused while it is in use. -->
    <method name="Remove">
      <arg name="file" type="s" direction="in"/>
    </method>
    <!-- Sent only to the caller of Send: once with SENT_BYTES 0 when the file is offered, and
         then at most four times a second while the peer downloads a large file. -->
    <signal name="SendProgress">
      <arg name="copy" type="s"/>
      <arg name="sent_bytes" type="t"/>
      <arg name="total_bytes" type="t"/>
    </signal>
    <!-- A peer requested file data from this node. ListRecipients says which peers receive some. -->
    <signal name="UploadStarted"/>
    <!-- One of the owner's files was added or renamed. The files of jobs cause no signals. -->
    <signal name="FileAdded">
      <arg name="file" type="a{sv}"/>
    </signal>
    <signal name="FileRemoved">
      <arg name="sha256" type="s"/>
    </signal>
    <!-- A transfer started, ended or made progress. Progress is reported at most four times a
         second. -->
    <signal name="TransferChanged">
      <arg name="transfer" type="a{sv}"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Copies1: progress and cancellation of local file copies.

    Methods of Files1, Jobs1 and Results1 that copy files take a COPY argument. It is an id that the
    caller chooses, unique among its own running copies, or "" for no progress reports. The method
    returns when the copy is complete. A cancelled copy fails with Cancelled. Partial files are
    removed after a cancellation and when infinityd stops.
  -->
  <interface name="org.infinitygrid.Copies1">
    <!-- Cancels one of the caller's copies. Fails with NotFound if it has ended. -->
    <method name="Cancel">
      <arg name="copy" type="s" direction="in"/>
    </method>
    <!-- Sent only to the caller, at most four times a second. TOTAL_BYTES is 0 while unknown. -->
    <signal name="Progress">
      <arg name="copy" type="s"/>
      <arg name="done_bytes" type="t"/>
      <arg name="total_bytes" type="t"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Dht1: the grid's distributed hash table.

    A key has at most 1024 bytes. Every member may write it, unless it has one of these prefixes:
      peer/ID/            only that node
      job/ID/             only the job's submitter, while the job runs
      account/, service/  only infinityd itself

    A value has at most 64 KiB. Use Files1 for larger data.

    INFO is the view "DHT entry". If the key has no value, its version is 0 and VALUE is empty.
    Unreachable means that the key's replicas are offline.

    A write returns once two replicas have it on disk, or one if no other can be reached.
  -->
  <interface name="org.infinitygrid.Dht1">
    <method name="Get">
      <arg name="key" type="s" direction="in"/>
      <arg name="value" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
      <arg name="info" type="a{sv}" direction="out"/>
    </method>
    <!-- OPTIONS is the view "put options". -->
    <method name="Put">
      <arg name="key" type="s" direction="in"/>
      <arg name="value" type="ay" direction="in">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
      <arg name="options" type="a{sv}" direction="in"/>
      <arg name="version" type="t" direction="out"/>
    </method>
    <!-- Fails with NotFound if the key does not exist. OPTIONS is the view "delete options". -->
    <method name="Delete">
      <arg name="key" type="s" direction="in"/>
      <arg name="options" type="a{sv}" direction="in"/>
    </method>
    <!-- Returns once the key's version differs from VERSION. Call it without a timeout. -->
    <method name="Watch">
      <arg name="key" type="s" direction="in"/>
      <arg name="version" type="t" direction="in"/>
      <arg name="value" type="ay" direction="out">
        <annotation name="org.gtk.GDBus.C.ForceGVariant" value="true"/>
      </arg>
      <arg name="info" type="a{sv}" direction="out"/>
    </method>
    <!-- Lists the keys that start with PREFIX and sort after AFTER. PAGE is the view "page of DHT
         keys". -->
    <method name="List">
      <arg name="prefix" type="s" direction="in"/>
      <arg name="after" type="s" direction="in"/>
      <arg name="page" type="a{sv}" direction="out"/>
    </method>
    <!-- Returns the nodes that store KEY, in the order in which they are queried. Each is the view
         "DHT replica". -->
    <method name="ListReplicas">
      <arg name="key" type="s" direction="in"/>
      <arg name="replicas" type="aa{sv}" direction="out"/>
    </method>
    <!-- STATS is the view "DHT statistics". -->
    <method name="Stats">
      <arg name="stats" type="a{sv}" direction="out"/>
    </method>
  </interface>

  <!--
    org.infinitygrid.Chat1: chat rooms for the members of a grid.

    A room is identified by its name and served by the node that opened it, while that is online.
    Message text is untrusted: clients must escape control characters and bidirectional overrides.

    An event is the view "chat event". These kinds are messages:
      message               sent to the whole room
      direct-message        sent to one node; its sender gets the event once it has arrived

    The other kinds are:
      entered               the session has entered the room, or reentered it after "lost"
      transport             the session switched to another transport
      present, left, typing
                            the status of a member
      notice                "text" warns of skipped messages, or of two rooms with one name
      refused               the message "text" was rejected
      lost                  the room's server is unreachable, and messages are queued until it
                            returns
      closed                the last event of the session
  -->
  <interface name="org.infinitygrid.Chat1">
    <!-- Returns the view "room member" for each member of each room. -->
    <method name="List">
      <arg name="people" type="aa{sv}" direction="out"/>
    </method>
    <!-- Returns the other node's name for each MPI rank that this node runs. -->
    <method name="ListRanks">
      <arg name="nodes" type="as" direction="out"/>
    </method>
    <!-- Opens a room on this node. If this node served an earlier room with that name, its
         history is restored. Fails with Exists if a room with that name is open. -->
    <method name="Open">
      <arg name="room" type="s" direction="in"/>
    </method>
    <!-- Closes a room that this node serves. Its history is kept. -->
    <method name="Close">
      <arg name="room" type="s" direction="in"/>
    </method>
    <!-- Starts a session in a room; events report whether that succeeded. The session ends with
         Leave or when the connection closes. A ROOM of "" selects "lobby", or else the oldest
         room. -->
    <method name="Enter">
      <arg name="room" type="s" direction="in"/>
      <arg name="session" type="u" direction="out"/>
    </method>
    <method name="Leave">
      <arg name="session" type="u" direction="in"/>
    </method>
    <!-- Sends a message. TARGET is a node's name or id for a direct message, or ""
         for the whole room. TEXT has at most 65536 bytes. -->
    <method name="Send">
      <arg name="session" type="u" direction="in"/>
      <arg name="target" type="s" direction="in"/>
      <arg name="text" type="s" direction="in"/>
    </method>
    <!-- Reports that the user is typing. This is forwarded at most once a second. -->
    <method name="NotifyTyping">
      <arg name="session" type="u" direction="in"/>
    </method>
    <!-- The owner's name in chat, or "" for none. -->
    <method name="GetDisplayName">
      <arg name="name" type="s" direction="out"/>
    </method>
    <method name="SetDisplayName">
      <arg name="name" type="s" direction="in"/>
    </method>
    <!-- Sent only to the connection that owns the session. -->
    <signal name="Event">
      <arg name="session" type="u"/>
      <arg name="event" type="a{sv}"/>
    </signal>
  </interface>

  <!--
    org.infinitygrid.Credits1: this node's credit account. The properties follow every change of the
    ledger, and change about once a second while Rate is not 0. They are the keys of the view
    "credits". A transaction is the view "transaction".
  -->
  <interface name="org.infinitygrid.Credits1">
    <property name="Balance" type="x" access="read"/>
    <property name="Rate" type="x" access="read"/>
    <property name="Available" type="x" access="read"/>
    <property name="Escrowed" type="x" access="read"/>
    <property name="Earned" type="x" access="read"/>
    <property name="Paid" type="x" access="read"/>
    <property name="Allowance" type="x" access="read"/>
    <property name="NextAllowanceUnix" type="x" access="read"/>
    <!-- Whether the ledger was lost, and the amounts may still lack payments from the DHT. -->
    <property name="Rebuilding" type="b" access="read"/>
    <!-- Computes the view "account" of every member from the payment records in the DHT. COMPLETE
         is false if records may be missing because their replicas are offline. -->
    <method name="Audit">
      <arg name="accounts" type="aa{sv}" direction="out"/>
      <arg name="complete" type="b" direction="out"/>
    </method>
    <!-- Returns transactions, newest first. Skips OFFSET and returns up to LIMIT (at most 1000).
         Free jobs have none, and a hosted job has one once it is paid for. -->
    <method name="History">
      <arg name="offset" type="u" direction="in"/>
      <arg name="limit" type="u" direction="in"/>
      <arg name="transactions" type="aa{sv}" direction="out"/>
    </method>
    <!-- Returns the view "core time" for the last DAYS days (at most 366) in local time. It
         includes free and running jobs. -->
    <method name="GetCoreTime">
      <arg name="days" type="u" direction="in"/>
      <arg name="core_time" type="a{sv}" direction="out"/>
    </method>
    <!-- Returns the grid's usual price per second of a whole node, in micro-credits. Fails while
         this node is not connected. -->
    <method name="GetUsualPrice">
      <arg name="price" type="t" direction="out"/>
    </method>
  </interface>

  <!--
    org.infinitygrid.Web1: controls the HTTP interface (docs/reference/http.md).
  -->
  <interface name="org.infinitygrid.Web1">
    <!-- The base URL, such as "http://127.0.0.1:7849"; "" if the server is not listening. -->
    <property name="Address" type="s" access="read"/>
    <!-- The SHA-256 fingerprint of the TLS certificate; "" without TLS. -->
    <property name="Fingerprint" type="s" access="read"/>

    <!-- Returns a URL that signs a browser in as the owner, or "" if the server is not
         listening. It works once, expires after a minute, and invalidates the previous URL. -->
    <method name="CreateLogin">
      <arg name="address" type="s" direction="out"/>
    </method>
    <!-- If NODE is "", returns the owner's token, which grants full access. Otherwise returns a
         token that allows only /api/supernode/ under the name NODE. The same argument always
         gives the same token. -->
    <method name="CreateToken">
      <arg name="node" type="s" direction="in"/>
      <arg name="token" type="s" direction="out"/>
    </method>
    <!-- Sets where the HTTP server listens, even across restarts. ADDRESS is an IP address of
         this machine, "0.0.0.0" or "::" for all, or "" for localhost only. PLAIN turns off TLS.
         Returns the new Address and Fingerprint. -->
    <method name="Listen">
      <arg name="address" type="s" direction="in"/>
      <arg name="plain" type="b" direction="in"/>
      <arg name="now_address" type="s" direction="out"/>
      <arg name="fingerprint" type="s" direction="out"/>
    </method>
  </interface>
</node>
