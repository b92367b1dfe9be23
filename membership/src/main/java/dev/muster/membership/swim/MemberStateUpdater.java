package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimState.Peer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * What a node makes of what it hears of others: the precedence of facts, suspicions and their end.
 * Every cell of the table in docs/internals/failure-detection.md is a test of this class. Not thread safe.
 */
final class MemberStateUpdater {
    /** How a fact came here. */
    enum Origin {
        /** As gossip, beside a message, or by the incarnation that the message bears. */
        GOSSIP,
        /** In an exchange; it may be old. */
        EXCHANGE,
        /** In the exchange that follows on joining: known to all others already. */
        INITIAL_EXCHANGE
    }

    /** While this many updates wait, no hearsay about unknown nodes is added. */
    private static final int MAX_QUEUE_SIZE_FOR_TOMBSTONE_GOSSIP = 256;
    /** The most nodes that are told something in one period. */
    private static final int MAX_ECHOES_PER_PERIOD = 256;

    private static final long NEVER_NANOS = Long.MAX_VALUE / 4;

    final LocalMember localMember;

    private final SwimState state;
    private final PeerLocator locator;
    private final Consumer<MemberState> onMemberAdded;
    private final SuspicionTimers suspicions = new SuspicionTimers();
    private final Set<NodeId> echoRecipients = new HashSet<>();
    private long echoPeriodStartNanos;

    /** Calls {@code onMemberAdded} with each node that is new. */
    MemberStateUpdater(SwimState state, PeerLocator locator, Consumer<MemberState> onMemberAdded, long nowNanos) {
        this.state = state;
        this.localMember = new LocalMember(state);
        this.locator = locator;
        this.onMemberAdded = onMemberAdded;
        this.echoPeriodStartNanos = nowNanos;
    }

    /** Takes a fact for what it is worth. */
    void applyUpdate(long nowNanos, MemberState received, Origin origin) {
        if (!received.isPlausible()) {
            state.increment(SwimCounter.IMPLAUSIBLE_FACTS);
            return;
        }
        MemberState update = ignoreUidIfRuleDisabled(received);
        if (update.node().equals(state.self.node())) {
            localMember.onUpdateAboutSelf(nowNanos, update);
            return;
        }
        MemberState tombstone = state.table.findTombstone(update.node());
        MemberState current = state.table.findByAddress(update.node());
        if (tombstone != null) {
            onUpdateForTombstonedNode(nowNanos, tombstone, update);
        } else if (MemberTable.isSameAddress(update.node(), state.self.node())) {
            onOtherUidAtOwnAddress(nowNanos, update);
        } else if (current == null) {
            onUpdateForUnknownNode(nowNanos, update, origin);
        } else if (current.node().equals(update.node())) {
            merge(nowNanos, current, update, origin);
        } else {
            onOtherUidAtKnownAddress(nowNanos, update);
        }
    }

    /** A packet is proof that its sender lives in its incarnation; one who speaks as if it were not accused is told. */
    void recordSenderAlive(long nowNanos, Packet packet) {
        MemberState current = state.table.find(packet.from());
        if (current == null) {
            if (state.table.findByAddress(packet.from()) != null) {
                locator.verifyAddress(nowNanos, packet.from());
            }
            return;
        }
        Peer peer = state.findPeer(packet.from());
        if (peer != null) {
            peer.suspicionLevel.reset();
        }
        if (packet.incarnation() > current.incarnation()) {
            merge(nowNanos, current, current.aliveAt(packet.incarnation()), Origin.GOSSIP);
        } else if (current.isSuspectOrUnreachable()
                && state.isEnabled(SwimRule.ECHO)
                && !(packet.message() instanceof SwimMessage.Ping)) {
            echoState(nowNanos, packet.from(), current);
        }
    }

    /** Sends {@code update} to the node that should know it, once a period at most. */
    void echoState(long nowNanos, NodeId to, MemberState update) {
        if (nowNanos - echoPeriodStartNanos >= state.protocolPeriodNanos) {
            echoRecipients.clear();
            echoPeriodStartNanos = nowNanos;
        }
        if (echoRecipients.size() < MAX_ECHOES_PER_PERIOD && echoRecipients.add(to)) {
            state.increment(SwimCounter.ECHOES);
            state.sendWithoutQueuedGossip(to, new SwimMessage.Gossip(), List.of(update));
        }
    }

