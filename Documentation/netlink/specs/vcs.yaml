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
  because each of them could cause a node that is still writing to be treated as
  fenced. An error carries an extended ack that names the attribute and the
  remedy. Request attributes are required unless described as optional. String
  limits exclude the terminating NUL.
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
    doc: Maximum size of a nodelist that can be changed online.
    value: 64
  -
    type: const
    name: links-max
    doc: Maximum number of addresses of one node, including link 0.
    value: 4
  -
    type: const
    name: failure-timeout-max-ms
    value: 60000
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
    name: disks-max
    value: 127
  -
    type: const
    name: disk-name-max
    value: 79
  -
    type: const
    name: group-members-max
    value: 64
  -
    type: const
    name: fence-timeout-max-ms
    doc: Maximum duration of a fence attempt.
    value: 3600000
  -
    # Provider features. agreed-msgs: delivers messages to all members in one
    # order. prequorum-fence: may fence a node before its removal is decided.
    # nodelist: accepts a nodelist with the join. (The generator accepts no doc
    # without an enum-name.)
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
        doc: Waiting for the provider module to load.
      -
        name: joining
        doc: The provider is joining; there is no view yet.
      -
        name: member
        doc: The local node is in the view.
      -
        name: suspended
        doc: The provider is disconnected, and may recover.
      -
        name: leaving
        doc: The local node is leaving.
      -
        name: evicted
        doc: This node was evicted; listeners must unregister.
      -
        name: left
        doc: The local node has left the cluster; teardown is complete.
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
        doc: In the view, but the provider suspects that it has failed.
  -
    type: enum
    name: nodelist-state
    name-prefix: vcs-nodelist-
    doc: The state of a node in the nodelist.
    entries:
      -
        name: active
        doc: May become a member.
      -
        name: removed
        doc: Cannot vote or join, but may still need fencing.
      -
        name: tombstone
        doc: Was removed and has left the cluster.
  -
    type: enum
    name: link-state
    name-prefix: vcs-link-
    doc: |
      The health of one link from a peer to the local node, relative to the
      other links from that peer.
    entries:
      -
        name: unknown
        doc: No link delivers packets, or the two nodes do not share this link.
      -
        name: up
        doc: The link delivers packets.
      -
        name: unstable
        doc: The link delivers packets, but has recently lost some.
      -
        name: down
        doc: Only other links deliver packets.
  -
    type: enum
    name: level
    doc: The recovery order of groups; lower levels recover first.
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
        doc: Follows the view and the quorum, and belongs to no group.
  -
    type: enum
    name: phase
    doc: The recovery phase of a local listener.
    entries:
      -
        name: stopping
        doc: stop() was called and has not completed.
      -
        name: blocked
        doc: Stopped, and waiting for the cause given in waiting-for.
      -
        name: starting
        doc: start() was called and has not completed.
      -
        name: done
        doc: start() has completed; waiting for the other members.
      -
        name: running
        doc: No recovery is in progress.
      -
        name: evicted
        doc: The node was evicted; the listener must unregister.
      -
        name: withdrawn
        doc: The listener has withdrawn; the other members recover its state.
  -
    type: enum
    name: group-phase
    name-prefix: vcs-group-
    doc: The recovery phase of a group member.
    entries:
      -
        name: joining
        doc: Will join when the current recovery has finished.
      -
        name: stopping
        doc: Has not yet reported that it has stopped.
      -
        name: stopped
        doc: Has stopped, and has not yet completed start().
      -
        name: done
        doc: Has completed start(); waiting for the other members.
      -
        name: running
        doc: No recovery is in progress.
      -
        name: left
        doc: Left cleanly; the resulting recovery has not finished.
      -
        name: failed
        doc: Failed; its state has not been recovered yet.
      -
        name: withdrawn
        doc: Withdrew and needs recovery; the node may still be a cluster member.
  -
    type: enum
    name: fence-state
    name-prefix: vcs-fence-
    doc: The progress of a fence.
    entries:
      -
        name: pending
        doc: No node has taken on the fence operation yet.
      -
        name: claimed
        doc: One node, the fence actor, is attempting the fence.
      -
        name: fenced
        doc: The fence succeeded; recovery may proceed.
      -
        name: storage-fenced
        doc: The node has lost storage access, but may still be running.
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
        doc: The attempt failed; the node may still be running.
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
        doc: Not unfenced yet; the node cannot join a group.
      -
        name: complete
        doc: Unfenced.
      -
        name: degraded
        doc: Unfenced, but a storage path or the watchdog is missing.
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
    name: disk-state
    name-prefix: vcs-disk-state-
    doc: |
      The state of a disk in the disk list. A disk that is added online passes
      through the states registering, activating and active. A disk that is
      removed passes through the states removing and unregistering.
    entries:
      -
        name: active
        doc: Fences cover the disk, and filesystems may use it.
      -
        name: registering
        doc: The nodes are being unfenced on the disk; fences ignore it.
      -
        name: activating
        doc: Fences cover the disk, but no filesystem may use it yet.
      -
        name: removing
        doc: Fences still cover the disk, but no new filesystem may use it.
      -
        name: unregistering
        doc: |
          Fences ignore the disk. Each node keeps its key registered until every
          member has seen this state.
  -
    type: enum
    name: listener-cb
    doc: The callbacks of a user-space listener.
    entries:
      -
        name: none
        doc: No callback is pending; wait for listener-ready.
      -
        name: stop
        doc: Stop, then reply with VCS_LISTENER_OP_STOPPED.
      -
        name: start
        doc: |
          Carries recovery-seq, first, local-node and member.
          Recover, then reply with VCS_LISTENER_OP_DONE.
      -
        name: finish
        doc: All members have completed the recovery of the last start.
      -
        name: message
        doc: A group message; carries nodeid and data.
      -
        name: ended
        doc: |
          The last callback; carries error, which is -ECONNABORTED if this node
          was evicted. Reply with VCS_LISTENER_OP_LEAVE.
      -
        name: cluster-changed
        doc: |
          The view or the quorum has changed; carries quorate.
          Only with notify-changes.
  -
    type: enum
    name: listener-op
    doc: The operations of a user-space listener.
    entries:
      -
        name: stopped
        doc: Acknowledges the stop callback.
      -
        name: done
        doc: |
          Completes the start callback for recovery-seq, with an optional error,
          like vcs_listener_done().
      -
        name: send
        doc: Sends a group message, like vcs_listener_send().
      -
        name: withdraw
        doc: Like vcs_listener_withdraw().
      -
        name: leave
        doc: Unregisters, leaving nothing to recover.
      -
        name: set-dirty
        doc: Declares whether the client has state to recover.
      -
        name: set-waiting-for
        doc: Sets waiting-for, up to 31 characters; empty clears it.
  -
    type: enum
    name: leave-reason
    name-prefix: vcs-leave-
    doc: Why a node is no longer a member. Events report it by name.
    entries:
      -
        name: clean
        doc: It left cleanly.
      -
        name: failed
        doc: It stopped responding.
      -
        name: removed
        doc: It was evicted to keep the remaining nodes connected.
      -
        name: inconsistent
        doc: Its state disagreed with that of the other nodes.
      -
        name: absent
        doc: It is configured, but was absent when the cluster formed.
      -
        name: powered-off
        doc: It was absent, and an administrator confirmed that it is off.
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
        doc: generation, nr-members, uuid
      -
        name: quorum
        doc: quorate, quorum-reason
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
        doc: listener, level, phase, recovery-seq, waiting-for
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
      - fence-failure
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
        doc: Cluster name, from [A-Za-z0-9._-]; not 'providers'.
        checks:
          max-len: name-max
      -
        name: provider
        type: string
        doc: Provider name, from [a-z0-9_-].
        checks:
          max-len: name-max
      -
        name: options
        type: string
        doc: Comma-separated key=value options.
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
        doc: Leave although the cluster is in use or recovering.
      -
        name: features
        type: u32
        enum: feature
        enum-as-flags: true
      -
        name: owner
        type: string
        doc: The name of the provider's module.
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
        doc: |
          Why the cluster, node or fence is in the reported state.
          Human-readable; programs must not interpret it, except as described
          for the attribute text.
        checks:
          max-len: reason-max
      -
        name: votes
        type: u32
        doc: The votes of one node.
      -
        name: expected-votes
        type: u32
      -
        name: quorum
        type: u32
      -
        name: local-node
        type: u32
        doc: The local node ID; 0 before the first view.
      -
        name: nodeid
        type: u32
        checks:
          min: 1
      -
        name: incarnation
        type: u64
        display-hint: hex
        doc: Compare only for equality; 0 means all earlier incarnations.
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
          Why the cluster ended, as a negative errno, or 0. ENOENT means that
          the provider does not exist. For a listener, the error with which it
          ended or its start failed.
      -
        name: waiting-for
        type: string
        doc: |
          A stable identifier, not a message: empty, or CAUSE[:ARGUMENT], where
          the argument is a node ID or a name. It is a string because the client
          of a listener may define its own causes.
          Documentation/ABI/testing/sysfs-cluster lists the causes for a
          listener. A cluster reports module:ALIAS, view, provider, listeners,
          quorum, heartbeat:NODEID, sync, unfence:METHOD, or the cause of its
          first waiting listener.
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
        doc: The time spent in the current state, in milliseconds.
      -
        name: fence-state
        type: u32
        enum: fence-state
      -
        name: actor
        type: u32
        doc: The node that is performing or has completed the fence, or 0.
      -
        name: method
        type: string
        doc: The fence method being tried, or the one that succeeded.
      -
        name: attempts
        type: u32
      -
        name: request
        type: u64
        doc: The ID of the local fence request; 0 if there is none.
      -
        name: cookie
        type: u64
        doc: Identifies an accepted fence request, or a listener's client.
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
        doc: |
          Human-readable; programs must not interpret it. It refers to nodes as
          "{node 2}" or "{node 2,3}", which a program may replace with their
          names. The attributes reason and quorum-reason use the same notation.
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
        doc: Consecutive within a network namespace; a gap means lost events.
      -
        name: event
        type: u32
        enum: event
      -
        name: grace-left-ms
        type: u64
        doc: |
          The time until a suspended node loses quorum, in milliseconds. Present
          only during that grace period.
      -
        name: node
        type: nest
        nested-attributes: nodelist-entry
        multi-attr: true
        doc: One nodelist entry.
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
        doc: The fence delay that lets the lower node ID win a fence race.
      -
        name: group-phase
        type: u32
        enum: group-phase
      -
        name: recovery-seq
        type: u64
        doc: |
          The recovery sequence number. The high 32 bits are the generation in
          which the recovery began, and the low 32 bits count recoveries within
          that generation.
      -
        name: member
        type: nest
        nested-attributes: group-member
        multi-attr: true
        doc: One member of a group.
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
        doc: No recovery has finished since the group was created.
      -
        name: data
        type: binary
        checks:
          min-len: 1
          max-len: group-message-max
      -
        name: self-fence
        type: flag
        doc: Reboot this node on eviction, because writeback cannot be stopped.
      -
        name: callback-timeout-ms
        type: u32
        doc: The timeout of listener callbacks, in milliseconds.
      -
        name: config-version
        type: u64
        doc: The version of the nodelist; odd during a change.
      -
        name: stored-version
        type: u64
        doc: The config-version of the nodelist on the local disk.
      -
        name: nodelist-state
        type: u32
        enum: nodelist-state
        doc: The state of a nodelist entry.
      -
        name: has-stored
        type: flag
        doc: This member has stored this config-version.
      -
        name: two-node
        type: flag
        doc: Either of two nodes may continue alone after fencing the other.
      -
        name: nr-keys
        type: u32
        doc: 2 while both the old and the new key are accepted, otherwise 1.
        checks:
          min: 1
          max: 2
      -
        name: user-data
        type: binary
        doc: Distributed with the nodelist; opaque to the kernel.
        checks:
          max-len: user-data-max
      -
        name: nodelist-blob
        type: binary
        doc: The serialized nodelist, for storing on disk. Contains secrets.
        checks:
          max-len: nodelist-blob-max
      -
        name: power-fence-required
        type: flag
        doc: Storage fencing is not enough; power the node off.
      -
        name: storage-fence-ok
        type: flag
        doc: Storage fencing of a failed member is sufficient for recovery.
      -
        name: dirty
        type: u8
        doc: |
          1 if the client has, or is about to have, state that the other members
          would need to recover; otherwise 0.
        checks:
          max: 1
      -
        name: callback-seq
        type: u64
        doc: The sequence number of a callback to a user-space listener.
      -
        name: client-timeout-ms
        type: u32
        doc: How long a listener's client may be absent or unresponsive.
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
        type: u8
        doc: |
          1 if the module of a fence method is loaded, otherwise 0.
      -
        name: agent-unfence-pending
        type: flag
        doc: Fence agents must unfence this node; send unfence-done afterwards.
      -
        name: override-quorum
        type: flag
        doc: |
          Change the nodelist without a majority. The sender asserts that no
          majority exists, and that every node that does not remain in the
          nodelist is powered off.
      -
        name: total-votes
        type: u32
        doc: The sum of the votes of the members in the view.
      -
        name: quorum-reason
        type: string
        doc: |
          Why this node has or lacks quorum. Human-readable; programs must not
          interpret it.
        checks:
          max-len: reason-max
      -
        name: slot
        type: u32
        doc: A small number that identifies a member within its group.
      -
        name: hostname
        type: string
        doc: The host name of a group member, without the domain.
      -
        name: notify-changes
        type: flag
        doc: The client wants cluster-changed callbacks.
      -
        name: disks
        type: string
        doc: A disk list, in the form of the join option disks=.
        checks:
          max-len: options-max
      -
        name: tie-breaker
        type: u32
        doc: |
          The ID of the node that decides an even split: members that include
          this node are quorate with exactly half of expected-votes. Absent if
          there is no such node.
      -
        name: link
        type: nest
        multi-attr: true
        nested-attributes: nodelist-link
        doc: |
          A link of a node. The address of link 0 is that of the enclosing node,
          so link 0 appears only in replies. All links use the node's port.
      -
        name: link-number
        type: u32
        checks:
          max: 3
      -
        name: link-state
        type: u32
        enum: link-state
        doc: Ignored in a request.
      -
        name: failure-timeout-ms
        type: u32
        doc: |
          How long a node may be silent before it is suspect. In a nodelist, 0
          selects the timing of the join options.
        checks:
          max: failure-timeout-max-ms
      -
        name: outdated
        type: flag
        doc: |
          The node lost its votes when quorum was forced, and may still use an
          earlier nodelist. Ignored in a request.
      -
        name: prequorum
        type: u8
        doc: 1 if the provider has requested the fence, which then runs without quorum.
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
        name: link
      -
        name: outdated
  -
    name: nodelist-link
    subset-of: vcs
    attributes:
      -
        name: link-number
      -
        name: address
      -
        name: link-state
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
      -
        name: slot
      -
        name: hostname

