package dev.muster.membership.swim;

import dev.muster.membership.swim.Fact.Metadata;
import dev.muster.membership.swim.Message.Belief;
import java.util.List;

/** What this node says of itself: its metadata, that it leaves, and the refutation of what others say. Not thread safe. */
final class OwnFact {
    private static final int LEAVE_ACQUAINTANCES = 4;

    private final SwimState state;
    private boolean isExpelled;

    OwnFact(SwimState state) {
        this.state = state;
    }

    void describe(long nowNanos, byte[] metadata) {
        state.self = state.self.describedBy(new Metadata(state.self.metadata().version() + 1, metadata));
        announce(nowNanos);
    }

    void leave(long nowNanos) {
        if (!state.self.isLeaving()) {
            state.self = state.self.leaving();
            announce(nowNanos);
            tellSome(state.self);
        }
    }

    void farewell() {
        tellSome(state.self.ended(Status.LEFT));
    }

    private void tellSome(Fact fact) {
        int enough =
                LEAVE_ACQUAINTANCES + (int) Math.ceil(StrictMath.log(state.clusterSize() + 1.0) / StrictMath.log(2));
        for (Fact listener : state.pick(enough, SwimState::isAlive)) {
            state.sendBare(listener.node(), new Message.Gossip(), List.of(fact));
        }
    }

    /** Spreads what this node says of itself. */
    private void announce(long nowNanos) {
        state.changedNanos = nowNanos;
        state.spread(state.self);
    }

    /** What others say of this node. */
    void hear(long nowNanos, Fact fact) {
        if (fact.status().isFinal()) {
            expel(fact);
            return;
        }
        if (fact.metadata().compareTo(state.self.metadata()) > 0) {
            state.self = state.self.describedBy(state.self.metadata().after(fact.metadata()));
            announce(nowNanos);
        }
        boolean isMisquoted =
                fact.isLeaving() && !state.self.isLeaving() && fact.incarnation() == state.self.incarnation();
        if (fact.isAccused()) {
            refute(nowNanos, fact);
        } else if (fact.incarnation() > state.self.incarnation() || isMisquoted) {
            raise(nowNanos, fact);
        }
    }

    /** What an answering node believes of this one. */
    void hearBelief(long nowNanos, Belief belief) {
        boolean isAccusation = belief.status() == Status.SUSPECT || belief.status() == Status.UNREACHABLE;
        boolean isPlausible = belief.incarnation() - state.self.incarnation() <= Swim.MOST_JUMP;
        if (isAccusation && isPlausible) {
            refute(nowNanos, state.self.aliveAt(belief.incarnation()));
        }
    }

    /** Others hold this run for gone: said once. A node that leaves has said so itself. */
    private void expel(Fact fact) {
        if (!isExpelled && !(fact.status() == Status.LEFT && state.self.isLeaving())) {
            isExpelled = true;
            state.output(new Output.Expelled(fact));
        }
    }

    /** Raises this node's incarnation above the accusation, and counts that against its health, once for each (SWIM 4.2). */
    private void refute(long nowNanos, Fact accusation) {
        if (accusation.incarnation() < state.self.incarnation() || !state.keeps(Rule.REFUTATION)) {
            return;
        }
        if (raise(nowNanos, accusation)) {
            state.count(Counter.REFUTATIONS);
            state.worsenHealth(1);
        }
    }

    /** Outbids what was said of this node. One that has come to the last incarnation must start anew, as another run. */
    private boolean raise(long nowNanos, Fact said) {
        if (said.incarnation() >= Swim.MOST_INCARNATION) {
            expel(said);
            return false;
        }
        state.self = state.self.aliveAt(Math.max(state.self.incarnation(), said.incarnation()) + 1);
        announce(nowNanos);
        return true;
    }
}
