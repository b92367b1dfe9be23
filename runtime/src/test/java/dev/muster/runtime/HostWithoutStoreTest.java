package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.coordination.Lock;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.sharding.cluster.placement.ShardMoveStats;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two nodes reach PostgreSQL through separate relays. The older one runs the coordinators. */
@Tag("slow")
@Timeout(300)
@Tag("real-time")
class HostWithoutStoreTest {
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final int SHARDS = 8;
    private static final List<String> ONE_ID_PER_SHARD =
            IntStream.range(0, SHARDS).mapToObj(HostWithoutStoreTest::idInShard).toList();

    private final Set<String> consumedRings = ConcurrentHashMap.newKeySet();
    private Relay olderRoute;
    private Relay youngerRoute;
    private Node older;
    private Node younger;

    static final class Alarm extends EventSourcedEntity<Alarm, Integer, Alarm.Changed> {
        record Changed(boolean hasRung) {}

        record Arm(String name, int seconds) implements Request<Alarm, Void> {}

        record Ring() implements Request<Alarm, Void> {}

        record CountRings() implements Request<Alarm, Integer> {}

        Alarm() {
            super(0);
            on(
                    Arm.class,
                    arm -> persist(new Changed(false))
                            .remind(arm.name(), Duration.ofSeconds(arm.seconds()), new Ring())
                            .thenDone());
            on(Ring.class, ring -> persist(new Changed(true)).thenDone());
            on(CountRings.class, count -> reply(state()));
        }

        @Override
        protected Integer apply(Integer rings, Changed changed) {
            return changed.hasRung() ? rings + 1 : rings;
        }
    }

    @BeforeAll
    static void requirePostgresql() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
    }

    @BeforeEach
    void startNodes() throws IOException {
        PostgresqlServer server = PostgresqlServer.shared();
        String url = server.createDatabase();
        olderRoute = Relay.between(0, server.port());
        youngerRoute = Relay.between(0, server.port());
        older = node(url, olderRoute).start();
        younger = node(url, youngerRoute).seeds(older.self().node().address()).start();
        await().atMost(PATIENCE).until(() -> NodeAccess.sharding(younger).isReady());
    }

    @AfterEach
    void stopNodes() throws IOException {
        olderRoute.resume();
        youngerRoute.resume();
        younger.close();
        older.close();
        olderRoute.close();
        youngerRoute.close();
    }

    @Test
    void the_work_of_a_coordinator_without_the_store_moves_to_its_peer_and_returns() {
        awaitBalance();
        List<Lock> locks = ONE_ID_PER_SHARD.stream()
                .map(id -> younger.locks().acquire(id, PATIENCE))
                .toList();
        ONE_ID_PER_SHARD.forEach(id -> younger.entity(Alarm.class, id).await(new Alarm.Arm("soon", 5)));

        olderRoute.hang();

        await().atMost(PATIENCE).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
            ONE_ID_PER_SHARD.forEach(id -> younger.entity(Alarm.class, id).tell(new Alarm.Arm("late", 3600)));
            assertThat(NodeAccess.sharding(older).localShards())
                    .allSatisfy((type, count) -> assertThat(count).isZero());
        });
        await().atMost(PATIENCE).until(() -> consumedRings.containsAll(ONE_ID_PER_SHARD));
        assertThat(locks).allMatch(Lock::isHeld);
        locks.forEach(Lock::close);
        ONE_ID_PER_SHARD.forEach(id -> younger.locks().acquire(id, PATIENCE).close());

        olderRoute.resume();

        awaitBalance();
        assertThat(countRings()).containsOnly(1);
    }

    @Test
    void remembered_shards_that_cannot_start_without_the_store_move_too() {
        youngerRoute.hang();

        await().atMost(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .ignoreExceptions()
                .until(() -> countRings().size() == SHARDS);
    }

    @Test
    void entities_keep_answering_reads_when_both_nodes_lose_the_store() {
        awaitBalance();

        olderRoute.hang();
        keepReading(Duration.ofSeconds(6));
        youngerRoute.hang();
        keepReading(Duration.ofSeconds(24));
        youngerRoute.resume();
        keepReading(Duration.ofSeconds(6));

        assertThat(ShardMoveStats.of(older.system()).countsByCause()).containsEntry("store", 0L);
    }

    private void keepReading(Duration duration) {
        await().during(duration).atMost(PATIENCE).until(() -> countRings().size() == SHARDS);
    }

    private void awaitBalance() {
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> countRings().size() == SHARDS
                        && NodeAccess.sharding(older).localShards().get("Alarm") == SHARDS / 2);
    }

    private List<Integer> countRings() {
        List<CompletableFuture<Integer>> replies = ONE_ID_PER_SHARD.stream()
                .map(id -> younger.entity(Alarm.class, id)
                        .ask(new Alarm.CountRings())
                        .toCompletableFuture())
                .toList();
        return replies.stream().map(CompletableFuture::join).toList();
    }

    private Node.Builder node(String url, Relay route) {
        return Node.named("alarms")
                .postgresql(url.replace(":" + PostgresqlServer.shared().port(), ":" + route.port()))
                .settings(Map.of("muster.shards", SHARDS, "muster.persistence.postgresql.timeout", "3 s"))
                .coordination()
                .entity(Alarm.class, Alarm::new, EntitySettings.defaults().withRemember(Remember.ENTITIES))
                .consumer("rings", Alarm.class, event -> {
                    if (event.event().hasRung()) {
                        consumedRings.add(event.entityId());
                    }
                    return CompletableFuture.completedFuture(null);
                });
    }

    private static String idInShard(int shard) {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(Integer::toString)
                .filter(id -> ShardId.of(id, SHARDS).number() == shard)
                .findFirst()
                .orElseThrow();
    }
}
