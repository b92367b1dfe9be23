package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.Slices;
import dev.muster.runtime.Node;
import dev.muster.runtime.consumer.ConsumerShare.StatusReport;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Outcome;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteDataSource;

/**
 * Runs one share in virtual time. The share reads two events from a real node, and the test completes each call of the
 * consumer function.
 */
@Tag("real-time")
@Tag("extended")
class ConsumerShareTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static Node node;

    private final BlockingQueue<CompletableFuture<Void>> calls = new LinkedBlockingQueue<>();
    private EntityKit<ConsumerShare> share;
    private @Nullable ConsumerShare entity;
    private volatile boolean blocks;

    @BeforeAll
    static void start(@TempDir Path data) {
        node = Node.named("demo")
                .data(data)
                .entity(Order.class, Order::new, EntitySettings.defaults().withAskTimeout(PATIENCE))
                .consumer("peers", Order.class, (event, to) -> {})
                .start();
        node.entity(Order.class, "o1").await(new Order.Add(1));
        node.entity(Order.class, "o1").await(new Order.Add(2));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void open() {
        open(ConsumerDefinition.forFunction("mails", Order.class, event -> {
            CompletableFuture<Void> call = new CompletableFuture<>();
            calls.add(call);
            if (blocks) {
                block(call);
            }
            return call;
        }));
    }

    private void open(ConsumerDefinition<?> definition) {
        Consumers consumers = new Consumers(List.of(definition));
        consumers.attach(RangesHost.of(node));
        ShareId shareId = new ShareId("mails|Order", Slices.of("Order|o1") * ShareId.SHARE_COUNT / Slices.COUNT);
        share = EntityKit.of(
                () -> {
                    entity = new ConsumerShare(consumers);
                    return entity;
                },
                shareId.entityId());
    }

    private static void block(CompletableFuture<Void> call) {
        try {
            call.get();
        } catch (InterruptedException | ExecutionException ended) {
            throw new IllegalStateException(ended);
        }
    }

    @Test
    void a_reset_cancels_the_backoff_after_a_failure() {
        nextCall().completeExceptionally(new IllegalStateException("no mail server"));
        awaitReport(statusReport -> statusReport.failure().isPresent());
        share.ask(new ConsumerShare.Pause());
        share.ask(new ConsumerShare.SetBack());
        share.ask(new ConsumerShare.Resume());
        CompletableFuture<Void> first = nextCall();

        share.advance(Duration.ofSeconds(1));
        first.complete(null);
        nextCall().complete(null);

        awaitReport(statusReport -> statusReport.waitingSince().isEmpty());
        assertThat(share.ask(new ConsumerShare.Rest()).isAnswered()).isTrue();
    }

    @Test
    void a_slow_function_is_reported_as_failing_until_it_finishes_the_event() {
        CompletableFuture<Void> first = nextCall();
        share.advance(Duration.ofSeconds(50));
        first.complete(null);
        CompletableFuture<Void> second = nextCall();
        share.advance(Duration.ofSeconds(50));
        assertThat(statusReport().failure()).isEmpty();

        share.advance(Duration.ofSeconds(20));
        assertThat(statusReport().failure().orElse("")).contains("[Order|o1#2] for more than a minute");
        second.complete(null);

        awaitReport(statusReport -> statusReport.failure().isEmpty());
        assertThat(calls).isEmpty();
    }

    @Test
    void a_stage_that_never_completes_is_abandoned_and_retried_with_twice_the_time() {
        CompletableFuture<Void> unused = nextCall();

        share.advance(Duration.ofSeconds(310));

        awaitReport(statusReport -> statusReport.failure().orElse("").contains("did not complete within 5 minutes"));
        assertThat(statusReport().failure().orElse("")).contains("[Order|o1#1]");
        share.advance(Duration.ofSeconds(1));
        CompletableFuture<Void> retry = nextCall();
        share.advance(Duration.ofMinutes(9));
        retry.complete(null);
        nextCall().complete(null);
        awaitReport(statusReport ->
                statusReport.failure().isEmpty() && statusReport.waitingSince().isEmpty());
        assertThat(calls).isEmpty();
    }

    @Test
    void the_time_limit_returns_to_five_minutes_when_the_share_has_advanced() {
        CompletableFuture<Void> unusedFirst = nextCall();
        share.advance(Duration.ofSeconds(310));
        awaitReport(statusReport -> statusReport.failure().orElse("").contains("did not complete within 5 minutes"));
        share.advance(Duration.ofSeconds(1));
        CompletableFuture<Void> retry = nextCall();
        share.ask(new ConsumerShare.Pause()); // Ends the batch after this event.
        retry.complete(null);
        awaitReport(statusReport ->
                !((ConsumerShare.OffsetState) share.state()).offset().isEmpty());
        share.ask(new ConsumerShare.Resume());
        CompletableFuture<Void> unusedSecond = nextCall();

        share.advance(Duration.ofSeconds(310));

        awaitReport(statusReport -> statusReport.failure().orElse("").contains("did not complete within 5 minutes"));
        assertThat(statusReport().failure().orElse("")).contains("[Order|o1#2]");
    }

    @Test
    void a_function_that_blocks_is_interrupted_and_retried() {
        blocks = true;
        CompletableFuture<Void> unused = nextCall();

        share.advance(Duration.ofSeconds(310));

        awaitReport(statusReport -> statusReport.failure().orElse("").contains("did not complete within 5 minutes"));
        share.advance(Duration.ofSeconds(1));
        nextCall().complete(null);
        nextCall().complete(null);
        awaitReport(statusReport -> statusReport.failure().isEmpty());
    }

    @Test
    void a_data_source_that_blocks_is_interrupted_and_retried() {
        BlockingQueue<CompletableFuture<Void>> connects = new LinkedBlockingQueue<>();
        SQLiteDataSource exhausted = new SQLiteDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                CompletableFuture<Void> connect = new CompletableFuture<>();
                connects.add(connect);
                block(connect);
                throw new SQLException("closed");
            }
        };
        open(ConsumerDefinition.forSql("mails", Order.class, Sql.in(exhausted, (event, connection) -> {})));
        awaitReport(statusReport -> connects.size() == 1);

        share.advance(Duration.ofSeconds(310));

        awaitReport(statusReport -> statusReport.failure().orElse("").contains("did not complete within 5 minutes"));
        share.advance(Duration.ofSeconds(1));
        awaitReport(statusReport -> connects.size() == 2);
        connects.forEach(connect -> connect.complete(null));
    }

    @Test
    void a_failure_clears_as_soon_as_its_event_is_handled() {
        nextCall().completeExceptionally(new IllegalStateException("no mail server"));
        awaitReport(statusReport -> statusReport.failure().isPresent());
        share.advance(Duration.ofSeconds(1));
        CompletableFuture<Void> retry = nextCall();
        assertThat(statusReport().failure()).isPresent();

        retry.complete(null);
        CompletableFuture<Void> second = nextCall();

        assertThat(statusReport().failure()).isEmpty();
        second.complete(null);
    }

    @Test
    void waiting_for_idle_includes_an_event_started_by_an_earlier_instance() {
        CompletableFuture<Void> first = nextCall();
        share.restart();
        share.ask(new ConsumerShare.Pause());

        Outcome<Void> rest = share.ask(new ConsumerShare.Rest());

        assertThat(rest.isAnswered()).isFalse();
        first.complete(null);
        awaitReport(statusReport -> rest.isAnswered());
        assertThat(calls).isEmpty();
    }

    @Test
    void draining_waits_for_the_event_in_progress_and_stores_its_offset() {
        CompletableFuture<Void> first = nextCall();
        ConsumerShare draining = Objects.requireNonNull(entity);

        assertThat(draining.drain()).isFalse();
        first.complete(null);

        awaitReport(statusReport -> draining.drain());
        assertThat(((ConsumerShare.OffsetState) share.state()).offset()).isNotEmpty();
        assertThat(calls).isEmpty();
    }

    private CompletableFuture<Void> nextCall() {
        awaitReport(statusReport -> !calls.isEmpty());
        return calls.remove();
    }

    private void awaitReport(Predicate<StatusReport> wanted) {
        await().atMost(PATIENCE).pollInSameThread().until(this::statusReport, wanted);
    }

    private StatusReport statusReport() {
        return share.ask(new ConsumerShare.GetReport()).reply();
    }
}
