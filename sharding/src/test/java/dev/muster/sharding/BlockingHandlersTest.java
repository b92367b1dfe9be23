package dev.muster.sharding;

import static dev.muster.sharding.Programmable.run;
import static dev.muster.sharding.ProgrammableNode.PATIENCE;
import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.muster.entities.foundation.threads.EntityThreads;
import dev.muster.sharding.Programmable.Note;
import dev.muster.sharding.Programmable.Notes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
class BlockingHandlersTest {
    private static ProgrammableNode node;
    private static EntityThreads threads;
    private static volatile Runnable onApply = () -> {};

    private final Barrier database = new Barrier();
    private final CapturedLog log = new CapturedLog();

    /** An entity that runs {@code onApply} for each event, so that a test can block its replay. */
    static final class Replayed extends EventSourcedEntity<Replayed, Integer, Replayed.Added> {
        record Added() {}

        record Add() implements Request<Replayed, Integer> {}

        record Crash() implements Request<Replayed, Void> {}

        Replayed() {
            super(0);
            on(Add.class, add -> persist(new Added()).thenReply(count -> count));
            on(Crash.class, crash -> Scripted.raise(new IllegalStateException("restart")));
        }

        @Override
        protected Integer apply(Integer count, Added event) {
            onApply.run();
            return count + 1;
        }
    }

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        ActorTestKit kit = TestNode.start(snapshots, Map.of());
        List<EntityType<?>> types = List.of(
                new EntityType<>(Programmable.class, Programmable::new, TestNode.PATIENT),
                new EntityType<>(Replayed.class, Replayed::new, TestNode.PATIENT));
        node = new ProgrammableNode(
                kit,
                Sharding.start(kit.system(), types, ShardingSettings.defaults().withShards(4)));
        threads = EntityThreads.of(kit.system());
        node.entity("warm-up").await(new Note("stored"));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @AfterEach
    void release() {
        onApply = () -> {};
        database.close();
        log.close();
        patiently().until(() -> threads.blockedThreadCount() == 0);
    }

    @Test
    @Tag("real-time")
    void other_entities_store_and_reply_while_forty_handlers_block() {
        tellMany("slow", 40, this::queryDatabase);
        database.awaitArrivals(40);

        node.entity("unrelated").await(new Note("stored"));

        assertThat(node.notes("unrelated")).containsExactly("stored");
        assertThat(threads.saturationReason()).isEmpty();
    }

    @Test
    @Tag("real-time")
    void other_entities_reply_while_forty_handlers_wait_for_a_socket() throws IOException {
        AtomicInteger waiting = new AtomicInteger();
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < 40; i++) {
                ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                sockets.add(socket);
                node.entity("socket" + i).tell(run(entity -> {
                    waiting.incrementAndGet();
                    try {
                        socket.accept().close();
                        throw new AssertionError("nobody should connect");
                    } catch (IOException closed) {
                        return entity.done();
                    }
                }));
            }
            patiently().until(() -> waiting.get() == 40);

            assertThat(node.notes("warm-up")).containsExactly("stored");
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    @Tag("real-time")
    void other_entities_reply_while_a_parallel_stream_of_one_handler_blocks() {
        CompletableFuture<Void> reply = node.entity("parallel")
                .ask(run(entity -> {
                    IntStream.range(0, 1000).parallel().forEach(i -> database.block());
                    return entity.done();
                }))
                .toCompletableFuture();
        database.awaitArrivals(8);

        assertThat(node.notes("warm-up")).containsExactly("stored");

        database.close();
        assertThat(reply).succeedsWithin(PATIENCE);
        assertThat(database.arrived()).isEqualTo(1000);
    }

