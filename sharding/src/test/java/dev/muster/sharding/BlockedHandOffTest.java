package dev.muster.sharding;

import static dev.muster.sharding.Programmable.run;
import static dev.muster.sharding.ProgrammableNode.PATIENCE;
import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Run;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A blocked {@code once} request keeps its place while its shard moves, although its attempts end meanwhile. */
@Tag("real-time")
@Tag("slow")
class BlockedHandOffTest {
    private static final Map<String, String> NO_REBALANCING = Map.of("pekko.cluster.sharding.rebalance-interval", "1h");

    private final AtomicBoolean isBankOpen = new AtomicBoolean();
    private final Semaphore moveAllowed = new Semaphore(0);

    @Test
    void a_tell_stays_behind_a_keyed_ask_whose_attempt_ends_during_the_hand_off(@TempDir Path snapshots) {
        try (ProgrammableNode owner = withOneShard(TestNode.start(snapshots, NO_REBALANCING))) {
            patiently().ignoreExceptions().until(() -> owner.notes("closing").isEmpty());
            try (ProgrammableNode caller = withOneShard(TestNode.create(snapshots, NO_REBALANCING))) {
                join(caller, owner);
                Run deposit = run(bank -> isBankOpen.get() ? bank.done() : bank.replyLater(new Waiting<>()));
                owner.fillOutbox("closing", deposit);
                CompletionStage<Void> blocked = caller.entity("closing")
                        .once("key")
                        .ask(run(self -> self.note("old").thenDone()), PATIENCE);
                caller.entity("closing").tell(new Note("new"));
                patiently()
                        .until(() -> ShardingStats.of(owner.kit().system())
                                        .tellsAwaitingOutbox
                                        .sum()
                                > 0);
                holdUpHandOff(owner);

                CompletionStage<?> left =
                        CoordinatedShutdown.get(owner.kit().system()).runAll(CoordinatedShutdown.unknownReason());
                ShardingStats callerStats = ShardingStats.of(caller.kit().system());
                patiently().until(() -> callerStats.expiredAsks.sum() > 0);
                isBankOpen.set(true);
                moveAllowed.release();

                assertThat(left).succeedsWithin(PATIENCE);
                assertThat(blocked).succeedsWithin(PATIENCE);
                assertThat(caller.notes("closing")).containsExactly("old", "new");
            }
        }
    }

    private void holdUpHandOff(ProgrammableNode owner) {
        owner.entity("slow").tell(run(self -> {
            moveAllowed.acquireUninterruptibly();
            return self.done();
        }));
        patiently().until(moveAllowed::hasQueuedThreads);
    }

    private static void join(ProgrammableNode joining, ProgrammableNode member) {
        Cluster.get(joining.kit().system())
                .manager()
                .tell(Join.create(
                        Cluster.get(member.kit().system()).selfMember().address()));
        patiently().ignoreExceptions().until(() -> joining.notes("closing").isEmpty());
    }

    private static ProgrammableNode withOneShard(ActorTestKit kit) {
        List<EntityType<?>> types =
                List.of(new EntityType<>(Programmable.class, Programmable::new, EntitySettings.defaults()));
        return new ProgrammableNode(
                kit,
                Sharding.start(kit.system(), types, ShardingSettings.defaults().withShards(1)));
    }
}
