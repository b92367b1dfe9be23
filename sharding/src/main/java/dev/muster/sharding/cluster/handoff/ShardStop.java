package dev.muster.sharding.cluster.handoff;

import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/**
 * Decides the steps in which one shard stops on its owner, for a move or for the end of the node.
 *
 * <pre>
 * SERVING --stop requested--&gt; QUIESCING --all senders flushed, or timeout--&gt; DETACHING --gate empty--+
 *                                                                                                    |
 *    +-- no entity left -- HANDING_BACK &lt;-- time for the queues is over -- PASSIVATING &lt;-------------+
 *    v                                                                          |
 * ANNOUNCING &lt;------------------------- no entity left -------------------------+
 *    |
 *    +--next owners wait--&gt; CONFIRMING --senders have their requests back, or timeout--&gt; STOPPED
 * </pre>
 *
 * <p>No deadline ends HANDING_BACK, because the shard must not start elsewhere while an entity is still running here.
 * Not thread safe.
 */
@Pure
public final class ShardStop {
    /** The steps, in their order. */
    public enum Phase {
        SERVING,
        /** The senders hold new requests, and flush those that are on their way. */
        QUIESCING,
        /** Threads of this node may still be delivering a request. */
        DETACHING,
        /** The entities work off their queues, and then passivate. */
        PASSIVATING,
        /** The entities finish their current input, and return the other requests to the senders. */
        HANDING_BACK,
        /** The possible next owners learn which requests of the shard's entities are still on their way. */
        ANNOUNCING,
        CONFIRMING,
        STOPPED
    }

    /** What the owner has to do. */
    public enum Output {
        QUIESCE,
        DETACH,
        PASSIVATE,
        HAND_BACK,
        ANNOUNCE,
        CONFIRM,
        STOP,
        RELEASE_SIBLINGS
    }

    private final HandOffDeadlines deadlines;
    private Phase phase = Phase.SERVING;
    private OptionalLong deadlineNanos = OptionalLong.empty();
    private long passivationStartNanos;

    /** When the shard's own work was last seen to delay it. */
    private OptionalLong delayedAtNanos = OptionalLong.empty();

    public ShardStop(HandOffDeadlines deadlines) {
        this.deadlines = deadlines;
    }

    public Phase phase() {
        return phase;
    }

    /** Returns when {@link #tick} is due, if at all. */
    public OptionalLong deadlineNanos() {
        return deadlineNanos;
    }

    /** Both the coordinator and a leaving node may request the stop, so a repeated request is ignored. */
    public List<Output> onStopRequested(long nowNanos) {
        return phase == Phase.SERVING
                ? enter(Phase.QUIESCING, after(nowNanos, deadlines.senders()), Output.QUIESCE)
                : List.of();
    }

    public List<Output> onQuiesced() {
        return phase == Phase.QUIESCING ? enter(Phase.DETACHING, OptionalLong.empty(), Output.DETACH) : List.of();
    }

    public List<Output> onDetached(long nowNanos) {
        assert phase == Phase.DETACHING : phase;
        passivationStartNanos = nowNanos;
        return enter(Phase.PASSIVATING, after(nowNanos, deadlines.queues()), Output.PASSIVATE);
    }

    /** Several entities may each find that they were the last, so a repeated report is ignored. */
    public List<Output> onEntitiesStopped() {
        return phase == Phase.PASSIVATING || phase == Phase.HANDING_BACK
                ? enter(Phase.ANNOUNCING, OptionalLong.empty(), Output.ANNOUNCE)
                : List.of();
    }

    public List<Output> onNextOwnersWaiting(long nowNanos) {
        assert phase == Phase.ANNOUNCING : phase;
        return enter(Phase.CONFIRMING, after(nowNanos, deadlines.senders()), Output.CONFIRM);
    }

    public List<Output> onSendersConfirmed() {
        return phase == Phase.CONFIRMING ? enter(Phase.STOPPED, OptionalLong.empty(), Output.STOP) : List.of();
    }

    public List<Output> tick(long nowNanos) {
        if (deadlineNanos.isEmpty() || nowNanos - deadlineNanos.getAsLong() < 0) {
            return List.of();
        }
        deadlineNanos = OptionalLong.empty();
        return switch (phase) {
            case QUIESCING -> onQuiesced();
            case PASSIVATING ->
                enter(Phase.HANDING_BACK, after(passivationStartNanos, deadlines.siblings()), Output.HAND_BACK);
            case HANDING_BACK -> List.of(Output.RELEASE_SIBLINGS);
            case CONFIRMING -> onSendersConfirmed();
            case SERVING, DETACHING, ANNOUNCING, STOPPED -> throw new AssertionError(phase + " has no deadline");
        };
    }

    /** Returns whether the asks of entities that cannot stop without a reply are still handled on this node. */
    public boolean servesSiblings() {
        return switch (phase) {
            case SERVING, QUIESCING, DETACHING, PASSIVATING -> true;
            case HANDING_BACK -> deadlineNanos.isPresent();
            case ANNOUNCING, CONFIRMING, STOPPED -> false;
        };
    }

    /** Returns whether an entity that is not stuck would have stopped by now. */
    public boolean isOverdue(long nowNanos) {
        return phase == Phase.HANDING_BACK
                && nowNanos - passivationStartNanos >= deadlines.promptStop().toNanos();
    }

    /** Records that one of the shard's entities cannot stop yet. */
    public void onDelayedByOwnWork(long nowNanos) {
        assert phase == Phase.HANDING_BACK : phase;
        delayedAtNanos = OptionalLong.of(nowNanos);
    }

    /**
     * Returns whether senders in other shards count as siblings. They do only while this shard is delayed anyway, and
     * for their last replies, because otherwise its next owner can answer them.
     */
    public boolean servesOtherShards(long nowNanos) {
        return delayedAtNanos.isPresent()
                && nowNanos - delayedAtNanos.getAsLong() < deadlines.queues().toNanos();
    }

    private static OptionalLong after(long startNanos, Duration limit) {
        return OptionalLong.of(startNanos + limit.toNanos());
    }

    private List<Output> enter(Phase next, OptionalLong nextDeadlineNanos, Output output) {
        assert next.compareTo(phase) > 0 : phase + " to " + next;
        phase = next;
        deadlineNanos = nextDeadlineNanos;
        return List.of(output);
    }
}
