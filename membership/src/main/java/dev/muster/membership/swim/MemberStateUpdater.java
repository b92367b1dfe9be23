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
 * Applies membership updates to the member table, and starts, confirms and expires suspicions.
 *
 * <p>An update about a known member is merged by {@link MemberState#merge}. If that changes the member's state, the
 * change is stored, queued for gossip and reported as an output. This class also handles the cases that a merge does
 * not cover: updates about this node (delegated to {@link LocalMember}), about unknown nodes, about nodes with a
 * tombstone, and about a different uid at a known address.
 *
 * <pre>
 * ALIVE --failed probe--&gt; SUSPECT --suspicion timeout--&gt; UNREACHABLE
 *   ^                        |                                |
 *   +------------------------+---- higher incarnation --------+
 *
 * any status --&gt; LEFT or REMOVED (final; only a tombstone is kept)
 * </pre>
 *
 * <p>The full precedence table is in docs/internals/failure-detection.md, and every cell of it is tested. Not thread
 * safe.
 */
final class MemberStateUpdater {
    /** The channel through which an update arrived. */
    enum Origin {
        /** Piggybacked on a message, or derived from the sender's incarnation in the packet header. */
        GOSSIP,
        /** Received in an anti-entropy exchange, so it may be stale. */
        EXCHANGE,
        /**
         * Received in an exchange shortly after this node started. The other members already have it, so new members
         * are not gossiped.
         */
        INITIAL_EXCHANGE
    }

    /**
     * Once the gossip queue has this many updates, unverified tombstones and responses to stale updates are no longer
     * queued.
     */
    private static final int MAX_QUEUE_SIZE_FOR_TOMBSTONE_GOSSIP = 256;

    /** A single failed probe can worsen local health by two. */
    private static final int MIN_DOUBTFUL_HEALTH_SCORE = 3;

    private static final int MAX_ECHOES_PER_PERIOD = 256;

    private static final long NEVER_NANOS = Long.MAX_VALUE / 4;

    final LocalMember localMember;

    private final SwimState state;
    private final PeerLocator locator;
    private final Consumer<MemberState> onMemberAdded;
    private final SuspicionTimers suspicions = new SuspicionTimers();
    private final Set<NodeId> echoRecipients = new HashSet<>();
    private long echoPeriodStartNanos;
    private Predicate<MemberState> strangerTest = update -> false;

    /** Creates an updater that calls {@code onMemberAdded} for each node that it adds to the member table. */
    MemberStateUpdater(SwimState state, PeerLocator locator, Consumer<MemberState> onMemberAdded, long nowNanos) {
        this.state = state;
        this.localMember = new LocalMember(state);
        this.locator = locator;
        this.onMemberAdded = onMemberAdded;
        this.echoPeriodStartNanos = nowNanos;
    }

    /** Validates an update about any node, including this one, and applies it according to the precedence rules. */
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

    /**
     * Treats a packet as proof that its sender is alive at the incarnation in the header. If the sender is still
     * suspect or unreachable afterward, its state is echoed back so that it can refute.
     */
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

    /** Sends a node the state that is stored for it, at most once per node and protocol period. */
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

    /**
     * Suspects {@code target} after a probe by this node failed, and optionally asks other members to confirm the
     * suspicion. Does nothing if the target's incarnation has changed since the probe started or it is already
     * unreachable.
     */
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

    void markOverdueSuspectsUnreachable(long nowNanos) {
        for (NodeId suspect : suspicions.overdueSuspects(suspicionClockNanos(nowNanos))) {
            MemberState current = state.table.find(suspect);
            if (current == null || current.status() != Status.SUSPECT) {
                suspicions.cancel(suspect);
            } else if (isDoubtful(nowNanos, current)) {
                suspicions.postpone(suspect, suspicionClockNanos(nowNanos) + state.protocolPeriodNanos);
            } else {
                state.increment(SwimCounter.CONVICTIONS);
                applyTransition(nowNanos, current, current.asUnreachable());
            }
        }
    }

    /**
     * A sick node misses refutations for the same reason that it has missed the ack. Every other node that has received
     * the suspicion runs its own timer, so a real failure is still declared. The survivors of a mass failure have bad
     * local health too, and may get no confirmation, but nobody suspects them.
     */
    private boolean isDoubtful(long nowNanos, MemberState suspect) {
        long maxTimeoutNanos = (long)
                (state.minSuspicionTimeoutNanos() * state.settings.suspicion().factor());
        return state.isEnabled(SwimRule.SELF_DOUBT)
                && state.peerCount() > 1
                && state.health.score() >= MIN_DOUBTFUL_HEALTH_SCORE
                && localMember.hasRefutedSince(nowNanos - 2 * maxTimeoutNanos)
                && suspect.suspectingNodes()
                        .equals(SuspectingNodes.of(state.self.node().uid()));
    }

    /**
     * Returns the time until the next suspicion times out, or {@link #NEVER_NANOS} if none can time out unless a packet
     * arrives.
     */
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

    /**
     * Handles the removal of {@code node} from the cluster. Its status becomes LEFT if it announced that it was
     * leaving, and REMOVED otherwise.
     */
    void removeMember(long nowNanos, NodeId node) {
        MemberState current = state.table.find(node);
        markFinal(nowNanos, node, current != null && current.isLeaving() ? Status.LEFT : Status.REMOVED);
    }

    /** Drops nodes that are not cluster members and have been unreachable for longer than the tombstone lifetime. */
    void evictUnreachableNonMembers(long nowNanos, Predicate<NodeId> isMember) {
        List<MemberState> expired = new ArrayList<>();
        long retentionNanos = state.settings.exchange().tombstoneLife().toNanos();
        state.table.forEachMatching(
                update -> update.status() == Status.UNREACHABLE
                        && !isMember.test(update.node())
                        && nowNanos - state.getOrCreatePeer(update.node()).unreachableSinceNanos > retentionNanos,
                expired::add);
        expired.forEach(this::evict);
    }

    void ignoreStrangers(Predicate<MemberState> test) {
        strangerTest = test;
        List<MemberState> strangers = new ArrayList<>();
        state.table.forEachMatching(this::isStranger, strangers::add);
        strangers.forEach(this::evict);
    }

    boolean isStranger(MemberState update) {
        return !locator.isClusterMember(update.node()) && strangerTest.test(update);
    }

    /** Drops a node without a tombstone, which would expel it. */
    private void evict(MemberState member) {
        suspicions.cancel(member.node());
        state.table.remove(member.node());
        state.removePeer(member.node());
        state.emit(new SwimOutput.MemberChanged(Optional.of(member), member.withFinalStatus(Status.REMOVED)));
    }

    /** Marks {@code node} as removed because a process with a different uid now listens at its address. */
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

    /**
     * If {@link SwimRule#DISTINGUISH_UIDS} is disabled (simulations only), rewrites the update to refer to the node
     * already known at that address.
     */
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

    /** Records a tombstone for the other node. It must have terminated, because this node listens at its address. */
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

    /**
     * Of two nodes with the same address, one has terminated. Neither gossip nor wall clocks can reliably determine
     * which, so this method pings the address.
     */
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
        } else if (!isStranger(update)) {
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
        if (!merged.metadata().equals(current.metadata()) && isStranger(merged)) {
            evict(current);
        } else if (!merged.equals(current)
                && (state.isEnabled(SwimRule.CONFIRMATIONS) || !differsOnlyInSuspectingNodes(current, merged))) {
            applyTransition(nowNanos, current, merged);
        }
    }

    /** Such a difference is a Lifeguard confirmation, which plain SWIM ignores. */
    private static boolean differsOnlyInSuspectingNodes(MemberState current, MemberState merged) {
        return merged.status() == current.status()
                && merged.incarnation() == current.incarnation()
                && merged.isLeaving() == current.isLeaving()
                && merged.metadata().equals(current.metadata());
    }

    /**
     * Downgrades UNREACHABLE to SUSPECT if it arrived in an exchange. The state may be stale, so the node gets a chance
     * to refute it.
     */
    private MemberState downgradeIfStale(MemberState current, MemberState update, Origin origin) {
        boolean mayBeStale = origin == Origin.EXCHANGE || origin == Origin.INITIAL_EXCHANGE;
        boolean becomesUnreachable = update.status() == Status.UNREACHABLE && current.status() != Status.UNREACHABLE;
        return mayBeStale && becomesUnreachable && state.isEnabled(SwimRule.DISTRUST_STALE_UNREACHABLE)
                ? update.suspectedBy(update.suspectingNodes())
                : update;
    }

    /** Stores a member's new state, updates its suspicion timer, gossips the change and emits an output. */
    private void applyTransition(long nowNanos, MemberState before, MemberState after) {
        state.lastChangeNanos = nowNanos;
        if (isUrgent(before, after)) {
            state.lastStatusChangeNanos = nowNanos;
        }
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

    /** A departure or the removal of an unreachable member races no timeout, and Pekko reports it to every member. */
    private static boolean isUrgent(MemberState before, MemberState after) {
        return switch (after.status()) {
            case ALIVE -> before.status() != Status.ALIVE;
            case SUSPECT, UNREACHABLE -> true;
            case REMOVED -> before.status() != Status.UNREACHABLE;
            case LEFT -> false;
        };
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

    /** Returns Lifeguard's K, or 0 if the cluster is too small to provide that many confirmations. */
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

    /**
     * Records the tombstone of a node that was never in the member table. It is gossiped only while the gossip queue is
     * short.
     */
    private void addUnverifiedTombstone(long nowNanos, MemberState tombstone) {
        if (state.isEnabled(SwimRule.TOMBSTONES)) {
            state.table.addUnverifiedTombstone(tombstone, nowNanos);
        }
        if (state.gossipQueue.size() < MAX_QUEUE_SIZE_FOR_TOMBSTONE_GOSSIP) {
            state.queueForGossip(tombstone);
        }
    }
}
