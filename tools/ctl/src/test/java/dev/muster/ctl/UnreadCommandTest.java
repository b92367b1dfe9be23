package dev.muster.ctl;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
@Tag("real-time")
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
class UnreadCommandTest {
    private static final String ODD_ID = "b: 100% & more";

    private final Set<String> consumed = ConcurrentHashMap.newKeySet();

    @TempDir
    private Path data;

    static final class Old {
        public static final class Purse extends EventSourcedEntity<Purse, Long, Purse.Paid> {
            public record Paid(long cents) {}

            public record Pay(long cents) implements Request<Purse, Long> {}

            public Purse() {
                super(0L);
                on(Pay.class, pay -> persist(new Paid(pay.cents())).thenReply(total -> total));
            }

            @Override
            protected Long apply(Long total, Paid paid) {
                return total + paid.cents();
            }
        }
    }

    static final class New {
        public static final class Purse extends EventSourcedEntity<Purse, Long, Purse.Paid> {
            public record Paid(long cents, long fee) {}

            public record Pay(long cents) implements Request<Purse, Long> {}

            public Purse() {
                super(0L);
                on(Pay.class, pay -> persist(new Paid(pay.cents(), 1)).thenReply(total -> total));
            }

            @Override
            protected Long apply(Long total, Paid paid) {
                return total + paid.cents() + paid.fee();
            }
        }
    }

    static final class Rewarding {
        public static final class Purse extends EventSourcedEntity<Purse, Long, Purse.Event> {
            public sealed interface Event {}

            public record Paid(long cents) implements Event {}

            public record Rewarded() implements Event {}

            public record Pay(long cents) implements Request<Purse, Long> {}

            public Purse() {
                super(0L);
                on(
                        Pay.class,
                        pay -> persist(new Rewarded(), new Paid(pay.cents())).thenReply(total -> total));
            }

            @Override
            protected Long apply(Long total, Event event) {
                return total + (event instanceof Paid paid ? paid.cents() : 1);
            }
        }
    }

    @Test
    void the_events_of_a_withdrawn_canary_are_listed_and_given_up() {
        try (Node node = startOld()) {
            String id;
            try (Node canary = shop().seeds(node.self().node().address())
                    .entity(Rewarding.Purse.class, Rewarding.Purse::new)
                    .start()) {
                AtomicInteger number = new AtomicInteger();
                await().atMost(Shop.PATIENCE)
                        .pollInterval(Duration.ofMillis(1))
                        .until(() -> canary.entity(Rewarding.Purse.class, "p" + number.incrementAndGet())
                                        .await(new Rewarding.Purse.Pay(10))
                                == 11);
                id = "p" + number;
            }
            await().atMost(Shop.PATIENCE)
                    .untilAsserted(
                            () -> assertThat(run(node, "unread", "Purse").out()).containsPattern(id + " +Rewarded +1"));

            await().atMost(Shop.PATIENCE)
                    .until(() -> run(node, "unread", "Purse", "--give-up", "1").code() == 0);

            await().atMost(Shop.PATIENCE)
                    .ignoreException(EntityFailed.class)
                    .until(() -> node.entity(Old.Purse.class, id).await(new Old.Purse.Pay(0)) == 10);
            await().atMost(Shop.PATIENCE).until(() -> consumed.contains(id));
        }
    }

    @Test
    void the_values_of_a_withdrawn_release_are_listed_and_given_up() {
        startOld().close();
        payOnNewRelease("a", "a", ODD_ID);
        try (Node node = startOld()) {
            EntityRef<Old.Purse> first = node.entity(Old.Purse.class, "a");
            EntityRef<Old.Purse> second = node.entity(Old.Purse.class, ODD_ID);
            first.tell(new Old.Purse.Pay(100));
            assertStopped(first);
            assertThat(run(node, "messages").out()).containsPattern("Purse.*a.*fee of Paid");
            assertThat(run(node, "unread", "Purse").out())
                    .containsPattern("a +Paid.fee +2")
                    .containsPattern(ODD_ID + " +Paid.fee +1");
            assertThat(run(node, "unread", "Purse", "--give-up", "2").err()).contains("3 values would be lost");

            assertThat(run(node, "unread", "Purse", ODD_ID, "--give-up", "1").code())
                    .isZero();

            assertThat(second.await(new Old.Purse.Pay(5))).isEqualTo(15);
            assertStopped(first);

            assertThat(run(node, "unread", "Purse", "--give-up", "2").code()).isZero();

            await().atMost(Shop.PATIENCE)
                    .ignoreException(EntityFailed.class)
                    .until(() -> first.await(new Old.Purse.Pay(0)) == 120);
            await().atMost(Shop.PATIENCE).until(() -> consumed.containsAll(List.of("a", ODD_ID)));
            assertThat(run(node, "unread", "Purse").code()).isZero();
        }
    }

    @Test
    void a_release_that_returns_is_protected_again() {
        startOld().close();
        payOnNewRelease("a");
        try (Node node = startOld()) {
            assertThat(run(node, "unread", "Purse", "--give-up", "1").code()).isZero();
        }
        try (Node node = startOld()) {
            assertThat(node.entity(Old.Purse.class, "a").await(new Old.Purse.Pay(5)))
                    .isEqualTo(15);
        }

        payOnNewRelease("b");

        try (Node node = startOld()) {
            assertStopped(node.entity(Old.Purse.class, "b"));
            assertThat(run(node, "unread", "Wallet").err()).contains("does not host");
        }
    }

    private static void assertStopped(EntityRef<Old.Purse> purse) {
        assertThatThrownBy(() -> purse.await(new Old.Purse.Pay(1)))
                .isInstanceOf(EntityFailed.class)
                .hasMessageContaining("a value in the component fee of Paid");
    }

    private void payOnNewRelease(String... ids) {
        try (Node node = shop().entity(New.Purse.class, New.Purse::new).start()) {
            List.of(ids).forEach(id -> node.entity(New.Purse.class, id).await(new New.Purse.Pay(10)));
        }
    }

    private Node startOld() {
        return shop().entity(Old.Purse.class, Old.Purse::new)
                .consumer("books", Old.Purse.class, event -> completedFuture(consumed.add(event.entityId())))
                .start();
    }

    private Node.Builder shop() {
        Shop.writeToken();
        return Shop.serve(Node.named("shop").port(0).data(data).joinTimeout(Shop.PATIENCE));
    }

    private static CtlRun run(Node node, String... arguments) {
        return CtlRun.at(node.webAddress(), arguments);
    }
}
