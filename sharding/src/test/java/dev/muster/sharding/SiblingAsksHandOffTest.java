package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node stops while the entities of its only shard are asking each other. */
@Tag("real-time")
@Tag("extended")
class SiblingAsksHandOffTest {
    private static final Duration WORK = Duration.ofMillis(100);

    /** They take three times as long as a moving shard works off its queues. */
    private static final int REQUESTS = 30;

    private final List<ActorTestKit> kits = new ArrayList<>();
    private final List<Integer> noted = new CopyOnWriteArrayList<>();
    private final Set<Integer> nodesThatBounced = ConcurrentHashMap.newKeySet();

    @TempDir
    private Path snapshots;

    static final class Device extends Entity<Device> {
        record Note(int number) implements Request<Device, Integer> {}

        record TellThenAwait(String child, int number) implements Request<Device, Integer> {}

        record Flood(String child) implements Request<Device, Integer> {}

        record SlowNote(int number) implements Request<Device, Integer> {}

        record Bounce(String other) implements Request<Device, Integer> {}

        Device(SiblingAsksHandOffTest test, int node) {
            on(Note.class, note -> {
                test.noted.add(note.number());
                return reply(note.number());
            });
            on(TellThenAwait.class, request -> {
                LockSupport.parkNanos(WORK.toNanos());
                EntityRef<Device> child = entity(Device.class, request.child());
                int result = child.await(new Note(2 * request.number()));
                child.tell(new Note(2 * request.number() + 1)); // The next request's ask follows it.
                return reply(result / 2);
            });
            on(SlowNote.class, note -> {
                LockSupport.parkNanos(node == 0 ? WORK.toNanos() : 0);
                test.noted.add(note.number());
                return reply(node);
            });
            on(Flood.class, flood -> {
                EntityRef<Device> child = entity(Device.class, flood.child());
                IntStream.range(0, 20 * REQUESTS).forEach(number -> child.tell(new SlowNote(number)));
                ignore(child.ask(new SlowNote(20 * REQUESTS)));
                return reply(0);
            });
            on(Bounce.class, bounce -> {
                test.nodesThatBounced.add(node);
                LockSupport.parkNanos(WORK.toNanos());
                ignore(entity(Device.class, bounce.other()).ask(new Bounce(id())));
                return reply(0);
            });
        }

        private static void ignore(CompletionStage<Integer> unusedReply) {}
    }

    @AfterEach
    void stop() {
        kits.forEach(ActorTestKit::shutdownTestKit);
    }

    @Test
    void a_handler_gets_the_reply_that_it_awaits_and_its_requests_stay_in_order() {
        EntityRef<Device> parent = startTwoNodes();
        List<CompletableFuture<Integer>> replies = IntStream.range(0, REQUESTS)
                .mapToObj(number ->
                        parent.ask(new Device.TellThenAwait("child", number)).toCompletableFuture())
                .toList();

        stopFirstNode();

        assertThat(replies.stream().map(CompletableFuture::join)).isEqualTo(numbersBelow(REQUESTS));
        patiently().untilAsserted(() -> assertThat(noted).isEqualTo(numbersBelow(2 * REQUESTS)));
    }

    @Test
    void an_ask_does_not_overtake_tells_that_were_handed_back() {
        startTwoNodes().await(new Device.Flood("child"));

        stopFirstNode();

        patiently().untilAsserted(() -> assertThat(noted).isEqualTo(numbersBelow(20 * REQUESTS + 1)));
    }

    @Test
    void an_endless_chain_of_asks_continues_on_the_next_owner() {
        startTwoNodes().await(new Device.Bounce("child"));

        stopFirstNode();

        patiently().untilAsserted(() -> assertThat(nodesThatBounced).containsExactlyInAnyOrder(0, 1));
    }

    private void stopFirstNode() {
        CoordinatedShutdown.get(kits.get(0).system())
                .runAll(CoordinatedShutdown.unknownReason())
                .toCompletableFuture()
                .join();
    }

    private static List<Integer> numbersBelow(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    /** Returns the second node's reference to the parent, which is on the first node. */
    private EntityRef<Device> startTwoNodes() {
        join().await(new Device.Note(0));
        EntityRef<Device> parent = join();
        parent.await(new Device.Note(0));
        noted.clear();
        return parent;
    }

    private EntityRef<Device> join() {
        int node = kits.size();
        ActorTestKit kit = TestNode.create(snapshots, Map.of("pekko.cluster.sharding.rebalance-interval", "1h"));
        kits.add(kit);
        Sharding sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Device.class, () -> new Device(this, node), TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(1));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
        patiently().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
        return sharding.entity(Device.class, "parent");
    }
}
