package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rolls out a release that makes every change in the guide's table, to events, states and plans, at the top level and
 * nested. Both releases write every entity while they serve together.
 */
@SuppressWarnings("SameNameButDifferent") // Each release has its own records of the same names.
@Tag("real-time")
@Tag("extended")
class SchemaChangesTest {
    private static final EntitySettings SETTINGS = EntitySettings.defaults().withSnapshotEvery(1);
    private static final List<String> IDS =
            IntStream.range(0, 12).mapToObj(id -> "e" + id).toList();

    @TempDir
    private Path data;

    Node.Builder node() {
        return Node.named("bank").data(data).shards(4);
    }

    static final class Before {
        record Line(int count, String name, String note) {}

        record Order(int count, String name, String note, List<Line> lines) {
            static final Order EMPTY = new Order(0, "order", "gift", List.of());

            Order plusOne() {
                return new Order(
                        count + 1,
                        name,
                        note,
                        Stream.concat(lines.stream(), Stream.of(new Line(1, "tea", "gift")))
                                .toList());
            }
        }

        static final class Ledger extends EventSourcedEntity<Ledger, Long, Ledger.Event> {
            record Add() implements Request<Ledger, Void> {}

            record Obsolete() implements Request<Ledger, Void> {}

            sealed interface Event {}

            record Ordered(int count, String name, String note, Line line) implements Event {}

            record Paid(long euros) implements Event {}

            record Viewed() implements Event {}

            Ledger() {
                super(0L);
                on(
                        Add.class,
                        add -> persist(
                                        new Ordered(1, "order", "gift", new Line(1, "tea", "gift")),
                                        new Paid(2),
                                        new Viewed())
                                .thenDone());
                on(Obsolete.class, obsolete -> done());
            }

            @Override
            protected Long apply(Long events, Event event) {
                return events + 1;
            }
        }

        static final class Cart extends DurableEntity<Cart, Order> {
            record Add() implements Request<Cart, Void> {}

            Cart() {
                super(Order.EMPTY);
                on(Add.class, add -> save(state().plusOne()).thenDone());
            }
        }

        static final class Purse extends DurableEntity<Purse, Purse.Money> {
            record Add() implements Request<Purse, Void> {}

            record Money(long euros) {}

            Purse() {
                super(new Money(0));
                on(Add.class, add -> save(new Money(state().euros() + 2)).thenDone());
            }
        }

        static final class Payout extends Workflow<Payout, Order> {
            record Add() implements Request<Payout, Void> {}

            Payout() {
                waitFor("first", Add.class).keep((plan, add) -> plan.plusOne());
                waitFor("last", Close.class);
            }

            record Close() implements Request<Payout, Void> {}
        }
    }

    static final class After {
        @Wire(dropped = "note")
        record Line(
                long count,
                @Wire("name") String title,
                @Wire("fee") long fee) {}

        @Wire(dropped = "note")
        record Order(
                long count,
                @Wire("name") String title,
                @Wire("fee") long fee,
                List<Line> lines) {
            Order plusOne() {
                return new Order(
                        count + 1,
                        title,
                        fee + 5,
                        Stream.concat(lines.stream(), Stream.of(new Line(1, "jam", 5)))
                                .toList());
            }
        }

        @Wire("Ledger")
        static final class Journal extends EventSourcedEntity<Journal, Journal.Totals, Journal.Event> {
            @Wire("Add")
            record Book() implements Request<Journal, Void> {}

            record Refund() implements Request<Journal, Totals> {}

            sealed interface Event {}

            @Wire(value = "Ordered", dropped = "note")
            record Booked(
                    long count,
                    @Wire("name") String title,
                    @Wire("fee") long fee,
                    Line line) implements Event {}

            @Wire(version = 2)
            record Paid(long cents) implements Event {}

            record Refunded(long cents) implements Event {}

            @Wire("Paid")
            record FirstPaid(long euros) {}

            record Viewed() {}

            record Totals(long count, long titleLength, long fees, long cents) {}

            Journal() {
                super(new Totals(0, 0, 0, 0));
                applyVersion(2);
                upcast(FirstPaid.class, old -> new Paid(old.euros() * 100));
                downcast(Paid.class, FirstPaid.class, paid -> new FirstPaid(paid.cents() / 100));
                upcast(Viewed.class, viewed -> new Paid(0));
                on(
                        Book.class,
                        book -> persist(new Booked(1, "order", 5, new Line(1, "jam", 5)), new Paid(200))
                                .thenDone());
                on(Refund.class, refund -> persist(new Refunded(1)).thenReply(totals -> totals));
            }

            @Override
            protected Totals apply(Totals sum, Event event) {
                if (event instanceof Booked booked) {
                    return new Totals(
                            sum.count() + booked.count() + booked.line().count(),
                            sum.titleLength()
                                    + booked.title().length()
                                    + booked.line().title().length(),
                            sum.fees() + booked.fee() + booked.line().fee(),
                            sum.cents());
                }
                long cents = event instanceof Paid paid ? paid.cents() : -((Refunded) event).cents();
                return new Totals(sum.count(), sum.titleLength(), sum.fees(), sum.cents() + cents);
            }
        }

