# SPDX-License-Identifier: ((GPL-2.0 WITH Linux-syscall-note) OR BSD-3-Clause)
#
# Run scripts/netlink-generate after a change: the UAPI header, the policies and
# the op table are generated from this file.
---
name: vcs_userbridge
protocol: genetlink-c
c-family-name: vcs-ub-genl-name
c-version-name: vcs-ub-genl-version
doc: |
  Membership of kernel clusters, decided by a daemon in user space.

  A cluster that was joined with the provider "userbridge" waits for a daemon to
  claim it. That daemon owns the cluster until its socket is closed, or until
  the daemon has been silent for longer than its deadline. The owner is the
  socket itself, not its port ID. Every request from the owner carries the
  cluster and the cookie of its claim, and acts in the network namespace of the
  socket. All commands except get need CAP_SYS_ADMIN and CAP_NET_ADMIN in the
  initial user namespace. A rejected request changes nothing; its extended ack
  names the attribute and the remedy. Request attributes are required unless
  described as optional.

  Errors of any command: EINVAL, an attribute is missing, malformed or not valid
  for the command; ERANGE, a number or a length is out of range; ENOENT, no such
  cluster; EPERM, a capability is missing, or the sender is not the owner and
  must claim again. The commands view, quorate, deliver, fence, may-join and
  suspect fail with EAGAIN while the cluster is suspended; send resume first.
  These commands and resume fail with ESHUTDOWN while the node is leaving.

  The kernel's requests (join, leave, submit, fenced) carry a seq that increases
  for the life of the cluster, across owners. The seq of a fenced request is
  allocated when the fence command is accepted, so that request may arrive out
  of order. An outstanding request is sent once to each new owner, with its
  original seq. ENOBUFS on the socket does not lose any request: send ping to
  receive the remaining ones.
uapi-header: linux/vcs_userbridge.h

definitions:
  -
    type: const
    name: state-max
    value: 24576
  -
    type: const
    name: data-max
    value: 1024
  -
    type: const
    name: deadline-min-ms
    value: 100
  -
    type: const
    name: deadline-max-ms
    value: 600000
  -
    type: const
    name: error-min
    value: -4095
  -
    type: const
    name: error-max
    value: -1
  -
    type: enum
    name: how
    enum-name: vcs-ub-how
    name-prefix: vcs-ub-how-
    doc: How to leave the cluster.
    entries:
      -
        name: clean
        doc: Notify the other nodes.
      -
        name: fail
        doc: Leave without notice, so that the node appears to have failed.