    /** This node itself found {@code target} silent. */
    void suspectAfterFailedProbe(long nowNanos, NodeId target, long incarnation, boolean askWitnesses) {
        MemberState current = state.table.find(target);
        if (current == null || current.incarnation() != incarnation || current.status() == Status.UNREACHABLE) {
            return;
        }
        SuspectingNodes self = SuspectingNodes.of(state.self.node().uid());
        MemberState suspected = current.merge(current.suspectedBy(self));
        if (!suspected.equals(current)) {
            applyTransition(nowNanos, current, suspected);
        }
        if (askWitnesses && state.isEnabled(SwimRule.WITNESSES)) {
            List<MemberState> witnesses = state.pickRandomMembers(
                    2 * state.settings.suspicion().confirmations(),
                    update -> SwimState.isAlive(update)
                            && !suspected
                                    .suspectingNodes()
                                    .contains(update.node().uid()));
            for (MemberState witness : witnesses) {
                state.send(witness.node(), new SwimMessage.WitnessRequest(target, incarnation), List.of(suspected));
            }
        }
    }

    /** Ends the suspicions whose time is over. */
    void markOverdueSuspectsUnreachable(long nowNanos) {
        for (NodeId suspect : suspicions.overdueSuspects(suspicionClockNanos(nowNanos))) {
            MemberState current = state.table.find(suspect);
            suspicions.cancel(suspect);
            if (current != null && current.status() == Status.SUSPECT) {
                state.increment(SwimCounter.CONVICTIONS);
                applyTransition(nowNanos, current, current.asUnreachable());
            }
        }
    }

    /** How long until a suspicion ends, unless something is heard before. */
    long nanosUntilNextSuspicionTimeout(long nowNanos) {
        long deadlineNanos = suspicions.earliestDeadlineNanos();
        if (deadlineNanos == Long.MAX_VALUE) {
            return NEVER_NANOS;
        }
        if (!state.isEnabled(SwimRule.LIVE_CLOCK)) {
            return Math.max(0, deadlineNanos - nowNanos);
        }
        return Math.min(NEVER_NANOS, state.clock.nanosUntil(nowNanos, deadlineNanos));
    }

    private long suspicionClockNanos(long nowNanos) {
        return state.isEnabled(SwimRule.LIVE_CLOCK) ? state.clock.liveTimeNanos(nowNanos) : nowNanos;
    }

    /** The cluster removed {@code node}. */
    void removeMember(long nowNanos, NodeId node) {
        MemberState current = state.table.find(node);
        markFinal(nowNanos, node, current != null && current.isLeaving() ? Status.LEFT : Status.REMOVED);
    }

    /** Forgets nodes that are unreachable for as long as a tombstone lives and that the cluster does not know. */
    void evictUnreachableNonMembers(long nowNanos, Predicate<NodeId> isMember) {
        List<MemberState> expired = new ArrayList<>();
        long retentionNanos = state.settings.exchange().tombstoneLife().toNanos();
        state.table.forEachMatching(
                update -> update.status() == Status.UNREACHABLE
                        && !isMember.test(update.node())
                        && nowNanos - state.getOrCreatePeer(update.node()).unreachableSinceNanos > retentionNanos,
                expired::add);
        for (MemberState member : expired) {
            state.table.remove(member.node());
            state.removePeer(member.node());
            state.emit(new SwimOutput.MemberChanged(Optional.of(member), member.withFinalStatus(Status.REMOVED)));
        }
    }

    /** Another run listens at the address of {@code node}. */
    void removeReplacedNode(long nowNanos, NodeId node) {
        markFinal(nowNanos, node, Status.REMOVED);
    }

    private void markFinal(long nowNanos, NodeId node, Status finalStatus) {
        MemberState current = state.table.find(node);
        if (current != null) {
            applyTransition(nowNanos, current, current.withFinalStatus(finalStatus));
        } else if (state.table.findTombstone(node) == null) {
            addTombstone(nowNanos, MemberState.alive(node, 0).withFinalStatus(finalStatus));
        }
    }

