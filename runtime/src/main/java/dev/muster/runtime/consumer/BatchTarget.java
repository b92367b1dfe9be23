package dev.muster.runtime.consumer;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.EntityEvent;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The target of {@link Batches}. It makes one call for each batch, and leaves the events that do not fit into that call
 * to be offered again, so the offset is stored after every call.
 *
 * <p>A failed call with several events blames none of them. The share continues with one event, and doubles the size
 * with each success. Unlike halving, this reports an outage after two calls, each of which may take a long timeout.
 */
final class BatchTarget<V> implements ConsumerTarget<V> {
    private static final Logger LOG = OneLineLogger.of(BatchTarget.class);

    private final String clusterName;
    private final Executor executor;
    private final Batches<V> batches;
    private final Map<ShareId, Output> outputs = new ConcurrentHashMap<>();

    BatchTarget(String clusterName, Executor executor, Batches<V> batches) {
        this.clusterName = clusterName;
        this.executor = executor;
        this.batches = batches;
    }

    @Override
    public int maxBatchSize() {
        return batches.maxEvents();
    }

    @Override
    public CompletionStage<BatchOutcome> handleBatch(EventBatch<V> batch) {
        return outputs.computeIfAbsent(batch.shareId(), Output::new).handle(batch);
    }

    @Override
    public void release(ShareId shareId) {
        Output output = outputs.get(shareId);
        if (output != null) {
            output.closeWriter();
        }
    }

    /** The writer of one share. The share's calls never overlap, but run on different threads. */
    private final class Output {
        private final ShareId shareId;
        private volatile Batches.@Nullable Writer<V> writer;
        private volatile CompletionStage<?> closing = CompletableFuture.completedFuture(null);
        private volatile int sizeLimit = batches.maxEvents();
        /** The failure that was logged last, until the share has handled a batch of the full size. */
        private volatile String loggedFailure = "";

        Output(ShareId shareId) {
            this.shareId = shareId;
        }

        CompletionStage<BatchOutcome> handle(EventBatch<V> batch) {
            CompletableFuture<?> closed = batch.control().makeAbortable(closing);
            closing = CompletableFuture.completedFuture(null);
            return closed.thenComposeAsync(done -> openAndWrite(batch), executor)
                    .exceptionally(failure -> batch.toOutcome(0, ConsumerFailures.unwrap(failure)));
        }

        private CompletionStage<BatchOutcome> openAndWrite(EventBatch<V> batch) {
            BatchControl control = batch.control();
            List<EntityEvent<V>> events = takeEventsOfOneCall(batch.events());
            control.beginEvent(events.size() == 1 ? events.get(0) : null);
            try {
                if (writer == null && !control.shouldStop()) {
                    writer = control.callInterruptibly(() -> batches.open(clusterName + "|" + shareId.entityId()));
                }
            } catch (Throwable thrown) {
                return CompletableFuture.completedFuture(batch.toOutcome(0, thrown));
            }
            // A node that lost the share while it opened the writer may have revoked that of its successor.
            Batches.Writer<V> opened = writer;
            if (opened == null || control.shouldStop()) {
                return CompletableFuture.completedFuture(batch.toOutcome(0, null));
            }
            return control.callAbortably(() -> opened.write().apply(events))
                    .handle((done, failure) -> failure == null
                            ? onWritten(batch, events.size())
                            : onFailed(batch, events.size(), ConsumerFailures.unwrap(failure)));
        }

        private List<EntityEvent<V>> takeEventsOfOneCall(List<EntityEvent<V>> items) {
            List<EntityEvent<V>> events = items.stream()
                    .limit(sizeLimit)
                    .takeWhile(item -> !item.isGap() && !ErasureItems.isErasure(item))
                    .toList();
            return events.isEmpty() ? List.of(items.get(0)) : events;
        }

        private BatchOutcome onWritten(EventBatch<V> batch, int count) {
            if (sizeLimit == batches.maxEvents()) {
                loggedFailure = "";
            }
            sizeLimit = Math.min(batches.maxEvents(), 2 * sizeLimit);
            return batch.toOutcome(count, null);
        }

        private BatchOutcome onFailed(EventBatch<V> batch, int count, Throwable failure) {
            sizeLimit = 1;
            closeWriter();
            if (count == 1) {
                return batch.toOutcome(0, failure);
            }
            if (!loggedFailure.equals(failure.getClass().getName())) {
                loggedFailure = failure.getClass().getName();
                LOG.warn(
                        "The consumer share [{}] failed to handle {} events at once, and repeats them in smaller batches: [{}]",
                        shareId.entityId(),
                        count,
                        ConsumerFailures.describe(failure));
            }
            return batch.toOutcome(0, null);
        }

        void closeWriter() {
            Batches.Writer<V> opened = writer;
            writer = null;
            if (opened != null) {
                try {
                    closing = CompletableFuture.runAsync(() -> close(opened), executor);
                } catch (RejectedExecutionException nodeStopped) {
                    close(opened);
                }
            }
        }

        private void close(Batches.Writer<V> opened) {
            try {
                opened.resource().close();
            } catch (Throwable thrown) {
                LOG.warn(
                        "Failed to close the resource of the consumer share [{}]: [{}]",
                        shareId.entityId(),
                        ConsumerFailures.describe(thrown));
            }
        }
    }
}
