package dev.muster.sharding.cluster.handoff;

import dev.muster.membership.wire.Pure;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Orders the requests that one node holds for one shard. Those that the previous owner has handed back were sent earlier
 * than all others, so they leave first. Those of an entity that has just moved to this node stay, even while the route
 * is open, until its earlier ones have arrived.
 *
 * <pre>
 * DELAYED --earlier requests have arrived--&gt; RESUMED --+
 *                                             UNSENT --+--&gt; the owner, after all that are HANDED_BACK
 * </pre>
 *
 * <p>Not thread safe.
 *
 * @param <R> a request
 */
@Pure
public final class HeldOrder<R> {
    /** Why a request is held. */
    public enum Phase {
        HANDED_BACK,
        UNSENT,
        DELAYED,
        RESUMED
    }

    private record Entry<R>(R request, Phase phase) {}

    private final Queue<Entry<R>> handedBack = new ArrayDeque<>(0);

    /** Those that were handed back before {@link #beginOwnHandBack}. */
    private final Queue<Entry<R>> leftOver = new ArrayDeque<>(0);

    private final Queue<Entry<R>> unsent = new ArrayDeque<>(0);
    private final Queue<Entry<R>> delayed = new ArrayDeque<>(0);

    public void add(R request, Phase phase) {
        assert phase != Phase.RESUMED : "only a delayed request resumes";
        queueOf(phase).add(new Entry<>(request, phase));
    }

    /**
     * Is called when this node hands back its own queues. Requests that it still holds from an earlier move have never
     * reached them, so they are younger than those that another node has forwarded there.
     */
    public void beginOwnHandBack() {
        handedBack.addAll(leftOver);
        leftOver.clear();
        leftOver.addAll(handedBack);
        handedBack.clear();
    }

    /** Puts the delayed requests that no longer have to wait behind the unsent ones. */
    public void resumeUnless(Predicate<R> isStillDelayed) {
        removeIf(
                delayed,
                (request, phase) -> !isStillDelayed.test(request) && unsent.add(new Entry<>(request, Phase.RESUMED)));
    }

    /** Offers the requests that are not delayed in the order in which they were sent, and removes those taken. */
    public void removeIf(BiPredicate<R, Phase> tryTake) {
        removeIf(handedBack, tryTake);
        removeIf(leftOver, tryTake);
        removeIf(unsent, tryTake);
    }

    private void removeIf(Queue<Entry<R>> queue, BiPredicate<R, Phase> tryTake) {
        for (int left = queue.size(); left > 0; left--) {
            Entry<R> next = queue.remove();
            if (!tryTake.test(next.request(), next.phase())) {
                queue.add(next);
            }
        }
    }

    /** Returns the requests in a phase. The unsent ones include those that have resumed. */
    public Stream<R> stream(Phase phase) {
        return Stream.concat(queueOf(phase).stream(), phase == Phase.HANDED_BACK ? leftOver.stream() : Stream.empty())
                .map(Entry::request);
    }

    /** Returns the number of requests that wait only for the owner. */
    public int size() {
        return handedBack.size() + leftOver.size() + unsent.size();
    }

    private Queue<Entry<R>> queueOf(Phase phase) {
        return switch (phase) {
            case HANDED_BACK -> handedBack;
            case UNSENT, RESUMED -> unsent;
            case DELAYED -> delayed;
        };
    }
}
