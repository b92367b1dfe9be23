package dev.muster.benchmarks.costs;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** The entities of the {@code costs} case. They use only API that earlier releases have too. */
public final class Shop {
    private Shop() {}

    /** One line of an order or a cart. */
    public record Line(String sku, int count, long cents) {}

    static List<Line> lines(int count) {
        return IntStream.range(0, count)
                .mapToObj(index -> new Line("sku-" + index, index, 100L * index))
                .toList();
    }

    /** Replies without storing anything. */
    public static final class Echo extends Entity<Echo> {
        public record Ping() implements Request<Echo, Long> {}

        Echo() {
            on(Ping.class, ping -> reply(1L));
        }
    }

    /** Stores one event for each request. */
    public static final class Order extends EventSourcedEntity<Order, Long, Order.Placed> {
        public record Place(List<Line> lines) implements Request<Order, Long> {}

        /** Also sets a reminder that is not due during the run. */
        public record Reserve(List<Line> lines) implements Request<Order, Long> {}

        public record Expire() implements Request<Order, Long> {}

        public record Placed(String customer, Instant at, List<Line> lines) {}

        Order() {
            super(0L);
            on(Place.class, place -> persist(placed(place.lines())).thenReply(count -> count));
            on(
                    Reserve.class,
                    reserve -> persist(placed(reserve.lines()))
                            .remind("expiry", Duration.ofDays(1), new Expire())
                            .thenReply(count -> count));
            on(Expire.class, expire -> reply(state()));
        }

        private static Placed placed(List<Line> lines) {
            return new Placed("ann", Instant.EPOCH, lines);
        }

        @Override
        protected Long apply(Long count, Placed event) {
            return count + 1;
        }
    }

    /** Stores its whole state for each request. */
    public static final class Cart extends DurableEntity<Cart, Cart.State> {
        public record State(long version, List<Line> lines) {}

        /** Fills an empty cart with the given number of lines, and raises the version. */
        public record Touch(int lines) implements Request<Cart, Long> {}

        Cart() {
            super(new State(0, List.of()));
            on(Touch.class, touch -> {
                List<Line> lines = state().lines().isEmpty() ? lines(touch.lines()) : state().lines();
                return save(new State(state().version() + 1, lines)).thenReply(State::version);
            });
        }
    }

    /** A workflow of three steps whose calls return at once. */
    public static final class Checkout extends Workflow<Checkout, Checkout.Plan> {
        public record Plan(List<Line> lines, int completedSteps) {}

        Checkout() {
            for (String name : List.of("reserve", "charge", "ship")) {
                step(name, plan -> call(key -> CompletableFuture.completedFuture(plan.completedSteps() + 1)))
                        .keep((plan, completed) -> new Plan(plan.lines(), completed));
            }
        }
    }
}
