package dev.muster.runtime.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.web.EventEncoding;
import dev.muster.runtime.web.ServerSentEvent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class SharedEncodingThreadsTest {
    private static final int FIRST_TIER = Math.max(4, Runtime.getRuntime().availableProcessors());

    @Test
    void streams_that_wait_for_one_slow_encoding_get_no_thread_each(@TempDir Path data) {
        Set<Thread> earlier = Thread.getAllStackTraces().keySet();
        EventEncoding slow = new EventEncoding(
                value -> {
                    LockSupport.parkNanos(Duration.ofMillis(400).toNanos()); // As when classes are loaded from disk.
                    return value.toString();
                },
                Throwable::toString);
        try (Node node = Node.named("encoding")
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .entity(Tally.class, Tally::new)
                .start()) {
            List<Recorder<ServerSentEvent>> streams = Stream.generate(() -> Recorder.of(slow.eventsOf(
                                    node.entity(Tally.class, "t").watch(new Tally.Get()),
                                    () -> CompletableFuture.completedStage(true))
                            .open(null)))
                    .limit(100L * FIRST_TIER)
                    .toList();

            await().atMost(Duration.ofMinutes(1))
                    .until(() -> streams.stream().allMatch(stream -> stream.elements.size() == 2));

            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread ->
                            !earlier.contains(thread) && thread.getName().matches(".*-muster-subscriber-\\d+"))
                    .hasSizeBetween(1, 5 * FIRST_TIER);
        }
    }
}