attribute-sets:
  -
    name: bridge
    name-prefix: vcs-ub-a-
    enum-name: vcs-ub-attr
    attributes:
      -
        name: pad
        type: pad
      -
        name: cluster
        type: string
      -
        name: cookie
        type: u64
      -
        name: seq
        type: u64
      -
        name: deadline-ms
        type: u32
        checks:
          min: deadline-min-ms
          max: deadline-max-ms
      -
        name: uuid
        type: binary
        checks:
          exact-len: 16
      -
        name: generation
        type: u64
      -
        name: expected-votes
        type: u32
      -
        name: quorum
        type: u32
      -
        name: member
        type: nest
        nested-attributes: node
        multi-attr: true
      -
        name: departed
        type: nest
        nested-attributes: node
        multi-attr: true
      -
        name: quorate
        type: u8
        checks:
          max: 1
      -
        name: reason
        type: string
        doc: Human-readable, and always optional.
      -
        name: position
        type: u64
      -
        name: from
        type: u32
        checks:
          min: 1
      -
        name: data
        type: binary
        checks:
          min-len: 1
          max-len: data-max
      -
        name: nodeid
        type: u32
        checks:
          min: 1
      -
        name: incarnation
        type: u64
      -
        name: fence-cookie
        type: u64
      -
        name: fence-result
        type: u32
        doc: Enum vcs_fence_result of linux/vcs.h.
      -
        name: prev-fenced
        type: flag
        doc: The daemon has proved that no earlier incarnation can do I/O.
      -
        name: error
        type: s32
        doc: A negative errno.
        checks:
          min: error-min
          max: error-max
      -
        name: leave-reason
        type: u32
        doc: Enum vcs_leave_reason of linux/vcs.h, up to VCS_LEAVE_POWERED_OFF.
        checks:
          max: 5
      -
        name: suspect
        type: u8
        checks:
          max: 1
      -
        name: state
        type: binary
        checks:
          max-len: state-max
      -
        name: options
        type: string
      -
        name: how
        type: u32
        enum: how
      -
        name: owner
        type: u32
        doc: The owner's port ID; absent if there is no owner.
      -
        name: silent-ms
        type: u64
      -
        name: grace-ms
        type: u32
      -
        name: suspended
        type: flag
      -
        name: grace-left-ms
        type: u64
        doc: Present only while suspended; 0 once quorum is lost.
      -
        name: pending
        type: u32
        doc: The number of outstanding kernel requests.
      -
        name: load-id
        type: u64
      -
        name: machine-id
        type: binary
        checks:
          exact-len: 16
      -
        name: drained
        type: flag
      -
        name: fenced
        type: u32
        multi-attr: true
        doc: The ID of a node that was fenced before the view was decided.
        checks:
          min: 1
      -
        name: delay-ms
        type: u32
      -
        name: prev-incarnations
        type: binary
        doc: |
          This node's earlier incarnations on the running kernel, as two u64 in
          host byte order.
        checks:
          exact-len: 16
      -
        name: node
        type: nest
        nested-attributes: node
        multi-attr: true
  -
    name: link
    name-prefix: vcs-ub-link-a-
    enum-name: vcs-ub-link-attr
    doc: One link of a node. An unused link has no attributes.
    attributes:
      -
        name: address
        type: binary
        display-hint: ipv6
        doc: The node's address on this link; 4 or 16 bytes.
      -
        name: state
        type: u32
        doc: Enum vcs_link_state of linux/vcs.h; unknown by default.
        checks:
          max: 3
  -
    name: node
    name-prefix: vcs-ub-node-a-
    enum-name: vcs-ub-node-attr
    doc: |
      A member has nodeid, incarnation, joined-generation and votes, and
      optionally prev-fenced and address. A departed node has nodeid,
      incarnation and reason. A configured node has nodeid and votes, and
      optionally link.
    attributes:
      -
        name: pad
        type: pad
      -
        name: nodeid
        type: u32
        checks:
          min: 1
      -
        name: incarnation
        type: u64
      -
        name: joined-generation
        type: u64
      -
        name: votes
        type: u32
      -
        name: prev-fenced
        type: flag
        doc: The daemon has proved that no earlier incarnation can do I/O.
      -
        name: reason
        type: u32
        doc: Enum vcs_leave_reason of linux/vcs.h, up to VCS_LEAVE_POWERED_OFF.
        checks:
          max: 5
      -
        name: address
        type: binary
        display-hint: ipv6
        doc: The member's cluster address; 4 or 16 bytes.
      -
        name: link
        type: nest
        nested-attributes: link
        multi-attr: true
        doc: Up to four links, in the order of their numbers.

