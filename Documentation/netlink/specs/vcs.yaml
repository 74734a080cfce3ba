# SPDX-License-Identifier: ((GPL-2.0 WITH Linux-syscall-note) OR BSD-3-Clause)
#
# Run scripts/netlink-generate after a change: the UAPI header, the policies and
# the op table are generated from this file.
---
name: vcs
protocol: genetlink-c
c-family-name: vcs-genl-name
c-version-name: vcs-genl-version
doc: |
  Virtual Cluster Switch: membership and fencing for kernel clusters.

  Every command acts in the network namespace of the socket. Commands with
  admin-perm need CAP_SYS_ADMIN and CAP_NET_ADMIN in the initial user namespace,
  because each of them could make a node that still writes count as fenced. An
  error carries an extended ack that names the attribute and the remedy. Request
  attributes are required unless described as optional. String limits exclude
  the terminating zero.
uapi-header: linux/vcs.h

definitions:
  -
    type: const
    name: name-max
    value: 31
  -
    type: const
    name: listener-name-max
    value: 80
  -
    type: const
    name: group-message-max
    value: 900
  -
    type: const
    name: options-max
    value: 4095
  -
    type: const
    name: reason-max
    value: 127
  -
    type: const
    name: text-max
    value: 191
  -
    type: const
    name: key-len
    value: 32
  -
    type: const
    name: uuid-len
    value: 16
  -
    type: const
    name: nodelist-max-nodes
    doc: Limit of a nodelist that can be changed online.
    value: 64
  -
    type: const
    name: user-data-max
    value: 2048
  -
    type: const
    name: nodelist-blob-max
    value: 4096
  -
    type: const
    name: group-members-max
    value: 64
  -
    type: const
    name: fence-timeout-max-ms
    doc: The longest time that a fence attempt may take.
    value: 3600000
  -
    # What a provider offers: records are delivered to the members in one agreed
    # order; fence-first may ask for a fence before a removal; nodes takes a table of
    # nodes with the join. (The generator takes no doc without an enum-name.)
    type: flags
    name: feature
    enum-name:
    entries: [agreed-msgs, prequorum-fence, nodelist]
  -
    type: enum
    name: cluster-state
    name-prefix: vcs-cluster-
    doc: The state of the local node in a cluster.
    entries:
      -
        name: loading
        doc: Waiting for the provider's module.
      -
        name: joining
        doc: The provider is at it; there is no view yet.
      -
        name: member
        doc: The local node is in the view.
      -
        name: suspended
        doc: The provider is lost; it may recover.
      -
        name: leaving
        doc: On the way out.
      -
        name: evicted
        doc: Removed by the others; listeners must let go.
      -
        name: left
        doc: Over.
  -
    type: enum
    name: node-state
    name-prefix: vcs-node-
    doc: The state of a member.
    entries:
      -
        name: member
        doc: In the view.
      -
        name: suspect
        doc: A member, but its provider doubts it.
  -
    type: enum
    name: nodelist-state
    name-prefix: vcs-nodelist-
    doc: The state of a node in the nodelist.
    entries:
      -
        name: active
        doc: May be a member.
      -
        name: removed
        doc: Has no vote and is not let in, but is still fenced.
      -
        name: tombstone
        doc: Was removed, and has left.
  -
    type: enum
    name: level
    doc: After a failure the lower levels recover first.
    entries:
      -
        name: lock
        doc: Lock managers.
      -
        name: fs
        doc: Filesystems.
      -
        name: user
        doc: Applications.
      -
        name: observer
        doc: Receives views only, and is in no group.
  -
    type: enum
    name: phase
    doc: The recovery phase of a local listener.
    entries:
      -
        name: stopping
        doc: stop() was called and is not complete.
      -
        name: blocked
        doc: Stopped; waits for what waiting-for says.
      -
        name: starting
        doc: start() was called and is not done.
      -
        name: done
        doc: Done; waits for the others of its group.
      -
        name: running
        doc: Finished; nothing to do.
      -
        name: evicted
        doc: The node was removed; it must let go.
      -
        name: withdrawn
        doc: It has ended its I/O, and the others recover what it left.
  -
    type: enum
    name: group-phase
    name-prefix: vcs-group-
    doc: The recovery phase of a group member.
    entries:
      -
        name: joining
        doc: It comes in when the round under way has finished.
      -
        name: stopping
        doc: It has not said that it has stopped.
      -
        name: stopped
        doc: It has stopped. It may have started since, and is not done.
      -
        name: done
        doc: It waits for the other members.
      -
        name: running
        doc: No round is under way.
      -
        name: left
        doc: It left, and the others are not done with that.
      -
        name: failed
        doc: It failed, and the others have not recovered what it left.
      -
        name: withdrawn
        doc: The same, and the node may still be a member of the cluster.
  -
    type: enum
    name: fence-state
    name-prefix: vcs-fence-
    doc: The progress of a fence.
    entries:
      -
        name: pending
        doc: Nobody has claimed it.
      -
        name: claimed
        doc: The actor is at it.
      -
        name: fenced
        doc: Explicit success; the gate is open.
      -
        name: storage-fenced
        doc: The same, but it may run, without its storage.
  -
    type: enum
    name: fence-result
    name-prefix: vcs-fence-
    doc: The outcome of a fence attempt.
    entries:
      -
        name: unknown
        doc: The node may still be running.
      -
        name: success
        doc: The node is powered off.
      -
        name: failed
        doc: Treated like unknown.
      -
        name: storage
        doc: The node has lost access to its storage, and may still be running.
  -
    type: enum
    name: unfence-state
    name-prefix: vcs-unfence-
    doc: Whether a fence method has unfenced the local node.
    entries:
      -
        name: pending
        doc: Not yet; the node joins no group.
      -
        name: complete
        doc: Unfenced.
      -
        name: degraded
        doc: Unfenced, but a path or the watchdog is missing.
      -
        name: no-storage
        doc: |
          Unfenced, but a disk does not respond, so this node cannot fence
          others.
      -
        name: none
        doc: The method needs no unfencing, or has not started it.
  -
    type: enum
    name: listener-cb
    doc: What a listener in user space is told.
    entries:
      -
        name: none
        doc: Nothing; listener-ready will come.
      -
        name: stop
        doc: Answered by stopped.
      -
        name: start
        doc: Carries round, first, local-node and member; answered by done.
      -
        name: finish
        doc: All members have completed round.
      -
        name: message
        doc: Carries nodeid and data.
      -
        name: evicted
        doc: Answered by leave.
  -
    type: enum
    name: listener-op
    doc: The operations of a user-space listener.
    entries:
      -
        name: stopped
        doc: Acknowledges stop.
      -
        name: done
        doc: Acknowledges the start of round.
      -
        name: send
        doc: Sends data to the group; with round, as part of that start.
      -
        name: withdraw
        doc: Like vcs_listener_withdraw().
      -
        name: leave
        doc: Unregisters, leaving nothing to recover.
      -
        name: set-dirty
        doc: Sets dirty.
      -
        name: set-waiting-for
        doc: Sets waiting-for, up to 31 characters; empty clears it.
  -
    type: enum
    name: leave-reason
    name-prefix: vcs-leave-
    doc: Why a node is no longer a member; in words, it is the reason.
    entries:
      -
        name: clean
        doc: It said goodbye.
      -
        name: failed
        doc: It was no longer heard.
      -
        name: removed
        doc: Evicted to keep the rest whole.
      -
        name: inconsistent
        doc: It did not agree with the others.
      -
        name: absent
        doc: Configured, but not there at formation.
      -
        name: powered-off
        doc: Not there at formation, and off, as an administrator stated.
      -
        name: withdrawn
        doc: Gone from a group alone; the node may still be a member.
  -
    type: enum
    name: event
    enum-name: vcs-event-kind
    doc: The event types, with their attributes.
    entries:
      -
        name: cluster-state
        doc: state, error, reason
      -
        name: view
        doc: generation, nr-members, lifetime
      -
        name: quorum
        doc: quorate, reason
      -
        name: node-joined
        doc: nodeid, incarnation
      -
        name: node-left
        doc: nodeid, incarnation, reason
      -
        name: node-failed
        doc: nodeid, incarnation, reason
      -
        name: suspect
        doc: nodeid, node-state, text
      -
        name: fence
        doc: nodeid, incarnation, fence-state, actor, text
      -
        name: listener
        doc: listener, level, phase, round, waiting-for
      -
        name: log
        doc: log-seq, log-code, nodeid, incarnation, generation, text
  -
    type: enum
    name: log-code
    name-prefix: vcs-log-
    entries:
      - join
      - leave
      - state
      - view
      - member-joined
      - member-left
      - member-failed
      - quorum
      - suspect
      - fence-request
      - fence-claim
      - fence-attempt
      - fence-success
      - fence-result
      - fence-complete
      - listener
      - timeout
      - evicted
      - refused
      - provider
      - sync

