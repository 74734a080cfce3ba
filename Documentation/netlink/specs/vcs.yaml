# SPDX-License-Identifier: ((GPL-2.0 WITH Linux-syscall-note) OR BSD-3-Clause)
#
# The generic netlink family of the Virtual Cluster Switch. What each command
# does, and which errno means what, stands in include/uapi/linux/vcs.h.
---
name: vcs
protocol: genetlink-c
c-family-name: vcs-genl-name
c-version-name: vcs-genl-version
doc: Virtual Cluster Switch, membership and fencing of kernel clusters.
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
    name: message-max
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
    name: lifetime-len
    value: 16
  -
    type: const
    name: table-nodes-max
    value: 64
  -
    type: const
    name: notes-max
    value: 2048
  -
    type: const
    name: image-max
    value: 4096
  -
    type: const
    name: group-members-max
    value: 64
  -
    type: const
    name: fence-timeout-max-ms
    value: 3600000
  -
    # What a provider offers: records are delivered to the members in one agreed
    # order; fence-first may ask for a fence before a removal; nodes takes a table of
    # nodes with the join. (The generator takes no doc without an enum-name.)
    type: flags
    name: feature
    enum-name:
    entries: [records, fence-first, nodes]
  -
    type: enum
    name: cluster-state
    name-prefix: vcs-cluster-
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
        name: frozen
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
    entries:
      -
        name: member
        doc: In the view.
      -
        name: suspect
        doc: A member, but its provider doubts it.
  -
    type: enum
    name: standing
    name-prefix: vcs-standing-
    entries:
      -
        name: in
        doc: May be a member.
      -
        name: removed
        doc: Has no vote and is not let in, but is still fenced.
      -
        name: gone
        doc: Was removed, and has left.
  -
    type: enum
    name: level
    doc: After a failure the lower levels recover first. An observer is in no group.
    entries: [lock, fs, user, observer]
  -
    type: enum
    name: phase
    entries:
      -
        name: stopping
        doc: stop() was called and is not complete.
      -
        name: gates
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
    entries:
      -
        name: waits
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
        name: cut
        doc: The same, but it may run, without its storage.
  -
    type: enum
    name: fence-result
    name-prefix: vcs-fence-
    doc: |
      Only success is a success. Storage says that the node no longer reaches its storage,
      and may run on; everything else means unknown.
    entries: [unknown, success, failed, storage]
  -
    type: enum
    name: listener-call
    name-prefix: vcs-listener-
    doc: What a listener in user space is told.
    entries:
      -
        name: none
        doc: Nothing; listener-ready will come.
      -
        name: stop
        doc: The word stopped answers it.
      -
        name: start
        doc: The word done answers it.
      -
        name: finish
        doc: All members are done.
      -
        name: message
        doc: Of a member, to all.
      -
        name: evicted
        doc: The word leave answers it.
  -
    type: enum
    name: listener-word
    name-prefix: vcs-word-
    doc: What a listener in user space says.
    entries: [stopped, done, send, withdraw, leave, hold, waits]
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
        name: 'off'
        doc: Not there at formation, and off, as an administrator stated.
      -
        name: withdrawn
        doc: Gone from a group alone; the node may still be a member.
  -
    type: enum
    name: event
    enum-name: vcs-event-kind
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
      - fence-result
      - fence-settled
      - listener
      - overdue
      - evicted
      - refused
      - provider
      - sync

attribute-sets:
  -
    name: vcs
    name-prefix: vcs-a-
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
      -
        name: state
        type: u32
        enum: cluster-state
      -
        name: lifetime
        type: binary
        checks:
          exact-len: lifetime-len
      -
        name: generation
        type: u64
      -
        name: quorate
        type: u8
      -
        name: reason
        type: string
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
        doc: Negative errno of an end that has begun, else 0.
      -
        name: waiting-for
        type: string
        doc: Empty, or for example quorum, fence:3, arm:reserve, sync, stop, stop:2, round:NAME, or a program's word.
      -
        name: listener
        type: string
      -
        name: level
        type: u32
        enum: level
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
        name: tries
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
        checks:
          max: 3
      -
        name: timeout-ms
        type: u32
      -
        name: text
        type: string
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
        nested-attributes: table-node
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
      -
        name: delay-ms
        type: u32
        doc: The head start of the lower of two nodes, when each fences the other.
      -
        name: group-phase
        type: u32
        enum: group-phase
      -
        name: round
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
        name: call
        type: u32
        enum: listener-call
      -
        name: word
        type: u32
        enum: listener-word
      -
        name: first
        type: flag
        doc: No round of the group has finished.
      -
        name: data
        type: binary
        checks:
          max-len: message-max
      -
        name: cannot-stop
        type: flag
        doc: What the listener serves writes on from caches when this node is evicted.
      -
        name: overdue-ms
        type: u32
        doc: How long others may keep this node waiting.
      -
        name: table
        type: u64
        doc: The number of a table of nodes; odd while a change is under way.
      -
        name: stored
        type: u64
        doc: The number of the table on the disk of this node.
      -
        name: standing
        type: u32
        enum: standing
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
      -
        name: notes
        type: binary
        doc: They travel with a table, and mean nothing to the kernel.
        checks:
          max-len: notes-max
      -
        name: image
        type: binary
        doc: A table, as it is stored; it has secrets.
        checks:
          max-len: image-max
  -
    name: table-node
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
        name: standing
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
        name: round
      -
        name: address