operations:
  name-prefix: vcs-ub-cmd-
  enum-name: vcs-ub-cmd
  list:
    -
      name: claim
      doc: |
        Become the owner. The reply describes the kernel's state: incarnation is
        that of the local node; state is present if it was stored; the last
        view, with the position of the last agreed message delivered in it, is
        present if a view was ever accepted; suspended means that resume must be
        sent first. Outstanding requests follow. A claim on the owner's own
        socket ends the previous claim, which suspends the cluster.

        Errors: EBUSY, there is an owner, so wait until its socket is closed;
        EAGAIN (the socket buffer is full) and ENOMEM, claim again; EMSGSIZE,
        the reply is too large.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - deadline-ms
        reply:
          attributes:
            - cluster
            - cookie
            - incarnation
            - grace-ms
            - load-id
            - prev-incarnations
            - machine-id
            - drained
            - suspended
            - state
            - uuid
            - generation
            - expected-votes
            - quorum
            - position
            - member
    -
      name: resume
      doc: |
        Resume a suspended cluster. The daemon asserts that the kernel's view is
        still the last one decided for this node, or that the next decided view
        follows it, and reports whether it is quorate. Consumers are not
        notified if nothing has changed.

        Errors: ESTALE, the kernel has a different view; EINVAL, the cluster is
        not suspended.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - uuid
            - generation
            - quorate
            - reason
    -
      name: view
      doc: |
        Install a decided view, which is validated and accepted as a whole.
        Members are sorted by nodeid. The attributes departed and fenced are
        optional; fenced lists, in ascending order, the non-members for which
        the fence command succeeded before this view was decided. This command
        completes the join request, and cancels the submit requests of earlier
        generations.

        Errors: ESTALE, an old generation; EPROTO, not a valid successor of the
        last view; EINVAL, the view is malformed; ENOMEM, send it again.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - uuid
            - generation
            - expected-votes
            - quorum
            - member
            - departed
            - fenced
    -
      name: quorate
      doc: |
        Report whether the current view is quorate. Required after each view.

        Errors: ESTALE, not the current view.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - uuid
            - generation
            - quorate
            - reason
    -
      name: deliver
      doc: |
        Deliver the next agreed message. Positions start at 1 in each
        generation. Seq is given if and only if from is the local node, and
        completes that submit; local messages are delivered in the order of
        submission. A message that no member understands is accepted and
        ignored.

        Errors: EALREADY, the position was already delivered; EPROTO, a position
        was skipped, from is not a member, an earlier submit comes first, or
        data differs from what was submitted; ESTALE, not the current view, or
        seq has already completed; ENOENT, seq was never requested; EINVAL, seq
        belongs to another request, or from is not the local node.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - uuid
            - generation
            - position
            - from
            - seq
            - data
    -
      name: result
      doc: |
        Acknowledge a fenced request, or a leave request once the other nodes
        have been notified.

        Errors: ENOENT, the request was never sent to this owner; ESTALE, it has
        completed or was cancelled; EINVAL, a different command completes it.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - seq
    -
      name: fence
      doc: |
        Fence a member before its removal is decided. With incarnation 0, fence
        every earlier incarnation of the node, whether or not the node is a
        member. Fence-cookie is any number that is not in use. The optional
        delay-ms lets the other node win a fence race. The result is reported
        once, in a fenced request. A view that relies on the fence must list the
        node in the attribute fenced.

        Errors: EALREADY, the fence-cookie is in use; ENOENT, no member has this
        incarnation, or there is no view yet; EINVAL, the local node; EAGAIN,
        too many fences are in progress or, with incarnation 0, an earlier
        request is still in progress.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - nodeid
            - incarnation
            - fence-cookie
            - delay-ms
    -
      name: may-join
      doc: |
        Check whether a node may be proposed as a member. Prev-fenced is
        optional.

        Errors: EBUSY, a fence of the node is or may be pending; delay its join
        and retry.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - nodeid
            - prev-fenced
    -
      name: join-failed
      doc: |
        Complete the join request with an error; a leave request follows.
        Ignored while the node is leaving.

        Errors: EINVAL, a view was already accepted.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - error
            - reason
    -
      name: evicted
      doc: |
        Report that the other nodes have evicted this node. Consumers discard
        their state, and a leave request follows. Ignored while the node is
        leaving.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - leave-reason
            - reason
    -
      name: suspect
      doc: |
        Mark a member as suspect, or clear the mark. Advisory only.

        Errors: ENOENT, not a member.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - nodeid
            - suspect
            - reason
    -
      name: store
      doc: |
        Replace the opaque state that the kernel keeps for the next daemon. It
        is discarded when the cluster is left.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - state
    -
      name: ping
      doc: |
        Reset the deadline, as any message does. Requests that did not fit into
        the socket buffer are sent now.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
    -
      name: get
      doc: Show one bridge, or list those of the network namespace.
      attribute-set: bridge
      do:
        request:
          attributes:
            - cluster
        reply: &get-reply
          attributes:
            - cluster
            - owner
            - deadline-ms
            - silent-ms
            - grace-ms
            - suspended
            - grace-left-ms
            - generation
            - position
            - pending
      dump:
        reply: *get-reply
    -
      name: join
      doc: |
        Find the other nodes. Options has the join options that the kernel did
        not consume. Reply with view or join-failed.
      attribute-set: bridge
      event:
        attributes:
          - cluster
          - cookie
          - seq
          - incarnation
          - options
    -
      name: leave
      doc: |
        Leave the cluster. Reply with result; the kernel waits at most two
        seconds for the reply, and does not wait if the attribute how is set to
        fail.
      attribute-set: bridge
      event:
        attributes:
          - cluster
          - cookie
          - seq
          - how
    -
      name: submit
      doc: |
        Deliver data to every member in the agreed order, in this generation or
        not at all. Reply with deliver. Transmit the incarnation and seq along
        with the data and discard duplicates, because the previous daemon may
        already have sent it.
      attribute-set: bridge
      event:
        attributes:
          - cluster
          - cookie
          - seq
          - generation
          - data
    -
      name: fenced
      doc: |
        The result of a fence command; only VCS_FENCE_SUCCESS is a success.
        Reply with result.
      attribute-set: bridge
      event:
        attributes:
          - cluster
          - cookie
          - seq
          - nodeid
          - incarnation
          - fence-cookie
          - fence-result
    -
      name: nodes
      doc: |
        Replace the list of the configured nodes and their links, which
        consumers use for their own connections. Advisory only. Send it after
        each claim and whenever it changes. Node is optional.

        Errors: EINVAL, a nodeid is repeated, or there are too many nodes or
        links; ENOMEM, send it again; ESHUTDOWN, the node is leaving.
      attribute-set: bridge
      flags: [admin-perm]
      do:
        request:
          attributes:
            - cluster
            - cookie
            - node