    /** Without the rule that runs differ: as if the fact were about the run that is known. */
    private MemberState ignoreUidIfRuleDisabled(MemberState update) {
        if (state.isEnabled(SwimRule.DISTINGUISH_UIDS)) {
            return update;
        }
        NodeId self = state.self.node();
        MemberState current = state.table.findByAddress(update.node());
        NodeId known = MemberTable.isSameAddress(update.node(), self)
                ? self
                : current == null ? update.node() : current.node();
        return new MemberState(
                known,
                update.startTimeMillis(),
                update.incarnation(),
                update.status(),
                update.isLeaving(),
                update.suspectingNodes(),
                update.metadata());
    }

    /** A fact about another run at this node's own address: it has ended, as this one listens there. */
    private void onOtherUidAtOwnAddress(long nowNanos, MemberState update) {
        addUnverifiedTombstone(nowNanos, update.status().isFinal() ? update : update.withFinalStatus(Status.REMOVED));
    }

    private void onUpdateForTombstonedNode(long nowNanos, MemberState tombstone, MemberState update) {
        if (update.status().compareTo(tombstone.status()) > 0 && update.status().isFinal()) {
            addTombstone(nowNanos, tombstone.merge(update));
        } else if (!update.status().isFinal()) {
            state.increment(SwimCounter.STALE_FACTS);
            if (state.gossipQueue.size() < MAX_QUEUE_SIZE_FOR_TOMBSTONE_GOSSIP) {
                state.gossipQueue.add(tombstone);
            }
        }
    }

    private void onUpdateForUnknownNode(long nowNanos, MemberState update, Origin origin) {
        switch (update.status()) {
            case ALIVE -> addMember(nowNanos, update, origin);
            case SUSPECT -> locator.addUnknownNode(nowNanos, update.node());
            case UNREACHABLE -> {
                if (!state.isEnabled(SwimRule.DISTRUST_STALE_UNREACHABLE)) {
                    addMember(nowNanos, update, origin);
                }
            }
            case LEFT, REMOVED -> addUnverifiedTombstone(nowNanos, update);
        }
    }

    /** Of two runs at one address one has ended; which, hearsay and wall clocks cannot say, so the address is asked. */
    private void onOtherUidAtKnownAddress(long nowNanos, MemberState update) {
        if (update.status().isFinal()) {
            addUnverifiedTombstone(nowNanos, update);
        } else {
            locator.verifyAddress(nowNanos, update.node());
        }
    }

    private void addMember(long nowNanos, MemberState update, Origin origin) {
        if (state.table.size() >= MemberTable.MAX_MEMBERS) {
            state.increment(SwimCounter.MEMBERS_REFUSED);
        } else {
            state.table.put(update);
            state.lastChangeNanos = nowNanos;
            onMemberAdded.accept(update);
            state.emit(new SwimOutput.MemberChanged(Optional.empty(), update));
            if (origin != Origin.INITIAL_EXCHANGE) {
                state.queueForGossip(update);
            }
        }
    }

    private void merge(long nowNanos, MemberState current, MemberState update, Origin origin) {
        if (update.incarnation() - current.incarnation() > Swim.MAX_INCARNATION_JUMP) {
            state.increment(SwimCounter.IMPLAUSIBLE_FACTS);
            return;
        }
        MemberState merged = current.merge(downgradeIfStale(current, update, origin));
        if (!state.isEnabled(SwimRule.SUSPECT_OVERRIDES_ALIVE)
                && update.status() == Status.ALIVE
                && update.incarnation() == current.incarnation()
                && current.status() == Status.SUSPECT) {
            merged = current.aliveAt(current.incarnation());
        }
        if (!merged.equals(current)
                && (state.isEnabled(SwimRule.CONFIRMATIONS) || !differsOnlyInSuspectingNodes(current, merged))) {
            applyTransition(nowNanos, current, merged);
        }
    }

    /** Whether nothing but the suspecting nodes differ: of no account in SWIM without Lifeguard's confirmations. */
    private static boolean differsOnlyInSuspectingNodes(MemberState current, MemberState merged) {
        return merged.status() == current.status()
                && merged.incarnation() == current.incarnation()
                && merged.isLeaving() == current.isLeaving()
                && merged.metadata().equals(current.metadata());
    }

