package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An entity that forwards tells to a full receiver loses none, and passes the back-pressure on to its producer. */
@Tag("real-time")
@Tag("extended")
class RelayedTellsTest {
    private static final int BUDGET_BYTES = 1 << 20;
    private static final String PAYLOAD = "x".repeat(10_000);

    private final CompletableFuture<Void> gate = new CompletableFuture<>();
    private final Queue<Integer> arrived = new ConcurrentLinkedQueue<>();
    private ActorTestKit kit;
    private Sharding sharding;
    private int accepted;

    private record Add(int number, String payload) implements Request<Total, Void> {}

    private record Forward(int number, String payload, boolean isAfterCommit) implements Request<Relay, Void> {}

    /** Goes back and forth between two relays. */
    private record Bounce(int hops, String payload) implements Request<Relay, Void> {}

    private record Count(String payload) implements Request<Counter, Void> {}

    private record Forwarded(int number) {}

    private final class Total extends Entity<Total> {
        Total() {
            on(Add.class, add -> {
                gate.join();
                arrived.add(add.number());
                return done();
            });
        }
    }

    private final class Relay extends EventSourcedEntity<Relay, Integer, Forwarded> {
        Relay() {
            super(0);
            on(Forward.class, forward -> {
                Runnable send = () -> entity(Total.class, "all").tell(new Add(forward.number(), forward.payload()));
                if (forward.isAfterCommit()) {
                    return persist(new Forwarded(forward.number()))
                            .thenRun(state -> send.run())
                            .thenDone();
                }
                send.run();
                return persist(new Forwarded(forward.number())).thenDone();
            });
            on(Bounce.class, bounce -> {
                gate.join();
                if (bounce.hops() == 0) {
                    return persist().thenRun(state -> arrived.add(0)).thenDone();
                }
                entity(Relay.class, id().equals("left") ? "right" : "left")
                        .tell(new Bounce(bounce.hops() - 1, bounce.payload()));
                return persist(new Forwarded(bounce.hops())).thenDone();
            });
        }

        @Override
        protected Integer apply(Integer count, Forwarded event) {
            return count + 1;
        }
    }

    /** Keeps its state in a field, so its handler must not run again. */
    private static final class Counter extends Entity<Counter> {
        private int count;

        Counter() {
            on(Count.class, request -> {
                entity(Total.class, "all").tell(new Add(count++, request.payload()));
                return done();
            });
        }
    }

    @BeforeEach
    void start(@TempDir Path snapshots) {
        kit = TestNode.start(snapshots, Map.of("muster.memory-budget", BUDGET_BYTES));
        sharding = Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Total.class, Total::new, TestNode.PATIENT),
                        new EntityType<>(Relay.class, Relay::new, TestNode.PATIENT),
                        new EntityType<>(Counter.class, Counter::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(4));
    }

    @AfterEach
    void stop() {
        gate.complete(null);
        kit.shutdownTestKit();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void every_accepted_tell_arrives_once_and_in_order(boolean isAfterCommit) {
        tellUntilTellsWait(
                number -> sharding.entity(Relay.class, "r").tell(new Forward(number, PAYLOAD, isAfterCommit)));

        gate.complete(null);

        awaitAllInOrder();
    }

    @Test
    void the_handler_of_an_entity_that_stores_nothing_runs_once_for_each_tell() {
        tellUntilTellsWait(number -> sharding.entity(Counter.class, "c").tell(new Count(PAYLOAD)));

        gate.complete(null);

        awaitAllInOrder();
    }

    @Test
    void two_full_entities_that_tell_each_other_both_drain() {
        MemoryBudget budget = MemoryBudget.of(kit.system());
        for (String id : List.of("left", "right")) {
            tellUntilRefused(number -> sharding.entity(Relay.class, id).tell(new Bounce(3, PAYLOAD)));
        }
        budget.charge(MemoryUse.WAITING_TELLS, BUDGET_BYTES * 3 / 4);

        gate.complete(null);

        patiently().until(() -> arrived.size() == accepted);
        budget.release(MemoryUse.WAITING_TELLS, BUDGET_BYTES * 3 / 4);
    }

    private void tellUntilTellsWait(IntConsumer tell) {
        MemoryBudget budget = MemoryBudget.of(kit.system());
        patiently().until(() -> {
            tellUntilRefused(tell);
            return budget.usedBytes(MemoryUse.WAITING_TELLS) > 0;
        });
    }

    private void tellUntilRefused(IntConsumer tell) {
        try {
            while (true) {
                tell.accept(accepted);
                accepted++;
            }
        } catch (Overloaded full) {
            assertThat(accepted).isPositive();
        }
    }

    private void awaitAllInOrder() {
        patiently().until(() -> arrived.size() >= accepted);
        assertThat(arrived)
                .containsExactlyElementsOf(IntStream.range(0, accepted).boxed().toList());
    }
}
