/* A model of node leases, claims, the cluster record, ties, joins and the challenge. Run ./check.
 *
 * Node 0 founds a cluster, and nodes 1 and 2 may join it. Any node may crash, claim any other for any reason, keep a
 * stale copy of the record, or lose the store. A founder of a second cluster may appear at any time.
 *
 * Time is modeled by order: a wait can end as soon as everything that it outlasts has expired. A round of messages is
 * one step, and a claim is never withdrawn. A node joins here when every voter counts it, which is the subject of
 * voters.pml. Until then it has no lease and is in no quorum. Sets of nodes are bit masks.
 *
 * Each macro below puts back a shortcut, and must break a property. Evidence about an address can be false at any
 * time, so a shortcut that trusts it is always enabled. */
#define BIT(n) (1 << (n))
#define HAS(set, n) (((set) & BIT(n)) != 0)
#define SIZE(set) (((set) & 1) + (((set) >> 1) & 1) + (((set) >> 2) & 1))
#define EXITED(set) ((alive & (set)) == 0)

#ifndef ADDRESS_ENDS_LEASE
#define ADDRESS_ENDS_LEASE 0
#endif
#ifndef ADDRESS_LETS_MINORITY_CONTINUE
#define ADDRESS_LETS_MINORITY_CONTINUE 0
#endif
#ifndef ADDRESS_FREES_RECORD
#define ADDRESS_FREES_RECORD 0
#endif
#ifndef PROOF_NEEDS_NO_LEASE
#define PROOF_NEEDS_NO_LEASE 0
#endif
#ifndef TIE_NEEDS_NO_STORE
#define TIE_NEEDS_NO_STORE 0
#endif
#ifndef JOINERS_DO_NOT_COUNT
#define JOINERS_DO_NOT_COUNT 0
#endif
#ifndef CHALLENGED_RECORD_CONFIRMS
#define CHALLENGED_RECORD_CONFIRMS 0
#endif
#ifndef LOCKS_NEED_NO_CONFIRMATION
#define LOCKS_NEED_NO_CONFIRMATION 0
#endif
#ifndef LEASE_HOLDERS_DO_NOT_READ
#define LEASE_HOLDERS_DO_NOT_READ 0
#endif

byte alive = 1, joined = 1;
byte downed;                /* Nodes whose entities and locks may have moved. */
byte voters = 1, out;       /* The record in the store. */
bool isChallenged, isReplaced;
byte seenVoters[3], seenOut[3];
byte grantors[3];           /* The voters that know of a node's lease; 0 if it has none. */
byte claims[3];
byte outlivedAll;           /* Nodes that held a lease while they had proof that both others had exited. */
byte confirmed;             /* Nodes whose confirmation of the record has not expired. */
byte confirmedBefore;       /* Those among them whose confirmation is older than the challenge. */
byte hasStore;              /* Nodes that have reached the store, without a pause, ever since the challenge. */

#define LEASED ((grantors[0] != 0) | ((grantors[1] != 0) << 1) | ((grantors[2] != 0) << 2))
#define IS_CURRENT(n) (!isReplaced && seenVoters[n] == voters && seenOut[n] == out)
#define MAY_WRITE(n) (HAS(alive & voters, n) && IS_CURRENT(n))
#define AGAINST(n, side) SIZE((JOINERS_DO_NOT_COUNT -> seenVoters[n] & 1 : joined & ~seenOut[n]) & ~(side))
#define IS_QUORUM(n, side) (HAS(seenVoters[n], n) && (seenVoters[n] == BIT(n) || \
        SIZE(seenVoters[n] & (side)) + TIE_NEEDS_NO_STORE > AGAINST(n, side)))
#define GRANTS(v, n) (HAS(alive, v) && !HAS(claims[v] | seenOut[v], n) && !HAS(claims[n], v) && \
        (seenOut[v] & ~seenOut[n]) == 0 && (seenVoters[v] & ~(seenVoters[n] | seenOut[n])) == 0)
#define FENCES(v, n) (HAS(alive, v) && HAS(claims[v], n) && (!HAS(grantors[n], v) || ADDRESS_ENDS_LEASE))

inline stop(n) {
    alive = alive & ~BIT(n);
    confirmed = confirmed & alive;
    confirmedBefore = confirmedBefore & alive;
    hasStore = hasStore & alive;
    outlivedAll = outlivedAll & alive;
    grantors[n] = 0; claims[n] = 0; seenVoters[n] = 0; seenOut[n] = 0
}

/* A change of voters counts as a grant to every member, unless this node is the one that remains of two. */
inline adoptRecord() {
    if
    :: !IS_CURRENT(a) && !(SIZE(seenVoters[a]) == 2 && voters == BIT(a) && (out & ~seenOut[a] & ~seenVoters[a]) == 0) ->
        grantors[b] = (grantors[b] -> grantors[b] | BIT(a) : 0);
        grantors[c] = (grantors[c] -> grantors[c] | BIT(a) : 0)
    :: else
    fi;
    seenVoters[a] = voters;
    seenOut[a] = out
}

