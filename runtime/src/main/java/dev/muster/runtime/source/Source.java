package dev.muster.runtime.source;

import static dev.muster.runtime.source.AttachedSource.forAll;

import dev.muster.membership.threads.ContextualFuture;
import dev.muster.runtime.source.SourceEntity.Description;
import dev.muster.runtime.source.SourceEntity.Place;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Monitors and repairs one source across the whole cluster. Get it from {@code Node.source(name)} on any node. Pauses,
 * skips and resets are stored, and each is safe to repeat after a failure. Thread safe; no method blocks.
 */
public final class Source {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final AttachedSource source;

    Source(AttachedSource source) {
        this.source = source;
    }

    /** Queries every partition and the log. What does not reply within two seconds is reported as unknown. */
    public CompletionStage<SourceStatus> status() {
        CompletionStage<Optional<List<String>>> listed = ifInTime(source.partitions());
        return describe()
                .thenCompose(description -> forAll(description.partitions(), this::statusOf)
                        .thenCombine(
                                listed,
                                (partitions, names) -> new SourceStatus(
                                        description.isPaused(), findFailure(description, names), partitions)));
    }

    private Optional<String> findFailure(Description description, Optional<List<String>> listed) {
        if (listed.isPresent()
                && !listed.get().isEmpty()
                && description.partitions().containsAll(listed.get())) {
            return Optional.empty();
        }
        return source.discoveryFailure()
                .or(() -> Optional.of(
                        listed.isEmpty()
                                ? "the log has not listed its partitions"
                                : "some partitions have not started yet"));
    }

    private CompletionStage<PartitionStatus> statusOf(String partition) {
        return source.entityOf(partition)
                .ask(new SourcePartition.GetStatus(), QUERY_TIMEOUT)
                .thenCompose(status -> lagAt(partition, status.position())
                        .thenApply(lag -> new PartitionStatus(
                                partition,
                                status.position(),
                                lag,
                                status.pendingMessages(),
                                status.stall(),
                                status.isSkippable(),
                                status.skips())))
                .exceptionally(failure -> new PartitionStatus(
                        partition,
                        "",
                        Optional.empty(),
                        0,
                        Optional.of("it has not replied: " + AttachedSource.describe(failure)),
                        false,
                        0));
    }

    private CompletionStage<Optional<Long>> lagAt(String partition, String position) {
        return position.isEmpty()
                ? ContextualFuture.completed(Optional.empty())
                : ifInTime(source.lag(partition, position));
    }

    private <T> CompletionStage<Optional<T>> ifInTime(CompletionStage<T> stage) {
        return source.host()
                .platform()
                .orTimeout(stage.thenApply(Optional::of).toCompletableFuture(), QUERY_TIMEOUT)
                .exceptionally(failure -> Optional.empty());
    }

    /**
     * Stops reading until {@link #resume} is called. Messages that are already stored are still delivered.
     *
     * @return a stage that completes when no partition will take another record. It fails if that takes longer than 30
     *     seconds; a pause that was stored then still takes effect
     */
    public CompletionStage<Void> pause() {
        return change(new SourceEntity.SetPaused(true));
    }

    /** Continues from the stored positions after {@link #pause} or {@link #reset}. It fails like {@link #pause}. */
    public CompletionStage<Void> resume() {
        return change(new SourceEntity.SetPaused(false));
    }

    /**
     * Skips the record for which the function fails, or accepts the loss that a {@link PositionLost} has reported. The
     * skip is stored, logged as a warning and counted.
     *
     * @param position the {@link PartitionStatus#position} at which the partition is stalled
     * @return a stage that completes with true once the skip is stored, or with false if the partition is no longer at
     *     this position. It fails with {@link IllegalStateException} if there is nothing to skip
     */
    public CompletionStage<Boolean> skip(String partition, String position) {
        SourcePartition.Skip skip = new SourcePartition.Skip(Objects.requireNonNull(position, "position"));
        return describe().thenCompose(description -> {
            if (!description.partitions().contains(partition)) {
                throw new IllegalStateException(label() + " has no partition [" + partition + "]");
            }
            return explainRejection(source.entityOf(partition).ask(skip, CHANGE_TIMEOUT));
        });
    }

    /**
     * Returns by partition how many offsets a {@link #reset} would read again, or as a negative number how many it
     * would skip. A partition whose distance is unknown, as after a lost position, is left out.
     */
    public CompletionStage<Map<String, Long>> previewReset(Start start) {
        Map<String, Long> distances = new LinkedHashMap<>();
        return resolve(start)
                .thenCompose(places -> forAll(
                        places,
                        place -> statusOf(place.partition())
                                .thenCombine(
                                        lagAt(place.partition(), place.position()),
                                        (now, lag) -> now.lag()
                                                .flatMap(before -> lag.map(
                                                        after -> Map.entry(place.partition(), after - before))))))
                .thenApply(entries -> {
                    entries.forEach(each -> each.ifPresent(entry -> distances.put(entry.getKey(), entry.getValue())));
                    return distances;
                });
    }

    /**
     * Pauses the source and moves every partition to a start, from which it reads after {@link #resume}. Entities
     * handle a record that is read again as a new one, after the messages that are still pending. Partitions that the log
     * no longer has are removed.
     *
     * @return a stage that completes when every partition has stored its position. It fails like {@link #pause}, or
     *     without any change if the log cannot resolve the start
     */
    public CompletionStage<Void> reset(Start start) {
        // The first result only shows that the start is valid, because a running source can pass it before the pause.
        return resolve(start)
                .thenCompose(valid -> pause())
                .thenCompose(paused -> resolve(start))
                .thenCompose(places -> change(new SourceEntity.Reset(places)))
                .whenComplete((done, failure) -> source.forgetPartitions());
    }

    private CompletionStage<List<Place>> resolve(Start start) {
        Objects.requireNonNull(start, "start");
        return source.partitions().thenCompose(partitions -> source.resolve(partitions, start));
    }

    private CompletionStage<Description> describe() {
        return source.entity().ask(new SourceEntity.Describe());
    }

    private CompletionStage<Void> change(Request<SourceEntity, Void> request) {
        long deadlineNanos = source.host().platform().nanoTime() + CHANGE_TIMEOUT.toNanos();
        return explainRejection(source.entity().ask(request, CHANGE_TIMEOUT))
                .thenCompose(stored -> awaitSteady(deadlineNanos));
    }

    private CompletionStage<Void> awaitSteady(long deadlineNanos) {
        return describe().thenCompose(description -> {
            if (description.isSteady()) {
                return CompletableFuture.completedFuture(null);
            } else if (source.host().platform().nanoTime() - deadlineNanos > 0) {
                throw new IllegalStateException(
                        label() + " has stored the change, but not all partitions have applied it yet");
            }
            return source.host().after(POLL_INTERVAL).thenCompose(due -> awaitSteady(deadlineNanos));
        });
    }

    private <T> CompletionStage<T> explainRejection(CompletionStage<T> reply) {
        return reply.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                AttachedSource.unwrap(failure) instanceof RequestRejected rejected
                        ? new IllegalStateException(label() + " is unchanged, because " + rejected.getMessage())
                        : failure));
    }

    private String label() {
        return "the source [" + source.definition().name() + "]";
    }
}
