package dev.muster.client;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** An application with one entity type of each kind. */
public final class Shop {
    private Shop() {}

    public static final class Counter extends DurableEntity<Counter, Long> {
        public record Add(long by) implements Request<Counter, Long> {}

        public record Get() implements Request<Counter, Long> {}

        public record Reset() implements Request<Counter, Void> {}

        public record Hidden() implements Request<Counter, Void> {}

        public Counter() {
            super(0L);
            on(
                    Add.class,
                    add -> add.by() < 0
                            ? reject("only upward")
                            : save(state() + add.by()).thenReply(sum -> sum));
            on(Get.class, get -> reply(state()));
            on(Reset.class, reset -> save(0L).thenDone());
            on(Hidden.class, hidden -> save(0L).thenDone());
        }
    }

    public static final class Account extends EventSourcedEntity<Account, Long, Account.Deposited> {
        public record Deposit(long cents) implements Request<Account, Long> {}

        public record Deposited(long cents) {}

        public Account() {
            super(0L);
            on(Deposit.class, deposit -> persist(new Deposited(deposit.cents())).thenReply(balance -> balance));
        }

        @Override
        protected Long apply(Long balance, Deposited event) {
            return balance + event.cents();
        }
    }

    public sealed interface Payment {}

    public record Card(String number) implements Payment {}

    public record Cash() implements Payment {}

    public record Order(List<Payment> payments, Optional<String> note, Instant at, long serial, BigDecimal price) {}

    public static final class Mirror extends Entity<Mirror> {
        public record Echo(Order order) implements Request<Mirror, Order> {}

        public record GetId() implements Request<Mirror, String> {}

        public record Crash() implements Request<Mirror, String> {}

        public record Measure(double value) implements Request<Mirror, Double> {}

        public Mirror() {
            on(Echo.class, echo -> reply(echo.order()));
            on(GetId.class, get -> reply(id()));
            on(Measure.class, measure -> reply(measure.value()));
            on(Crash.class, crash -> {
                throw new IllegalStateException("crashed on purpose");
            });
        }
    }

    public static final class Refund extends Workflow<Refund, Refund.Plan> {
        public record Plan(String account, long cents) {}

        public Refund() {
            step("deposit", plan -> ask(Account.class, plan.account(), new Account.Deposit(plan.cents())));
        }
    }
}
