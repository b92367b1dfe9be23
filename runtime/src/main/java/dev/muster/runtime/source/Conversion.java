package dev.muster.runtime.source;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.wire.Unicode;
import dev.muster.runtime.consumer.CollectingSender;
import dev.muster.runtime.source.ConvertedBatch.Item;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.bridge.ForwardedMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Runs a source's function for the records of a batch, on one of the source's threads. It stops once the messages fill
 * half an outbox, a second has passed, or a record has failed.
 */
final class Conversion {
    static final int MAX_MESSAGES = 500;
    static final int MAX_BYTES = 400 << 10;

    /** With the rest of a batch and of the outbox, one record must still fit into a write. */
    private static final int MAX_MESSAGES_PER_RECORD = 9000;

    private static final int MAX_BYTES_PER_RECORD = 12 << 20;
    private static final Duration MAX_DURATION = Duration.ofSeconds(1);
    private static final Duration FUNCTION_TIMEOUT = Duration.ofMinutes(1);

    private final AttachedSource source;
    private final LogBatch batch;
    private final CompletableFuture<ConvertedBatch> result = new CompletableFuture<>();

    @GuardedBy("this")
    private final List<Item> items = new ArrayList<>();

    Conversion(AttachedSource source, LogBatch batch) {
        this.source = source;
        this.batch = batch;
    }

    CompletionStage<ConvertedBatch> result() {
        return result;
    }

    /** Returns a stage that completes when the thread is free again, which after a timeout is later than the result. */
    CompletionStage<?> start() {
        CompletableFuture<Void> end = new CompletableFuture<>();
        CompletableFuture<Void> expired = new CompletableFuture<>();
        Future<?> task = source.submit(() -> {
            Object unused = source.host()
                    .platform()
                    .orTimeout(end.copy(), FUNCTION_TIMEOUT.plus(MAX_DURATION))
                    .exceptionally(timeout -> {
                        finish(new TimeoutException("it has not returned within a minute"));
                        expired.complete(null);
                        return null;
                    });
            Throwable failure = null;
            try {
                convertRecords();
            } catch (Throwable thrown) { // The function may throw anything.
                failure = thrown;
            }
            finish(failure);
            end.complete(null);
        });
        Object unused = expired.thenRun(() -> task.cancel(true));
        return end;
    }

    private void convertRecords() {
        Platform platform = source.host().platform();
        long startNanos = platform.nanoTime();
        int count = 0;
        long bytes = 0;
        for (LogRecord record : batch.records()) {
            Item item = convert(record);
            synchronized (this) {
                items.add(item);
            }
            count += item.count();
            bytes += item.bytes();
            if (count >= MAX_MESSAGES
                    || bytes >= MAX_BYTES
                    || platform.nanoTime() - startNanos >= MAX_DURATION.toNanos()) {
                return;
            }
        }
    }

    private Item convert(LogRecord record) {
        SourceDefinition definition = source.definition();
        List<ForwardedMessage> messages;
        try {
            messages = CollectingSender.collectMessages(
                    to -> definition.function().accept(record, to), RequestContext.empty(), source::encode);
        } catch (UnreadableRecord unreadable) {
            if (definition.deadLetters() == null) {
                throw unreadable;
            }
            String reason =
                    Unicode.abbreviate(String.valueOf(unreadable.getMessage()), AttachedSource.MAX_FAILURE_LENGTH);
            return new Item(List.of(), RecordText.encode(record, 1), reason);
        }
        boolean keepsRecord = definition.deadLetters() != null && !messages.isEmpty();
        Item item = new Item(messages, keepsRecord ? RecordText.encode(record, messages.size()) : "", null);
        if (messages.size() > MAX_MESSAGES_PER_RECORD || item.bytes() > MAX_BYTES_PER_RECORD) {
            throw new IllegalArgumentException("the messages of a record must be at most 9000 and 12 MiB, were "
                    + messages.size() + " and " + item.bytes() + " bytes");
        }
        return item;
    }

    /** Only the first call counts. A failure belongs to the first record that has no item. */
    private void finish(@Nullable Throwable failure) {
        List<Item> done;
        synchronized (this) {
            done = List.copyOf(items);
        }
        List<LogRecord> records = batch.records();
        List<LogRecord> rest = records.subList(done.size(), records.size());
        String position = rest.isEmpty()
                ? batch.nextPosition()
                : done.isEmpty() ? null : records.get(done.size() - 1).nextPosition();
        SourcePartition.Stall stall = failure == null || rest.isEmpty()
                ? null
                : new SourcePartition.Stall(
                        "the function fails for offset " + rest.get(0).offset() + ": "
                                + AttachedSource.describe(failure),
                        // The end of a rollout resolves a mismatch, so that record must not be skipped.
                        failure instanceof ReleaseMismatchException
                                ? null
                                : rest.get(0).nextPosition(),
                        failure);
        result.complete(
                new ConvertedBatch(done, position, new LogBatch(rest, batch.nextPosition(), batch.lag()), stall));
    }
}
