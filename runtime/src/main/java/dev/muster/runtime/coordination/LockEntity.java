package dev.muster.runtime.coordination;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import dev.muster.sharding.Wire;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

/** Stores one {@link LockState}, and keeps the polls of the nodes that wait for it. */
@Wire("muster-lock")
final class LockEntity extends DurableEntity<LockEntity, LockState> {
    /** A poll is answered after this time at the latest, so that its sender can tell a long wait from a lost request. */
    private static final Duration MAX_POLL_DURATION = Duration.ofSeconds(2);

    private final LockMembership membership;
    /** At most one for each node. */
    private final Map<Long, Waiting<LockGrants>> pendingPolls = new HashMap<>();

    private boolean isPollTimerSet;

    /** States all claims of a node. */
    @Wire("Update")
    record Update(long node, long version, List<LockClaim> claims) implements Request<LockEntity, LockGrants> {}

    /** Waits until the node has a grant after the last one that it knows. */
    @Wire("Poll")
    record Poll(long node, long knownToken) implements Request<LockEntity, LockGrants> {}

    /** Answers all polls. */
    @Wire("Wake")
    record Wake() implements Request<LockEntity, Void> {}

    LockEntity(LockMembership membership) {
        super(LockState.EMPTY);
        this.membership = membership;
        on(
                Update.class,
                update -> saveAndReply(
                        update.node(),
                        grantWaitingClaims(state().withNodeClaims(update.node(), update.version(), update.claims()))));
        on(Poll.class, this::onPoll);
        on(Wake.class, wake -> {
            isPollTimerSet = false;
            membership.unsubscribeFromTerminations(id());
            replyToPolls(node -> true);
            return done();
        });
    }

    @Override
    protected void onPassivate() {
        membership.unsubscribeFromTerminations(id());
    }

    private Effect<LockGrants> onPoll(Poll poll) {
        membership.subscribeToTerminations(id()); // before the look at the members, so that no end falls in between
        if (!isPollTimerSet) {
            isPollTimerSet = true;
            timers().after("polls", MAX_POLL_DURATION, new Wake());
        }
        replyToPolls(node -> node == poll.node());
        LockState newState = grantWaitingClaims(state());
        return newState.equals(state()) && !newState.hasGrantAfterToken(poll.node(), poll.knownToken())
                ? replyLater(pendingPolls.computeIfAbsent(poll.node(), node -> new Waiting<>()))
                : saveAndReply(poll.node(), newState);
    }

    /** The stored token orders the grants. The clock only keeps tokens growing where a store has lost its last writes, or comes from a backup. */
    private LockState grantWaitingClaims(LockState lockState) {
        Comparator<LockClaim> order = LockKind.LEADER.matchesEntityId(id())
                ? LeaderCandidate.successionOrder(membership.leaderCandidates())
                : LockState.BY_ARRIVAL;
        return lockState
                .withoutTerminatedNodes(membership::isKnownTerminated)
                .grantWaitingClaims(order, TimeUnit.MILLISECONDS.toMicros(now().toEpochMilli()));
    }

    private Effect<LockGrants> saveAndReply(long requesterUid, LockState newState) {
        if (newState.equals(state())) {
            return reply(newState.grantsForNode(requesterUid, membership::isMember));
        }
        long previousToken = state().lastToken();
        return save(newState).thenReply(stored -> {
            replyToPolls(node -> stored.hasGrantAfterToken(node, previousToken));
            return stored.grantsForNode(requesterUid, membership::isMember);
        });
    }

    private void replyToPolls(LongPredicate nodeFilter) {
        pendingPolls.forEach((node, poll) -> {
            if (nodeFilter.test(node)) {
                poll.replyAll(state().grantsForNode(node, membership::isMember));
            }
        });
        pendingPolls.keySet().removeIf(nodeFilter::test);
    }
}
