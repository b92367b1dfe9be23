package dev.muster.entities.entity;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.build.threads.Interleavings;
import dev.muster.entities.entity.Mailbox.EnqueueResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.LincheckAssertionError;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs Lincheck's model checker on the mailbox as an entity uses it: the thread that enqueues the first message runs
 * the consumer, which stops when the mailbox is empty. In every interleaving, at most one thread runs the consumer at a
 * time, and every accepted message is handled.
 */
class MailboxInterleavingsTest {
    @Test
    @Tag("slow")
    void every_message_is_handled_by_one_thread_at_a_time_or_rejected() {
        Interleavings.check(Leaving.class);
    }

    @Test
    @Tag("chaos")
    void no_message_is_lost_across_many_more_operation_sequences() {
        Interleavings.checkMany(Leaving.class);
    }

    @Test
    @Tag("slow")
    void detects_a_consumer_that_closes_without_checking_for_messages() {
        assertThatExceptionOfType(LincheckAssertionError.class)
                .isThrownBy(() -> Interleavings.check(LeavesWithoutALook.class));
    }

    /** A consumer that closes the mailbox after an odd number of messages, and goes idle after an even number. */
    public static class Leaving {
        final Mailbox mailbox = new Mailbox();
        private final AtomicInteger taken = new AtomicInteger();
        private final AtomicInteger runners = new AtomicInteger();
        private final List<Object> handled = new ArrayList<>();

        /**
         * Enqueues a message and runs the consumer if required. Returns nothing, because the result depends on the
         * interleaving.
         */
        @Operation
        public void put() {
            EnqueueResult enqueueResult = mailbox.enqueue(new InternalInput("message"));
            if (enqueueResult != EnqueueResult.CLOSED) {
                taken.incrementAndGet();
            }
            if (enqueueResult == EnqueueResult.NEEDS_SCHEDULING) {
                run();
            }
        }

        private void run() {
            if (runners.incrementAndGet() > 1) {
                throw new IllegalStateException("two threads run it");
            }
            do {
                for (QueuedInput next = mailbox.drain(); next != null; next = next.takeNext()) {
                    handled.add(EntityInput.of(next).message());
                }
                runners.decrementAndGet();
            } while (!leaves() && runners.incrementAndGet() > 0);
        }

        private boolean leaves() {
            return handled.size() % 2 == 1 ? close() : mailbox.trySetIdle();
        }

        boolean close() {
            return mailbox.tryClose();
        }

        /** Checks that every accepted message has been handled. */
        @Validate
        public void allWereHandled() {
            if (handled.size() != taken.get()) {
                throw new IllegalStateException(handled.size() + " of " + taken.get() + " were handled");
            }
        }
    }

    /** A faulty consumer that stops even if closing failed because a message had arrived. */
    public static class LeavesWithoutALook extends Leaving {
        @Override
        boolean close() {
            mailbox.tryClose();
            return true;
        }
    }
}
