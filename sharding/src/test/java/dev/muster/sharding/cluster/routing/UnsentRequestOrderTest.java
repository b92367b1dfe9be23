package dev.muster.sharding.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Request;
import dev.muster.sharding.cluster.transport.StreamItem;
import dev.muster.sharding.testkit.simulation.RoutedCluster;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the order of the requests that a router has queued for an owner that leaves without receiving them. */
@Tag("extended")
class UnsentRequestOrderTest {
    private static final String ID = "log";

    private final List<Integer> handled = new ArrayList<>();
    private final List<Throwable> actorFailures = new ArrayList<>();
    private int lastSent;

    public static final class Log extends Entity<Log> {
        public record Append(int number) implements Request<Log, Void> {}

        Log(List<Integer> handled) {
            on(Append.class, append -> {
                handled.add(append.number());
                return done();
            });
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void later_tells_wait_for_those_that_are_queued_for_the_former_owner(int seed) {
        leaveWithoutReceiving(seed, false);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void later_tells_also_wait_if_the_drain_request_was_lost(int seed) {
        leaveWithoutReceiving(seed, true);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void an_unsent_tell_is_dropped_and_counted_if_later_ones_have_reached_the_next_owner(int seed) {
        try (Nodes nodes = new Nodes(seed)) {
            nodes.cluster.leave(nodes.owner, Duration.ZERO);
            nodes.tellUntil(() -> !nodes.owner.isRunning());
            nodes.tellFor(Duration.ofSeconds(3));
            long droppedBefore = nodes.cluster.counters().undeliveredRequests.sum();

            RequestDelivery overtaken = new RequestDelivery("Log", ID, new Log.Append(0), ReplyTo.IGNORE);
            nodes.caller
                    .sharding()
                    .onUnsentRequest(
                            nodes.owner.self(), new StreamItem.Request(nodes.caller.shardOf("Log", ID), 1, overtaken));
            nodes.tellFor(Duration.ofSeconds(1));
            nodes.awaitLastTell();

            assertThat(handled).isEqualTo(numbersFrom(1));
            assertThat(nodes.cluster.counters().undeliveredRequests.sum()).isEqualTo(droppedBefore + 1);
        }
    }

    private void leaveWithoutReceiving(int seed, boolean isDrainRequestLost) {
        try (Nodes nodes = new Nodes(seed)) {
            nodes.cluster.lose((from, to, message) -> (from == nodes.caller && to == nodes.owner)
                    || (isDrainRequestLost
                            && to == nodes.caller
                            && message instanceof ControlMessage.OwnerNotices group
                            && group.notices().stream().anyMatch(ControlMessage.DrainShard.class::isInstance)));
            // The tells that were sent before the streams noticed the silence are lost with the owner.
            nodes.tellUntil(() -> nodes.queuedForOwner() > 0);
            int firstUnsent = lastSent;

            nodes.cluster.leave(nodes.owner, Duration.ZERO);
            nodes.tellUntil(() -> !nodes.owner.isRunning());
            nodes.tellFor(Duration.ofSeconds(3));
            nodes.awaitLastTell();

            assertThat(handled).isSorted().doesNotHaveDuplicates().containsAll(numbersFrom(firstUnsent));
        }
    }

    private List<Integer> numbersFrom(int first) {
        return IntStream.rangeClosed(first, lastSent).boxed().toList();
    }

    /** Two hosts, and a caller that hosts nothing and has a route to the entity's owner. */
    private final class Nodes implements SimulatedApplication, RoutedCluster.Observer, AutoCloseable {
        private static final Duration TELL_INTERVAL = Duration.ofMillis(20);
        private static final Duration TIMEOUT = Duration.ofMinutes(2);

        final RoutedCluster cluster;
        final RoutedNode caller;
        final RoutedNode owner;

        Nodes(int seed) {
            cluster = new RoutedCluster(this, seed, this);
            cluster.join(this, type -> true);
            cluster.join(this, type -> true);
            caller = cluster.join(this, type -> false);
            cluster.simulation().scheduler().advance(Duration.ofSeconds(3));
            tellFor(TELL_INTERVAL);
            awaitLastTell();
            owner = cluster.nodes().stream()
                    .filter(node -> node.self().equals(router().owner()))
                    .findFirst()
                    .orElseThrow();
        }

        private ShardRouter router() {
            return caller.sharding().gateway("Log").router(ID);
        }

        int queuedForOwner() {
            return caller.sharding().streamsTo(owner.self()).queuedCount();
        }

        void tellFor(Duration time) {
            long endNanos = nanoTime() + time.toNanos();
            tellUntil(() -> nanoTime() >= endNanos);
        }

        void tellUntil(BooleanSupplier isDone) {
            long deadlineNanos = nanoTime() + TIMEOUT.toNanos();
            while (!isDone.getAsBoolean()) {
                assertThat(nanoTime()).isLessThan(deadlineNanos);
                caller.process().entity(Log.class, ID).tell(new Log.Append(++lastSent));
                cluster.simulation().scheduler().advance(TELL_INTERVAL);
            }
        }

        void awaitLastTell() {
            assertThat(cluster.simulation().scheduler().runUntil(() -> handled.contains(lastSent), TIMEOUT.toNanos()))
                    .as("the last tell is handled")
                    .isTrue();
            assertThat(actorFailures).isEmpty();
        }

        private long nanoTime() {
            return cluster.simulation().scheduler().nanoTime();
        }

        @Override
        public Config config() {
            return ConfigFactory.defaultReference().withOnlyPath("muster");
        }

        @Override
        public List<EntityType<?>> entityTypes(SimulatedNode node) {
            return List.of(new EntityType<>(Log.class, () -> new Log(handled), EntitySettings.defaults()));
        }

        @Override
        public void onMessage(RoutedNode from, RoutedNode to, Object message) {}

        @Override
        public void onShardStopped(RoutedNode node, String typeName, int shard) {}

        @Override
        public void onActorFailed(Throwable failure) {
            actorFailures.add(failure);
        }

        @Override
        public void close() {
            cluster.close();
        }
    }
}
