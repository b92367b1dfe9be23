package dev.muster.entities.journal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WritePacerTest {
    private final Queue<CompletableFuture<Boolean>> inFlight = new ArrayDeque<>();
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<Integer> started = new ArrayList<>();
    private long nowNanos;
    private final WritePacer pacer = new WritePacer(256, () -> nowNanos, tasks::add);

    @Test
    void a_burst_starts_in_order_and_grows_to_the_maximum_while_the_store_is_fast() {
        List<CompletableFuture<Boolean>> writes = submit(5000);
        assertThat(inFlight).hasSize(64);

        complete(3000, Duration.ZERO);
        assertThat(inFlight).hasSize(256);

        complete(2000, Duration.ZERO);
        assertThat(writes).allMatch(CompletableFuture::join);
        assertThat(started).isSorted().hasSize(5000);
    }

    @Test
    void the_writes_in_flight_follow_what_the_store_completes_in_a_second() {
        submit(5000);
        for (int round = 0; round < 40; round++) {
            complete(100, Duration.ofMillis(10));
            assertThat(inFlight.size()).isBetween(50, 120);
        }
        complete(200, Duration.ofMillis(100));
        assertThat(inFlight).hasSize(32);
    }

    @Test
    void the_write_of_a_stopped_entity_never_starts_and_a_write_that_throws_frees_its_place() {
        submit(64);
        CompletableFuture<Boolean> abandoned = pacer.run(() -> start(-1), () -> true);
        CompletableFuture<Boolean> broken = pacer.run(
                () -> {
                    throw new IllegalStateException("closed");
                },
                () -> false);
        submit(1);

        complete(1, Duration.ZERO);

        assertThat(abandoned).isCompletedExceptionally();
        assertThat(broken).isCompletedExceptionally();
        assertThat(started).hasSize(65).doesNotContain(-1);
    }

    private List<CompletableFuture<Boolean>> submit(int count) {
        return IntStream.range(0, count)
                .mapToObj(number -> pacer.run(() -> start(number), () -> false))
                .toList();
    }

    private CompletableFuture<Boolean> start(int number) {
        CompletableFuture<Boolean> write = new CompletableFuture<>();
        started.add(number);
        inFlight.add(write);
        return write;
    }

    private void complete(int count, Duration each) {
        for (int done = 0; done < count; done++) {
            nowNanos += each.toNanos();
            inFlight.remove().complete(true);
            while (!tasks.isEmpty()) {
                tasks.remove().run();
            }
        }
    }
}
