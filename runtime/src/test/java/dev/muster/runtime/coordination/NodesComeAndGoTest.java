package dev.muster.runtime.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class NodesComeAndGoTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path data;

    private final List<Node> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(Node::close);
    }

    @Test
    void a_full_restart_frees_locks_raises_tokens_and_keeps_cells() {
        Node before = start(builder().coordination());
        Lock held = before.locks().acquire("bills", PATIENCE);
        before.cells().get("motto", String.class).set("stays");
        CompletableFuture<Lock> waiter =
                CompletableFuture.supplyAsync(() -> before.locks().acquire("bills", Duration.ofDays(1)));

        before.close();

        assertThat(held.isHeld()).isFalse();
        assertThat(waiter).failsWithin(PATIENCE).withThrowableThat().withMessageContaining("stopping");
        assertThatThrownBy(before.cells().get("motto", String.class)::get).hasMessageContaining("has stopped");
        held.close();
        Node after = start(builder().coordination());
        assertThat(after.locks().tryAcquire("bills").orElseThrow().token()).isGreaterThan(held.token());
        assertThat(after.cells().get("motto", String.class).get()).contains("stays");
    }

    record Bill() implements Request<Biller, Void> {}

    record Billed(String outcome) implements Request<Biller, Void> {}

    static final class Biller extends Entity<Biller> {
        Biller(Supplier<String> work, List<String> outcomes) {
            on(Bill.class, bill -> {
                pipe(
                        CompletableFuture.supplyAsync(work, task -> new Thread(task).start()),
                        Billed::new,
                        failure -> new Billed(failure.toString()));
                return done();
            });
            on(Billed.class, billed -> {
                outcomes.add(billed.outcome());
                return done();
            });
        }
    }

    @Test
    void the_pipe_of_an_entity_can_use_locks_and_cells_while_the_last_node_stops() {
        List<String> outcomes = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> isDraining = new CompletableFuture<>();
        Supplier<String> work = () -> {
            isDraining.join();
            Node stopping = nodes.get(0);
            try (Lock lock = stopping.locks().acquire("bills", PATIENCE);
                    Lock permit = stopping.locks()
                            .semaphore("exports", 2)
                            .tryAcquire(1)
                            .orElseThrow()) {
                stopping.cells().get("motto", String.class).set("held: " + (lock.isHeld() && permit.isHeld()));
            }
            return stopping.cells().get("motto", String.class).get().orElseThrow();
        };
        Node node = start(builder().coordination().entity(Biller.class, () -> new Biller(work, outcomes)));
        node.entity(Biller.class, "a").await(new Bill());

        CompletableFuture<Void> closed = CompletableFuture.runAsync(node::close);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThatThrownBy(
                                () -> node.entity(Biller.class, "b").tell(new Billed("probe")))
                        .hasMessageContaining("is stopping"));
        isDraining.complete(null);
        closed.join();

        assertThat(outcomes).filteredOn(outcome -> !outcome.equals("probe")).containsExactly("held: true");
    }

    @Test
    @Tag("slow")
    void a_leaving_node_releases_its_locks_and_closes_its_subject_before_the_next_starts() {
        Node first = start(builder().coordination());
        Node second = start(builder().coordination().seeds(addressOf(first)));
        List<String> steps = new CopyOnWriteArrayList<>();
        Leadership.Subject subject = term -> {
            steps.add("start");
            return () -> steps.add("close");
        };
        first.lead("scheduler", subject);
        await().atMost(PATIENCE).until(() -> !steps.isEmpty());
        Leadership next = second.lead("scheduler", subject);
        Lock held = first.locks().acquire("bills", PATIENCE);
        assertThat(second.locks().tryAcquire("bills")).isEmpty();
        assertThatThrownBy(() -> start(
                        builder().coordination().data(data.resolve("other")).seeds(addressOf(first))))
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("the same data directory");

        first.close();

        await().atMost(PATIENCE).until(() -> steps.size() >= 3 && next.term().isPresent());
        assertThat(String.join(" ", steps)).matches("start( close start)+( close)?");
        assertThat(second.locks().acquire("bills", PATIENCE).token()).isGreaterThan(held.token());
    }

    @Test
    void a_node_without_coordination_rejects_locks_but_a_release_with_it_can_join() {
        Node former = start(builder());
        assertThatThrownBy(former::locks).hasMessageContainingAll("a store that all nodes share", "coordination()");
        assertThat(data).isEmptyDirectory();

        Node next = start(builder().coordination().seeds(addressOf(former)));

        assertThat(next.locks().acquire("bills", PATIENCE).token()).isPositive();
    }

    private Node.Builder builder() {
        return Node.named("locks").port(0).data(data).joinTimeout(PATIENCE);
    }

    private Node start(Node.Builder builder) {
        Node node = builder.start();
        nodes.add(node);
        return node;
    }

    private static String addressOf(Node node) {
        return node.self().node().address();
    }
}
