package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Machine;
import dev.muster.benchmarks.process.Words;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** One node of either subject, in a JVM of its own. */
public final class ReplicaNode {
    private static final String SET = "set";
    private static final String COUNTER = "clicks";
    private static final int AT_ONCE = 1000;

    private final Replica replica;

    private ReplicaNode(Replica replica) {
        this.replica = replica;
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Commands.serve(() -> commands(Subject.labelled(Words.parse(arguments[0]).text("subject"))));
    }

    private static Commands commands(Subject subject) {
        Member member = new Member(subject.config());
        ReplicaNode node = new ReplicaNode(subject.replica(member.system()));
        return member.commands()
                .on("count", order -> node.count(order.number("threads"), order.number("millis")))
                .on("add", order -> node.add(order.number("from"), order.number("count")))
                .on("practise", order -> node.practise(order.number("count")))
                .on("fill", order -> node.fill(order.number("from"), order.number("count")))
                .on("reach", order -> node.await(order, () -> node.replica.size(SET) >= order.number("count")))
                .on("write", node::write)
                .on("watch", order -> node.watch(order.number("from"), order.number("count"), limit(order)))
                .on("touch", order -> node.touch(order.number("count")))
                .on("find", order -> node.await(order, () -> node.replica.hasCounters(order.number("count"))))
                .on("agree", order -> node.await(order, () -> node.isAt(order.number("count"), order.number("value"))))
                .on(
                        "weigh",
                        order -> Words.none()
                                .with("bytes", Machine.liveHeapBytes())
                                .with("element", node.replica.elementBytes()));
    }

    /** Several threads add to one counter: how often a second, and the processor time that each takes this process, in nanoseconds. */
    private Words count(int threads, int millis) throws InterruptedException {
        long lengthNanos = Duration.ofMillis(millis).toNanos();
        Runnable increment = replica.incrementing(COUNTER);
        LongAdder done = new LongAdder();
        List<Thread> running = new ArrayList<>();
        long cpuNanos = Machine.cpuNanos();
        long beginNanos = System.nanoTime();
        for (int index = 0; index < threads; index++) {
            Thread thread = new Thread(() -> {
                while (System.nanoTime() - beginNanos < lengthNanos) {
                    for (int time = 0; time < AT_ONCE; time++) {
                        increment.run();
                    }
                    done.add(AT_ONCE);
                }
            });
            thread.start();
            running.add(thread);
        }
        for (Thread thread : running) {
            thread.join();
        }
        replica.settle();
        return Words.none()
                .with("rate", done.sum() * 1e9 / (System.nanoTime() - beginNanos))
                .with("cpu", (double) (Machine.cpuNanos() - cpuNanos) / done.sum());
    }

    /** Adds to a set that is not looked at. */
    private Words practise(int count) {
        Texts.elements(0, count).forEach(replica.adding("practice"));
        replica.settle();
        return Words.none();
    }

    private Words add(int from, int count) {
        List<String> elements = Texts.elements(from, count);
        long cpuNanos = Machine.cpuNanos();
        long beginNanos = System.nanoTime();
        elements.forEach(replica.adding(SET));
        replica.settle();
        return Words.none()
                .with("rate", count * 1e9 / (System.nanoTime() - beginNanos))
                .with("cpu", (double) (Machine.cpuNanos() - cpuNanos) / count);
    }

    private Words fill(int from, int count) {
        replica.fill(SET, Texts.elements(from, count));
        return Words.none();
    }

    /** So many batches of new elements, so many a second. */
    private Words write(Words order) throws InterruptedException {
        Consumer<String> adding = replica.adding(SET);
        int batch = order.number("batch");
        int count = order.number("count");
        List<String> elements = Texts.elements(order.number("from"), count * batch);
        return Times.doing(
                count,
                order.number("rate"),
                number -> elements.subList(number * batch, (number + 1) * batch).forEach(adding));
    }

    private Words watch(int from, int count, Duration limit) {
        List<String> elements = Texts.elements(from, count);
        return Times.seeing(count, limit, () -> {
            Predicate<String> now = replica.elements(SET);
            return number -> now.test(elements.get(number));
        });
    }

    /** Adds one to each of so many counters. */
    private Words touch(int count) {
        for (int number = 0; number < count; number++) {
            replica.incrementing(Texts.counter(number)).run();
        }
        replica.settle();
        return Words.none();
    }

    private boolean isAt(int counters, int value) {
        for (int number = 0; number < counters; number++) {
            if (replica.value(Texts.counter(number)) != value) {
                return false;
            }
        }
        return true;
    }

    private Words await(Words order, BooleanSupplier condition) {
        long beginNanos = System.nanoTime();
        boolean isTrue = Member.await(limit(order), condition);
        return Words.none().with("seconds", isTrue ? (System.nanoTime() - beginNanos) / 1e9 : Double.POSITIVE_INFINITY);
    }

    private static Duration limit(Words order) {
        return Duration.ofSeconds(order.number("limit"));
    }
}