operations:
  name-prefix: vcs-cmd-
  list:
    -
      name: join
      doc: Begin to join a cluster. The outcome is an event and a state.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - provider
            - options
            - key
            - node
            - image
    -
      name: leave
      doc: Begin to leave a cluster.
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
        reply:
          attributes:
            - provider
            - features
            - owner
            - in-use
    -
      name: get-cluster
      doc: |
        Show one cluster, or list those of the network namespace. With state, which
        can only be left, the dump lists those that are over, in place of the others.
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
            - lifetime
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
            - overdue-ms
            - grace-left-ms
      dump:
        request:
          attributes:
            - state
        reply: *cluster-reply
    -
      name: get-node
      doc: List the members of the current view.
      attribute-set: vcs
      dump:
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
            - round
    -
      name: get-fence
      doc: List what is to be fenced, and what is.
      attribute-set: vcs
      dump:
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
            - tries
            - since-ms
            - request
            - timeout-ms
    -
      name: get-log
      doc: Show the decision log.
      attribute-set: vcs
      dump:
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
      doc: Ask the cluster to fence the current incarnation of a node.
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
      doc: State that a node can no longer do I/O.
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
      doc: Take a request that was announced.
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
            - force
            - cookie
    -
      name: fence-done
      doc: |
        Answer a request, from the socket that accepted it; or, without a result, say what a
        try came to.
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
      doc: A fence request waits to be accepted.
      attribute-set: vcs
      mcgrp: fence
      event:
        attributes:
          - cluster
          - request
          - nodeid
    -
      name: event
      doc: Something has happened; after a gap in event-seq, dump again.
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
          - lifetime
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
          - round
          - waiting-for
          - log-seq
          - log-code
    -
      name: fence-cancelled
      doc: A fence request is over without an answer; kill its agent.
      attribute-set: vcs
      mcgrp: fence
      event:
        attributes:
          - cluster
          - request
          - nodeid
    -
      name: get-group
      doc: List the members of each group of a cluster, on all nodes.
      attribute-set: vcs
      dump:
        request:
          attributes:
            - cluster
        reply:
          attributes:
            - listener
            - round
            - nodeid
            - incarnation
            - group-phase
    -
      name: listen
      doc: Take part in a group, or take the place of a program that has gone.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - listener
            - level
            - result
            - timeout-ms
            - in-use
            - cannot-stop
        reply:
          attributes:
            - cookie
            - round
            - member
    -
      name: listener-ready
      doc: Something is due for the listener of the program that gets this.
      attribute-set: vcs
      event:
        attributes:
          - cluster
          - listener
    -
      name: listener-next
      doc: Take what the listener is told next.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cookie
            - request
        reply:
          attributes:
            - call
            - request
            - round
            - first
            - local-node
            - member
            - nodeid
            - data
    -
      name: listener-say
      doc: Say something for the listener.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cookie
            - word
            - round
            - data
            - in-use
            - waiting-for
    -
      name: get-table
      doc: The table of nodes, and what is to be stored of it.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
        reply:
          attributes:
            - table
            - stored
            - local-node
            - two-node
            - delay-ms
            - nr-keys
            - key
            - notes
            - node
            - image
    -
      name: set-table
      doc: Try to change the table of nodes.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - table
            - two-node
            - delay-ms
            - nr-keys
            - notes
            - node
            - force
    -
      name: table-stored
      doc: A table is on the disk of this node.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - table
    -
      name: agent-armed
      doc: The fence agents of this node have given it its storage.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - incarnation

mcast-groups:
  list:
    -
      name: events
      c-define-name: vcs-genl-group-events
    -
      name: fence
      c-define-name: vcs-genl-group-fence
      flags: [admin-perm]
