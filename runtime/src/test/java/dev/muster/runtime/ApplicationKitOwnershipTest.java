package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.coordination.Lock;
import dev.muster.runtime.coordination.NotAcquired;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Slow handlers, leases, locks and cells in the kit. */
class ApplicationKitOwnershipTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private ApplicationKit app;

    public static final class Counter extends DurableEntity<Counter, Integer> {
        public record Add() implements Request<Counter, Integer> {}

        Counter(Runnable service) {
            super(0);
            on(Add.class, add -> {
                service.run();
                return save(state() + 1).thenReply(count -> count);
            });
        }
    }

    public static final class Worker extends Entity<Worker> {
        public record Start() implements Request<Worker, Void> {}

        public record Started(boolean hasLock) implements Request<Worker, Void> {}

        Worker(Supplier<Boolean> acquire) {
            on(Start.class, start -> {
                pipeBlocking(acquire::get, Started::new);
                return done();
            });
            on(Started.class, started -> done());
        }
    }

    private Node.Builder slowCounter(Runnable service) {
        return Node.named("slow").entity(Counter.class, () -> new Counter(service));
    }

    @Test
    void a_handler_takes_virtual_time_while_other_entities_continue() {
        Node.Builder node =
                slowCounter(() -> app.advance(Duration.ofSeconds(2))).entity(Bank.Account.class, Bank.Account::new);
        try (ApplicationKit kit = ApplicationKit.of(node, 1)) {
            app = kit;
            Instant start = app.now();

            CompletionStage<Instant> slow =
                    app.entity(Counter.class, "c").ask(new Counter.Add()).thenApply(count -> app.now());
            CompletionStage<Instant> fast = app.entity(Bank.Account.class, "a")
                    .ask(new Bank.Account.Deposit(1))
                    .thenApply(balance -> app.now());

            assertThat(app.await(slow)).isAfter(start.plusSeconds(2));
            assertThat(app.await(fast)).isBefore(start.plusSeconds(1));
        }
    }

    @Test
    void the_result_of_a_handler_is_discarded_if_the_lease_expires_while_it_runs() {
        List<Long> discarded = new ArrayList<>();
        List<Instant> runs = new ArrayList<>();

        ApplicationKit.explore(60, () -> slowCounter(() -> runs.add(app.now())), kit -> {
            app = kit;
            EntityRef<Counter> counter = app.entity(Counter.class, "c");
            app.injectFaults(InjectedFault.LOST_LEASE);
            for (int count = 0; count < 50; count++) {
                runs.clear();
                Throwable failure = app.await(counter.ask(new Counter.Add()).handle((reply, thrown) -> thrown));
                if (failure instanceof NotOwner) {
                    app.settle();
                    assertThat(app.state(Counter.class, "c")).isEqualTo(count);
                    runs.forEach(run -> discarded.add(app.seed()));
                    return;
                }
            }
        });

        assertThat(discarded).isNotEmpty();
    }

    @Test
    void a_lock_of_an_entity_is_held_until_its_node_is_removed() {
        List<Lock> locks = new ArrayList<>();
        Node.Builder node = Node.named("locks")
                .coordination()
                .entity(
                        Worker.class,
                        () -> new Worker(() -> locks.add(app.locks().acquire("bills", TIMEOUT))));
        try (ApplicationKit kit = ApplicationKit.of(node, 1)) {
            app = kit;
            app.entity(Worker.class, "w").await(new Worker.Start());
            app.settle();
            assertThatThrownBy(() -> app.locks().acquire("bills", TIMEOUT))
                    .isInstanceOf(NotAcquired.class)
                    .hasMessageContaining("it is held by node ");

            app.restart();

            assertThat(locks.get(0).isHeld()).isFalse();
            assertThat(app.locks().acquire("bills", TIMEOUT).token())
                    .isGreaterThan(locks.get(0).token());
        }
    }

    @Test
    void the_locks_and_cells_of_the_test_survive_a_restart() {
        try (ApplicationKit kit = ApplicationKit.of(Node.named("locks").coordination(), 1);
                Lock lock = kit.locks().acquire("bills", TIMEOUT)) {
            kit.cells().get("limit", Integer.class).set(10);

            kit.restart();

            assertThat(lock.isHeld()).isTrue();
            assertThat(kit.locks().tryAcquire("bills")).isEmpty();
            assertThat(kit.cells().get("limit", Integer.class).get()).contains(10);
        }
    }

    @Test
    void a_lock_can_be_closed_after_its_kit() {
        Lock lock;
        try (ApplicationKit kit = ApplicationKit.of(Node.named("locks").coordination(), 1)) {
            lock = kit.locks().acquire("bills", TIMEOUT);
        }

        lock.close();

        assertThat(lock.isHeld()).isFalse();
    }

    @Test
    void locks_need_coordination() {
        try (ApplicationKit kit = ApplicationKit.of(Bank.node(), 1)) {
            assertThatThrownBy(kit::locks)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("coordination()");
        }
    }
}
