package dev.muster.benchmarks.crdt;

import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Element;
import dev.muster.crdt.SetHandle;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The child JVM of the join scenario: a Muster node that either holds and writes the set, or joins and receives it. */
public final class JoinNode {
    private final Crdts crdts;
    private final SetHandle<String> set;
    private final CounterHandle counter;
    private @Nullable SteadyWriter writer;

    /** The index of the first prefilled element that this node has not yet found in its replica. */
    private int nextAwaitedIndex;

    private JoinNode(Crdts crdts) {
        this.crdts = crdts;
        this.set = crdts.sets().get("set", Element.strings());
        this.counter = crdts.counters().get("steps");
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            CrdtClusterMember member = new CrdtClusterMember(ConfigFactory.empty());
            JoinNode node = new JoinNode(MusterReplica.startCrdts(member.system()));
            return member.commands()
                    .on("fill", request -> node.fillAndRemoveHalf(request.getInt("added")))
                    .on("start", request -> node.startWriting(request.getInt("writer"), request.getInt("rate")))
                    .on("stop", request -> node.stopWriting())
                    .on("receive", request -> node.awaitSet(request.getInt("added"), timeoutOf(request)))
                    .on("verify", request -> node.verify(expectedSetOf(request), timeoutOf(request)));
        });
    }

    private NamedValues fillAndRemoveHalf(int added) {
        for (int index = 0; index < added; index++) {
            set.add(CrdtTestData.element(index));
        }
        for (int index = 1; index < added; index += 2) {
            set.remove(CrdtTestData.element(index));
        }
        return NamedValues.empty();
    }

    private NamedValues startWriting(int writerIndex, int stepsPerSecond) {
        writer = new SteadyWriter(writerIndex, stepsPerSecond, set, counter);
        return NamedValues.empty();
    }

    private NamedValues stopWriting() {
        return NamedValues.empty().with("steps", Objects.requireNonNull(writer).stop());
    }

    /**
     * Waits for {@link Crdts#received}, as a starting node does, and for every prefilled element that was not removed.
     * Returns the seconds that each took, or infinity after the timeout.
     */
    private NamedValues awaitSet(int added, Duration timeout) {
        long startNanos = System.nanoTime();
        CompletableFuture<Double> readySeconds = crdts.received(timeout)
                .handle((done, failure) -> failure == null ? secondsSince(startNanos) : Double.POSITIVE_INFINITY)
                .toCompletableFuture();
        boolean hasArrived = CrdtClusterMember.pollUntil(timeout, () -> hasPrefilledElements(added));
        return NamedValues.empty()
                .with("whole", hasArrived ? secondsSince(startNanos) : Double.POSITIVE_INFINITY)
                .with("ready", readySeconds.join())
                .with("size", set.size());
    }

    /** Resumes at the first element that was still missing, so that polling does not compete with the transfer. */
    private boolean hasPrefilledElements(int added) {
        while (nextAwaitedIndex < added && set.contains(CrdtTestData.element(nextAwaitedIndex))) {
            nextAwaitedIndex += 2;
        }
        return nextAwaitedIndex >= added;
    }

    /**
     * Waits until this node has exactly the expected elements, and a counter that equals the writers' steps.
     *
     * @throws IllegalStateException if the replica still differs after the timeout
     */
    private NamedValues verify(ExpectedSet expected, Duration timeout) {
        int size = expected.size();
        long steps =
                expected.writerSteps().stream().mapToLong(Integer::longValue).sum();
        boolean isExact = CrdtClusterMember.pollUntil(
                timeout,
                () -> set.size() == size
                        && counter.value() == steps
                        && expected.compareWith(set::contains, set.size()).isEmpty());
        if (!isExact) {
            ExpectedSet.Difference difference = expected.compareWith(set::contains, set.size());
            throw new IllegalStateException("After " + timeout.toSeconds() + " s, the set lacks "
                    + difference.missing() + " of " + size + " elements and has " + difference.unexpected()
                    + " unexpected ones; the counter is " + counter.value() + " and must be " + steps);
        }
        return NamedValues.empty();
    }

    private static ExpectedSet expectedSetOf(NamedValues request) {
        List<Integer> steps = Arrays.stream(request.getString("steps").split(",", -1))
                .filter(text -> !text.isEmpty())
                .map(Integer::valueOf)
                .toList();
        return new ExpectedSet(request.getInt("added"), steps);
    }

    private static Duration timeoutOf(NamedValues request) {
        return Duration.ofSeconds(request.getInt("limit"));
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
