package dev.muster.runtime.usage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.entities.foundation.memory.WriteThrottle;
import dev.muster.entities.shard.OverdueWork;
import dev.muster.entities.shard.ShardHost;
import dev.muster.runtime.Node;
import dev.muster.runtime.coordination.Lock;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.bridge.MemoryUsage;
import dev.muster.sharding.bridge.WorkProfile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs entities of 100 kB on a real node that assumes a heap of 10 MB. */
@Tag("extended")
@Tag("real-time")
class EntityMemoryTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int HEAP_BYTES = 10_000_000;
    private static final int SIZE = 100_000;

    private final Set<String> active = ConcurrentHashMap.newKeySet();
    private final AtomicInteger writing = new AtomicInteger();
    private final AtomicInteger mostWriting = new AtomicInteger();
    private final AtomicInteger mostActive = new AtomicInteger();
    private final Map<String, Integer> rings = new ConcurrentHashMap<>();
    private final CompletableFuture<Integer> release = new CompletableFuture<>();
    private final byte[] sharedCache = new byte[20 * SIZE];
    private Node node;

    public record Text(String value) {}

    public record Fill() implements Request<Document, Void> {}

    public record Length() implements Request<Document, Integer> {}

    public record Alarm(Duration delay) implements Request<Document, Void> {}

    public record Ring(String key) implements Request<Document, Void> {}

    public record Fetch() implements Request<Document, Void> {}

    public record Block() implements Request<Document, Integer> {}

    public record Load() implements Request<Cache, Integer> {}

    public record Drop() implements Request<Cache, Void> {}

    public final class Document extends DurableEntity<Document, Text> {
        Document() {
            super(new Text(""));
            on(Fill.class, fill -> {
                mostWriting.accumulateAndGet(writing.incrementAndGet(), Math::max);
                return save(new Text("x".repeat(SIZE)))
                        .thenRun(stored -> writing.decrementAndGet())
                        .thenDone();
            });
            on(Length.class, length -> reply(state().value().length()));
            on(Block.class, block -> reply(release.join()));
            on(Alarm.class, alarm -> {
                timers().after("alarm", alarm.delay(), new Ring("alarm"));
                return done();
            });
            on(Ring.class, ring -> {
                rings.merge(id() + " " + ring.key(), 1, Integer::sum);
                return done();
            });
            on(Fetch.class, fetch -> {
                pipe(release, result -> new Ring("pipe"));
                return done();
            });
        }

        @Override
        protected void onActivate() {
            active.add(id());
            mostActive.accumulateAndGet(active.size(), Math::max);
            if (id().startsWith("eager")) {
                timers().after("alarm", Duration.ZERO, new Ring("alarm"));
            } else if (id().startsWith("beating")) {
                timers().every("beat", Duration.ofSeconds(2), new Ring("beat"));
            }
        }

        @Override
        protected void onPassivate() {
            active.remove(id());
        }
    }

    public static final class Cache extends Entity<Cache> {
        private byte[] own = {};

        Cache(byte[] shared) {
            on(Load.class, load -> {
                int before = own.length;
                own = new byte[SIZE];
                return reply(before + shared[0]);
            });
            on(Drop.class, drop -> {
                own = new byte[0];
                return done();
            });
        }
    }

    public static final class Publication extends Workflow<Publication, Text> {
        Publication() {
            step("fill", document -> ask(Document.class, document.value(), new Fill()));
        }
    }

    @BeforeEach
    void start(@TempDir Path data) {
        node = Node.named("memory")
                .data(data)
                .shards(4)
                .coordination()
                .entity(Document.class, Document::new)
                .entity(Cache.class, () -> new Cache(sharedCache))
                .entity(Publication.class, Publication::new)
                .start();
        EntityMemory.of(node.system()).assumeHeap(HEAP_BYTES);
    }

    @AfterEach
    void stop() {
        release.complete(0);
        node.close();
    }

    @Test
    void a_burst_of_five_times_the_heap_is_stored_and_read_back() {
        askAll("d", 500, new Fill());

        assertThat(mostActive).hasValueLessThan(100);
        await().atMost(PATIENCE).until(() -> active.size() <= 40);
        assertThat(askAll("d", 500, new Length())).containsOnly(SIZE);
        assertThat(active).hasSizeGreaterThan(20);
    }

    @Test
    void active_entities_that_all_grow_at_once_take_turns() {
        askAll("d", 500, new Length());

        askAll("d", 500, new Fill());

        assertThat(mostWriting).hasValueBetween(1, 100);
    }

    @Test
    void the_timer_of_an_evicted_entity_activates_it_and_fires_once() {
        askAll("alarmed", 100, new Fill());
        askAll("alarmed", 100, new Alarm(Duration.ofSeconds(2)));
        await().atMost(PATIENCE).until(() -> active.size() <= 40);

        await().atMost(PATIENCE).until(() -> rings.size() == 100);

        assertThat(rings.values()).containsOnly(1);
    }

    @Test
    void the_timer_that_on_activate_starts_keeps_firing_although_it_outlasts_each_instance() {
        askAll("beating", 100, new Fill());

        await().atMost(PATIENCE)
                .until(() -> rings.values().stream().filter(count -> count >= 2).count() == 100);
    }

    @Test
    void on_activate_brings_a_kept_timer_forward() {
        askAll("eager", 1, new Fill());
        await().atMost(PATIENCE).until(() -> rings.containsKey("eager0 alarm"));
        askAll("eager", 1, new Alarm(Duration.ofDays(1)));
        await().atMost(PATIENCE).until(() -> askAll("d", 100, new Fill()) != null && !active.contains("eager0"));

        askAll("eager", 1, new Length());

        await().atMost(PATIENCE).until(() -> rings.get("eager0 alarm") == 2);
    }

    @Test
    void an_entity_with_a_pipe_stays() {
        node.entity(Document.class, "waiting").await(new Fill());
        node.entity(Document.class, "waiting").await(new Fetch());

        askAll("d", 100, new Fill());
        await().atMost(PATIENCE).until(() -> active.size() <= 40);

        assertThat(active).contains("waiting");
    }

    @Test
    void entities_that_store_nothing_stay_and_others_are_refused_until_there_is_room() {
        assertThatExceptionOfType(Overloaded.class)
                .isThrownBy(() -> IntStream.range(0, 100).forEach(number -> load("c" + number)))
                .withMessageContaining("full of entities that cannot be evicted");
        assertThat(MemoryUsage.byType(node.system()).get(0).entities()).isBetween(35, 60);
        assertThat(load("c1")).isEqualTo(SIZE);

        IntStream.range(0, 10)
                .forEach(number -> node.entity(Cache.class, "c" + number).await(new Drop()));

        await().atMost(PATIENCE).ignoreException(Overloaded.class).until(() -> load("c99") == 0);
    }

    @Test
    void other_types_are_served_beside_one_that_is_refused() {
        assertThatExceptionOfType(Overloaded.class)
                .isThrownBy(() -> IntStream.range(0, 100).forEach(number -> load("c" + number)));

        IntStream.range(0, 100)
                .forEach(number -> node.entity(Document.class, "d" + number).await(new Fill()));

        assertThat(askAll("d", 100, new Length())).containsOnly(SIZE);
        assertThatExceptionOfType(Overloaded.class).isThrownBy(() -> load("c99"));
    }

    @Test
    @SuppressWarnings("try") // The lock only has to be held.
    void locks_and_workflows_work_beside_a_type_that_is_refused() {
        assertThatExceptionOfType(Overloaded.class)
                .isThrownBy(() -> IntStream.range(0, 100).forEach(number -> load("c" + number)));

        try (Lock unused = node.locks().acquire("press", PATIENCE)) {
            node.entity(Publication.class, "first").await(Publication.run(new Text("d0")));
        }

        assertThat(askAll("d", 1, new Length())).containsExactly(SIZE);
    }

    @Test
    void reads_are_served_while_the_writes_of_other_entities_wait() {
        askAll("first", 1, new Fill());
        WriteThrottle writes = OverdueWork.of(node.system()).shards().stream()
                .map(ShardHost::entities)
                .filter(entities -> entities.typeContext().typeName().equals("Document"))
                .map(entities -> Objects.requireNonNull(entities.memory()).writes())
                .findFirst()
                .orElseThrow();
        writes.onWriteChanged(0, HEAP_BYTES);
        try {
            List<CompletableFuture<Void>> fills = sendAll("written", 500, new Fill());

            assertThat(askAll("read", 1000, new Length())).containsOnly(0);

            assertThat(fills).anyMatch(fill -> !fill.isDone());
        } finally {
            writes.onWriteChanged(HEAP_BYTES, 0);
        }
    }

    @Test
    void a_read_does_not_overtake_a_waiting_write_to_its_own_entity() {
        sendAll("d", 500, new Fill()).forEach(fill -> assertThat(fill).isNotCompletedExceptionally());

        assertThat(askAll("d", 500, new Length())).containsOnly(SIZE);
    }

    @Test
    void a_stop_handles_the_tells_that_wait_for_memory_without_starting_all_at_once() {
        IntStream.range(0, 500)
                .forEach(number -> node.entity(Document.class, "d" + number).tell(new Fill()));
        IntStream.range(0, 500)
                .forEach(number -> node.entity(Document.class, "d" + number).tell(new Ring("last")));

        node.close();

        assertThat(rings).hasSize(500);
        assertThat(mostActive).hasValueLessThan(100);
    }

    @Test
    void the_largest_entity_is_reported_without_what_it_shares() {
        List.of("first", "second", "first").forEach(this::load);
        node.entity(Cache.class, "first").await(new Drop());

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(MemoryUsage.largest(node.system(), 1))
                        .singleElement()
                        .matches(entity -> entity.id().equals("second") && entity.bytes() / SIZE == 1));
    }

    @Test
    void a_profile_shows_a_handler_that_does_not_return_and_its_queue() throws InterruptedException {
        node.entity(Document.class, "stuck").await(new Length());
        IntStream.range(0, 4)
                .forEach(number -> node.entity(Document.class, "stuck").tell(new Block()));
        await().atMost(PATIENCE)
                .until(() ->
                        WorkProfile.currentLoad(node.system()).contains(new WorkProfile.Load("Document", 3, 1, 0)));

        WorkProfile profile = WorkProfile.record(node.system(), Duration.ofMillis(100));

        assertThat(profile.slowest(5)).containsExactly(new WorkProfile.OfEntity("Document", "stuck", 3, 100, 0));
        assertThat(profile.byType()).singleElement().matches(type -> type.queuedMillis() > 2 * type.handlerMillis());
    }

    private int load(String id) {
        return node.entity(Cache.class, id).await(new Load());
    }

    private <R> List<R> askAll(String prefix, int count, Request<Document, R> request) {
        return sendAll(prefix, count, request).stream()
                .map(CompletableFuture::join)
                .toList();
    }

    private <R> List<CompletableFuture<R>> sendAll(String prefix, int count, Request<Document, R> request) {
        return IntStream.range(0, count)
                .mapToObj(number -> node.entity(Document.class, prefix + number)
                        .ask(request, PATIENCE)
                        .toCompletableFuture())
                .toList();
    }
}
