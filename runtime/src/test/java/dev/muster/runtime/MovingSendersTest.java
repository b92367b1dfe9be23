package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.shutdown.ResourceStack;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Entities send to each other in a ring while their shards move, so every sender is also a recipient that moves. */
@Tag("real-time")
@Tag("extended")
class MovingSendersTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final int RING_SIZE = 32;

    private final ResourceStack resources = new ResourceStack();
    private final Map<String, Queue<Integer>> received = new ConcurrentHashMap<>();
    private final Set<String> seenOnSecond = ConcurrentHashMap.newKeySet();
    private final AtomicInteger sent = new AtomicInteger();

    @TempDir
    private Path data;

    @Wire("RingLink")
    public static final class Link extends Entity<Link> {
        public record Forward(int number) implements Request<Link, Void> {}

        public record Note(int number) implements Request<Link, Void> {}

        Link(Map<String, Queue<Integer>> received, Set<String> seen) {
            on(Forward.class, forward -> {
                seen.add(id());
                entity(Link.class, "" + (Integer.parseInt(id()) + 1) % RING_SIZE)
                        .tell(new Note(forward.number()));
                return done();
            });
            on(Note.class, note -> {
                received.computeIfAbsent(id(), first -> new ConcurrentLinkedQueue<>())
                        .add(note.number());
                return done();
            });
        }
    }

    @AfterEach
    void stop() {
        resources.close();
    }

    @Test
    void the_tells_of_an_entity_stay_in_order_while_it_moves() throws IOException {
        Node first = resources.add(builder(ConcurrentHashMap.newKeySet()).start());
        Node.Builder joiner = builder(seenOnSecond).seeds(first.self().node().address());

        CompletableFuture<Node> second = CompletableFuture.supplyAsync(joiner::start);
        sendUntil(first, () -> second.isDone() && seenOnSecond.size() >= RING_SIZE / 4);
        CompletableFuture<Void> leave = CompletableFuture.runAsync(resources.add(second.join())::close);
        sendUntil(first, leave::isDone);

        List<Integer> all = IntStream.range(0, sent.get()).boxed().toList();
        await().atMost(LONG)
                .untilAsserted(() -> assertThat(received.values())
                        .hasSize(RING_SIZE)
                        .allSatisfy(numbers -> assertThat(numbers.size()).isEqualTo(all.size())));
        assertThat(received.values())
                .allSatisfy(numbers -> assertThat(List.copyOf(numbers)).isEqualTo(all));
    }

    private Node.Builder builder(Set<String> seen) throws IOException {
        return Node.named("ring")
                .data(data)
                .shards(16)
                .host("127.0.0.1")
                .port(NodeStartTest.freePort())
                .entity(Link.class, () -> new Link(received, seen));
    }

    private void sendUntil(Node node, Callable<Boolean> condition) {
        await().atMost(LONG).pollInterval(Duration.ofMillis(2)).until(() -> {
            Link.Forward next = new Link.Forward(sent.getAndIncrement());
            IntStream.range(0, RING_SIZE)
                    .forEach(id -> node.entity(Link.class, "" + id).tell(next));
            return condition.call();
        });
    }
}