    @Test
    @Tag("real-time")
    void other_entities_reply_while_a_parallel_stream_blocks_in_a_pool_that_has_grown(@TempDir Path snapshots) {
        try (ProgrammableNode fresh = ProgrammableNode.start(snapshots, TestNode.PATIENT);
                Barrier stream = new Barrier()) {
            fresh.entity("warm-up").await(new Note("stored"));
            Executor pool = EntityThreads.of(fresh.kit().system()).executor();
            try (Barrier earlier = new Barrier()) { // Only the largest tier has room for this many.
                IntStream.range(0, 200).forEach(i -> pool.execute(earlier::block));
                earlier.awaitArrivals(200);
            }

            fresh.entity("parallel-later").tell(run(entity -> {
                IntStream.range(0, 1000).parallel().forEach(i -> stream.block());
                return entity.done();
            }));
            stream.awaitArrivals(8);
            patiently()
                    .until(() -> !log.containing("[parallel-later] has blocked").isEmpty());

            assertThat(fresh.notes("warm-up")).containsExactly("stored");
        }
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void other_entities_reply_while_handlers_loop_forever() {
        AtomicBoolean isOver = new AtomicBoolean();
        AtomicInteger spinning = new AtomicInteger();
        try {
            tellMany("spinning", 10, entity -> {
                spinning.incrementAndGet();
                while (!isOver.get()) {
                    Thread.onSpinWait();
                }
                return entity.done();
            });
            patiently().until(() -> spinning.get() == 10);

            assertThat(node.notes("warm-up")).containsExactly("stored");
            patiently().until(() -> !log.containing("[spinning0] has blocked").isEmpty());
        } finally {
            isOver.set(true);
        }
    }

    @Test
    @Tag("real-time")
    void the_journal_works_while_replays_block() {
        IntStream.range(0, 20).forEach(i -> replayed(i).await(new Replayed.Add()));
        onApply = database::block;
        IntStream.range(0, 20).forEach(i -> replayed(i).tell(new Replayed.Crash()));
        database.awaitArrivals(20);

        node.entity("beside-replays").await(new Note("stored"));

        patiently().until(() -> !log.containing("Replayed [r0] has blocked").isEmpty());
    }

    @Test
    @Tag("real-time")
    void a_blocked_handler_is_logged_once_with_entity_request_and_stack() {
        long countedBefore = threads.blockedHandlerCount();

        node.entity("first\nERROR").tell(run(this::queryDatabase));
        patiently().until(() -> !log.containing("[first\\nERROR]").isEmpty());
        node.entity("second").tell(run(this::queryDatabase)); // This handler is reported a second later.
        patiently().until(() -> !log.containing("[second]").isEmpty());

        assertThat(log.containing("[first\\nERROR]")).singleElement().satisfies(event -> {
            assertThat(event.getFormattedMessage())
                    .contains("has blocked its thread for more than 1 s while handling Programmable.Run");
            assertThat(methodsIn(event)).contains("queryDatabase");
        });
        assertThat(threads.blockedHandlerCount() - countedBefore).isEqualTo(2);
    }

    @Test
    @Tag("real-time")
    void await_in_a_handler_works_and_warns_once(@TempDir Path snapshots) {
        Function<Programmable, Effect<Void>> copy = entity ->
                entity.note(entity.other("warm-up").await(new Notes()).get(0)).thenDone();

        try (ProgrammableNode fresh = ProgrammableNode.start(snapshots, TestNode.PATIENT)) {
            fresh.entity("warm-up").await(new Note("original"));
            fresh.run("copier", copy);
            fresh.run("copier", copy);

            assertThat(fresh.notes("copier")).containsExactly("original", "original");
        }
        assertThat(log.containing("waits for a reply"))
                .singleElement()
                .extracting(ILoggingEvent::getFormattedMessage)
                .asString()
                .startsWith("Programmable [copier] waits for a reply while handling Programmable.Run");
    }

    @Test
    @Tag("real-time")
    void more_handlers_may_await_than_may_block() {
        CompletableFuture<Void> allWaiting = new CompletableFuture<>();
        AtomicInteger waiting = new AtomicInteger();
        Programmable.Run script = run(entity -> {
            if (waiting.incrementAndGet() == 500) {
                allWaiting.complete(null);
            }
            allWaiting.join();
            entity.other("warm-up").await(new Notes());
            return entity.done();
        });

        CompletableFuture<?>[] replies = IntStream.range(0, 500)
                .mapToObj(i -> node.entity("awaiting" + i).ask(script).toCompletableFuture())
                .toArray(CompletableFuture[]::new);

        assertThat(CompletableFuture.allOf(replies)).succeedsWithin(PATIENCE);
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void awaiting_handlers_beyond_the_limit_do_not_saturate_the_node(@TempDir Path snapshots) {
        ActorTestKit kit = TestNode.start(snapshots, Map.of("muster.blocking.max-handlers", 8));
        EntityThreads limited = EntityThreads.of(kit.system());
        CompletableFuture<Void> reply = new CompletableFuture<>();
        try {
            IntStream.range(0, 100).forEach(i -> limited.executor().execute(reply::join));
            patiently().until(() -> limited.blockedHandlerCount() == 100);
            // This task is counted only after the saturation grace period has passed.
            limited.executor().execute(reply::join);
            patiently().until(() -> limited.blockedHandlerCount() == 101);

            assertThat(limited.saturationReason()).isEmpty();
        } finally {
            reply.complete(null);
            kit.shutdownTestKit();
        }
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void as_many_handlers_can_block_as_the_default_dispatcher_has_threads(@TempDir Path snapshots) {
        ActorTestKit kit = TestNode.start(
                snapshots,
                Map.of(
                        "pekko.actor.default-dispatcher.executor",
                        "thread-pool-executor",
                        "pekko.actor.default-dispatcher.thread-pool-executor.fixed-pool-size",
                        600));
        Semaphore permits = new Semaphore(0);
        try {
            IntStream.range(0, 590)
                    .forEach(i -> EntityThreads.of(kit.system()).executor().execute(permits::acquireUninterruptibly));

            patiently().until(() -> permits.getQueueLength() == 590);
        } finally {
            permits.release(590);
            kit.shutdownTestKit();
        }
    }

    @Test
    @Tag("real-time")
    void awaiting_oneself_fails_at_once_and_sends_nothing() {
        List<Function<Programmable, Object>> ways = List.of(
                entity -> entity.self().await(new Note("sent")),
                entity -> entity.self().once("key").await(new Note("sent")),
                entity -> entity.self()
                        .ask(new Note("sent"))
                        .toCompletableFuture()
                        .join(),
                entity -> node.entity(entity.id()).await(new Note("sent")));

        for (int i = 0; i < ways.size(); i++) {
            String id = "selfish" + i;
            Function<Programmable, Object> way = ways.get(i);

            assertThatThrownBy(() -> node.run(id, entity -> {
                        Object unused = way.apply(entity);
                        return entity.done();
                    }))
                    .isInstanceOf(EntityFailed.class)
                    .hasMessageContaining("[" + id + "] cannot wait for its own reply");
            assertThat(node.notes(id)).isEmpty();
        }
    }

    @Test
    void await_in_an_entity_kit_fails_instead_of_hanging() {
        EntityKit<Programmable> kit = EntityKit.of(Programmable::new, "a");

        assertThatThrownBy(() -> kit.ask(run(entity -> {
                    entity.other("b").await(new Notes());
                    return entity.done();
                })))
                .hasMessageContaining("await would never return in an EntityKit");
        assertThatThrownBy(() -> kit.ask(run(entity -> {
                    entity.self().await(new Notes());
                    return entity.done();
                })))
                .hasMessageContaining("cannot wait for its own reply");
    }

    private Effect<Void> queryDatabase(Programmable entity) {
        database.block();
        return entity.done();
    }

    private static EntityRef<Replayed> replayed(int number) {
        return node.sharding().entity(Replayed.class, "r" + number);
    }

    private static void tellMany(String prefix, int count, Function<Programmable, Effect<Void>> script) {
        IntStream.range(0, count).forEach(i -> node.entity(prefix + i).tell(run(script)));
    }

    private static List<String> methodsIn(ILoggingEvent event) {
        return Arrays.stream(event.getThrowableProxy().getStackTraceElementProxyArray())
                .map(frame -> frame.getStackTraceElement().getMethodName())
                .toList();
    }
}