/* Every write by a member cancels a challenge. */
inline writeRecord(added, removed) {
    voters = (voters | (added)) & ~(removed);
    out = out | (removed);
    isChallenged = false; confirmedBefore = 0; hasStore = 0;
    adoptRecord()
}

/* The steps of node a. It runs once for each order of the other two. */
proctype node(byte a, b, c) {
end:
    do
    :: d_step { !HAS(joined, a) -> joined = joined | BIT(a); alive = alive | BIT(a) }
    :: d_step { HAS(alive, a) -> stop(a) }

    /* Leases. A third grantor would only add a voter that waits. */
    :: d_step { HAS(alive, a) && IS_QUORUM(a, BIT(a)) -> grantors[a] = BIT(a) }
    :: d_step { HAS(alive, a) && GRANTS(b, a) && IS_QUORUM(a, BIT(a) | BIT(b)) -> grantors[a] = BIT(a) | BIT(b) }
    :: d_step { grantors[a] != 0 -> grantors[a] = 0 }

    /* Claims and downing. */
    :: d_step { HAS(alive, a) && HAS(joined, b) -> claims[a] = claims[a] | BIT(b) }
    :: d_step { FENCES(a, c) && IS_QUORUM(a, BIT(a)) -> downed = downed | BIT(c) }
    :: d_step { FENCES(a, c) && FENCES(b, c) && GRANTS(b, a) && IS_QUORUM(a, BIT(a) | BIT(b)) ->
                downed = downed | BIT(c) }

    /* Writes: a join, a removal, a tie, the survivor of a dead majority, and the answer to a challenge.
     * Pekko makes a joiner a voter only when the gossip has converged, so no downing is under way then. */
    :: d_step { MAY_WRITE(a) && HAS(joined & ~voters & ~out & ~downed, b) && (downed & ~out) == 0 ->
                writeRecord(BIT(b), 0) }
    :: d_step { MAY_WRITE(a) && HAS(downed & ~out, b) && !HAS(downed, a) -> writeRecord(0, BIT(b)) }
    :: d_step { MAY_WRITE(a) && voters == (BIT(a) | BIT(b)) && HAS(claims[a], b) &&
                (!HAS(joined & ~out, c) || HAS(claims[a], c) || GRANTS(c, a)) ->
                writeRecord(0, claims[a]) }
    :: d_step { HAS(alive, a) && joined == 7 && (grantors[a] != 0 || PROOF_NEEDS_NO_LEASE) &&
                (EXITED(BIT(b) | BIT(c)) || ADDRESS_LETS_MINORITY_CONTINUE) -> outlivedAll = outlivedAll | BIT(a) }
    :: d_step { MAY_WRITE(a) && HAS(outlivedAll, a) -> writeRecord(0, BIT(b) | BIT(c)) }
    :: d_step { MAY_WRITE(a) && isChallenged -> writeRecord(0, 0) }

    /* Reads and confirmations. A confirmation that arrives in a vote expires with the voter's. */
    :: d_step { HAS(alive, a) && (isReplaced || HAS(out, a)) -> stop(a) }
    :: d_step { HAS(alive & ~out, a) && !isReplaced ->
                adoptRecord();
                if
                :: !isChallenged || CHALLENGED_RECORD_CONFIRMS ->
                    confirmed = confirmed | BIT(a); confirmedBefore = confirmedBefore & ~BIT(a)
                :: else
                fi }
    :: d_step { HAS(alive, a) && HAS(confirmed, b) ->
                confirmed = confirmed | BIT(a);
                confirmedBefore = (HAS(confirmedBefore, b) -> confirmedBefore | BIT(a) : confirmedBefore & ~BIT(a)) }
    :: d_step { HAS(confirmed, a) -> confirmed = confirmed & ~BIT(a); confirmedBefore = confirmedBefore & ~BIT(a) }
    :: d_step { HAS(hasStore, a) -> hasStore = hasStore & ~BIT(a) }
    od
}

/* The wait of a challenge outlasts every earlier confirmation, and the time in which a reader answers. */
#define READERS (LEASE_HOLDERS_DO_NOT_READ -> hasStore & ~LEASED : hasStore)
proctype founder() {
end:
    do
    :: d_step { !isChallenged && !isReplaced ->
                isChallenged = true; confirmedBefore = confirmed; hasStore = alive & voters }
    :: d_step { isChallenged && confirmedBefore == 0 && READERS == 0 -> isReplaced = true }
    :: d_step { (EXITED(voters) || ADDRESS_FREES_RECORD) && LEASED == 0 -> isReplaced = true }
    od
}

#define LOCK_HOLDERS (LOCKS_NEED_NO_CONFIRMATION -> LEASED : LEASED & confirmed)
proctype properties() {
end:
    do
    :: d_step {
        assert((LEASED & downed) == 0);             /* No downed node has a lease. */
        assert(!isReplaced || LOCK_HOLDERS == 0);   /* The locks of two clusters never overlap. */
        assert(!isReplaced || hasStore == 0)        /* A living cluster that reaches the store is never replaced. */
       }
    od
}

init {
    atomic {
        run node(0, 1, 2); run node(0, 2, 1); run node(1, 0, 2); run node(1, 2, 0); run node(2, 0, 1); run node(2, 1, 0);
        run founder(); run properties()
    }
}
