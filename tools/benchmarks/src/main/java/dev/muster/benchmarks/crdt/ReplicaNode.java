package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The child JVM of the {@code crdt} case: one Muster or Pekko node that writes and observes replicated data. */
public final class ReplicaNode {
    private static final String SET = "set";
    private static final String COUNTER = "clicks";
    private static final int INCREMENTS_PER_CLOCK_CHECK = 1000;

    private final BenchReplica replica;

    private ReplicaNode(BenchReplica replica) {
        this.replica = replica;
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() ->
                commands(CrdtSubject.fromLabel(NamedValues.parse(arguments[0]).getString("subject"))));
    }

    private static ChildCommandServer commands(CrdtSubject subject) {
        CrdtClusterMember member = new CrdtClusterMember(subject.config());
        ReplicaNode node = new ReplicaNode(subject.createReplica(member.system()));
        return member.commands()
                .on("count", request -> node.measureIncrements(request.getInt("threads"), request.getInt("millis")))
                .on("add", request -> node.measureSetAdditions(request.getInt("from"), request.getInt("count")))
                .on("practise", request -> node.warmUpSetWrites(request.getInt("count")))
                .on("fill", request -> node.fillSet(request.getInt("from"), request.getInt("count")))
                .on(
                        "reach",
                        request -> node.timeUntil(request, () -> node.replica.setSize(SET) >= request.getInt("count")))
                .on("write", node::addAtFixedRate)
                .on(
                        "watch",
                        request ->
                                node.awaitElements(request.getInt("from"), request.getInt("count"), timeoutOf(request)))
                .on("touch", request -> node.incrementCounters(request.getInt("count")))
                .on("find", request -> node.timeUntil(request, () -> node.replica.hasCounters(request.getInt("count"))))
                .on(
                        "agree",
                        request -> node.timeUntil(
                                request,
                                () -> node.areCountersEqualTo(request.getInt("count"), request.getInt("value"))))
                .on(
                        "weigh",
                        request -> NamedValues.empty()
                                .with("bytes", HostMachine.liveHeapBytes())
                                .with("element", node.replica.heapBytesPerElement()));
    }

    /**
     * Increments one counter from several threads, and returns the increments per second and the process CPU time per
     * increment in nanoseconds.
     */
    private NamedValues measureIncrements(int threads, int millis) throws InterruptedException {
        long durationNanos = Duration.ofMillis(millis).toNanos();
        Runnable increment = replica.counterIncrementer(COUNTER);
        LongAdder done = new LongAdder();
        List<Thread> running = new ArrayList<>();
        long cpuNanos = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        for (int index = 0; index < threads; index++) {
            Thread thread = new Thread(() -> {
                while (System.nanoTime() - startNanos < durationNanos) {
                    for (int iteration = 0; iteration < INCREMENTS_PER_CLOCK_CHECK; iteration++) {
                        increment.run();
                    }
                    done.add(INCREMENTS_PER_CLOCK_CHECK);
                }
            });
            thread.start();
            running.add(thread);
        }
        for (Thread thread : running) {
            thread.join();
        }
        replica.awaitLocalWrites();
        return NamedValues.empty()
                .with("rate", done.sum() * 1e9 / (System.nanoTime() - startNanos))
                .with("cpu", (double) (HostMachine.processCpuNanos() - cpuNanos) / done.sum());
    }

    /** Adds elements to a separate set that is never measured. */
    private NamedValues warmUpSetWrites(int count) {
        CrdtTestData.elements(0, count).forEach(replica.setAdder("practice"));
        replica.awaitLocalWrites();
        return NamedValues.empty();
    }

    private NamedValues measureSetAdditions(int firstElement, int count) {
        List<String> elements = CrdtTestData.elements(firstElement, count);
        long cpuNanos = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        elements.forEach(replica.setAdder(SET));
        replica.awaitLocalWrites();
        return NamedValues.empty()
                .with("rate", count * 1e9 / (System.nanoTime() - startNanos))
                .with("cpu", (double) (HostMachine.processCpuNanos() - cpuNanos) / count);
    }

    private NamedValues fillSet(int firstElement, int count) {
        replica.addAll(SET, CrdtTestData.elements(firstElement, count));
        return NamedValues.empty();
    }

    /**
     * Adds {@code count} batches of new elements at {@code rate} batches per second, and returns the start time of each
     * batch.
     */
    private NamedValues addAtFixedRate(NamedValues request) throws InterruptedException {
        Consumer<String> adder = replica.setAdder(SET);
        int batch = request.getInt("batch");
        int count = request.getInt("count");
        List<String> elements = CrdtTestData.elements(request.getInt("from"), count * batch);
        return PropagationTimer.runAtFixedRate(
                count,
                request.getInt("rate"),
                number -> elements.subList(number * batch, (number + 1) * batch).forEach(adder));
    }

    private NamedValues awaitElements(int firstElement, int count, Duration timeout) {
        List<String> elements = CrdtTestData.elements(firstElement, count);
        return PropagationTimer.awaitVisible(count, timeout, () -> {
            Predicate<String> contains = replica.membershipTest(SET);
            return number -> contains.test(elements.get(number));
        });
    }

    /** Increments each of the first {@code count} counters by one. */
    private NamedValues incrementCounters(int count) {
        for (int number = 0; number < count; number++) {
            replica.counterIncrementer(CrdtTestData.counterName(number)).run();
        }
        replica.awaitLocalWrites();
        return NamedValues.empty();
    }

    private boolean areCountersEqualTo(int counters, int value) {
        for (int number = 0; number < counters; number++) {
            if (replica.counterValue(CrdtTestData.counterName(number)) != value) {
                return false;
            }
        }
        return true;
    }

    private NamedValues timeUntil(NamedValues request, BooleanSupplier condition) {
        long startNanos = System.nanoTime();
        boolean isMet = CrdtClusterMember.pollUntil(timeoutOf(request), condition);
        return NamedValues.empty()
                .with("seconds", isMet ? (System.nanoTime() - startNanos) / 1e9 : Double.POSITIVE_INFINITY);
    }

    private static Duration timeoutOf(NamedValues request) {
        return Duration.ofSeconds(request.getInt("limit"));
    }
}