operations:
  name-prefix: vcs-cmd-
  enum-name: vcs-cmd
  list:
    -
      name: join
      doc: |
        Start joining a cluster. Optional: options, key, node (one per node; its
        port and votes, default 1, are optional) and nodelist-blob. The blob is
        the last one that get-nodelist returned, and overrides the nodes. An
        empty blob means that the given nodes are the stored nodelist, with
        config-version 0.

        The command returns immediately, because the provider may have to be
        loaded. The outcome is a cluster-state event: member, or left with error
        and reason. The get commands keep showing a cluster that has ended until
        its name is joined again, four more clusters have ended, or the network
        namespace is destroyed.

        Errors: EEXIST, the name is in use; EALREADY, it is in use with the same
        provider, options, key and nodes; EINVAL, an invalid option; EBUSY,
        stateful listeners of an earlier incarnation are still registered.

        The handler, not genetlink, validates the request, so that the key is
        wiped even from a malformed request.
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
        Start leaving a cluster; force is optional. The outcome is an event, as
        for join.

        Errors: EBUSY, a stateful listener is registered; EAGAIN, a recovery is
        in progress; ESHUTDOWN, this node is already leaving.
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
        pre: vcs-nl-listing-dump-start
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
            - reason
            - quorate
            - quorum-reason
            - total-votes
            - expected-votes
            - quorum
            - tie-breaker
            - local-node
            - incarnation
            - nr-members
            - error
            - waiting-for
            - callback-timeout-ms
            - failure-timeout-ms
            - grace-left-ms
            - agent-unfence-pending
      dump:
        pre: vcs-nl-cluster-dump-start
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
        pre: vcs-nl-listing-dump-start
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
      doc: |
        List the listeners of a cluster on this node. Without a cluster, list
        the kernel listeners that wait for this node to join their clusters.
      attribute-set: vcs
      dump:
        pre: vcs-nl-listing-dump-start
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
        pre: vcs-nl-listing-dump-start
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
            - prequorum
    -
      name: get-log
      doc: |
        Dump the cluster log, which is kept when the same name is joined again.
        A fence attempt whose method reported success or failure has the code
        fence-success or fence-failure instead of fence-attempt.
      attribute-set: vcs
      dump:
        pre: vcs-nl-log-dump-start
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
        Request that the cluster fence the current incarnation of a node.
        Incarnation and reason are optional.

        Errors: ENOENT, no such member; ESTALE, the member has a different
        incarnation; EINVAL, the local node, which must leave instead;
        EOPNOTSUPP, the provider lacks agreed messages; ENOTCONN, this node is
        not a member; ESHUTDOWN, this node is leaving; EAGAIN, too many requests
        are in progress.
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
        its pending fences or, with the optional incarnation, only the fences of
        that incarnation and earlier ones.

        Errors: ENOENT, no fence of the node is pending; ESTALE, the pending
        fence is for a different incarnation; ENOTCONN, this node is not a
        member; EAGAIN, too many requests are in progress.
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
        text is logged as the error of one failed attempt.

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
        A fence request is waiting for fence-accept. After ENOBUFS, use
        get-fence. Joining this multicast group needs CAP_SYS_ADMIN.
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
          - quorum-reason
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
        A fence request, accepted or not, has ended without a result: the node
        was fenced in another way, quorum was lost, the request timed out, or
        the cluster is ending. Kill the agent immediately, because the node may
        be allowed to rejoin. Before each retry, check with get-fence that the
        request still exists.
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
        List the members of each group, on all nodes; listener is the group
        name. A departed member is listed until the group has recovered.
      attribute-set: vcs
      dump:
        pre: vcs-nl-listing-dump-start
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
            - level
    -
      name: listen
      doc: |
        Join a group, like vcs_register_listener(); only in the initial network
        namespace. Optional: level (default user), client-timeout-ms (default
        10000), storage-fence-ok, dirty (default 1), self-fence and
        notify-changes.

        The listener outlives the socket. If the socket is closed, another
        client must take over the listener by sending the same request within
        client-timeout-ms; otherwise this node leaves the cluster as failed. The
        same applies if the client is unresponsive for that long while a
        callback is pending. A listener that was never started, or is not dirty,
        is simply unregistered instead.

        The reply has the cookie, which identifies the client on any socket, and
        the recovery-seq and members of the last start that the previous client
        received.

        Errors: EBUSY, another client has the listener; EEXIST, a kernel
        listener has the name; EINVAL, the group has a different level or
        fencing requirement; EPROTO, the group has a version; EPERM, self-fence
        is set but rebooting is not allowed; ESHUTDOWN, this node is leaving;
        EOPNOTSUPP, the provider lacks agreed messages; EAGAIN, the listener is
        being released, so retry.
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
            - notify-changes
        reply:
          attributes:
            - cookie
            - recovery-seq
            - member
    -
      name: listener-ready
      doc: |
        A callback is pending; fetch it with listener-next. Sent to the socket
        that sent listen.
      attribute-set: vcs
      event:
        attributes:
          - cluster
          - listener
    -
      name: listener-next
      doc: |
        Fetch the next callback. The optional callback-seq acknowledges the last
        one received; an unacknowledged callback is repeated. A message counts
        as processed once it is acknowledged.

        The group-phase of a member is joining if it is new since the last
        finished recovery, stopped if it was already a member then, and left,
        failed or withdrawn if it has departed. Each member also carries its
        slot, the recovery-seq at which it joined and, if known, its hostname
        and address.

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
            - quorate
            - error
    -
      name: listener-op
      doc: |
        Perform the listener operation in op, with the attributes that it needs.

        Errors: ESTALE, the cookie is not valid or the recovery was aborted;
        EINVAL, no stop is in progress; EAGAIN, 64 messages are in flight;
        ENOTCONN, the listener has withdrawn or ended.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cookie
            - op
            - recovery-seq
            - error
            - data
            - dirty
            - waiting-for
    -
      name: get-nodelist
      doc: |
        Show the nodelist, including removed nodes. Stored-version and key are
        present only if they exist. A delay-ms of 0 selects the value given at
        join. If nodelist-blob is present, write it to a file that only root can
        read, and send nodelist-stored. Poll after each event, and periodically.

        Errors: EOPNOTSUPP, the provider has no nodelist; ENOTCONN, the provider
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
            - failure-timeout-ms
            - nr-keys
            - key
            - user-data
            - node
            - nodelist-blob
    -
      name: set-nodelist
      doc: |
        Propose a new nodelist: send the reply of get-nodelist with the changes,
        with new nodes last, and without has-stored and link 0. Setting nr-keys
        to 2 generates a new key, which is accepted along with the old one;
        setting it back to 1 retires the old key. Override-quorum and
        failure-timeout-ms are optional.
        Success only means that the change is being attempted: check with
        get-nodelist, and retry.

        Errors: those of set() in struct vcs_nodelist_ops; EAGAIN, a node
        would become a tombstone while its fence is pending.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - config-version
            - two-node
            - delay-ms
            - failure-timeout-ms
            - nr-keys
            - user-data
            - node
            - override-quorum
    -
      name: nodelist-stored
      doc: |
        Report that the blob of config-version is on the local disk, and that
        the sender will store later versions too.

        disks is the disk list that belongs to this version, or an empty string
        if the list has never been changed online. A node that joined with the
        option disks= is not unfenced until it has the disk list of the current
        version. Version 0 needs no disk list.

        Errors: ESTALE, that version was not waiting to be stored; EINVAL, the
        disk list is invalid.
      attribute-set: vcs
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - config-version
            - disks
    -
      name: unfence-done
      doc: |
        Report that the fence agents have unfenced this node since this
        incarnation became a member. With unfence_agent=1, the node joins no
        group until then.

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
        pre: vcs-nl-listing-dump-start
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
