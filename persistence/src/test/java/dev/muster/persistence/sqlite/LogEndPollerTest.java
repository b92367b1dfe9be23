package dev.muster.persistence.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.store.CommitNotices;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs the poller and the commit notices on a virtual clock, and counts the reads that reach the store. */
class LogEndPollerTest {
    private static final Duration ACTIVE_INTERVAL = Duration.ofMillis(100);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private record Timer(long dueNanos, Runnable task) {}

    private final PriorityQueue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueNanos));
    private long nowNanos;
    private long highestOrdinal;
    private int reads;
    private int sentNotices;
    private int wokenReaders;
    private boolean allSendNotices = true;
    private boolean isFailing;

    private final CommitNotices notices = new CommitNotices(() -> nowNanos);
    private final LogEndPoller poller = LogEndPoller.start(
            this::readHighestOrdinal,
            notices,
            () -> nowNanos,
            (delay, task) -> timers.add(new Timer(nowNanos + delay.toNanos(), task)));

    @BeforeEach
    void letSixteenReadersWaitUntilTheLogIsQuiet() {
        notices.connect(new CommitNotices.Peers() {
            @Override
            public boolean allSendNotices() {
                return allSendNotices;
            }

            @Override
            public void sendNotice() {
                sentNotices++;
            }
        });
        for (int reader = 0; reader < 16; reader++) {
            awaitFirstEvent();
        }
        advance(Duration.ofSeconds(10));
        reads = 0;
    }

    @Test
    void the_readers_of_a_quiet_log_share_one_read_a_second() {
        advance(MINUTE.multipliedBy(5));

        assertThat(reads).isEqualTo(300);
        assertThat(wokenReaders).isZero();
    }

    @Test
    void a_commit_needs_no_notice_after_two_other_members_have_sent_one() {
        notices.onNoticeFrom("a");
        notices.onNoticeFrom("b");

        notices.onCommitted();
        assertThat(sentNotices).isZero();

        advance(Duration.ofSeconds(2));
        notices.onCommitted();
        assertThat(sentNotices).isEqualTo(1);
    }

    @Test
    void the_only_other_member_that_commits_gets_a_notice_too() {
        notices.onNoticeFrom("a");
        notices.onNoticeFrom("a");

        notices.onCommitted();

        assertThat(sentNotices).isEqualTo(1);
    }

    @Test
    void a_notice_wakes_the_readers_of_a_quiet_log_as_soon_as_those_of_an_active_one() {
        highestOrdinal++;
        notices.onNotice();

        advance(ACTIVE_INTERVAL);

        assertThat(wokenReaders).isEqualTo(16);
    }

    @Test
    void a_local_commit_does_the_same() {
        highestOrdinal++;
        notices.onCommitted();

        advance(ACTIVE_INTERVAL);

        assertThat(wokenReaders).isEqualTo(16);
    }

    @Test
    void a_lost_notice_delays_the_readers_by_a_second() {
        highestOrdinal++;

        advance(Duration.ofSeconds(1));

        assertThat(wokenReaders).isEqualTo(16);
    }

    @Test
    void the_log_is_never_quiet_while_a_member_sends_no_notices() {
        allSendNotices = false;
        advance(Duration.ofSeconds(1));
        reads = 0;

        advance(MINUTE);

        assertThat(reads).isEqualTo(600);
    }

    @Test
    void a_busy_node_keeps_the_log_active_with_one_notice_every_two_seconds() {
        for (int commit = 0; commit < 600; commit++) {
            notices.onCommitted();
            advance(ACTIVE_INTERVAL);
        }

        assertThat(sentNotices).isEqualTo(30);
        assertThat(reads).isEqualTo(600);
    }

    @Test
    void a_failed_poll_wakes_the_readers() {
        isFailing = true;

        advance(Duration.ofSeconds(1));

        assertThat(wokenReaders).isEqualTo(16);
    }

    @Test
    void polls_end_when_no_reader_comes_back() {
        highestOrdinal++;
        CompletableFuture<Boolean> canceledReader = poller.whenBeyond(highestOrdinal);

        advance(MINUTE);

        assertThat(canceledReader).isCompletedWithValue(false);
        assertThat(timers).isEmpty();
    }

    private void awaitFirstEvent() {
        CompletableFuture<?> unused = poller.whenBeyond(0).thenAccept(shouldRead -> {
            if (shouldRead) {
                wokenReaders++;
            } else {
                awaitFirstEvent();
            }
        });
    }

    private CompletableFuture<Long> readHighestOrdinal() {
        reads++;
        return isFailing
                ? CompletableFuture.failedFuture(new IllegalStateException("the file is unreadable"))
                : CompletableFuture.completedFuture(highestOrdinal);
    }

    private void advance(Duration duration) {
        long endNanos = nowNanos + duration.toNanos();
        while (!timers.isEmpty() && timers.element().dueNanos() <= endNanos) {
            Timer timer = timers.remove();
            nowNanos = timer.dueNanos();
            timer.task().run();
        }
        nowNanos = endNanos;
    }
}
