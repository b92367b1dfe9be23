package dev.muster.runtime.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.SharedNode;
import dev.muster.sharding.Overloaded;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests locks, leader election and cells on a single node that hosts no application entities. */
@Tag("real-time")
@Tag("extended")
class SingleNodeCoordinationTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    static Path data;

    @RegisterExtension
    static final SharedNode NODE =
            new SharedNode(() -> Node.named("locks").port(0).data(data).coordination());

    private final Node node = NODE.get();

    private final ExecutorService threads = Executors.newCachedThreadPool();

    record Config(Set<String> hosts) {}

    @AfterEach
    void endThreads() {
        threads.shutdownNow();
    }

    @Test
    void a_lock_is_not_reentrant_and_a_waiter_that_times_out_leaves_no_claim() {
        Lock first = node.locks().acquire("bills", Duration.ofSeconds(Long.MAX_VALUE));
        assertThat(node.locks().tryAcquire("bills")).isEmpty();
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThatThrownBy(() -> node.locks().acquire("bills", Duration.ofMillis(20)))
                        .isInstanceOf(NotAcquired.class)
                        .hasMessageContaining("held by this node, and is not reentrant"));
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> node.locks().acquire("bills", PATIENCE)).hasMessageContaining("interrupted");
        assertThat(Thread.interrupted()).isTrue();

        first.close();

        try (Lock second = node.locks().tryAcquire("bills").orElseThrow()) {
            first.close();
            assertThat(first.isHeld()).isFalse();
            await().atMost(PATIENCE).until(second::isHeld);
            assertThat(second.token()).isGreaterThan(first.token());
            assertThat(node.locks().tryAcquire("bills")).isEmpty();
        }
    }

    @Test
    void a_semaphore_grants_no_more_than_its_permits() {
        Semaphore exports = node.locks().semaphore("exports", 3);
        Lock two = exports.acquire(2, PATIENCE);
        assertThat(exports.tryAcquire(2)).isEmpty();
        assertThat(exports.tryAcquire(1)).isPresent();
        assertThat(node.locks().tryAcquire("exports")).isPresent();
        Future<Lock> waiter = threads.submit(() -> exports.acquire(2, PATIENCE));

        two.close();

        assertThat(waiter).succeedsWithin(PATIENCE);
    }

    @Test
    void the_claims_of_a_node_on_one_name_are_limited() {
        Semaphore wide = node.locks().semaphore("wide", Integer.MAX_VALUE);
        inParallel(
                50,
                () -> IntStream.range(0, LockClient.MAX_CLAIMS_PER_LOCK / 50)
                        .forEach(each -> wide.acquire(1, PATIENCE)));

        assertThatThrownBy(() -> wide.tryAcquire(1))
                .isInstanceOf(Overloaded.class)
                .hasMessageContaining("1000");
    }

    @Test
    void a_subject_that_fails_is_closed_and_started_again() {
        List<Term> terms = new CopyOnWriteArrayList<>();
        List<Term> closed = new CopyOnWriteArrayList<>();
        try (Leadership leadership = node.lead("flaky", term -> {
            terms.add(term);
            if (terms.size() == 1) {
                throw new IOException("at the start");
            } else if (terms.size() == 2) {
                threads.execute(() -> term.fail(new IOException("later")));
            }
            return () -> closed.add(term);
        })) {
            await().atMost(PATIENCE)
                    .until(() -> terms.size() >= 3 && leadership.term().isPresent());
            assertThatThrownBy(() -> node.lead("flaky", term -> () -> {})).hasMessageContaining("already");
        }

        assertThat(closed).isEqualTo(terms.subList(1, terms.size()));
        assertThat(terms)
                .allMatch(Term::isOver)
                .extracting(Term::token)
                .isSorted()
                .doesNotHaveDuplicates();
        node.lead("flaky", term -> () -> {}).close();
    }

    @ParameterizedTest
    @CsvSource({"PT0S, PT0S, PT0.1S", "PT0.1S, PT1S, PT0.2S", "PT20S, PT1S, PT30S", "PT30S, PT31S, PT0.1S"})
    void the_leader_backoff_grows_until_a_subject_has_run_long_enough(Duration before, Duration ran, Duration next) {
        assertThat(Leadership.nextBackoff(before, ran)).isEqualTo(next);
    }

    @Test
    void a_cell_is_replaced_only_if_it_has_the_expected_value() {
        Cell<Config> cell = node.cells().get("config", Config.class);
        assertThat(cell.replace(config("a"), config("b"))).isFalse();
        assertThat(cell.get()).isEmpty();

        assertThat(cell.setIfAbsent(config("a", "b"))).isTrue();
        assertThat(cell.setIfAbsent(config("x"))).isFalse();
        assertThat(cell.replace(config("a"), config("x"))).isFalse();
        assertThat(cell.replace(config("b", "a"), config("c"))).isTrue();

        assertThatThrownBy(() -> node.cells().get("config", String.class).set("x"))
                .hasMessage("the cell [config] holds a Config, not a String");
        assertThat(cell.get()).contains(config("c"));
    }

    @Test
    void compare_and_set_loses_no_increment_even_for_a_value_with_an_array() {
        Cell<long[]> cell = node.cells().get("count", long[].class);
        cell.set(new long[] {0});

        inParallel(20, () -> {
            long[] seen;
            do {
                seen = cell.get().orElseThrow();
            } while (!cell.replace(seen, new long[] {seen[0] + 1}));
        });

        assertThat(cell.get().orElseThrow()).containsExactly(20);
    }

    @Test
    void invalid_arguments_are_rejected_with_the_reason() {
        Locks locks = node.locks();
        assertThatThrownBy(() -> locks.tryAcquire("")).hasMessageContaining("1 to 200");
        assertThatThrownBy(() -> locks.tryAcquire("x".repeat(201))).hasMessageContaining("had 201");
        assertThatThrownBy(() -> locks.acquire("x", Duration.ZERO)).hasMessageContaining("tryAcquire");
        assertThatThrownBy(() -> locks.semaphore("x", 0)).hasMessageContaining("at least 1");
        assertThatThrownBy(() -> locks.semaphore("x", 2).tryAcquire(3)).hasMessageContaining("1 to 2");
        assertThatThrownBy(() -> node.lead("\ud800", term -> () -> {})).hasMessageContaining("Unicode");
        assertThatThrownBy(() -> node.cells().get("x", List.class)).hasMessageContaining("cannot be serialized");
        assertThatThrownBy(() -> node.cells().get("x", long.class)).hasMessageContaining("Long.class");
        assertThatThrownBy(() -> node.cells().get("x", String.class).set("x".repeat(300_000)))
                .hasMessageContaining("at most 262144 bytes");
    }

    private void inParallel(int count, Runnable task) {
        assertThat(CompletableFuture.allOf(Stream.generate(() -> CompletableFuture.runAsync(task, threads))
                        .limit(count)
                        .toArray(CompletableFuture<?>[]::new)))
                .succeedsWithin(PATIENCE);
    }

    private static Config config(String... hosts) {
        return new Config(new LinkedHashSet<>(List.of(hosts)));
    }
}