        static final class Cart extends DurableEntity<Cart, Order> {
            record Add() implements Request<Cart, Void> {}

            record Get() implements Request<Cart, Order> {}

            Cart() {
                super(new Order(0, "order", 0, List.of()));
                on(Add.class, add -> save(state().plusOne()).thenDone());
                on(Get.class, get -> reply(state()));
            }
        }

        static final class Purse extends DurableEntity<Purse, Purse.Money> {
            record Add() implements Request<Purse, Void> {}

            record AddCent() implements Request<Purse, Long> {}

            @Wire(version = 2)
            record Money(long cents) {}

            @Wire("Money")
            record FirstMoney(long euros) {}

            Purse() {
                super(new Money(0));
                upcastState(FirstMoney.class, old -> new Money(old.euros() * 100));
                downcastState(FirstMoney.class, money -> new FirstMoney(money.cents() / 100));
                on(Add.class, add -> save(new Money(state().cents() + 200)).thenDone());
                on(AddCent.class, add -> save(new Money(state().cents() + 1)).thenReply(Money::cents));
            }
        }

        static final class Payout extends Workflow<Payout, Order> {
            record Add() implements Request<Payout, Void> {}

            record Close() implements Request<Payout, Void> {}

            Payout() {
                waitFor("first", Add.class).keep((plan, add) -> plan.plusOne());
                waitFor("last", Close.class);
                step("added", plan -> nothing()).keep((plan, none) -> plan.plusOne());
            }
        }
    }

    @Test
    @SuppressWarnings("try") // A node is closed before the end of its try block.
    void every_value_survives_the_rollout() {
        try (Node old = node().entity(Before.Ledger.class, Before.Ledger::new, SETTINGS)
                .entity(Before.Cart.class, Before.Cart::new)
                .entity(Before.Purse.class, Before.Purse::new)
                .entity(Before.Payout.class, Before.Payout::new)
                .start()) {
            for (String id : IDS) {
                ask(old, Before.Ledger.class, id, new Before.Ledger.Add());
                ask(old, Before.Cart.class, id, new Before.Cart.Add());
                ask(old, Before.Purse.class, id, new Before.Purse.Add());
                ask(old, Before.Payout.class, id, Before.Payout.start(Before.Order.EMPTY.plusOne()));
            }
            try (Node next = node().seeds(old.self().node().address())
                    .entity(After.Journal.class, After.Journal::new, SETTINGS)
                    .entity(After.Cart.class, After.Cart::new)
                    .entity(After.Purse.class, After.Purse::new)
                    .entity(After.Payout.class, After.Payout::new)
                    .start()) {
                await().atMost(Duration.ofMinutes(1))
                        .ignoreExceptions()
                        .until(() -> IDS.stream().anyMatch(id -> isAt(next, After.Cart.class, id)));
                for (String id : IDS) {
                    ask(next, After.Journal.class, id, new After.Journal.Book());
                    ask(next, After.Cart.class, id, new After.Cart.Add());
                    ask(next, After.Purse.class, id, new After.Purse.Add());
                    ask(next, After.Payout.class, id, new After.Payout.Add());
                }
                old.close();
                IDS.forEach(id -> requireWhole(next, id));
            }
        }
    }

    /** The second write has added fees if its owner ran the new release. */
    private static void requireWhole(Node node, String id) {
        assertThat(ask(node, After.Journal.class, id, new After.Journal.Refund()))
                .isIn(new After.Journal.Totals(4, 16, 0, 399), new After.Journal.Totals(4, 16, 10, 399));
        // The rollout may not have ended yet, and only a request with a key waits for that.
        assertThat(node.entity(After.Purse.class, id)
                        .once("cent")
                        .ask(new After.Purse.AddCent(), Duration.ofMinutes(1))
                        .toCompletableFuture()
                        .join())
                .isEqualTo(401);

        After.Line tea = new After.Line(1, "tea", 0);
        After.Order writtenByOld = new After.Order(2, "order", 0, List.of(tea, tea));
        After.Order writtenByNew = new After.Order(1, "order", 0, List.of(tea)).plusOne();
        ask(node, After.Cart.class, id, new After.Cart.Add());
        assertThat(ask(node, After.Cart.class, id, new After.Cart.Get()))
                .isIn(writtenByOld.plusOne(), writtenByNew.plusOne());
        ask(node, After.Payout.class, id, new After.Payout.Close());
        assertThat(ask(node, After.Payout.class, id, After.Payout.awaitResult()).plan())
                .isIn(writtenByOld.plusOne(), writtenByNew.plusOne());
    }

    private static <E extends Entity<E>> boolean isAt(Node node, Class<E> type, String id) {
        return node.where(type, id)
                .toCompletableFuture()
                .join()
                .equals(Optional.of(node.self().node()));
    }

    private static <E extends Entity<E>, R> R ask(Node node, Class<E> type, String id, Request<E, R> request) {
        return node.entity(type, id)
                .ask(request, Duration.ofMinutes(1))
                .toCompletableFuture()
                .join();
    }
}
