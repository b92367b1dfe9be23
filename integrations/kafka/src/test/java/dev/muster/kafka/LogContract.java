package dev.muster.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.source.LogBatch;
import dev.muster.runtime.source.LogReader;
import dev.muster.runtime.source.LogRecord;
import dev.muster.runtime.source.PartitionedLog;
import dev.muster.runtime.source.PositionLost;
import dev.muster.runtime.source.Start;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a source relies on in every log, so that a test with the fake log predicts what happens with Kafka. */
abstract class LogContract {
    static final Duration PATIENCE = Duration.ofMinutes(2);

    /** A log that has two partitions at first, and the events that may happen to it. */
    interface Fixture extends AutoCloseable {
        PartitionedLog log();

        void append(int partition, Instant time, byte[] key, byte[] value, List<LogRecord.Header> headers);

        /** Uses up at least one offset without a readable record. */
        void appendHole(int partition);

        void trim(int partition, long offset);

        void truncate(int partition, long offset);

        void recreate();

        void addPartition();

        void setAvailable(boolean isAvailable);

        @Override
        default void close() {}
    }

    record Taken(List<String> values, String position) {}

    private Fixture fixture;
    private LogReader reader;

    abstract Fixture createFixture();

    @BeforeEach
    void open() {
        fixture = createFixture();
        reader = fixture.log().open("cluster", "source");
    }

    @AfterEach
    void close() {
        reader.close();
        fixture.close();
    }

    @Test
    void a_record_keeps_all_its_parts() {
        Instant time = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        fixture.append(1, time, bytes("ann"), bytes("5"), List.of(new LogRecord.Header("trace", bytes("t1"))));
        fixture.append(1, time, null, null, List.of());

        LogRecord first = readOne("1", resolve("1", Start.EARLIEST));
        LogRecord second = readOne("1", first.nextPosition());

        assertThat(List.of(first.partition(), first.offset(), first.timestamp(), first.key(), first.text()))
                .isEqualTo(List.of("1", 0L, time, "ann", "5"));
        assertThat(first.headers()).singleElement().satisfies(header -> {
            assertThat(header.name()).isEqualTo("trace");
            assertThat(header.value()).isEqualTo(bytes("t1"));
        });
        assertThat(second.keyBytes()).isNull();
        assertThat(second.valueBytes()).isNull();
    }

    @Test
    void a_batch_keeps_its_limits_but_a_large_record_comes_alone() {
        append("a", "b", "c", "x".repeat(2_000), "d");

        LogBatch byCount = join(reader.read("0", earliest(), 2, 1_000));
        LogBatch byBytes = join(reader.read("0", byCount.nextPosition(), 10, 1_000));
        LogBatch large = join(reader.read("0", byBytes.nextPosition(), 10, 1_000));

        assertThat(byCount.records()).map(LogRecord::offset).containsExactly(0L, 1L);
        assertThat(byCount.lag()).isEqualTo(3);
        assertThat(byBytes.records()).map(LogRecord::offset).containsExactly(2L);
        assertThat(large.records()).map(LogRecord::offset).containsExactly(3L);
    }

    @Test
    void a_read_waits_for_the_next_record() {
        CompletionStage<LogBatch> waiting = reader.read("0", earliest(), 10, 1_000);

        append("a");

        assertThat(take(join(waiting), 1).values()).containsExactly("a");
    }

    /** akka/alpakka-kafka#1038: buffered records were repeated when a partition came back after a rebalance. */
    @Test
    void a_partition_that_returns_continues_at_the_given_position_and_not_at_its_buffer() {
        append("a", "b", "c", "d");
        String afterA = readOne("0", earliest()).nextPosition();
        String afterC;
        try (LogReader successor = fixture.log().open("cluster", "source")) {
            afterC = join(successor.read("0", afterA, 2, 1_000)).nextPosition();
        }

        assertThat(take(afterC, 1).values()).containsExactly("d");
        assertThat(take(afterA, 3).values()).containsExactly("b", "c", "d");
    }

    /** akka/akka-projection#382: each restart repeated one record. */
    @Test
    void a_new_reader_repeats_no_record() {
        append("a", "b");
        String stored = take(earliest(), 2).position();
        reader.onStored("0", stored);

        reader.close();
        reader = fixture.log().open("cluster", "source");
        append("c");

        assertThat(take(stored, 1).values()).containsExactly("c");
    }

    /** akka/akka-projection#98: the records of a revoked partition were still processed. */
    @Test
    void a_released_partition_returns_no_more_records() {
        String other = resolve("1", Start.EARLIEST);
        CompletionStage<LogBatch> waiting = reader.read("0", earliest(), 10, 1_000);

        reader.release("0");
        append("a");
        fixture.append(1, Instant.now(), null, bytes("later"), List.of());
        readOne("1", other);

        assertThat(waiting.toCompletableFuture()).isNotCompleted();
    }

    /** spring-projects/spring-kafka#1587: transaction markers kept the lag above zero. */
    @Test
    void the_position_passes_holes_so_that_the_lag_reaches_zero() {
        append("a");
        fixture.appendHole(0);
        append("b");
        fixture.appendHole(0);

        Taken taken = take(earliest(), 2);

        assertThat(taken.values()).containsExactly("a", "b");
        assertThat(join(reader.lag("0", taken.position()))).isZero();
        assertThat(join(reader.lag("0", earliest()))).isGreaterThanOrEqualTo(4);
    }

