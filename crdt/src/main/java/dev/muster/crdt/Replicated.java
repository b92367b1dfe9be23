package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * What every handle on replicated data can do.
 *
 * @param <V> what its readers see
 */
public interface Replicated<V> {
    /** The key it has on every node. */
    String key();

    /**
     * The value once this node has seen all that enough members had when they were asked. Members that turn out to lack something
     * get it from this node at once. Fails with {@link LevelNotReached} if they do not answer in time, and at once if there are not
     * as many.
     *
     * @param timeout positive, at most 100 days
     */
    CompletionStage<V> read(Level level, Duration timeout);

    /**
     * Covers all that this node has seen of the data, its own writes included, also those made right before. Take it after you have
     * read or written, and give it to whoever goes on elsewhere. Does not wait.
     *
     * @throws IllegalArgumentException if it would be longer than {@link SessionToken#MOST_CHARACTERS}: in a cluster of more than two
     *     hundred members, and in the first seconds of a node that has joined one which as many have left
     */
    SessionToken token();

    /**
     * The value once this node has seen all that the token covers; at once if it has, which costs no message. Otherwise it asks
     * those that have it. Fails with {@link NotCaughtUp} if that takes too long, and at once when what is missing is lost.
     *
     * <p>This is about reading. To write over what the session has seen, wait for {@link Crdts#catchUp} first.
     *
     * @param timeout positive, at most 100 days. A node that has just joined needs some seconds until it can answer.
     */
    CompletionStage<V> read(SessionToken token, Duration timeout);

    /**
     * The value now, then after changes: each time the reader wants one, the newest, unless it is what it got last. So a slow reader
     * misses values in between and costs no memory. Ends when the node closes, and fails if an {@link Element} cannot read what
     * another node wrote. May be run any number of times.
     */
    Source<Change<V>, NotUsed> changes();

    /**
     * The same for who has seen a value already: nothing comes until there is another that is newer. An equal one may come once if
     * somebody wrote meanwhile, or left, and always does from a map.
     *
     * @param resumeToken of the {@link Change} that was seen last, by a stream of any node. Fails with {@link NotCaughtUp} as
     *     {@link #read(SessionToken, Duration)} does if this node is behind it for too long; begin without it, then.
     * @param timeout positive, at most 100 days, for each time it is run
     */
    Source<Change<V>, NotUsed> changes(SessionToken resumeToken, Duration timeout);

    /**
     * Calls the listener with the value now, then after changes, at most once in each interval. A change after a quiet interval is told at
     * once, and the last value always is. Calls are serial, on a thread that may block. An exception from it is logged and ends nothing.
     *
     * <p>All handles of a node have this; an implementation of your own, such as a test double, need not.
     *
     * @param interval 0 to 100 days, from the end of a call to the next
     */
    default Subscription subscribe(Duration interval, Consumer<? super V> listener) {
        throw new UnsupportedOperationException(
                getClass().getName() + " does not support subscribing with an interval");
    }
}
