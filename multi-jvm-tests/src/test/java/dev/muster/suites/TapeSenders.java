package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Threads in a node's JVM that send numbered one-way messages to tapes. Each thread sends to some tapes often and to
 * others rarely, so that those are passivated in between, and waits for one reply at the end of each round.
 */
final class TapeSenders {
    static final int TAPES = 50;

    private static final List<Narrator> RUNNING = new ArrayList<>();
    private static final AtomicBoolean OVER = new AtomicBoolean();

    private TapeSenders() {}

    static String tape(int number) {
        return "tape-" + number;
    }

    /** Starts {@code count} sender threads. */
    static void begin(Node node, String name, int count) {
        OVER.set(false);
        IntStream.range(0, count)
                .mapToObj(number -> new Narrator(node, name + "-" + number))
                .forEach(RUNNING::add);
        RUNNING.forEach(Thread::start);
    }

    /** Returns the number of messages sent from this JVM. */
    static long told() {
        return RUNNING.stream().mapToLong(narrator -> narrator.total).sum();
    }

    /** Stops all senders and returns their message counts. */
    static Sent end() throws InterruptedException {
        OVER.set(true);
        Map<String, Map<String, Long>> bySender = new TreeMap<>();
        for (Narrator narrator : RUNNING) {
            narrator.join();
            if (narrator.failure != null) {
                throw new AssertionError(narrator.getName() + " failed", narrator.failure);
            }
            bySender.put(narrator.getName(), narrator.numbers());
        }
        RUNNING.clear();
        return new Sent(bySender);
    }

    /** The number of messages by sender and tape. */
    record Sent(Map<String, Map<String, Long>> bySender) implements Serializable {}

    private static final class Narrator extends Thread {
        private final List<EntityRef<Tape>> tapes;
        private final long[] numbers = new long[TAPES];
        private volatile long total;
        private volatile @Nullable Throwable failure;

        Narrator(Node node, String name) {
            super(name);
            setDaemon(true);
            tapes = IntStream.range(0, TAPES)
                    .mapToObj(tape -> node.entity(Tape.class, tape(tape)))
                    .toList();
        }

        @Override
        @SuppressWarnings("NonAtomicVolatileUpdate") // Only this thread writes the field.
        public void run() {
            try {
                for (int turn = 0; !OVER.get(); turn++) {
                    for (int tape = 0; tape < TAPES; tape++) {
                        if (turn % (1 + tape) == 0) {
                            tapes.get(tape).tell(new Tape.Tell(getName(), ++numbers[tape]));
                            total++;
                        }
                    }
                    tapes.get(turn % 3).await(new Tape.Read());
                }
            } catch (RuntimeException broken) {
                failure = broken;
            }
        }

        Map<String, Long> numbers() {
            Map<String, Long> byTape = new TreeMap<>();
            for (int tape = 0; tape < TAPES; tape++) {
                byTape.put(tape(tape), numbers[tape]);
            }
            return byTape;
        }
    }
}
