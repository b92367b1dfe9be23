package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sender's side of one shard on one node: whether messages are held or go to the owner.
 *
 * <pre>
 *            held                    owned                   close                quiet
 *   IDLE -----------&gt; ASKING ---------------&gt; OPEN ---------------&gt; SHUTTING ---------------&gt; FLUSHED
 *    ^    Ask          |  ^          Open       |       Shut           |        Flushed         |
 *    |                 +--+ tick, released:     | gone, released: Shut | gone, released         | gone, released, tick
 *    |                      Ask again           v                      v                        v
 *    +-------------------------------------- IDLE, or ASKING if messages are held (Ask) &lt;-------+
 * </pre>
 *
 * <p>What each wait is for:
 *
 * <ul>
 *   <li><b>ASKING</b>: a message sent to a guessed owner may be refused there, or overtake one that is still held.
 *   <li><b>SHUTTING</b>: a sender that read OPEN before the shut may not have sent yet. Its message must be on its stream before
 *       {@code Flush} is, or it arrives at an entity that is gone.
 *   <li><b>FLUSHED</b>: the owner answers no question until it has stopped or given up. {@code ShardReleased} ends the wait at once; the time limit
 *       is for a hand-off that was given up.
 * </ul>
 *
 * <p>Pekko's region on this node sends questions to an owner that is gone until it has heard of that, and does not say when it has. So a question is
 * repeated soon, and then after longer and longer pauses.
 *
 * <p>A question keeps its attempt number when it is repeated: with a new one for each repetition, no answer would ever be in time once a
 * round trip is longer than the pause. A new question has a new number, so an answer to an earlier one opens nothing. Only {@code Close}
 * waits for senders: when the owner is gone, or has stopped without preparation, a message on its way there is lost either way.
 *
 * <p>Not thread safe: a {@link ShardRouter} owns it, and the queue of held messages, under one lock.
 */
@Pure
public final class ShardRoute {
    /** How many removed nodes are remembered; more than can be removed while one answer is under way. */
    private static final int MAX_REMOVED_NODES = 64;

    /** The first pause before a question is repeated is this part of the longest. */
    private static final int INITIAL_BACKOFF_DIVISOR = 16;

    private enum State {
        IDLE,
        LOCATING,
        OPEN,
        DRAINING,
        FLUSHED
    }

    private final long retryNanos;
    private final ArrayDeque<NodeId> removedNodes = new ArrayDeque<>();
    private State state = State.IDLE;
    private boolean hasHeldMessages;
    private long attempt;
    private long gracePeriodId;
    private long waitStartNanos;
    private long backoffNanos;
    private @Nullable NodeId owner;
    private long epoch;
    private long round;

    /**
     * A route that holds.
     *
     * @param retryNanos how long an unanswered question stands at most, and how long a flushed route waits for its release
     */
    public ShardRoute(long retryNanos) {
        if (retryNanos <= 0) {
            throw new IllegalArgumentException("retryNanos must be positive, was " + retryNanos);
        }
        this.retryNanos = retryNanos;
    }

    /** A message has been held. */
    public List<RouteOutput> onMessageHeld(long nowNanos) {
        if (state == State.OPEN) {
            throw new IllegalStateException("A message was held although the route to " + owner + " is open");
        }
        hasHeldMessages = true;
        return state == State.IDLE ? startLocating(nowNanos) : List.of();
    }

    /** Nothing is held any more, although the route did not open: what was held has expired or was refused. */
    public List<RouteOutput> onHeldQueueEmptied() {
        hasHeldMessages = false;
        return List.of();
    }

    /** The owner has answered the question with this number. */
    public List<RouteOutput> onShardLocated(long answeredAttempt, NodeId newOwner, long newEpoch) {
        if (state != State.LOCATING || answeredAttempt != attempt || removedNodes.contains(newOwner)) {
            return List.of();
        }
        state = State.OPEN;
        hasHeldMessages = false;
        owner = newOwner;
        epoch = newEpoch;
        return List.of(new RouteOutput.Open(newOwner, newEpoch));
    }