attribute-sets:
  -
    name: vcs
    name-prefix: vcs-a-
    enum-name: vcs-attr
    attributes:
      -
        name: pad
        type: pad
      -
        name: cluster
        type: string
        doc: Letters, digits, '.', '_' and '-'; not 'providers'.
        checks:
          max-len: name-max
      -
        name: provider
        type: string
        doc: a-z, 0-9, '_' and '-'.
        checks:
          max-len: name-max
      -
        name: options
        type: string
        doc: Comma-separated key=value words.
        checks:
          max-len: options-max
      -
        name: key
        type: binary
        doc: The cluster's secret key.
        checks:
          exact-len: key-len
      -
        name: force
        type: flag
        doc: Override the safety check that would refuse the command.
      -
        name: features
        type: u32
        enum: feature
        enum-as-flags: true
      -
        name: owner
        type: string
        doc: Name of the module.
      -
        name: in-use
        type: u32
        doc: The number of clusters that use a provider.
      -
        name: state
        type: u32
        enum: cluster-state
      -
        name: uuid
        type: binary
        checks:
          exact-len: uuid-len
      -
        name: generation
        type: u64
      -
        name: quorate
        type: u8
      -
        name: reason
        type: string
        doc: Human-readable; programs must not interpret it.
        checks:
          max-len: reason-max
      -
        name: votes
        type: u32
      -
        name: expected-votes
        type: u32
      -
        name: quorum
        type: u32
      -
        name: local-node
        type: u32
        doc: 0 before the first view.
      -
        name: nodeid
        type: u32
        checks:
          min: 1
      -
        name: incarnation
        type: u64
        display-hint: hex
        doc: Compared for equality only; 0 stands for every earlier incarnation.
      -
        name: joined-generation
        type: u64
      -
        name: nr-members
        type: u32
      -
        name: node-state
        type: u32
        enum: node-state
      -
        name: error
        type: s32
        doc: |
          Why the cluster ends, as a negative errno, or 0. ENOENT means that
          there is no such provider.
      -
        name: waiting-for
        type: string
        doc: |
          A stable identifier, not a message: empty, or CAUSE[:ARGUMENT], where
          the argument is a node ID or a name. It is a string because the client
          of a listener may define its own causes.
          Documentation/ABI/testing/sysfs-cluster lists those of a listener. A
          cluster reports module:ALIAS, view, provider, listeners, quorum,
          heartbeat:NODEID, sync, arm:METHOD, or the cause of its first waiting
          listener.
      -
        name: listener
        type: string
      -
        name: level
        type: u32
        enum: level
        doc: A user-space listener cannot be an observer.
        checks:
          max: 2
      -
        name: phase
        type: u32
        enum: phase
      -
        name: since-ms
        type: u64
        doc: For how long, in milliseconds.
      -
        name: fence-state
        type: u32
        enum: fence-state
      -
        name: actor
        type: u32
        doc: Node id of who is at it or, once fenced, was; 0 nobody.
      -
        name: method
        type: string
        doc: What is tried or, once fenced, what settled it.
      -
        name: attempts
        type: u32
      -
        name: request
        type: u64
        doc: Id of a fence request on this node; 0 when it is not at it.
      -
        name: cookie
        type: u64
        doc: Proof of having accepted a request.
      -
        name: result
        type: u32
        enum: fence-result
      -
        name: timeout-ms
        type: u32
        doc: The time limit of a fence attempt.
        checks:
          max: fence-timeout-max-ms
      -
        name: text
        type: string
        doc: Human-readable; programs must not interpret it.
        checks:
          max-len: text-max
      -
        name: log-seq
        type: u64
      -
        name: log-code
        type: u32
        enum: log-code
      -
        name: time-ns
        type: u64
        doc: Nanoseconds of CLOCK_REALTIME.
      -
        name: event-seq
        type: u64
        doc: Rises by one within a network namespace; a gap means lost events.
      -
        name: event
        type: u32
        enum: event
      -
        name: grace-left-ms
        type: u64
        doc: |
          Without its provider this node acts on its view for so much longer, in
          milliseconds; only while it does.
      -
        name: node
        type: nest
        nested-attributes: nodelist-entry
        multi-attr: true
        doc: One node of a table.
      -
        name: address
        type: binary
        display-hint: ipv6
        doc: An IPv4 or IPv6 address, 4 or 16 bytes.
      -
        name: port
        type: u16
        checks:
          min: 1
      -
        name: delay-ms
        type: u32
        doc: The head start of the lower of two nodes, when each fences the other.
      -
        name: group-phase
        type: u32
        enum: group-phase
      -
        name: recovery-seq
        type: u64
        doc: |
          Of a group: the generation in which it began in the high 32 bits, then its
          number there. An observer is told views, whose number is 0.
      -
        name: member
        type: nest
        nested-attributes: group-member
        multi-attr: true
        doc: One member of a group, with nodeid, incarnation, group-phase,
          round and address.
      -
        name: callback
        type: u32
        enum: listener-cb
      -
        name: op
        type: u32
        enum: listener-op
      -
        name: first
        type: flag
        doc: No round of the group has finished.
      -
        name: data
        type: binary
        checks:
          min-len: 1
          max-len: group-message-max
      -
        name: self-fence
        type: flag
        doc: What the listener serves writes on from caches when this node is evicted.
      -
        name: callback-timeout-ms
        type: u32
        doc: How long others may keep this node waiting.
      -
        name: config-version
        type: u64
        doc: The number of a table of nodes; odd while a change is under way.
      -
        name: stored-version
        type: u64
        doc: The number of the table on the disk of this node.
      -
        name: nodelist-state
        type: u32
        enum: nodelist-state
        doc: Of a node in the table.
      -
        name: has-stored
        type: flag
        doc: A member that has this table on its disk.
      -
        name: two-node
        type: flag
        doc: Each of two nodes may go on alone, after a fence.
      -
        name: nr-keys
        type: u32
        doc: 2 while a new key is accepted beside the old one, else 1.
        checks:
          min: 1
          max: 2
      -
        name: user-data
        type: binary
        doc: They travel with a table, and mean nothing to the kernel.
        checks:
          max-len: user-data-max
      -
        name: nodelist-blob
        type: binary
        doc: A table, as it is stored; it has secrets.
        checks:
          max-len: nodelist-blob-max
      -
        name: power-fence-required
        type: flag
        doc: Storage fencing is not enough; power the node off.
      -
        name: storage-fence-ok
        type: flag
        doc: The group may recover for a node once it is storage-fenced.
      -
        name: dirty
        type: u32
        doc: |
          1 if the client has, or is about to have, state that the others would
          need to recover; otherwise 0.
        checks:
          max: 1
      -
        name: callback-seq
        type: u64
        doc: The sequence number of a call to a user-space listener.
      -
        name: client-timeout-ms
        type: u32
        doc: How long the client of a listener may be absent or silent.
        checks:
          min: 1000
          max: fence-timeout-max-ms
      -
        name: time-left-ms
        type: u32
        doc: |
          The time left for the fence attempt on this node; 0 if there is none.
      -
        name: ended
        type: flag
        doc: List the clusters that have ended instead of the current ones.
      -
        name: unfence-state
        type: u32
        enum: unfence-state
      -
        name: priority
        type: u32
        doc: The position of a fence method in fence=; 1 is tried first.
      -
        name: registered
        type: u32
        doc: |
          1 if the module of a fence method is loaded, otherwise 0.
      -
        name: agent-unfence-pending
        type: flag
        doc: The node waits for agent-armed.
  -
    name: nodelist-entry
    subset-of: vcs
    attributes:
      -
        name: nodeid
      -
        name: address
      -
        name: port
      -
        name: votes
      -
        name: nodelist-state
      -
        name: has-stored
  -
    name: group-member
    subset-of: vcs
    attributes:
      -
        name: nodeid
      -
        name: incarnation
      -
        name: group-phase
      -
        name: recovery-seq
      -
        name: address