    /** Death that is learned in an exchange may be old: it accuses, and the node may refute. */
    private MemberState downgradeIfStale(MemberState current, MemberState update, Origin origin) {
        boolean mayBeStale = origin == Origin.EXCHANGE || origin == Origin.INITIAL_EXCHANGE;
        boolean becomesUnreachable = update.status() == Status.UNREACHABLE && current.status() != Status.UNREACHABLE;
        return mayBeStale && becomesUnreachable && state.isEnabled(SwimRule.DISTRUST_STALE_UNREACHABLE)
                ? update.suspectedBy(update.suspectingNodes())
                : update;
    }

    /** Replaces {@code before} by {@code after} with all that follows from it. */
    private void applyTransition(long nowNanos, MemberState before, MemberState after) {
        state.lastChangeNanos = nowNanos;
        if (after.status().isFinal()) {
            suspicions.cancel(after.node());
            state.table.remove(after.node());
            state.removePeer(after.node());
            addTombstone(nowNanos, after);
        } else {
            state.table.put(after);
            updateSuspicionTimer(nowNanos, before, after);
            if (after.status() != Status.UNREACHABLE || !differsOnlyInSuspectingNodes(before, after)) {
                state.queueForGossip(after);
            }
        }
        state.emit(new SwimOutput.MemberChanged(Optional.of(before), after));
    }

    private void updateSuspicionTimer(long nowNanos, MemberState before, MemberState after) {
        switch (after.status()) {
            case SUSPECT -> startOrConfirmSuspicion(nowNanos, before, after);
            case UNREACHABLE -> {
                suspicions.cancel(after.node());
                if (before.status() != Status.UNREACHABLE) {
                    state.getOrCreatePeer(after.node()).unreachableSinceNanos = nowNanos;
                }
            }
            case ALIVE -> suspicions.cancel(after.node());
            case LEFT, REMOVED ->
                throw new AssertionError("Unexpected final status when updating the suspicion timer: " + after);
        }
    }

    private void startOrConfirmSuspicion(long nowNanos, MemberState before, MemberState after) {
        boolean isNew = before.status() != Status.SUSPECT || before.incarnation() != after.incarnation();
        if (isNew) {
            state.increment(SwimCounter.SUSPICIONS);
            long minTimeoutNanos = state.minSuspicionTimeoutNanos();
            long maxTimeoutNanos = state.isEnabled(SwimRule.CONFIRMATIONS)
                    ? (long) (minTimeoutNanos * state.settings.suspicion().factor())
                    : minTimeoutNanos;
            suspicions.start(
                    after.node(),
                    suspicionClockNanos(nowNanos),
                    minTimeoutNanos,
                    maxTimeoutNanos,
                    expectedConfirmations());
            int possibleConfirmers = Math.max(1, state.table.reachableCount() - suspicions.size());
            if (possibleConfirmers < state.settings.suspicion().confirmations()) {
                suspicions.capExpectedConfirmations(possibleConfirmers);
            }
        }
        suspicions.setConfirmations(after.node(), after.suspectingNodes().size() - 1);
    }

    /** Lifeguard's K, or 0 when there are too few others to confirm. */
    private int expectedConfirmations() {
        int configured = state.settings.suspicion().confirmations();
        return state.clusterSize() - 2 < configured ? 0 : configured;
    }

    private void addTombstone(long nowNanos, MemberState tombstone) {
        if (state.isEnabled(SwimRule.TOMBSTONES)) {
            state.table.addTombstone(tombstone, nowNanos);
        }
        state.queueForGossip(tombstone);
    }

    /** Of a node that was never known here: remembered, and passed on only while few other updates wait. */
    private void addUnverifiedTombstone(long nowNanos, MemberState tombstone) {
        if (state.isEnabled(SwimRule.TOMBSTONES)) {
            state.table.addUnverifiedTombstone(tombstone, nowNanos);
        }
        if (state.gossipQueue.size() < MAX_QUEUE_SIZE_FOR_TOMBSTONE_GOSSIP) {
            state.queueForGossip(tombstone);
        }
    }
}
