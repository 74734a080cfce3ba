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
  claim it. That daemon owns it until its socket is closed, or until it has been
  silent for longer than its deadline. The owner is the socket itself, not its
  port ID. Every message of the owner carries the cluster and the cookie of its
  claim, and acts in the network namespace of the socket. All commands but get
  need CAP_SYS_ADMIN and CAP_NET_ADMIN in the initial user namespace. A rejected
  message changes nothing; its extended ack names the attribute and the remedy.
  Request attributes are required unless described as optional.

  Errors of any message: EINVAL, an attribute is missing, malformed or not of
  this command; ERANGE, a number or a length is out of range; ENOENT, no such
  cluster; EPERM, a capability is missing, or the sender is not the owner and
  must claim again. View, quorate, deliver, fence, may-join and suspect fail
  with EAGAIN while the kernel is frozen: resume first. These and resume fail
  with ESHUTDOWN while the cluster is being left.

  The kernel's requests (join, leave, submit, fenced) carry a seq that increases
  for the life of the cluster, across owners. The seq of fenced is allocated
  when fence is accepted, so it may arrive out of order. An unanswered request
  is sent once to each new owner, with its original seq. ENOBUFS on the socket
  loses nothing: send ping.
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
        doc: Tell the others.
      -
        name: fail
        doc: Be seen to fail; say no goodbye.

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
        doc: It is proved that no earlier incarnation can do I/O.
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
        doc: Port ID; absent without an owner.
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
        doc: Only while frozen; 0 once quorum is lost.
      -
        name: pending
        type: u32
        doc: The number of unanswered requests.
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
        doc: A node ID.
        checks:
          min: 1
      -
        name: delay-ms
        type: u32
      -
        name: prev-incarnations
        type: binary
        doc: Incarnations of this node that ran on this kernel, u64 in host order.
        checks:
          exact-len: 16
  -
    name: node
    name-prefix: vcs-ub-node-a-
    enum-name: vcs-ub-node-attr
    doc: |
      A member has nodeid, incarnation, joined-generation and votes, and
      optionally settled and address. A departed node has nodeid, incarnation
      and reason.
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
        doc: It is proved that no earlier incarnation can do I/O.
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
        doc: Where the other nodes reach a member; 4 or 16 bytes.

operations:
  name-prefix: vcs-ub-cmd-
  enum-name: vcs-ub-cmd
  list:
    -
      name: claim
      doc: |
        Become the owner. The reply has the state of the kernel: incarnation is
        that of the local node; state is present if one was stored; the last
        view, with the position of the last record delivered in it, is present
        if one was ever accepted; frozen means that resume must come first.
        Unanswered requests follow. A claim on the owner's own socket ends the
        previous claim, which freezes.

        Errors: EBUSY, there is an owner, so wait until its socket is closed;
        EAGAIN (no room in the socket) and ENOMEM, claim again; EMSGSIZE, the
        reply is too large.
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
        End the freeze. The daemon asserts that the kernel's view is still the
        last one decided for this node, or that the next decided view follows
        it, and reports whether it is quorate. Consumers are not notified if
        nothing has changed.

        Errors: ESTALE, the kernel has another view; EINVAL, it is not frozen.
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
        Members are sorted by nodeid. Departed is optional, and so is fenced:
        the sorted non-members for which fence succeeded before this view was
        decided. Answers join, and cancels the submit requests of earlier
        generations.

        Errors: ESTALE, an old generation; EPROTO, it does not follow from the
        last view; EINVAL, it is malformed; ENOMEM, send it again.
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
        Deliver the next record in the agreed order. Positions start at 1 in
        each generation. Seq is given if and only if from is the local node, and
        answers that submit; local records are delivered in the order of
        submission. A record that no member understands is accepted and ignored.

        Errors: EALREADY, the position was delivered; EPROTO, a position was
        skipped, from is not a member, an earlier submit comes first, or data
        differs from what was submitted; ESTALE, not the current view, or seq
        was answered; ENOENT, seq was never requested; EINVAL, seq belongs to
        another request, or from is not the local node.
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
        Acknowledge leave (the other nodes have been notified) or fenced.

        Errors: ENOENT, never requested of this owner; ESTALE, already answered
        or cancelled; EINVAL, another message answers this request.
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
        Fence a member before its removal is decided or, with incarnation 0,
        every earlier incarnation of a node, member or not. Fence-cookie is any
        number that is not in use. The optional delay-ms lets the other node win
        a fence race. Answered once, by fenced. A view that relies on the fence
        lists the node in fenced.

        Errors: EALREADY, the fence-cookie is in use; ENOENT, no member has this
        incarnation, or there is no view yet; EINVAL, the local node; EAGAIN,
        too many fences are in progress or, with incarnation 0, an earlier one
        is.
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
        Ask whether a node may be proposed as a member. Settled is optional.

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
        Answer join with an error; leave follows. Ignored while the cluster is
        being left.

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
        The other nodes continue without this one. Consumers discard their
        state, and leave follows. Ignored while the cluster is being left.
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
        Mark a member as suspected, or clear the mark. Advisory only.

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
        Find the other nodes. Options has the join options that the kernel does
        not know. Answered by view or join-failed.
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
        Leave the cluster. Answered by result; the kernel waits at most two
        seconds for it, and not at all if how is fail.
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
        Deliver data to every member, in one order, in this generation or not at
        all. Answered by deliver. Send the incarnation and seq along with it and
        deliver it only once, because the previous daemon may already have sent
        it.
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
        The outcome of fence; only VCS_FENCE_SUCCESS is a success. Answered by
        result.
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