    /** The owner prepares a hand-off and wants to know when nothing more will come. */
    public List<RouteOutput> onDrainRequest(NodeId from, long drainedEpoch, long newRound) {
        if (!isCurrentOwner(from, drainedEpoch) || state == State.FLUSHED) {
            return List.of(new RouteOutput.Flush(from, drainedEpoch, newRound));
        }
        round = newRound;
        if (state == State.DRAINING) {
            return List.of();
        }
        state = State.DRAINING;
        return closeRoute();
    }

    /** The grace period that began with this turn's {@code Close} is over. */
    public List<RouteOutput> onGracePeriodElapsed(long elapsedPeriodId, long nowNanos) {
        if (state != State.DRAINING || elapsedPeriodId != gracePeriodId) {
            return List.of();
        }
        state = State.FLUSHED;
        waitStartNanos = nowNanos;
        return List.of(new RouteOutput.Flush(requireOwner(), epoch, round));
    }

    /** The owner has stopped the shard, prepared or not. */
    public List<RouteOutput> onShardReleased(NodeId from, long releasedEpoch, long nowNanos) {
        return isCurrentOwner(from, releasedEpoch)
                ? forgetOwner(nowNanos)
                : retryLocate(nowNanos, initialBackoffNanos());
    }

    /** A member was removed: it will not answer, not release, and not deliver what was sent to it. */
    public List<RouteOutput> onMemberRemoved(NodeId node, long nowNanos) {
        removedNodes.addLast(node);
        if (removedNodes.size() > MAX_REMOVED_NODES) {
            removedNodes.removeFirst();
        }
        return node.equals(owner) ? forgetOwner(nowNanos) : retryLocate(nowNanos, initialBackoffNanos());
    }

    /** Time has passed. */
    public List<RouteOutput> tick(long nowNanos) {
        long waitNanos = state == State.FLUSHED ? retryNanos : backoffNanos;
        if (nowNanos - waitStartNanos < waitNanos) {
            return List.of();
        }
        return state == State.FLUSHED
                ? forgetOwner(nowNanos)
                : retryLocate(nowNanos, Math.min(2 * backoffNanos, retryNanos));
    }

    /** Forgets the owner. Only if senders were let through until now is a {@code Close} needed. */
    private List<RouteOutput> forgetOwner(long nowNanos) {
        boolean wasOpen = state == State.OPEN;
        state = State.IDLE;
        owner = null;
        if (wasOpen) {
            return closeRoute();
        }
        return hasHeldMessages ? startLocating(nowNanos) : List.of();
    }

    private List<RouteOutput> closeRoute() {
        gracePeriodId++;
        return List.of(new RouteOutput.Close(gracePeriodId));
    }

    private List<RouteOutput> startLocating(long nowNanos) {
        state = State.LOCATING;
        attempt++;
        waitStartNanos = nowNanos;
        backoffNanos = initialBackoffNanos();
        return List.of(new RouteOutput.Locate(attempt));
    }

    /** Repeats an open question: whoever had it may have been silent because it was closing, or is gone. */
    private List<RouteOutput> retryLocate(long nowNanos, long nextBackoffNanos) {
        if (state != State.LOCATING || !hasHeldMessages) {
            return List.of();
        }
        waitStartNanos = nowNanos;
        backoffNanos = nextBackoffNanos;
        return List.of(new RouteOutput.Locate(attempt));
    }

    private long initialBackoffNanos() {
        return Math.max(1, retryNanos / INITIAL_BACKOFF_DIVISOR);
    }

    /** Whether messages went to this ownership epoch last, and it is not known to be over. */
    private boolean isCurrentOwner(NodeId node, long ownershipEpoch) {
        return node.equals(owner) && epoch == ownershipEpoch;
    }

    private NodeId requireOwner() {
        if (owner == null) {
            throw new AssertionError("A route in state " + state + " has no owner");
        }
        return owner;
    }
}
