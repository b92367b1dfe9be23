package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The operations common to all handles on replicated data: consistent reads, session tokens and change notifications.
 *
 * @param <V> the type of the value that readers see
 */
public interface Replicated<V> {
    /** Returns the key of the value, which is the same on every node. For a value in a map, this is its field name. */
    String key();

    /**
     * Reads the value after fetching all writes that the required number of members had when they were queried. Members
     * that turn out to be stale are repaired immediately (read repair).
     *
     * @param timeout positive and at most 100 days
     * @return a stage that fails with {@link LevelNotReached} if too few members respond in time, or immediately if the
     *     cluster has too few members
     * @throws IllegalArgumentException if the level is {@link Level#STORED}
     */
    CompletionStage<V> read(Level level, Duration timeout);

    /**
     * Returns a session token that covers all writes to this value that this node has observed, including its own
     * latest writes. Take the token after a read or write, and pass it to the node that serves the session's next
     * request. Does not wait for other nodes.
     *
     * @throws IllegalArgumentException if the token would exceed {@link SessionToken#MOST_CHARACTERS}. This can happen
     *     in a cluster of more than 200 members, or in the first seconds after joining a cluster that as many members
     *     have left.
     */
    SessionToken token();

    /**
     * Reads the value once this node has received all writes that the token covers. If it already has, the stage
     * completes immediately and no message is sent; otherwise the node requests the missing writes from other members.
     *
     * <p>To make a write supersede what the session has read, wait for {@link Crdts#catchUp} before writing.
     *
     * @param timeout positive and at most 100 days. Allow a few seconds on a node that has just joined.
     * @return a stage that fails with {@link NotCaughtUp} on timeout, or immediately if the missing writes are lost
     */
    CompletionStage<V> read(SessionToken token, Duration timeout);

    /**
     * Returns a stream of the current value and its later changes. On each demand, the stream emits the latest value if
     * it differs from the previous one, so a slow consumer skips intermediate values and nothing is buffered. The
     * stream completes when the node closes, and fails if an {@link Element} cannot decode what another node wrote. It
     * can be materialized any number of times.
     */
    Source<Change<V>, NotUsed> changes();

    /**
     * Resumes a stream of {@link #changes()}: nothing is emitted until there is a value newer than the one that the
     * token came with. An equal value may be emitted once if a node wrote or left in the meantime, and always is for a
     * map.
     *
     * <p>If this node cannot catch up with the token, the stream fails with {@link NotCaughtUp}, as
     * {@link #read(SessionToken, Duration)} does. In that case, start again without the token.
     *
     * @param resumeToken the token of the last {@link Change} received, from a stream on any node
     * @param timeout how long each materialization waits to catch up; positive and at most 100 days
     */
    Source<Change<V>, NotUsed> changes(SessionToken resumeToken, Duration timeout);

    /**
     * Calls the listener with the current value and again after changes, at most once per interval. A change after a
     * quiet interval is delivered immediately, and the final value is always delivered. Calls are serial and run on
     * Pekko's blocking dispatcher, so the listener may block. If it throws, the exception is logged and the
     * subscription continues.
     *
     * @param interval the minimum time from the end of one call to the start of the next; 0 to 100 days
     * @throws UnsupportedOperationException if a custom implementation, such as a test double, does not override this
     *     method. All of Muster's handles do.
     */
    default Subscription subscribe(Duration interval, Consumer<? super V> listener) {
        throw new UnsupportedOperationException(
                getClass().getName() + " does not support subscribing with an interval");
    }
}
