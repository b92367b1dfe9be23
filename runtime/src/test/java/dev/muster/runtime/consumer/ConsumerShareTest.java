package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.Slices;
import dev.muster.runtime.Node;
import dev.muster.runtime.consumer.ConsumerShare.Report;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntitySettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One share in virtual time. It reads two events from a real node, and the test answers for its function. */
class ConsumerShareTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static Node node;

    private final BlockingQueue<CompletableFuture<Void>> calls = new LinkedBlockingQueue<>();
    private EntityKit<ConsumerShare> share;

    @BeforeAll
    static void start(@TempDir Path data) {
        node = Node.named("demo")
                .data(data)
                .entity(Order.class, Order::new, EntitySettings.defaults().withAskTimeout(PATIENCE))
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
        Consumers consumers = new Consumers(
                List.of(ConsumerDefinition.calling("mails", Order.class, from -> from.eventsOf(Order.class), event -> {
                    CompletableFuture<Void> call = new CompletableFuture<>();
                    calls.add(call);
                    return call;
                })));
        consumers.attach(node, Class::getSimpleName);
        Part part = new Part("mails|Order", Slices.of("Order|o1") * Part.COUNT / Slices.COUNT);
        share = EntityKit.of(() -> new ConsumerShare(consumers), part.id());
    }

    @Test
    void the_pause_after_a_failure_ends_with_a_reset() {
        nextCall().completeExceptionally(new IllegalStateException("no mail server"));
        awaitReport(report -> report.failure().isPresent());
        share.ask(new ConsumerShare.Pause());
        share.ask(new ConsumerShare.SetBack());
        share.ask(new ConsumerShare.Resume());
        CompletableFuture<Void> first = nextCall();

        share.advance(Duration.ofSeconds(1));
        first.complete(null);
        nextCall().complete(null);

        awaitReport(report -> report.waitingSince().isEmpty());
        assertThat(share.ask(new ConsumerShare.Rest()).isAnswered()).isTrue();
    }

    @Test
    void a_function_that_does_not_get_done_with_an_event_counts_as_failing_until_it_does() {
        CompletableFuture<Void> first = nextCall();
        share.advance(Duration.ofSeconds(50));
        first.complete(null);
        CompletableFuture<Void> second = nextCall();
        share.advance(Duration.ofSeconds(50));
        assertThat(report().failure()).isEmpty();

        share.advance(Duration.ofSeconds(20));
        assertThat(report().failure().orElse("")).contains("[Order|o1#2] for more than a minute");
        second.complete(null);

        awaitReport(report -> report.failure().isEmpty());
        assertThat(calls).isEmpty();
    }

    private CompletableFuture<Void> nextCall() {
        awaitReport(report -> !calls.isEmpty());
        return calls.remove();
    }

    private void awaitReport(Predicate<Report> wanted) {
        await().atMost(PATIENCE).pollInSameThread().until(this::report, wanted);
    }

    private Report report() {
        return share.ask(new ConsumerShare.GetReport()).reply();
    }
}
