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
    private static final Duration LONGEST_POLL = Duration.ofSeconds(2);

    private final Members members;
    /** At most one for each node. */
    private final Map<Long, Waiting<Grants>> polls = new HashMap<>();

    private boolean hasTimer;

    /** States all claims of a node. */
    @Wire("Update")
    record Update(long node, long version, List<Claim> claims) implements Request<LockEntity, Grants> {}

    /** Waits until the node has a grant after the last one that it knows. */
    @Wire("Poll")
    record Poll(long node, long knownToken) implements Request<LockEntity, Grants> {}

    /** Answers all polls. */
    @Wire("Wake")
    record Wake() implements Request<LockEntity, Void> {}

    LockEntity(Members members) {
        super(LockState.UNUSED);
        this.members = members;
        on(
                Update.class,
                update -> answer(
                        update.node(), served(state().stated(update.node(), update.version(), update.claims()))));
        on(Poll.class, this::poll);
        on(Wake.class, wake -> {
            hasTimer = false;
            members.unwatch(id());
            answerPolls(node -> true);
            return done();
        });
    }

    @Override
    protected void onPassivate() {
        members.unwatch(id());
    }

    private Effect<Grants> poll(Poll poll) {
        members.watch(id()); // before the look at the members, so that no end falls in between
        if (!hasTimer) {
            hasTimer = true;
            timers().after("polls", LONGEST_POLL, new Wake());
        }
        answerPolls(node -> node == poll.node());
        LockState next = served(state());
        return next.equals(state()) && !next.hasGrantAfter(poll.node(), poll.knownToken())
                ? replyLater(polls.computeIfAbsent(poll.node(), node -> new Waiting<>()))
                : answer(poll.node(), next);
    }

    /** The stored token orders the grants. The clock only keeps tokens growing where a store has lost its last writes, or comes from a backup. */
    private LockState served(LockState stated) {
        Comparator<Claim> order =
                LockKind.LEADER.isKindOf(id()) ? Candidate.order(members.candidates()) : LockState.BY_ARRIVAL;
        return stated.without(members::hasEnded).served(order, TimeUnit.MILLISECONDS.toMicros(now().toEpochMilli()));
    }

    private Effect<Grants> answer(long asker, LockState next) {
        if (next.equals(state())) {
            return reply(next.grantsOf(asker, members::isMember));
        }
        long tokenBefore = state().lastToken();
        return save(next).thenReply(stored -> {
            answerPolls(node -> stored.hasGrantAfter(node, tokenBefore));
            return stored.grantsOf(asker, members::isMember);
        });
    }

    private void answerPolls(LongPredicate isDue) {
        polls.forEach((node, poll) -> {
            if (isDue.test(node)) {
                poll.replyAll(state().grantsOf(node, members::isMember));
            }
        });
        polls.keySet().removeIf(isDue::test);
    }
}
