package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An entity works off small asks from another node much faster than their replies can be sent. */
@Tag("real-time")
@Tag("extended")
class LargeReplyBurstTest {
    private static final int ASKS = 100;
    private static final byte[] CONTENT = new byte[2 << 20];

    private final List<ActorTestKit> kits = new ArrayList<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final AtomicInteger handled = new AtomicInteger();

    @TempDir
    private Path snapshots;

    static final class Archive extends Entity<Archive> {
        record Ping() implements Request<Archive, Void> {}

        record Fetch() implements Request<Archive, byte[]> {}

        Archive(LargeReplyBurstTest test) {
            on(Ping.class, ping -> done());
            on(Fetch.class, fetch -> {
                test.released.join();
                test.handled.incrementAndGet();
                return reply(CONTENT);
            });
        }
    }

    @AfterEach
    void stop() {
        released.complete(null);
        kits.forEach(ActorTestKit::shutdownTestKit);
    }

    @Test
    void queued_asks_are_refused_before_their_replies_would_be_dropped() {
        Sharding owner = join();
        owner.entity(Archive.class, "a").await(new Archive.Ping());
        EntityRef<Archive> archive = join().entity(Archive.class, "a");
        List<CompletableFuture<String>> outcomes = IntStream.range(0, ASKS)
                .mapToObj(number -> archive.ask(new Archive.Fetch(), Duration.ofSeconds(30))
                        .handle((content, failure) ->
                                failure == null ? "replied" : failure.getClass().getSimpleName())
                        .toCompletableFuture())
                .toList();
        patiently().until(() -> MemoryBudget.of(kits.get(0).system()).usedBytes(MemoryUse.QUEUED) > 20_000);

        released.complete(null);

        List<String> results = outcomes.stream().map(CompletableFuture::join).toList();
        assertThat(results).contains("replied").isSubsetOf("replied", "Overloaded");
        assertThat(results).filteredOn("replied"::equals).hasSize(handled.get());
    }

    private Sharding join() {
        ActorTestKit kit = TestNode.create(
                snapshots, Map.of("pekko.cluster.sharding.rebalance-interval", "1h", "muster.memory-budget", "16 MiB"));
        kits.add(kit);
        Sharding sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(Archive.class, () -> new Archive(this), TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(1));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
        patiently().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
        return sharding;
    }
}
