package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.crdt.StoreBackedValues.SlotSet;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.presence.PresenceTopics;
import dev.muster.crdt.replication.Handles;
import dev.muster.crdt.replication.MemberRoles;
import dev.muster.crdt.replication.ReplicationStats;
import dev.muster.crdt.replication.ReplicatorActor;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests two actor systems over real connections, with membership events injected by the test. */
@Tag("real-time")
@Tag("extended")
class ReplicatorActorTest {
    private static final Config CONFIG = ConfigFactory.parseMap(Map.of(
                    "pekko.actor.provider",
                    "remote",
                    "pekko.remote.artery.canonical.hostname",
                    "127.0.0.1",
                    "pekko.remote.artery.canonical.port",
                    0,
                    "pekko.remote.artery.bind.port",
                    0))
            .withFallback(ConfigFactory.load());

    private static final Duration LIMIT = Duration.ofMinutes(1);

    private static final class Node {
        final ActorTestKit kit = ActorTestKit.create("closing", CONFIG);
        final CompletableFuture<Done> stopped = new CompletableFuture<>();
        final HandleContext handleContext = Handles.handleContext(Runnable::run);
        final NodeId id;
        final CrdtStore store;
        final PresenceTopics topics;
        final ActorRef<ReplicatorActor.Command> actor;

        Node(long uid) {
            int port = kit.system().address().port().map(Integer.class::cast).get();
            id = new NodeId("127.0.0.1", port, uid);
            store = new CrdtStore(uid, new HybridClock(60_000), System::currentTimeMillis);
            topics = new PresenceTopics(
                    id, store, handleContext, CrdtSettings.lan().hideAfter(), System::nanoTime);
            actor = kit.system()
                    .systemActorOf(
                            ReplicatorActor.create(
                                    id,
                                    store,
                                    new ReplicatorActor.Dependencies(topics, new MemberRoles(Map::of), null),
                                    new ReplicationStats(),
                                    CrdtSettings.lan(),
                                    stopped),
                            ReplicatorActor.NAME,
                            Props.empty());
        }

        void sees(NodeId other) {
            actor.tell(new ReplicatorActor.MembershipChanged(new MembershipEvent.Up(other)));
        }

        SlotSet<String> set() {
            return new SlotSet<>(store.slot(new Key("set", Key.Type.SET)), Element.strings(), store, handleContext);
        }

        CompletableFuture<Done> closes(Duration timeout) {
            actor.tell(new ReplicatorActor.Close(timeout));
            return stopped;
        }
    }

    @Test
    void closing_a_node_sends_all_its_pending_writes() {
        Node leaver = new Node(1);
        Node stayer = new Node(2);
        try {
            leaver.sees(stayer.id);
            stayer.sees(leaver.id);
            for (int number = 0; number < 60; number++) {
                leaver.set().add("w".repeat(50_000) + number);
            }
            leaver.kit
                    .createTestProbe()
                    .awaitAssert(LIMIT, () -> assertThat(stayer.set().size()).isEqualTo(60));
            for (int number = 0; number < 60; number++) {
                leaver.set().add("x".repeat(50_000) + number);
            }

            assertThat(leaver.closes(LIMIT.multipliedBy(2))).succeedsWithin(LIMIT);

            assertThat(stayer.set().size()).isEqualTo(120);
        } finally {
            leaver.kit.shutdownTestKit();
            stayer.kit.shutdownTestKit();
        }
    }

    @Test
    void a_take_is_undone_if_the_caller_has_already_abandoned_it() {
        Node node = new Node(1);
        Key stock = new Key("stock", Key.Type.BOUNDED_COUNTER);
        CompletableFuture<Boolean> taken = new CompletableFuture<>();
        CompletableFuture<Boolean> givenUp = new CompletableFuture<>() {
            @Override
            public boolean complete(Boolean value) {
                taken.complete(value);
                return false;
            }
        };
        try {
            node.store.write(
                    stock.shard(), shard -> BoundedCounter.in(shard, stock).added(1, 5));

            node.actor.tell(new ReplicatorActor.Take(stock, 5, LIMIT, givenUp));

            assertThat(taken).succeedsWithin(LIMIT).isEqualTo(true);
            node.kit
                    .createTestProbe()
                    .awaitAssert(
                            LIMIT,
                            () -> assertThat(BoundedCounter.in(node.store.shard(stock.shard()), stock)
                                            .rights(1))
                                    .isEqualTo(5));
        } finally {
            node.kit.shutdownTestKit();
        }
    }

    @Test
    @Tag("slow")
    void a_take_undone_while_a_node_closes_is_replicated() {
        Node leaver = new Node(1);
        Node stayer = new Node(2);
        Key stock = new Key("stock", Key.Type.BOUNDED_COUNTER);
        try {
            leaver.sees(stayer.id);
            stayer.sees(leaver.id);
            leaver.set().add("connected");
            leaver.kit
                    .createTestProbe()
                    .awaitAssert(LIMIT, () -> assertThat(stayer.set().size()).isEqualTo(1));
            leaver.store.write(
                    stock.shard(), shard -> BoundedCounter.in(shard, stock).added(1, 5));
            leaver.store.write(
                    stock.shard(), shard -> BoundedCounter.in(shard, stock).removed(1, 5));
            for (int number = 0; number < 60; number++) {
                leaver.set().add("x".repeat(50_000) + number);
            }

            leaver.actor.tell(new ReplicatorActor.Close(ReplicatorActor.CLOSE_TIMEOUT));
            leaver.actor.tell(new ReplicatorActor.UndoTake(stock, 5));

            assertThat(leaver.stopped).succeedsWithin(LIMIT);
            assertThat(BoundedCounter.in(stayer.store.shard(stock.shard()), stock)
                            .value())
                    .isEqualTo(5);
        } finally {
            leaver.kit.shutdownTestKit();
            stayer.kit.shutdownTestKit();
        }
    }

    @Test
    void the_stopped_future_completes_even_if_the_actor_fails() {
        Node node = new Node(1);
        try {
            Duration tooLong = Duration.ofSeconds(Long.MAX_VALUE);
            node.actor.tell(new ReplicatorActor.Flush(Level.LOCAL, tooLong, new CompletableFuture<>()));

            assertThat(node.stopped).succeedsWithin(LIMIT);
        } finally {
            node.kit.shutdownTestKit();
        }
    }

    @Test
    @Tag("slow")
    void a_node_closes_even_if_a_neighbor_never_responds() {
        Node leaver = new Node(1);
        try {
            leaver.sees(new NodeId("127.0.0.1", 1, 7));
            leaver.set().add("x");

            assertThat(leaver.closes(ReplicatorActor.CLOSE_TIMEOUT)).succeedsWithin(LIMIT);
        } finally {
            leaver.kit.shutdownTestKit();
        }
    }
}
