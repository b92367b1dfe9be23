package dev.muster.benchmarks.load;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * Objects that answer one request at a time, and nothing else: no ids, no way to another node, no time limits, no failures. What it takes to put a
 * request into a mailbox, have the dispatcher run its owner and complete a future, no entity can do with less.
 */
final class FloorSubject implements Subject {
    private final ActorSystem system;
    private final Tally tally;

    private FloorSubject(ActorSystem system, Tally tally) {
        this.system = system;
        this.tally = tally;
    }

    static FloorSubject start(Site site, Receiver receiver) {
        return new FloorSubject(PekkoSystem.start(site), receiver.tally());
    }

    @Override
    public Target target(String id) {
        return new Counting(system.dispatcher(), tally);
    }

    @Override
    public CompletionStage<?> touch(String id) {
        return target(id).locate();
    }

    @Override
    public ActorSystem system() {
        return system;
    }

    @Override
    public void leave() {
        PekkoSystem.leave(system);
    }

    /** A request; with a future if somebody waits for the answer. */
    private static final class Letter {
        private static final Letter RESTING = new Letter(0, null);

        private final long sender;
        private final @Nullable CompletableFuture<Long> answer;
        private @Nullable Letter next;

        Letter(long sender, @Nullable CompletableFuture<Long> answer) {
            this.sender = sender;
            this.answer = answer;
        }
    }

    /** Its value is the latest letter, which knows the one before; at rest it is {@link Letter#RESTING}. */
    private static final class Counting extends AtomicReference<@Nullable Letter> implements Target, Runnable {
        private static final long serialVersionUID = 1L;

        private final transient Executor executor;
        private final transient Tally tally;
        private long total;

        Counting(Executor executor, Tally tally) {
            super(Letter.RESTING);
            this.executor = executor;
            this.tally = tally;
        }

        private void put(Letter letter) {
            Letter before;
            do {
                before = get();
                letter.next = before == Letter.RESTING ? null : before;
            } while (!compareAndSet(before, letter));
            if (before == Letter.RESTING) {
                executor.execute(this);
            }
        }

        @Override
        public void run() {
            do {
                for (Letter next = inOrder(getAndSet(null)); next != null; next = next.next) {
                    receive(next);
                }
            } while (!compareAndSet(null, Letter.RESTING));
        }

        private static @Nullable Letter inOrder(@Nullable Letter latest) {
            Letter first = null;
            for (Letter letter = latest; letter != null; ) {
                Letter earlier = letter.next;
                letter.next = first;
                first = letter;
                letter = earlier;
            }
            return first;
        }

        private void receive(Letter letter) {
            total++;
            if (letter.answer == null) {
                tally.count(letter.sender);
            } else {
                letter.answer.complete(total);
            }
        }

        @Override
        public void add(long sender, long sequence) {
            put(new Letter(sender, null));
        }

        @Override
        public void note(long sender, long sequence, long sentNanos) {
            add(sender, sequence);
        }

        @Override
        public CompletionStage<?> ask(long sender, long sequence) {
            CompletableFuture<Long> answer = new CompletableFuture<>();
            put(new Letter(sender, answer));
            return answer;
        }

        @Override
        public CompletionStage<?> locate() {
            return CompletableFuture.completedFuture(ProcessHandle.current().pid());
        }

        @Override
        public CompletionStage<?> since(Duration patience) {
            return CompletableFuture.failedFuture(new UnsupportedOperationException("it is there from the start"));
        }
    }
}
