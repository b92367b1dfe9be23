package dev.muster.runtime.source;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.consumer.Sender;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Waiting;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class SourcesTest {
    private final TestLog log = new TestLog(1);
    private final List<DeadLetter> letters = new ArrayList<>();
    private final DeadLetters deadLetters = letter -> CompletableFuture.completedFuture(letters.add(letter));
    private String brokenWallet = "";
    private ApplicationKit app;

    /** Defers its reply until a pipe ends, which never happens. */
    static final class Waiter extends EventSourcedEntity<Waiter, Long, Wallet.Paid> {
        record Wait() implements Request<Waiter, Void> {}

        private final Waiting<Void> waiting = new Waiting<>();

        Waiter() {
            super(0L);
            on(Wait.class, wait -> {
                pipe("check", new CompletableFuture<Boolean>(), result -> wait);
                return replyLater(waiting);
            });
        }

        @Override
        protected Long apply(Long count, Wallet.Paid paid) {
            return count + 1;
        }
    }

    @AfterEach
    void closeKit() {
        if (app != null) {
            app.close();
        }
    }

    @Test
    void a_record_is_delivered_without_a_polling_delay() {
        start(Start.EARLIEST, Wallet::route);
        app.settle();
        app.advance(Duration.ofDays(30));

        log.append("ann", "1");
        app.advance(Duration.ofMillis(100));

        assertThat(paid("ann")).containsExactly("1");
    }

    @Test
    void the_start_applies_once_and_new_partitions_are_read_from_their_beginning() {
        log.append("b", "old");
        start(Start.LATEST, Wallet::route);
        app.settle();

        app.restart();
        log.addPartitions(1);
        log.append("a", "in the new partition");
        log.append("b", "new");
        app.settle();

        assertThat(paid("a")).containsExactly("in the new partition");
        assertThat(paid("b")).containsExactly("new");
    }

    @Test
    void a_failing_record_stalls_its_partition_until_it_is_skipped() {
        append("1", "poison", "2");
        start(Start.EARLIEST, Wallet::route);

        PartitionStatus stalled = statusAfterAMinute();
        assertThat(paid("ann")).containsExactly("1");
        assertThat(stalled.stall().orElseThrow()).contains("offset 1", "poison");
        assertThat(stalled.lag()).contains(2L);
        assertThatThrownBy(app::settle).hasMessageContaining("the function fails for offset 1");

        assertThat(app.await(source().skip("0", stalled.position()))).isTrue();
        assertThat(app.await(source().skip("0", stalled.position()))).isFalse();
        app.settle();
        assertThat(paid("ann")).containsExactly("1", "2");
    }

    @Test
    void a_release_resolves_a_failing_record() {
        append("unreadable", "1");
        start(Start.EARLIEST, Wallet::route);
        assertThat(statusAfterAMinute().stall().orElseThrow()).contains("not a payment");

        app.switchTo(wallets()
                .source(
                        "payments",
                        log.from(Start.LATEST),
                        (record, to) -> to.send(Wallet.class, record.key(), new Wallet.Pay(record.text()))));
        app.settle();

        assertThat(paid("ann")).containsExactly("unreadable", "1");
    }

    @Test
    void a_function_that_blocks_stalls_its_record() {
        append("1", "slow", "2");
        List<PartitionStatus> whileBlocked = new ArrayList<>();
        start(Start.EARLIEST, (record, to) -> {
            if (record.text().equals("slow") && whileBlocked.isEmpty()) {
                app.advance(Duration.ofMinutes(1));
                whileBlocked.add(statusAfterAMinute());
            }
            Wallet.route(record, to);
        });

        app.settle();

        assertThat(whileBlocked.get(0).stall().orElseThrow()).contains("offset 1", "not returned within a minute");
        assertThat(paid("ann")).containsExactly("1", "slow", "2");
    }

    @Test
    void a_record_that_waits_for_a_rollout_cannot_be_skipped() {
        append("1");
        start(Start.EARLIEST, (record, to) -> {
            throw new ReleaseMismatchException("an old node cannot read it");
        });

        PartitionStatus status = statusAfterAMinute();

        assertThat(status.stall().orElseThrow()).contains("an old node");
        assertThat(status.isSkippable()).isFalse();
    }

    @Test
    void a_healthy_partition_cannot_be_skipped() {
        start(Start.EARLIEST, Wallet::route);
        String position = statusAfterAMinute().position();

        assertThatThrownBy(() -> app.await(source().skip("0", position)))
                .hasCauseInstanceOf(IllegalStateException.class)
                .hasMessageContaining("is not stalled");
    }

    @Test
    void records_that_retention_has_deleted_stall_their_partition() {
        start(Start.EARLIEST, Wallet::route);
        app.settle();
        app.await(source().pause());
        append("1", "2", "3");
        log.trim(0, 2);
        app.await(source().resume());

        PartitionStatus stalled = statusAfterAMinute();
        assertThat(stalled.stall().orElseThrow()).contains("offsets 0 to 1");
        assertThat(paid("ann")).isEmpty();

        app.await(source().skip("0", stalled.position()));
        app.settle();
        assertThat(paid("ann")).containsExactly("3");
    }

    @Test
    void the_stall_of_an_idle_partition_ends_with_the_outage() {
        start(Start.EARLIEST, Wallet::route);
        app.settle();

        log.setAvailable(false);
        assertThat(statusAfterAMinute().stall().orElseThrow()).contains("unavailable");
        log.setAvailable(true);

        assertThat(statusAfterAMinute().stall()).isEmpty();
    }

    @Test
    void a_failing_receiver_is_shown_and_stops_the_intake_at_a_full_outbox() {
        brokenWallet = "ann";
        IntStream.range(0, 1200).forEach(number -> append("" + number));
        start(Start.EARLIEST, Wallet::route);

        PartitionStatus status = statusAfterAMinute();
        assertThat(status.stall().orElseThrow()).contains("ann", "the wallet is broken");
        assertThat(status.isSkippable()).isFalse();
        assertThat(status.pendingMessages()).isEqualTo(1000);
        assertThat(status.lag()).contains(200L);

        brokenWallet = "";
        app.settle();
        assertThat(paid("ann"))
                .isEqualTo(IntStream.range(0, 1200).mapToObj(String::valueOf).toList());
    }

    @Test
    void a_record_whose_outcome_a_crash_has_left_unknown_stays_pending() {
        append("1");
        app = ApplicationKit.of(
                Node.named("wallets")
                        .entity(Waiter.class, Waiter::new)
                        .source(
                                "payments",
                                log.from(Start.EARLIEST),
                                (record, to) -> to.send(Waiter.class, record.key(), new Waiter.Wait())),
                1);
        app.advance(Duration.ofSeconds(3));

        app.restart();

        PartitionStatus status = statusAfterAMinute();
        assertThat(status.pendingMessages()).isOne();
        assertThat(status.stall().orElseThrow()).contains("unknown");
    }

    @Test
    void large_messages_fill_the_outbox_sooner() {
        brokenWallet = "ann";
        IntStream.range(0, 30).forEach(number -> append("x".repeat(100_000)));
        start(Start.EARLIEST, Wallet::route);

        assertThat(statusAfterAMinute().pendingMessages()).isBetween(4, 9);
    }

    @Test
    void a_record_may_send_more_messages_than_an_outbox_holds() {
        append("1", "2");
        start(
                Start.EARLIEST,
                (record, to) -> IntStream.range(0, 1100)
                        .forEach(number -> to.send(Wallet.class, "w" + number % 100, new Wallet.Pay(record.text()))));

        app.settle();

        assertThat(paid("w99")).hasSize(22).isSorted();
    }

    @Test
    void unreadable_and_rejected_records_become_dead_letters_with_their_contents() {
        List<LogRecord.Header> headers =
                List.of(new LogRecord.Header("é,", new byte[] {-1}), new LogRecord.Header("", null));
        byte[] value = ("rejected" + "x".repeat(5000)).getBytes(UTF_8);
        LogRecord keyless = log.append(0, Instant.ofEpochMilli(7), null, new byte[0], headers);
        LogRecord rejected = log.append(0, Instant.EPOCH, "ann".getBytes(UTF_8), value, headers);
        append("1");
        brokenWallet = "ann";
        app = ApplicationKit.of(wallets().source("payments", log.from(Start.EARLIEST), Wallet::route, deadLetters), 1);
        app.advance(Duration.ofSeconds(30));

        app.restart();
        brokenWallet = "";
        app.settle();

        assertThat(letters.stream().map(DeadLetter::record).toList())
                .usingRecursiveComparison()
                .isEqualTo(List.of(keyless, rejected));
        assertThat(letters.get(1).rejectedBy().orElseThrow()).contains("Wallet", "ann");
        assertThat(letters.get(1).reason()).isEqualTo("no funds");
        assertThat(paid("ann")).containsExactly("1");
    }

    @Test
    void rejections_that_arrive_together_each_become_one_dead_letter() {
        IntStream.range(0, 600).forEach(number -> log.append("w" + number % 200, number % 3 == 0 ? "1" : "rejected"));
        app = ApplicationKit.of(wallets().source("payments", log.from(Start.EARLIEST), Wallet::route, deadLetters), 1);

        app.settle();

        assertThat(letters.stream().map(letter -> letter.record().offset()))
                .hasSize(400)
                .doesNotHaveDuplicates()
                .noneMatch(offset -> offset % 3 == 0);
    }

    @Test
    void a_dead_letter_that_is_too_large_keeps_its_offset() {
        append("unreadable" + "x".repeat(5 << 20));
        app = ApplicationKit.of(wallets().source("payments", log.from(Start.EARLIEST), Wallet::route, deadLetters), 1);

        app.settle();

        assertThat(letters).singleElement().matches(letter -> letter.record().valueBytes() == null);
    }

    @Test
    void a_dead_letter_that_is_refused_stays_pending() {
        append("unreadable");
        DeadLetters refusing = letter -> {
            throw new RequestRejected("full");
        };
        app = ApplicationKit.of(wallets().source("payments", log.from(Start.EARLIEST), Wallet::route, refusing), 1);

        PartitionStatus status = statusAfterAMinute();

        assertThat(status.pendingMessages()).isOne();
        assertThat(status.stall().orElseThrow()).contains("the dead letters have failed", "full");
    }

    @Test
    void a_pause_outlasts_a_restart_and_covers_new_partitions() {
        start(Start.EARLIEST, Wallet::route);
        app.settle();

        app.await(source().pause());
        log.addPartitions(1);
        log.append("a", "1");
        log.append("b", "2");
        app.restart();
        app.advance(Duration.ofMinutes(1));
        assertThat(app.ids(Wallet.class)).isEmpty();

        app.await(source().resume());
        app.settle();
        assertThat(app.ids(Wallet.class)).containsExactly("a", "b");
    }

    @Test
    void a_reset_reads_the_records_from_a_time_again() {
        for (int second = 0; second < 3; second++) {
            log.append(
                    0, Instant.ofEpochSecond(second), "ann".getBytes(UTF_8), ("" + second).getBytes(UTF_8), List.of());
        }
        start(Start.EARLIEST, Wallet::route);
        app.settle();
        Start time = Start.at(Instant.ofEpochSecond(1));

        assertThat(app.await(source().previewReset(time))).isEqualTo(Map.of("0", 2L));
        app.await(source().reset(time));
        assertThat(app.await(source().status()).isPaused()).isTrue();
        app.await(source().resume());
        app.settle();

        assertThat(paid("ann")).containsExactly("0", "1", "2", "1", "2");
    }

    @Test
    void a_reset_to_the_end_of_a_busy_log_repeats_no_record() {
        Set<Long> produced = new HashSet<>();
        start(Start.EARLIEST, (record, to) -> {
            Wallet.route(record, to);
            if (record.offset() < 300 && produced.add(record.offset())) {
                append("" + (record.offset() + 1));
            }
        });
        app.settle();
        append("0");

        app.await(source().reset(Start.LATEST));
        app.await(source().resume());
        app.settle();

        assertThat(paid("ann")).isNotEmpty().doesNotHaveDuplicates();
    }

    @Test
    void the_further_partitions_of_a_replaced_log_wait_for_the_reset() {
        append("1");
        start(Start.EARLIEST, Wallet::route);
        app.settle();

        log.recreate(2);
        log.append(1, Instant.EPOCH, "ann".getBytes(UTF_8), "1".getBytes(UTF_8), List.of());
        app.advance(Duration.ofMinutes(1));
        assertThatThrownBy(app::settle).hasMessageContaining("reset the source");

        app.await(source().reset(Start.LATEST));
        app.await(source().resume());
        log.append(1, Instant.EPOCH, "ann".getBytes(UTF_8), "2".getBytes(UTF_8), List.of());
        app.settle();
        assertThat(paid("ann")).containsExactly("1", "2");
    }

    @Test
    void a_reset_removes_the_partitions_that_a_recreated_log_lacks_until_they_return() {
        log.addPartitions(1);
        start(Start.EARLIEST, Wallet::route);
        app.settle();
        log.recreate(1);
        app.advance(Duration.ofMinutes(1));

        app.await(source().reset(Start.EARLIEST));
        app.await(source().resume());
        app.settle();
        assertThat(app.await(source().status()).isCaughtUp()).isTrue();

        log.addPartitions(1);
        log.append("a", "in the second partition");
        app.settle();
        assertThat(paid("a")).containsExactly("in the second partition");
    }

    @Test
    void the_stored_form_of_a_record_stays_readable() {
        LogRecord record = RecordText.decode("3", "7,1970-01-01T00:00:01Z,OA==,YW5u,-,aA==,");

        assertThat(record)
                .usingRecursiveComparison()
                .isEqualTo(new LogRecord(
                        "3",
                        7,
                        "8",
                        Instant.ofEpochSecond(1),
                        "ann".getBytes(UTF_8),
                        null,
                        List.of(new LogRecord.Header("h", new byte[0]))));
    }

    @Test
    void a_start_that_the_log_cannot_resolve_is_reported() {
        start(new Start() {}, Wallet::route);

        assertThatThrownBy(app::settle).hasMessageContaining("cannot start from");
        assertThat(app.await(source().status()).failure()).isPresent();
    }

    private Node.Builder wallets() {
        return Node.named("wallets").entity(Wallet.class, () -> new Wallet(id -> id.equals(brokenWallet)));
    }

    private void start(Start start, BiConsumer<LogRecord, Sender> function) {
        app = ApplicationKit.of(wallets().source("payments", log.from(start), function), 1);
    }

    private void append(String... texts) {
        List.of(texts).forEach(text -> log.append("ann", text));
    }

    private Source source() {
        return app.source("payments");
    }

    private PartitionStatus statusAfterAMinute() {
        app.advance(Duration.ofMinutes(1));
        return app.await(source().status()).partitions().get(0);
    }

    private List<String> paid(String id) {
        return app.events(Wallet.class, id).stream()
                .map(event -> ((Wallet.Paid) event).text())
                .toList();
    }
}
