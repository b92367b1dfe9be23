package dev.muster.sharding.entity;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.sharding.entity.Mailbox.EnqueueResult;
import dev.muster.sharding.entity.Mailbox.MessageNode;
import dev.muster.sharding.explore.Interleavings;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.LincheckAssertionError;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Lincheck's model checker on the mailbox, used as an entity uses it: whoever puts the first message runs the owner, which leaves when
 * nothing is there. However the steps fall, one thread at a time runs it, and every message that was taken in is handled.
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
    void detects_a_consumer_that_closes_without_checking_for_messages() {
        assertThatExceptionOfType(LincheckAssertionError.class)
                .isThrownBy(() -> Interleavings.check(LeavesWithoutALook.class));
    }

    /** An owner that leaves for good after each odd number of messages, and rests after each even one. */
    public static class Leaving {
        final Mailbox mailbox = new Mailbox();
        private final AtomicInteger taken = new AtomicInteger();
        private final AtomicInteger runners = new AtomicInteger();
        private final List<Object> handled = new ArrayList<>();

        /** Puts a message in, and runs the owner if it must. Says nothing that depends on the order of threads. */
        @Operation
        public void put() {
            EnqueueResult enqueueResult = mailbox.enqueue("message");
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
                for (MessageNode next = mailbox.drain(); next != null; next = next.next()) {
                    handled.add(next.message());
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

        /** What was taken in has been handled. */
        @Validate
        public void allWereHandled() {
            if (handled.size() != taken.get()) {
                throw new IllegalStateException(handled.size() + " of " + taken.get() + " were handled");
            }
        }
    }

    /** Believes that nothing has come. */
    public static class LeavesWithoutALook extends Leaving {
        @Override
        boolean close() {
            mailbox.tryClose();
            return true;
        }
    }
}
