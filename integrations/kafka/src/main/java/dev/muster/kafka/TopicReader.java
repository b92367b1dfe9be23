package dev.muster.kafka;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.source.LogBatch;
import dev.muster.runtime.source.LogReader;
import dev.muster.runtime.source.Start;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/** One node's connection to the topic of one source. Partitions are named by their numbers. */
final class TopicReader implements LogReader {
    private static final Duration LAST_COPY_TIMEOUT = Duration.ofSeconds(1);

    private final String topic;
    private final NodeThreads threads;
    private final TopicAdmin admin;
    private final TopicFetcher fetcher;
    private final GroupProgress progress;

    @SuppressWarnings("FutureReturnValueIgnored") // Closing the threads ends the repetition, and a copy never fails.
    TopicReader(String topic, ClientSettings settings, String source, String group) {
        String threadName = "muster-kafka-" + source;
        this.topic = topic;
        this.threads = NodeThreads.standalone(threadName);
        this.admin = new TopicAdmin(topic, settings, threads, threadName + "-admin");
        this.fetcher = new TopicFetcher(topic, settings::newConsumer, admin, threads.named(threadName + "-fetch"));
        this.progress = new GroupProgress(admin, group);
        threads.repeat(GroupProgress.INTERVAL, progress::copy);
    }

    @Override
    public CompletionStage<List<String>> partitions() {
        return admin.describe()
                .thenApply(description -> IntStream.range(
                                0, description.partitions().size())
                        .mapToObj(String::valueOf)
                        .toList());
    }

    @Override
    public CompletionStage<String> resolve(String partition, Start start) {
        return attempt(() -> admin.resolve(Integer.parseInt(partition), start).thenApply(Position::toString));
    }

    @Override
    public CompletionStage<LogBatch> read(String partition, String position, int maxRecords, int maxBytes) {
        return attempt(() -> fetcher.read(keyOf(partition), Position.parse(position), maxRecords, maxBytes));
    }

    @Override
    public CompletionStage<Long> lag(String partition, String position) {
        return attempt(() -> admin.lag(Integer.parseInt(partition), Position.parse(position)));
    }

    @Override
    public void onStored(String partition, String position) {
        // The read reports a position of another kind of log. Throwing here would keep the source from being reset.
        if (Position.isValid(position)) {
            progress.onStored(keyOf(partition), Position.parse(position));
        }
    }

    @Override
    public void release(String partition) {
        fetcher.release(keyOf(partition));
        progress.release(keyOf(partition));
    }

    @Override
    public void close() {
        try {
            fetcher.stop();
            // The first call may only return a commit that was already in progress.
            CompletableFuture<Boolean> copied =
                    progress.copy().thenCompose(done -> progress.copy()).thenApply(done -> true);
            threads.completeOnTimeout(copied, false, LAST_COPY_TIMEOUT).join();
            admin.close();
            fetcher.awaitStopped();
        } finally {
            threads.close();
        }
    }

    private TopicPartition keyOf(String partition) {
        return new TopicPartition(topic, Integer.parseInt(partition));
    }

    private static <T> CompletionStage<T> attempt(Supplier<CompletionStage<T>> call) {
        try {
            return call.get();
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }
}
