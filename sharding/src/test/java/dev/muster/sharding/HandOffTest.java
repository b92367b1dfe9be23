package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.StreamSupport;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.cluster.typed.Leave;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shards move between nodes while requests are in flight and entities are constantly activated and passivated. */
@Tag("real-time")
class HandOffTest {
    private static final int ENTITIES = 40;
    private static final int SENDERS = 4;
    private static final long SOME = 4_000;
    /** Is much shorter than a hand-off, and keeps the senders from occupying every core while a node starts. */
    private static final Duration PAUSE = Duration.ofMillis(2);

    private final List<Site> sites = new ArrayList<>();

    @TempDir
    private Path snapshots;

    private record Site(ActorTestKit kit, Sharding sharding) {
        Cluster cluster() {
            return Cluster.get(kit.system());
        }

        int shards() {
            return sharding.localShards().getOrDefault("Tape", 0);
        }
    }

    /** Records the numbers it receives in a static map, which the test can read because all nodes share one process. */
    static final class Tape extends Entity<Tape> {
        private static final Map<String, List<Long>> TAPES = new ConcurrentHashMap<>();

        sealed interface Command<R> extends Request<Tape, R> permits Put, Length {}

        record Put(int sender, long number) implements Command<Void> {}

        record Length(int sender) implements Command<Long> {}

        Tape() {
            on(Put.class, put -> {
                of(put.sender(), id()).add(put.number());
                return done();
            });
            on(Length.class, length -> reply((long) of(length.sender(), id()).size()));
        }

        static List<Long> of(int sender, String entity) {
            return TAPES.computeIfAbsent(
                    sender + " to " + entity, key -> Collections.synchronizedList(new ArrayList<>()));
        }
    }

    @BeforeEach
    void clear() {
        Tape.TAPES.clear();
    }

    @AfterEach
    void stop() {
        sites.forEach(site -> site.kit().shutdownTestKit());
    }

    @Test
    void nothing_is_lost_duplicated_or_reordered_when_a_node_joins_and_leaves_again() throws InterruptedException {
        Site first = join(null);
        Site second = join(first);
        List<Sender> senders = IntStream.range(0, SENDERS)
                .mapToObj(number -> new Sender(number, number % 2 == 0 ? first : second))
                .toList();
        senders.forEach(Thread::start);
        awaitSome(senders);

        Site third = join(first);
        patiently().until(() -> third.shards() > 0);
        awaitSome(senders);
        third.cluster().manager().tell(Leave.create(third.cluster().selfMember().address()));
        patiently().until(() -> third.kit().system().whenTerminated().isCompleted());
        awaitSome(senders);
        for (Sender sender : senders) {
            sender.finish();
        }

        assertThat(senders).allSatisfy(Sender::requireAllInOrder);
    }

    /** Pekko's shard region, which resolves shard locations, stops long before the node does. */
    @Test
    @Tag("slow")
    void asks_from_a_leaving_node_are_answered_until_it_has_left() {
        Site first = join(null);
        Site second = join(first);
        CompletableFuture<List<Long>> answers = new CompletableFuture<>();
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(second.kit().system());
        shutdown.addTask(CoordinatedShutdown.PhaseClusterLeave(), "asks", () -> {
            List<CompletableFuture<Long>> asked = IntStream.range(0, ENTITIES)
                    .mapToObj(entity -> second.sharding().entity(Tape.class, "tape-" + entity))
                    .map(tape -> tape.ask(new Tape.Length(0)).toCompletableFuture())
                    .toList();
            return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
                    .thenApply(all -> answers.complete(
                            asked.stream().map(CompletableFuture::join).toList()))
                    .thenApply(isFirst -> Done.done());
        });

        shutdown.runAll(CoordinatedShutdown.unknownReason());

        assertThat(answers)
                .succeedsWithin(1, TimeUnit.MINUTES)
                .asInstanceOf(InstanceOfAssertFactories.LIST)
                .hasSize(ENTITIES)
                .containsOnly(0L);
    }