    @Test
    void a_start_is_the_end_or_the_first_record_from_a_time_on() {
        Instant time = Instant.now().minusSeconds(60).truncatedTo(ChronoUnit.MILLIS);
        fixture.append(0, time, null, bytes("a"), List.of());
        fixture.append(0, time.plusSeconds(1), null, bytes("b"), List.of());

        String atB = resolve("0", Start.at(time.plusSeconds(1)));
        String afterAll = resolve("0", Start.at(time.plusSeconds(2)));
        String latest = resolve("0", Start.LATEST);
        append("c");

        assertThat(take(atB, 2).values()).containsExactly("b", "c");
        assertThat(take(afterAll, 1).values()).containsExactly("c");
        assertThat(take(latest, 1).values()).containsExactly("c");
    }

    @Test
    void an_added_partition_is_found_and_read() {
        append("a");
        take(earliest(), 1);

        fixture.addPartition();
        fixture.append(2, Instant.now(), null, bytes("new"), List.of());

        assertThat(join(reader.partitions())).containsExactly("0", "1", "2");
        assertThat(readOne("2", resolve("2", Start.EARLIEST)).text()).isEqualTo("new");
    }

    @Test
    void retention_loses_the_position_of_one_partition() {
        String stored = earliest();
        append("a", "b", "c");
        fixture.append(1, Instant.now(), null, bytes("other"), List.of());

        fixture.trim(0, 2);

        PositionLost lost = lossAt(stored);
        assertThat(lost).hasMessageContaining("retention has deleted the offsets 0 to 1");
        assertThat(lossAt(resolve("0", Start.Boundary.ORIGIN))).hasMessage(lost.getMessage());
        assertThat(catchThrowable(() -> join(reader.lag("0", stored)))).hasCauseInstanceOf(PositionLost.class);
        assertThat(readOne("1", resolve("1", Start.EARLIEST)).text()).isEqualTo("other");
        assertThat(lossAt(stored)).hasMessage(lost.getMessage());
        assertThat(take(lost.resumeAt(), 1).values()).containsExactly("c");
    }

    /** confluentinc/librdkafka#3255: a reader continued at its old offset, and missed the records before that. */
    @Test
    void a_recreated_log_loses_the_position_for_a_running_and_for_a_new_reader() {
        append("old1", "old2");
        String stored = take(earliest(), 2).position();

        fixture.recreate();
        append("new1", "new2", "new3");

        assertLostByBothReaders(stored, "recreated", "new1", "new2", "new3");
    }

    @Test
    void a_truncated_log_loses_the_position_even_after_it_has_grown_past_it() {
        append("kept", "lost1", "lost2");
        String stored = take(earliest(), 3).position();

        fixture.truncate(0, 1);
        append("new1", "new2", "new3");

        assertLostByBothReaders(stored, "truncated to offset 1", "new1", "new2", "new3");
    }

    @Test
    void an_outage_fails_a_waiting_read_and_loses_nothing() {
        append("a");
        String stored = take(earliest(), 1).position();

        fixture.setAvailable(false);
        Throwable failure;
        try {
            failure = catchThrowable(() -> take(stored, 1));
        } finally {
            fixture.setAvailable(true);
        }
        append("b");

        assertThat(failure)
                .cause()
                .isNotInstanceOf(PositionLost.class)
                .message()
                .isNotBlank();
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> take(stored, 1).values().equals(List.of("b")));
    }

    private void assertLostByBothReaders(String stored, String reason, String... remaining) {
        PositionLost whileRunning = lossAt(stored);
        reader.close();
        reader = fixture.log().open("cluster", "source");
        PositionLost afterRestart = lossAt(stored);

        assertThat(whileRunning).hasMessageContaining(reason);
        assertThat(afterRestart).hasMessageContaining(reason);
        assertThat(afterRestart.resumeAt()).isEqualTo(whileRunning.resumeAt());
        assertThat(take(afterRestart.resumeAt(), remaining.length).values()).containsExactly(remaining);
    }

    /** Retries other failures and empty batches, as a source does, but accepts no record. */
    private PositionLost lossAt(String position) {
        long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
        while (true) {
            try {
                assertThat(join(reader.read("0", position, 10, 1_000)).records())
                        .isEmpty();
            } catch (RuntimeException failure) {
                if (failure.getCause() instanceof PositionLost lost) {
                    return lost;
                }
            }
            assertThat(deadlineNanos - System.nanoTime()).as("time left").isPositive();
        }
    }

    private Taken take(String position, int count) {
        return take(join(reader.read("0", position, 10, 10_000)), count);
    }

    /** Reads on until there are enough records and no lag. */
    private Taken take(LogBatch first, int count) {
        List<String> values = new ArrayList<>();
        long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
        for (LogBatch batch = first; ; batch = join(reader.read("0", batch.nextPosition(), 10, 10_000))) {
            batch.records().forEach(record -> values.add(record.text()));
            if ((values.size() >= count && batch.lag() == 0) || System.nanoTime() - deadlineNanos > 0) {
                return new Taken(values, batch.nextPosition());
            }
        }
    }

    private LogRecord readOne(String partition, String position) {
        return join(reader.read(partition, position, 1, 1_000)).records().get(0);
    }

    private void append(String... values) {
        for (String value : values) {
            fixture.append(0, Instant.now(), bytes("key"), bytes(value), List.of());
        }
    }

    private String earliest() {
        return resolve("0", Start.EARLIEST);
    }

    private String resolve(String partition, Start start) {
        return join(reader.resolve(partition, start));
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture()
                .copy()
                .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .join();
    }
}
