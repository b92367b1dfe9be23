package dev.muster.runtime.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.CronSchedule;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stored work that a check refuses waits until the check accepts it. */
@Tag("extended")
class RefusedWorkTest {
    private final AtomicBoolean isOpen = new AtomicBoolean();

    static final class Guarded extends DurableEntity<Guarded, String> {
        record Append(String text) implements Request<Guarded, Void> {}

        record Send(String text) implements Request<Guarded, Void> {}

        record Erase() implements Request<Guarded, Void> {}

        Guarded(AtomicBoolean isOpen) {
            super("");
            checkRequests((request, context) -> {
                if (request instanceof Append && !isOpen.get()) {
                    throw new RequestRejected("closed");
                }
            });
            on(
                    Append.class,
                    append -> append.text().isEmpty()
                            ? reject("empty")
                            : save(state() + append.text()).thenDone());
            on(
                    Send.class,
                    send -> save(state())
                            .thenSend(entity(Guarded.class, "target"), new Append(send.text()))
                            .thenDone());
            on(Erase.class, erase -> forget().thenDone());
            onRejected(Erase.class, (erase, reason) -> done());
        }
    }

    private Node.Builder application() {
        return Node.named("refusals")
                .entity(Ledger.class, Ledger::new)
                .entity(Guarded.class, () -> new Guarded(isOpen))
                .consumer(
                        "copy",
                        Ledger.class,
                        (event, to) -> to.send(Guarded.class, "target", new Guarded.Append("event ")),
                        (erasure, to) -> to.send(Guarded.class, "target", new Guarded.Append("erasure")));
    }

    @Test
    void a_consumer_reports_a_stall_until_its_event_and_erasure_are_accepted() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            kit.entity(Ledger.class, "a").await(new Ledger.Note("personal"));
            kit.advance(Duration.ofMinutes(1));
            kit.entity(Ledger.class, "a").await(new Ledger.Erase());
            kit.restart();
            kit.advance(Duration.ofMinutes(3));
            assertThatThrownBy(kit::settle).hasMessageContaining("checkRequests");

            isOpen.set(true);
            kit.advance(Duration.ofMinutes(3));

            assertThat(kit.state(Guarded.class, "target")).isEqualTo("event erasure");
        }
    }

    @Test
    @Tag("real-time")
    void a_real_node_reports_the_stall(@TempDir Path data) {
        try (Node node = application().data(data).shards(4).start()) {
            node.entity(Ledger.class, "a")
                    .ask(new Ledger.Note("personal"), Duration.ofMinutes(1))
                    .toCompletableFuture()
                    .join();

            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(node.consumer("copy")
                                    .status()
                                    .toCompletableFuture()
                                    .join()
                                    .failures()
                                    .values())
                            .anyMatch(reason -> reason.contains("checkRequests")));
        }
    }

    @Test
    void refused_messages_arrive_once_and_in_order_but_a_rejection_by_the_handler_is_final() {
        ApplicationKit.explore(10, this::application, kit -> {
            isOpen.set(false);
            kit.entity(Guarded.class, "target").await(new Guarded.Erase());
            List.of("a", "", "b")
                    .forEach(text -> kit.entity(Guarded.class, "source").await(new Guarded.Send(text)));
            kit.injectFaults();
            kit.advance(Duration.ofMinutes(1));

            isOpen.set(true);
            kit.advance(Duration.ofMinutes(1));
            kit.stopFaults();
            kit.advance(Duration.ofMinutes(5));

            assertThat(kit.state(Guarded.class, "target")).isEqualTo("ab");
        });
    }

    @Test
    void a_handled_refusal_arrives_even_if_the_inbox_challenges_the_sender() {
        try (ApplicationKit kit = ApplicationKit.of(Node.named("refusals").entity(Ledger.class, Ledger::new), 1)) {
            kit.entity(Ledger.class, "a").await(new Ledger.Note("first"));
            kit.entity(Ledger.class, "a").await(new Ledger.Erase());
            kit.entity(Ledger.class, "a").await(new Ledger.Claim("acme"));

            kit.entity(Ledger.class, "b").await(new Ledger.SendAs("a", "other"));
            kit.settle();

            assertThat(((Ledger.State) kit.state(Ledger.class, "b")).notes()).containsExactly("another tenant:nobody");
        }
    }

    @Test
    void a_schedule_keeps_its_refused_occurrences() {
        Node.Builder application = Node.named("refusals")
                .entity(Guarded.class, () -> new Guarded(isOpen))
                .schedule(CronSchedule.of(
                        "ticks",
                        "10,20 * * * *",
                        ZoneOffset.UTC,
                        Guarded.class,
                        time -> "target",
                        time -> new Guarded.Append("x")));
        try (ApplicationKit kit = ApplicationKit.of(application, 1)) {
            kit.advance(Duration.ofMinutes(30));

            isOpen.set(true);
            kit.advance(Duration.ofMinutes(3));

            assertThat(kit.state(Guarded.class, "target")).isEqualTo("xx");
        }
    }
}
