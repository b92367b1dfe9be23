package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.Level;
import dev.muster.membership.Member;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeLease;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("slow")
class StartingJoinersTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path folder;

    private final Queue<Node> joiners = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Void> killed = new CompletableFuture<>();

    @Test
    void a_node_keeps_serving_when_two_joiners_die_before_they_have_started() {
        try (Node first = shop("first").start()) {
            assertThat(first.entity(Tally.class, "t").ask(new Tally.Add(1))).succeedsWithin(PATIENCE);
            startUntilUp("second", first);
            startUntilUp("third", first);
            await().atMost(PATIENCE).until(() -> countUp(first) == 3);

            joiners.forEach(joiner -> ((ExtendedActorSystem) joiner.system().classicSystem()).finalTerminate());
            killed.complete(null);

            await().atMost(PATIENCE)
                    .until(() -> first.membership().members().size() == 1
                            || first.system().whenTerminated().isCompleted());
            assertThat(NodeLease.of(first.system()).isValid()).isTrue();
            assertThat(first.entity(Tally.class, "t").ask(new Tally.Add(1)))
                    .succeedsWithin(PATIENCE)
                    .isEqualTo(2L);
        } finally {
            killed.complete(null);
        }
    }

    /** The member with the lowest address writes the durable keys, for which it needs a lease during its start. */
    @Test
    void a_joiner_that_takes_over_the_durable_keys_finishes_its_start() throws IOException {
        List<Integer> ports = Stream.of(NodeStartTest.freePort(), NodeStartTest.freePort())
                .sorted()
                .toList();
        try (Node first = shop("first").port(ports.get(1)).durableKeys("clicks").start()) {
            first.counters().get("clicks").add(3);
            assertThat(first.flush(Level.STORED, PATIENCE)).succeedsWithin(PATIENCE);

            try (Node second = shop("second")
                    .port(ports.get(0))
                    .durableKeys("clicks")
                    .seeds(first.self().node().address())
                    .start()) {
                assertThat(second.counters().get("clicks").value()).isEqualTo(3);
                assertThat(NodeLease.of(second.system()).granted()).succeedsWithin(PATIENCE);
            }
        }
    }

    /** Each node has its own lock directory, so nothing proves an exit. */
    private Node.Builder shop(String name) {
        return Node.named("shop")
                .data(folder)
                .entity(Tally.class, Tally::new)
                .joinTimeout(PATIENCE)
                .settings(Map.of(
                        "muster.downing.lock-directory", folder.resolve(name).toString()));
    }

    /** Starts a node whose first membership listener blocks, so that its start never learns that it is up. */
    private void startUntilUp(String name, Node seed) {
        Node.Builder builder = shop(name).seeds(seed.self().node().address()).web(0, (node, routes) -> {
            joiners.add(node);
            node.membership().subscribeInline(event -> {
                if (event instanceof MembershipEvent.Up) {
                    killed.join();
                }
            });
        });
        Thread starter = new Thread(() -> {
            try {
                builder.start().close();
            } catch (StartFailure expected) {
                // The node was killed.
            }
        });
        starter.setDaemon(true);
        starter.start();
    }

    private static long countUp(Node node) {
        return node.membership().members().stream()
                .filter(member -> member.status() == Member.Status.UP)
                .count();
    }
}
