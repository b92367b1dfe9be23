package dev.muster.sharding.cluster.handoff;

import dev.muster.membership.NodeId;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The sender's state machine for one shard. It decides whether messages are held on this node or sent to the owner.
 *
 * <pre>
 *        message held            located          drain request           grace period over
 * IDLE --------------&gt; LOCATING --------&gt; OPEN ---------------&gt; DRAINING ------------------&gt; FLUSHED
 *  ^       Locate       |   ^     Open      |        Close          |           Flush           |
 *  |                    +---+               | removed, released:    | removed,                  | removed, released,
 *  |              repeat: Locate            v Close                 v released                  v timeout
 *  +------------------------------- IDLE, or LOCATING if messages are held (Locate) &lt;-----------+
 * </pre>
 *
 * <p>Inputs are above the arrows and {@link RouteOutput}s below them. There are three waits:
 *
 * <ul>
 *   <li><b>LOCATING</b>: a message sent to a guessed owner could be rejected there, or overtake a message that is still
 *       held.
 *   <li><b>DRAINING</b>: a sender that saw the route open may not have enqueued its message yet. The message must enter
 *       the stream before the flush marker, or it would arrive after the entity has stopped.
 *   <li><b>FLUSHED</b>: the owner ignores locate requests until it has stopped the shard or abandoned the hand-off.
 *       {@code ShardReleased} ends the wait immediately; the timeout covers an abandoned hand-off.
 * </ul>
 *
 * <p>A locate request is lost if it reaches a former owner, whose successor is then announced, or with a connection. Both
 * repeat it at once, and otherwise only the slow timer of its region does. If the router has to refuse the reply, the
 * next request follows after a backoff.
 *
 * <p>A repetition keeps its attempt number. Otherwise no reply would ever match once the round trip exceeded the timer. A
 * new lookup gets a new number, so a stale reply cannot open the route. Only a drain waits for senders: if the owner
 * was removed or stopped without preparation, messages in flight are lost either way.
 *
 * <p>Not thread safe; a {@code ShardRouter} guards it and the queue of held messages with one lock.
 */
@Pure
public final class ShardRoute {
    /**
     * The number of removed nodes to remember. It exceeds the number that can be removed while one locate reply is in
     * flight.
     */
    private static final int MAX_REMOVED_NODES = 64;

    /** The first backoff after a refused reply is the maximum backoff divided by this number. */
    private static final int INITIAL_BACKOFF_DIVISOR = 16;

    private enum State {
        IDLE,
        LOCATING,
        OPEN,
        DRAINING,
        FLUSHED
    }

    private final Backoff backoff;
    private final ArrayDeque<NodeId> removedNodes = new ArrayDeque<>();
    private State state = State.IDLE;
    private boolean hasHeldMessages;
    private long attempt;
    private long gracePeriodId;
    private long waitStartNanos;
    private int refusals;
    private boolean isRefused;
    private @Nullable NodeId owner;
    private long epoch;
    private long round;

    /**
     * Creates an idle route, which holds messages.
     *
     * @param retryNanos the maximum backoff after a refused reply, and the time that a flushed route waits for the
     *     shard's release
     */
    public ShardRoute(long retryNanos) {
        if (retryNanos <= 0) {
            throw new IllegalArgumentException("retryNanos must be positive, was " + retryNanos);
        }
        this.backoff = new Backoff(Math.max(1, retryNanos / INITIAL_BACKOFF_DIVISOR), retryNanos);
    }

    public List<RouteOutput> onMessageHeld() {
        if (state == State.OPEN) {
            throw new IllegalStateException("A message was held although the route to " + owner + " is open");
        }
        hasHeldMessages = true;
        return state == State.IDLE ? startLocating() : List.of();
    }

    /** Called when all held messages have expired or failed before the route opened. */
    public List<RouteOutput> onHeldQueueEmptied() {
        hasHeldMessages = false;
        return List.of();
    }

    /** Opens the route, unless the reply is stale or comes from a removed node. */
    public List<RouteOutput> onShardLocated(long answeredAttempt, NodeId newOwner, long newEpoch) {
        if (state != State.LOCATING || answeredAttempt != attempt || removedNodes.contains(newOwner)) {
            return List.of();
        }
        hasHeldMessages = false;
        owner = newOwner;
        epoch = newEpoch;
        moveTo(State.OPEN);
        return List.of(new RouteOutput.Open(newOwner, newEpoch));
    }

