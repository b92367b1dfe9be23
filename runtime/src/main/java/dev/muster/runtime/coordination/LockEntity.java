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

/**
 * The entity that stores the {@link LockState} of one lock, semaphore or leader election. It also holds the long polls
 * of waiting nodes, and replies to them as soon as one of their claims is granted.
 */
@Wire("muster-lock")
final class LockEntity extends DurableEntity<LockEntity, LockState> {
    /** Every poll gets a reply within this time, so that its sender can distinguish a long wait from a lost request. */
    private static final Duration MAX_POLL_DURATION = Duration.ofSeconds(2);

    private final LockMembership membership;
    /** The open polls by node uid. A new poll from a node ends its previous one. */
    private final Map<Long, Waiting<LockGrants>> pendingPolls = new HashMap<>();

    private boolean isPollTimerSet;

    /** Replaces all claims of a node, unless the version is outdated. */
    @Wire("Update")
    record Update(long node, long version, List<LockClaim> claims) implements Request<LockEntity, LockGrants> {}

    /** A long poll that returns when the node has a grant with a token above the highest one it has seen. */
    @Wire("Poll")
    record Poll(long node, long knownToken) implements Request<LockEntity, LockGrants> {}

    /** Ends all open polls. Sent by the poll timer, and when a node has terminated. */
    @Wire("Wake")
    record Wake() implements Request<LockEntity, Void> {}

    LockEntity(LockMembership membership) {
        super(LockState.EMPTY);
        this.membership = membership;
        on(Update.class, this::onUpdate);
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

    private Effect<LockGrants> onUpdate(Update update) {
        LockState granted =
                grantWaitingClaims(state().withNodeClaims(update.node(), update.version(), update.claims()));
        return saveAndReply(
                update.node(),
                granted.withoutAttempts(!granted.isSettled(membership::isMember), this::grantWaitingClaims));
    }

    private Effect<LockGrants> onPoll(Poll poll) {
        membership.subscribeToTerminations(
                id()); // Subscribe before checking the membership, so that no termination is missed in between.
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

    /**
     * Removes the claims of terminated nodes and grants as many waiting claims as possible. The stored token orders the
     * grants. The clock is only a lower bound, which keeps tokens increasing if the store loses its last writes or is
     * restored from a backup.
     */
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