operations:
  name-prefix: vcs-cmd-
  enum-name: vcs-cmd
  list:
    -
      name: join
      doc: |
        Start to join a cluster. Options, key, node (one for each node; port and
        votes, default 1, are optional) and image are optional. Image is what
        get-table last returned for storing, and replaces the nodes; an empty
        image means that the nodes are stored, as table 0.

        The command returns at once, because the provider may have to be loaded.
        The outcome is a cluster-state event: member, or left with error and
        reason. The get commands keep showing a cluster that was left until its
        name is joined again, four others have ended after it, or the network
        namespace is destroyed.

        Errors: EEXIST, the name is in use; EALREADY, it is in use with the same
        provider, options, key and nodes; EINVAL, an invalid option; EBUSY,
        stateful listeners of an earlier incarnation are still registered.

        The handler validates the request itself, so that it can wipe the key
        from a malformed request too.
      attribute-set: vcs
      flags: [admin-perm]
      dont-validate: [strict]
      do:
        request:
          attributes:
            - cluster
            - provider
            - options
            - key
            - node
            - nodelist-blob
    -
      name: leave
      doc: |
        Start to leave a cluster; force is optional. The outcome is an event, as
        for join.

        Errors: EBUSY, a stateful listener is registered; EAGAIN, a recovery is
        in progress; ESHUTDOWN, the cluster is already being left.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - force
    -
      name: get-provider
      doc: List the loaded providers.
      attribute-set: vcs
      dump:
        pre: vcs-nl-listing-start
        post: vcs-nl-dump-done
        reply:
          attributes:
            - provider
            - features
            - owner
            - in-use
    -
      name: get-cluster
      doc: |
        Show one cluster, or list those of the network namespace; ended is
        optional. Time-ns is the time of the last state change.
      attribute-set: vcs
      do:
        request:
          attributes:
            - cluster
        reply: &cluster-reply
          attributes:
            - cluster
            - provider
            - state
            - time-ns
            - uuid
            - generation
            - quorate
            - reason
            - votes
            - expected-votes
            - quorum
            - local-node
            - incarnation
            - nr-members
            - error
            - waiting-for
            - callback-timeout-ms
            - grace-left-ms
            - agent-unfence-pending
      dump:
        pre: vcs-nl-cluster-start
        post: vcs-nl-dump-done
        request:
          attributes:
            - ended
        reply: *cluster-reply
    -
      name: get-node
      doc: |
        List the members of the current view. Address is present if the provider
        knows it.
      attribute-set: vcs
      dump:
        pre: vcs-nl-listing-start
        post: vcs-nl-dump-done
        request:
          attributes:
            - cluster
        reply:
          attributes:
            - nodeid
            - incarnation
            - votes
            - joined-generation
            - node-state
            - address
    -
      name: get-listener
      doc: List the listeners of a cluster on this node.
      attribute-set: vcs
      dump:
        pre: vcs-nl-listing-start
        post: vcs-nl-dump-done
        request:
          attributes:
            - cluster
        reply:
          attributes:
            - listener
            - level
            - phase
            - waiting-for
            - since-ms
            - recovery-seq
    -
      name: get-fence
      doc: List the pending and completed fences.
      attribute-set: vcs
      dump:
        pre: vcs-nl-listing-start
        post: vcs-nl-dump-done
        request:
          attributes:
            - cluster
        reply:
          attributes:
            - nodeid
            - incarnation
            - fence-state
            - actor
            - method
            - reason
            - attempts
            - since-ms
            - request
            - time-left-ms
    -
      name: get-log
      doc: |
        Show the decision log. It continues when the same name is joined again.
        A fence attempt whose method reported success has the code fence-success
        instead of fence-attempt.
      attribute-set: vcs
      dump:
        pre: vcs-nl-log-start
        post: vcs-nl-dump-done
        request:
          attributes:
            - cluster
        reply:
          attributes:
            - log-seq
            - time-ns
            - log-code
            - nodeid
            - incarnation
            - generation
            - text
    -
      name: fence
      doc: |
        Ask the cluster to fence the current incarnation of a node. Incarnation
        and reason are optional.

        Errors: ENOENT, no such member; ESTALE, the member has another
        incarnation; EINVAL, the local node, which must leave instead;
        EOPNOTSUPP, the provider carries no records; ENOTCONN, this node is not
        a member; ESHUTDOWN, the cluster is being left; EAGAIN, too many
        requests are in progress.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - nodeid
            - incarnation
            - reason
    -
      name: fence-confirm
      doc: |
        Confirm manually that a node can no longer do I/O. This completes all
        its pending fences or, with the optional incarnation, only that one and
        the earlier ones.

        Errors: ENOENT, no fence of the node is pending; ESTALE, only that of
        another incarnation is; ENOTCONN, this node is out of the cluster;
        EAGAIN, too many requests are in progress.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - nodeid
            - incarnation
    -
      name: fence-accept
      doc: |
        Accept a request that fence-ready announced. The optional timeout-ms is
        the time that the agents need; it applies if fence_timeout= is shorter.
        The reply has the time granted, and power-fence-required if storage
        fencing is not enough.

        Errors: ENOENT, no such request; EBUSY, another daemon has accepted it.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - request
            - timeout-ms
        reply:
          attributes:
            - cluster
            - request
            - nodeid
            - incarnation
            - reason
            - timeout-ms
            - delay-ms
            - power-fence-required
            - cookie
    -
      name: fence-done
      doc: |
        Complete a request, from the socket that accepted it. The optional text
        is the output of the agent. Without a result, the request continues and
        text is logged as the outcome of one attempt.

        Errors: ESTALE, the request has ended (the result of a cancelled request
        is still logged); EPERM, this socket did not accept it.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - request
            - cookie
            - result
            - text
    -
      name: fence-ready
      doc: |
        A fence request waits for fence-accept. After ENOBUFS, use get-fence.
        Joining this multicast group needs CAP_SYS_ADMIN.
      attribute-set: vcs
      mcgrp: fence
      event:
        attributes:
          - cluster
          - request
          - nodeid
    -
      name: event
      doc: |
        A state change, with the attributes of its event type. After a gap in
        event-seq, or ENOBUFS, dump the state again.
      attribute-set: vcs
      mcgrp: events
      event:
        attributes:
          - event-seq
          - event
          - time-ns
          - cluster
          - state
          - error
          - reason
          - generation
          - nr-members
          - uuid
          - quorate
          - nodeid
          - incarnation
          - node-state
          - text
          - fence-state
          - actor
          - listener
          - level
          - phase
          - recovery-seq
          - waiting-for
          - log-seq
          - log-code
    -
      name: fence-cancelled
      doc: |
        A fence request has ended without a result, whether accepted or not: the
        node was fenced in another way, quorum was lost, the time ran out, or
        the cluster ends. Kill the agent at once, because the node may be
        admitted again. Check with get-fence that a request still exists before
        each retry.
      attribute-set: vcs
      mcgrp: fence
      event:
        attributes:
          - cluster
          - request
          - nodeid
    -
      name: get-group
      doc: |
        List the members of each group, on all nodes. Listener is the name of
        the group. A departed member is listed until the others have recovered.
      attribute-set: vcs
      dump:
        pre: vcs-nl-listing-start
        post: vcs-nl-dump-done
        request:
          attributes:
            - cluster
        reply:
          attributes:
            - listener
            - recovery-seq
            - nodeid
            - incarnation
            - group-phase
    -
      name: listen
      doc: |
        Join a group, like vcs_register_listener(); only in the initial network
        namespace. Optional: level (default user), client-timeout-ms (default
        10000), storage-fence-ok, dirty (default 1) and cannot-stop.

        The listener outlives the socket. Another client must take it over, with
        the same request, within client-timeout-ms; otherwise this node leaves
        the cluster as failed. The same applies to a client that is silent for
        that long while a call is pending. A listener that was never started, or
        is not dirty, is only unregistered.

        The reply has the cookie, which identifies the client on any socket, and
        the round and members of the last start that the previous client
        received.

        Errors: EBUSY, another client has the listener; EEXIST, a kernel
        listener has the name; EINVAL, the group has another level or fencing
        requirement; EPERM, cannot-stop on a machine that may not be rebooted;
        ESHUTDOWN, the cluster is being left; EOPNOTSUPP, the provider carries
        no records; EAGAIN, the listener is being released, so retry.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - listener
            - level
            - storage-fence-ok
            - client-timeout-ms
            - dirty
            - self-fence
        reply:
          attributes:
            - cookie
            - recovery-seq
            - member
    -
      name: listener-ready
      doc: |
        A call is pending; fetch it with listener-next. Sent to the socket that
        sent listen.
      attribute-set: vcs
      event:
        attributes:
          - cluster
          - listener
    -
      name: listener-next
      doc: |
        Fetch the next call. The optional call-seq acknowledges the last call
        received; a call that was not acknowledged is repeated. A message counts
        as read once it is acknowledged.

        The group-phase of a member is waits if it has joined since the last
        finished round, stopped if it was a member then, and left, failed or
        withdrawn if it has departed. The first two also have the round in which
        they joined and, if the provider knows it, their address.

        Errors: ESTALE, the cookie is not valid.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cookie
            - callback-seq
        reply:
          attributes:
            - callback
            - callback-seq
            - recovery-seq
            - first
            - local-node
            - member
            - nodeid
            - data
    -
      name: listener-op
      doc: |
        Perform the operation in word, with the attributes that it needs.

        Errors: ESTALE, the cookie is not valid or the round was aborted;
        EINVAL, no stop is in progress; EAGAIN, eight messages are in flight.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cookie
            - op
            - recovery-seq
            - data
            - dirty
            - waiting-for
    -
      name: get-nodelist
      doc: |
        Show the nodelist, including removed nodes. Stored and key are present
        only if they exist. A delay-ms of 0 means the value of the join. If
        image is present, write it to a file that only root can read, and send
        table-stored. Poll after each event, and periodically.

        Errors: EOPNOTSUPP, the provider has no nodelist to show; ENOTCONN, it
        is not running.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
        reply:
          attributes:
            - config-version
            - stored-version
            - local-node
            - two-node
            - delay-ms
            - nr-keys
            - key
            - user-data
            - node
            - nodelist-blob
    -
      name: set-nodelist
      doc: |
        Propose a new nodelist: send the reply of get-table with the changes,
        new nodes last and without has-stored. Nr-keys 2 generates a new key,
        which is accepted beside the old one; 1 then retires the old one. The
        optional force asserts that there is no majority and that all machines
        are off except the nodes that remain. Success only means that the change
        is being attempted: check with get-table, and retry.

        Errors: those of struct vcs_provider_ops; EAGAIN, a node is to be gone
        but its fence is pending.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - config-version
            - two-node
            - delay-ms
            - nr-keys
            - user-data
            - node
            - force
    -
      name: nodelist-stored
      doc: |
        The image of a nodelist is on the disk of this node, and the sender will
        store the following ones.

        Errors: ESTALE, no such nodelist was waiting to be stored.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - config-version
    -
      name: unfence-done
      doc: |
        The fence agents have unfenced this node after this incarnation became a
        member. With unfence_agent=1 the node joins no group before that.

        Errors: ESTALE, the incarnation is not a member.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - incarnation
    -
      name: get-fence-method
      doc: List the fence methods of this node. Text describes unfence-state.
      attribute-set: vcs
      dump:
        pre: vcs-nl-listing-start
        post: vcs-nl-dump-done
        request:
          attributes:
            - cluster
        reply:
          attributes:
            - method
            - priority
            - registered
            - unfence-state
            - text

mcast-groups:
  list:
    -
      name: events
      c-define-name: vcs-genl-group-events
    -
      name: fence
      c-define-name: vcs-genl-group-fence
      flags: [admin-perm]