    /**
     * The coordinator writes shard allocations to every member that it has not seen as exiting, and waits for their
     * acknowledgments.
     */
    @Test
    @Tag("slow")
    void a_leaving_node_stays_until_the_others_have_seen_that_it_is_exiting() {
        Site first = join(null);
        Site second = join(first);
        boolean isFirst = first.cluster()
                .selfMember()
                .address()
                .equals(first.cluster().state().getLeader());
        Site leader = isFirst ? first : second; // The leader is the first to see a member as exiting.
        Site other = isFirst ? second : first;
        CompletableFuture<List<MemberStatus>> seen = new CompletableFuture<>();
        CoordinatedShutdown shutdown = CoordinatedShutdown.get(leader.kit().system());
        shutdown.addTask(CoordinatedShutdown.PhaseClusterExitingDone(), "look", () -> {
            seen.complete(
                    StreamSupport.stream(other.cluster().state().getMembers().spliterator(), false)
                            .filter(leader.cluster().selfMember()::equals)
                            .map(Member::status)
                            .toList());
            return CompletableFuture.completedFuture(Done.done());
        });

        shutdown.runAll(CoordinatedShutdown.unknownReason());

        assertThat(seen)
                .succeedsWithin(1, TimeUnit.MINUTES)
                .asInstanceOf(InstanceOfAssertFactories.LIST)
                .containsOnly(MemberStatus.exiting());
    }

    private Site join(@Nullable Site seed) {
        ActorTestKit kit = TestNode.create(
                snapshots,
                Map.of(
                        "pekko.cluster.sharding.rebalance-interval", "500ms",
                        "pekko.coordinated-shutdown.phases.cluster-leave.timeout", "60s"));
        EntitySettings brief =
                TestNode.PATIENT.withPassivateAfter(Duration.ofMillis(50)).withAskTimeout(Duration.ofMinutes(2));
        Sharding sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Tape.class, Tape::new, brief)),
                ShardingSettings.defaults().withShards(16));
        Site site = new Site(kit, sharding);
        sites.add(site);
        Cluster contact = seed == null ? site.cluster() : seed.cluster();
        site.cluster().manager().tell(Join.create(contact.selfMember().address()));
        patiently().until(() -> site.cluster().selfMember().status().equals(MemberStatus.up()));
        return site;
    }

    private static void awaitSome(List<Sender> senders) {
        long before = sent(senders);
        patiently().until(() -> sent(senders) > before + SOME);
    }

    private static long sent(List<Sender> senders) {
        return senders.stream().mapToLong(sender -> sender.sent.get()).sum();
    }

    private static ConditionFactory patiently() {
        return Awaitility.await().atMost(Duration.ofMinutes(3));
    }

    /**
     * Sends tells to all entities in rounds, to some of them so rarely that they are passivated. Each round ends by
     * waiting for a reply from one entity.
     */
    private static final class Sender extends Thread {
        private final int number;
        private final List<EntityRef<Tape>> entities;
        private final long[] told = new long[ENTITIES];
        private final AtomicLong sent = new AtomicLong();
        private volatile boolean isOver;

        Sender(int number, Site site) {
            super("sender-" + number);
            this.number = number;
            this.entities = IntStream.range(0, ENTITIES)
                    .mapToObj(entity -> site.sharding().entity(Tape.class, "tape-" + entity))
                    .toList();
        }

        @Override
        public void run() {
            for (int turn = 0; !isOver; turn++) {
                for (int entity = 0; entity < ENTITIES; entity++) {
                    if (turn % (1 + entity) == 0) {
                        tell(entity);
                    }
                }
                entities.get(turn % 3).await(new Tape.Length(number));
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }

        private void tell(int entity) {
            entities.get(entity).tell(new Tape.Put(number, ++told[entity]));
            sent.incrementAndGet();
        }

        void finish() throws InterruptedException {
            isOver = true;
            join();
            entities.forEach(entity -> entity.await(new Tape.Length(number)));
        }

        void requireAllInOrder() {
            for (int entity = 0; entity < ENTITIES; entity++) {
                EntityRef<Tape> ref = entities.get(entity);
                assertThat(Tape.of(number, ref.id()))
                        .as("from %s to %s", number, ref)
                        .isEqualTo(
                                LongStream.rangeClosed(1, told[entity]).boxed().toList());
            }
        }
    }
}