    /** Handles the owner's request to stop sending and flush, in preparation for a hand-off. */
    public List<RouteOutput> onDrainRequest(NodeId from, long drainedEpoch, long newRound) {
        if (!isCurrentOwner(from, drainedEpoch) || state == State.FLUSHED) {
            return List.of(new RouteOutput.Flush(from, drainedEpoch, newRound));
        }
        round = newRound;
        if (state == State.DRAINING) {
            return List.of();
        }
        moveTo(State.DRAINING);
        return closeRoute();
    }

    /**
     * Flushes the streams once all senders that saw the route open have left the gate. Earlier grace periods are
     * ignored.
     */
    public List<RouteOutput> onGracePeriodElapsed(long elapsedPeriodId, long nowNanos) {
        if (state != State.DRAINING || elapsedPeriodId != gracePeriodId) {
            return List.of();
        }
        moveTo(State.FLUSHED);
        waitStartNanos = nowNanos;
        return List.of(new RouteOutput.Flush(requireOwner(), epoch, round));
    }

    /** Called when the owner has stopped the shard, with or without a prepared hand-off. */
    public List<RouteOutput> onShardReleased(NodeId from, long releasedEpoch) {
        return isCurrentOwner(from, releasedEpoch) ? forgetOwner() : repeatLocate();
    }

    /** Called when a request is handed back. If the route to its owner is still open, the drain request was lost. */
    public List<RouteOutput> onHandedBack(NodeId from, long stoppedEpoch) {
        return state == State.OPEN && isCurrentOwner(from, stoppedEpoch) ? forgetOwner() : List.of();
    }

    /** Called when a member is removed. It will not reply, release the shard or deliver what was sent to it. */
    public List<RouteOutput> onMemberRemoved(NodeId node) {
        removedNodes.addLast(node);
        if (removedNodes.size() > MAX_REMOVED_NODES) {
            removedNodes.removeFirst();
        }
        return node.equals(owner) ? forgetOwner() : repeatLocate();
    }

    /** Called when the shard has a new home, or messages of a node were lost, which may include its release. */
    public List<RouteOutput> onLoss(Predicate<NodeId> isAffected) {
        return state == State.FLUSHED && isAffected.test(requireOwner()) ? forgetOwner() : repeatLocate();
    }

    /** Called when a locate request could not be sent, or the router could not use its reply. */
    public void onLocateRefused(long refusedAttempt, long nowNanos) {
        if (state == State.LOCATING && refusedAttempt == attempt && !isRefused) {
            isRefused = true;
            refusals++;
            waitStartNanos = nowNanos;
        }
    }

    /** Repeats the pending locate request. If nothing is held anymore, the next message begins a new lookup instead. */
    public List<RouteOutput> repeatLocate() {
        if (state != State.LOCATING) {
            return List.of();
        }
        isRefused = false;
        if (!hasHeldMessages) {
            moveTo(State.IDLE);
            return List.of();
        }
        return List.of(new RouteOutput.Locate(attempt));
    }

    /** Returns the attempt number of the unanswered locate request, or 0. */
    public long unansweredAttempt() {
        return state == State.LOCATING && !isRefused ? attempt : 0;
    }

    public List<RouteOutput> tick(long nowNanos) {
        long waitedNanos = nowNanos - waitStartNanos;
        if (state == State.FLUSHED && waitedNanos >= backoff.maxNanos()) {
            return forgetOwner();
        }
        return isRefused && waitedNanos >= backoff.delayNanos(refusals) ? repeatLocate() : List.of();
    }

    /** A {@link RouteOutput.Close} is needed only if the route was open. */
    private List<RouteOutput> forgetOwner() {
        boolean wasOpen = state == State.OPEN;
        owner = null;
        moveTo(State.IDLE);
        if (wasOpen) {
            return closeRoute();
        }
        return hasHeldMessages ? startLocating() : List.of();
    }

    private List<RouteOutput> closeRoute() {
        gracePeriodId++;
        return List.of(new RouteOutput.Close(gracePeriodId));
    }

    private List<RouteOutput> startLocating() {
        moveTo(State.LOCATING);
        attempt++;
        refusals = 0;
        isRefused = false;
        return List.of(new RouteOutput.Locate(attempt));
    }

    /** Returns whether the route last led to this ownership epoch and has not seen it end. */
    private boolean isCurrentOwner(NodeId node, long ownershipEpoch) {
        return node.equals(owner) && epoch == ownershipEpoch;
    }

    private NodeId requireOwner() {
        if (owner == null) {
            throw new AssertionError("A route in state " + state + " has no owner");
        }
        return owner;
    }

    private void moveTo(State next) {
        state = next;
        assert (owner == null) == (state == State.IDLE || state == State.LOCATING)
                        && !(state == State.OPEN && hasHeldMessages)
                : state;
    }
}
