package dev.muster.sharding.cluster.handoff;

import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.SiblingWaitFinder;
import dev.muster.entities.entity.SiblingWaits;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.entities.shard.ShardHost;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Performs the outputs of a {@link ShardStop} on the entities of a {@link ShardHost}. Not thread safe; it is confined to
 * the shard's owner actor.
 */
public final class ShardStopper {
    /** An ask that ends sends no signal, so the waits between siblings are checked this often while there are any. */
    public static final Duration SIBLING_POLL_INTERVAL = Duration.ofMillis(20);

    private final ShardStop stop;
    private final ShardHost host;
    private final Owner owner;
    private final Siblings siblings;
    private final LongSupplier clock;
    private SiblingWaits siblingWaits = SiblingWaits.NONE;

    /** The asks from this node's entities that were queued or deferred here when the shard began to stop. */
    private List<RequestDelivery> earlierAsks = List.of();

    /** The shard's connection to its senders. A method that names a callback must not call it before it returns. */
    public interface Owner {
        /** Makes all senders hold and flush their requests, and then calls {@link #onQuiesced}. */
        void quiesce();

        /** Ends the delivery to the host, and calls {@link #onDetached} once no thread is still delivering. */
        void detach();

        /** Returns the function that hands a queued request back, or returns false if it has to be handled here. */
        Predicate<RequestDelivery> handBackExcept(SiblingWaits waits);

        /** Asks for the senders' confirmations, informs the next owners, and then calls {@link #onNextOwnersWaiting}. */
        void announceDeparture();

        boolean haveSendersConfirmed();

        /** Calls {@link #tick} after a delay, in place of any call that was scheduled earlier. */
        void scheduleTick(Duration delay);

        /** Calls {@link #serveSiblings} after {@link #SIBLING_POLL_INTERVAL}. */
        void scheduleSiblingPoll();

        void releaseShard();
    }

    /** The requests that entities on the same node have sent to the shard. */
    public interface Siblings {
        /** Returns the pending asks, wherever they are. */
        List<RequestDelivery> pendingSiblingAsks();

        /** Returns the sender and recipient of each held ask. The next held one must cause {@link #serveSiblings}. */
        Set<SiblingWaits.Pair> askingSiblings();

        /** Returns the local activation of an entity, unless it belongs to this shard. */
        @Nullable
        Activation findInOtherShard(EntityName entity);

        /** Delivers the held requests between these pairs of entities, unless they would overtake others. */
        void deliverToSiblings(ShardHost local, Set<SiblingWaits.Pair> pairs);
    }

    public ShardStopper(
            HandOffDeadlines deadlines, ShardHost host, Owner owner, Siblings siblings, LongSupplier clock) {
        this.stop = new ShardStop(deadlines);
        this.host = host;
        this.owner = owner;
        this.siblings = siblings;
        this.clock = clock;
    }

    public void onStopRequested() {
        perform(stop.onStopRequested(clock.getAsLong()));
    }

    public void onQuiesced() {
        perform(stop.onQuiesced());
    }

    public void onDetached() {
        perform(stop.onDetached(clock.getAsLong()));
    }

    /** Handles {@link ShardHost.AllPassivated}, which a sibling's request may have outdated. */
    public void onAllPassivated() {
        if (host.activations().isEmpty()) {
            perform(stop.onEntitiesStopped());
        }
    }

    public void onNextOwnersWaiting() {
        perform(stop.onNextOwnersWaiting(clock.getAsLong()));
    }

    /** Is called when a sender has confirmed the hand-back or has been removed. */
    public void onSendersChanged() {
        offerQueues();
        if (stop.phase() == ShardStop.Phase.CONFIRMING && owner.haveSendersConfirmed()) {
            perform(stop.onSendersConfirmed());
        }
    }

    public void tick() {
        perform(stop.tick(clock.getAsLong()));
    }

    /** Delivers the held asks of entities that cannot stop without a reply, so that their shards can move. */
    public void serveSiblings() {
        Set<SiblingWaits.Pair> held = siblings.askingSiblings();
        Set<SiblingWaits.Pair> asking = new HashSet<>(held);
        earlierAsks.stream()
                .filter(HeldMessages::isSiblingAsk)
                .map(SiblingWaits.Pair::of)
                .forEach(asking::add);
        long nowNanos = clock.getAsLong();
        if (stop.phase() == ShardStop.Phase.HANDING_BACK
                && host.activations().stream()
                        .anyMatch(entity ->
                                SiblingWaitFinder.delaysStop(siblingWaits, entity, stop.isOverdue(nowNanos)))) {
            stop.onDelayedByOwnWork(nowNanos);
        }
        boolean isServing = stop.servesSiblings() && host.isMoving();
        SiblingWaits previous = siblingWaits;
        siblingWaits = host.updateSiblingWaits(
                isServing ? asking : null,
                sender -> stop.servesOtherShards(nowNanos) ? siblings.findInOtherShard(sender) : null);
        if (!siblingWaits.equals(previous)) {
            offerQueues();
        }
        if (isServing && !(asking.isEmpty() && siblingWaits.pairs().isEmpty())) {
            siblings.deliverToSiblings(
                    host,
                    siblingWaits.pairs().stream()
                            .filter(pair -> pair.isLoop() || held.contains(pair))
                            .collect(Collectors.toSet()));
            owner.scheduleSiblingPoll();
        }
    }

    private void offerQueues() {
        if (stop.phase() == ShardStop.Phase.HANDING_BACK) {
            host.handBackQueues(owner.handBackExcept(siblingWaits));
        }
    }

    private void perform(List<ShardStop.Output> outputs) {
        for (ShardStop.Output output : outputs) {
            switch (output) {
                case QUIESCE -> owner.quiesce();
                case DETACH -> owner.detach();
                case PASSIVATE -> {
                    earlierAsks = siblings.pendingSiblingAsks();
                    host.passivateAll(this::serveSiblings);
                }
                case HAND_BACK -> {
                    serveSiblings();
                    offerQueues();
                }
                case RELEASE_SIBLINGS -> serveSiblings();
                case ANNOUNCE -> owner.announceDeparture();
                case CONFIRM -> onSendersChanged();
                case STOP -> owner.releaseShard();
            }
        }
        stop.deadlineNanos()
                .ifPresent(dueNanos -> owner.scheduleTick(Duration.ofNanos(Math.max(0, dueNanos - clock.getAsLong()))));
    }
}
