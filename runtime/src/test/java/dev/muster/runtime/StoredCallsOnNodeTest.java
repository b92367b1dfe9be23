package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
@Tag("real-time")
class StoredCallsOnNodeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final AtomicInteger attempts = new AtomicInteger();
    private final CompletableFuture<String> receipt = new CompletableFuture<>();

    @TempDir
    Path data;

    static final class Invoice extends DurableEntity<Invoice, String> {
        record Pay() implements Request<Invoice, Void> {}

        record Get() implements Request<Invoice, String> {}

        record Charge() implements Request<Invoice, String> {}

        Invoice(AtomicInteger attempts, CompletableFuture<String> receipt) {
            super("open");
            onCallBlocking(Charge.class, (charge, key) -> {
                attempts.incrementAndGet();
                return receipt.get();
            });
            on(Pay.class, pay -> save("paying").thenCall(new Charge()).thenDone());
            on(Get.class, get -> reply(state()));
            onReply(Charge.class, (charge, text) -> save(text).thenDone());
        }
    }

    static final class Newsletter extends DurableEntity<Newsletter, Integer> {
        static final RateLimit MAIL = RateLimit.perSecond("mail", 4);

        record Publish(int readers) implements Request<Newsletter, Void> {}

        record Mail(int reader) implements Request<Newsletter, Void> {}

        Newsletter(List<Long> sentNanos) {
            super(0);
            onCallBlocking(Mail.class, MAIL, (mail, key) -> {
                sentNanos.add(System.nanoTime());
                return null;
            });
            on(Publish.class, publish -> {
                Persisted<Integer> write = save(state() + 1);
                IntStream.range(0, publish.readers()).forEach(reader -> write.thenCall(new Mail(reader)));
                return write.thenDone();
            });
        }
    }

    @Test
    void a_node_without_workflows_enforces_the_limit_of_a_call() {
        List<Long> sentNanos = new CopyOnWriteArrayList<>();
        try (Node node = builder()
                .entity(Newsletter.class, () -> new Newsletter(sentNanos))
                .start()) {
            node.entity(Newsletter.class, "n").await(new Newsletter.Publish(13));

            await().atMost(PATIENCE).until(() -> sentNanos.size() == 13);
        }

        assertThat(Duration.ofNanos(sentNanos.get(12) - sentNanos.get(0))).isGreaterThan(Duration.ofSeconds(2));
    }

    @Test
    void a_stop_waits_for_a_running_call_and_stores_its_reply() {
        Node first = start();
        first.entity(Invoice.class, "i").await(new Invoice.Pay());
        await().atMost(PATIENCE).until(() -> attempts.get() == 1);

        CompletableFuture<Void> stop = CompletableFuture.runAsync(first::close, task -> new Thread(task).start());
        await().atMost(PATIENCE).until(() -> !first.readiness().faults().isEmpty());
        await().during(Duration.ofSeconds(1)).atMost(PATIENCE).until(() -> !stop.isDone());
        receipt.complete("paid");
        assertThat(stop).succeedsWithin(PATIENCE);

        try (Node second = start()) {
            assertThat(second.entity(Invoice.class, "i").await(new Invoice.Get()))
                    .isEqualTo("paid");
        }
        assertThat(attempts).hasValue(1);
    }

    private Node start() {
        return builder()
                .entity(Invoice.class, () -> new Invoice(attempts, receipt))
                .start();
    }

    private Node.Builder builder() {
        return Node.named("invoices")
                .profile(Profile.LAN)
                .host("127.0.0.1")
                .port(0)
                .shards(4)
                .data(data);
    }
}
