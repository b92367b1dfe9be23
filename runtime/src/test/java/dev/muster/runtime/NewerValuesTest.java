package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Update;
import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A new release adds a tip to an event and to a reply, and a node of the old release reads both. */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
@Tag("real-time")
@Tag("extended")
class NewerValuesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);

    @TempDir
    private Path data;

    record Bill(String order, long cents) {}

    static final class Till extends DurableEntity<Till, Long> {
        record Add(long cents) implements Request<Till, Long> {}

        Till() {
            super(0L);
            on(Add.class, add -> save(state() + add.cents()).thenReply(total -> total));
        }
    }

    static final class Old {
        record Paid(long cents) {}

        static final class Order extends EventSourcedEntity<Order, Long, Paid> {
            record Pay() implements Request<Order, Paid> {}

            record Limit(long cents) {}

            record GetLimit() implements Request<Order, Limit> {}

            Order() {
                super(0L);
                on(GetLimit.class, get -> reply(new Limit(500)));
                on(Pay.class, pay -> persist(new Paid(100)).thenReply(total -> new Paid(100)));
            }

            @Override
            protected Long apply(Long total, Paid paid) {
                return total + paid.cents();
            }
        }

        static final class Visit extends Workflow<Visit, Bill> {
            Visit() {
                step("pay", bill -> ask(Order.class, bill.order(), new Order.Pay()))
                        .keep((bill, paid) -> new Bill(bill.order(), paid.cents()));
            }
        }

        static final class Guest extends DurableEntity<Guest, Long> {
            record Dine(String order) implements Request<Guest, Void> {}

            record Spent() implements Request<Guest, Long> {}

            Guest() {
                super(0L);
                on(
                        Dine.class,
                        dine -> save(0L).thenSend(entity(Order.class, dine.order()), new Order.Pay())
                                .thenDone());
                on(Spent.class, spent -> reply(state()));
                onReply(Order.Pay.class, (pay, paid) -> save(paid.cents()).thenDone());
            }
        }
    }

    static final class New {
        record Paid(long cents, long tip) {}

        static final class Order extends EventSourcedEntity<Order, Long, Paid> {
            record Pay() implements Request<Order, Paid> {}

            record Limit(Optional<Long> cents) {}

            record GetLimit() implements Request<Order, Limit> {}

            Order() {
                super(0L);
                on(GetLimit.class, get -> reply(new Limit(Optional.empty())));
                on(Pay.class, pay -> persist(new Paid(100, 7)).thenReply(total -> new Paid(100, 7)));
            }

            @Override
            protected Long apply(Long total, Paid paid) {
                return total + paid.cents() + paid.tip();
            }
        }

        static final class Visit extends Workflow<Visit, Bill> {
            Visit() {
                step("pay", bill -> ask(Order.class, bill.order(), new Order.Pay()))
                        .keep((bill, paid) -> new Bill(bill.order(), paid.cents() + paid.tip()));
            }
        }

        static final class Guest extends DurableEntity<Guest, Long> {
            record Dine(String order) implements Request<Guest, Void> {}

            record Spent() implements Request<Guest, Long> {}

            Guest() {
                super(0L);
                on(
                        Dine.class,
                        dine -> save(0L).thenSend(entity(Order.class, dine.order()), new Order.Pay())
                                .thenDone());
                on(Spent.class, spent -> reply(state()));
                onReply(
                        Order.Pay.class,
                        (pay, paid) -> save(paid.cents() + paid.tip()).thenDone());
            }
        }
    }

    @Test
    @SuppressWarnings("try") // a node is closed before the end of its try block
    void no_reader_of_the_old_release_passes_a_value_that_it_lacks() {
        try (Node old = oldNode().start()) {
            try (Node next = newNode().seeds(old.self().node().address()).start()) {
                old.consumer("till").pause().toCompletableFuture().join();
                String order = findHostedBy(next, New.Order.class, new New.Order.GetLimit());
                String guest = findHostedBy(old, Old.Guest.class, new Old.Guest.Spent());
                EntityRef<Old.Visit> visit =
                        old.entity(Old.Visit.class, findHostedBy(old, Old.Visit.class, Old.Visit.status()));
                List<Update<Old.Paid>> updates = new CopyOnWriteArrayList<>();
                var unused = old.eventsOf(Old.Order.class, order).after(0).forEach(updates::add);

                assertThatThrownBy(() -> old.entity(Old.Order.class, order).await(new Old.Order.GetLimit()))
                        .isInstanceOf(UnserializableMessage.class)
                        .hasMessageContaining("is null, which long cannot hold");
                old.entity(Old.Guest.class, guest).await(new Old.Guest.Dine(order));
                visit.await(Old.Visit.start(new Bill(order, 0)));

                await().atMost(PATIENCE).until(() -> updates.stream().anyMatch(NewerValuesTest::isUnreadable));
                assertThat(updates).noneMatch(Update.Item.class::isInstance);
                // The workflow has moved to the new node, which reads the tip.
                assertThat(visit.await(Old.Visit.awaitResult()).plan().cents()).isEqualTo(107);
                old.close();

                await().atMost(PATIENCE)
                        .until(
                                () -> next.entity(New.Guest.class, guest).await(new New.Guest.Spent()),
                                spent -> spent > 0);
                assertThat(next.entity(New.Guest.class, guest).await(new New.Guest.Spent()))
                        .isEqualTo(107);
            }
        }

        try (Node rolledBack = oldNode().start()) {
            rolledBack.consumer("till").resume().toCompletableFuture().join();
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(rolledBack
                                    .consumer("till")
                                    .status()
                                    .toCompletableFuture()
                                    .join()
                                    .failures()
                                    .values())
                            .singleElement()
                            .asString()
                            .contains("component tip of Paid", "@Wire(dropped = \"tip\")"));
            assertThat(totalOf(rolledBack)).isZero();
        }

        try (Node returned = newNode().start()) {
            await().atMost(PATIENCE).until(() -> totalOf(returned) >= 200);
            assertThat(totalOf(returned)).isEqualTo(214);
        }
    }

    private static boolean isUnreadable(Update<?> update) {
        return update instanceof Update.Gap<?> gap && gap.reason() == Update.GapReason.UNREADABLE;
    }

    private static long totalOf(Node node) {
        return node.entity(Till.class, "till").await(new Till.Add(0));
    }

    private static <E extends Entity<E>> String findHostedBy(Node node, Class<E> type, Request<E, ?> query) {
        return IntStream.range(0, 10_000)
                .mapToObj(Integer::toString)
                .filter(id -> node.entity(type, id).await(query) != null) // This allocates the shard.
                .filter(id -> node.where(type, id)
                        .exceptionally(late -> Optional.empty())
                        .toCompletableFuture()
                        .join()
                        .equals(Optional.of(node.self().node())))
                .findFirst()
                .orElseThrow();
    }

    private Node.Builder oldNode() {
        return node().entity(Old.Order.class, Old.Order::new, PATIENT)
                .entity(Old.Guest.class, Old.Guest::new, PATIENT)
                .entity(Old.Visit.class, Old.Visit::new, PATIENT)
                .consumer(
                        "till",
                        Old.Order.class,
                        (paid, to) -> to.send(
                                Till.class, "till", new Till.Add(paid.event().cents())));
    }

    private Node.Builder newNode() {
        return node().entity(New.Order.class, New.Order::new, PATIENT)
                .entity(New.Guest.class, New.Guest::new, PATIENT)
                .entity(New.Visit.class, New.Visit::new, PATIENT)
                .consumer(
                        "till",
                        New.Order.class,
                        (paid, to) -> to.send(
                                Till.class,
                                "till",
                                new Till.Add(paid.event().cents() + paid.event().tip())));
    }

    private Node.Builder node() {
        return Node.named("shop").data(data).entity(Till.class, Till::new, PATIENT);
    }
}
