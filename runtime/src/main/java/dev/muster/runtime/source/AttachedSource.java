package dev.muster.runtime.source;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.log.ThrowableText;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.wire.Unicode;
import dev.muster.runtime.source.SourceEntity.Place;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.bridge.ForwardedMessage;
import dev.muster.sharding.bridge.RateLimitSetup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One source on one node: its connections, its threads and its local partitions. Every node also looks for new
 * partitions, so that nothing has to be elected for that. Thread safe.
 */
final class AttachedSource implements AutoCloseable {
    private static final Logger LOG = OneLineLogger.of(Sources.class);
    private static final Duration DISCOVERY_INTERVAL = Duration.ofSeconds(10);
    private static final Duration START_RETRY_DELAY = Duration.ofSeconds(1);
    static final int MAX_FAILURE_LENGTH = 1000;

    final LongAdder records = new LongAdder();
    final LongAdder failures = new LongAdder();
    final LongAdder deadLetterCount = new LongAdder();
    final LongAdder skips = new LongAdder();

    private final SourceDefinition definition;
    private final Host host;
    private final Function<Runnable, Future<?>> threads;
    private final LogReader reader;
    private final @Nullable DeadLetters deadLetters;
    private final Map<String, SourcePartition> localPartitions = new ConcurrentSkipListMap<>();

    /** The latest list of the log, if the source had stored all of it. */
    private volatile List<String> known = List.of();

    private volatile Optional<String> discoveryFailure = Optional.empty();
    private volatile Optional<String> letterFailure = Optional.empty();
    private final AtomicBoolean isRetryingLetter = new AtomicBoolean();
    private volatile boolean isClosed;

    /** What sources need from a real or a simulated node. */
    record Host(
            String cluster,
            RateLimitSetup.References entities,
            Platform platform,
            BiConsumer<Duration, Runnable> timer) {
        CompletionStage<Void> after(Duration delay) {
            CompletableFuture<Void> due = new CompletableFuture<>();
            timer.accept(delay, () -> due.complete(null));
            return due;
        }
    }

    /** @param threads starts the application's code, which is interrupted through the result if it blocks */
    AttachedSource(SourceDefinition definition, Host host, Function<Runnable, Future<?>> threads) {
        this.definition = definition;
        this.host = host;
        this.threads = threads;
        this.reader = definition.log().log().open(host.cluster(), definition.name());
        this.deadLetters = definition.deadLetters() == null
                ? null
                : definition.deadLetters().open();
    }

    SourceDefinition definition() {
        return definition;
    }

    Host host() {
        return host;
    }

    LogReader reader() {
        return reader;
    }

    Future<?> submit(Runnable applicationCode) {
        return threads.apply(applicationCode);
    }

    EntityRef<SourceEntity> entity() {
        return host.entities().entity(SourceEntity.class, definition.name());
    }

    EntityRef<SourcePartition> entityOf(String partition) {
        return host.entities().entity(SourcePartition.class, SourcePartition.idOf(definition.name(), partition));
    }

    <E extends Entity<E>> ForwardedMessage encode(
            Class<E> type, String id, Request<E, ?> message, RequestContext context) {
        return ForwardedMessage.of(SourcePartition.TYPE_NAME, host.entities().entity(type, id), message, context);
    }

    void register(SourcePartition partition) {
        localPartitions.put(partition.partition(), partition);
    }

    void unregister(SourcePartition partition) {
        if (localPartitions.remove(partition.partition(), partition)) {
            reader.release(partition.partition());
        }
    }

    Collection<SourcePartition> localPartitions() {
        return localPartitions.values();
    }

    /** A read that fails because the node is stopping is no stall, so its stage never completes. */
    CompletionStage<LogBatch> read(String partition, String position) {
        return call(() -> reader.read(partition, position, Conversion.MAX_MESSAGES, Conversion.MAX_BYTES))
                .exceptionallyCompose(
                        failure -> isClosed ? new CompletableFuture<>() : CompletableFuture.failedFuture(failure));
    }

    CompletionStage<Long> lag(String partition, String position) {
        return call(() -> reader.lag(partition, position));
    }

    CompletionStage<List<String>> partitions() {
        return call(reader::partitions);
    }

    CompletionStage<List<Place>> resolve(List<String> partitions, Start start) {
        return forAll(partitions, name -> reader.resolve(name, start).thenApply(position -> new Place(name, position)));
    }

    /** Looks for new partitions now, and again and again until the node stops. */
    void discover() {
        if (isClosed) {
            return;
        }
        Object unused = partitions().thenCompose(this::addMissing).whenComplete((added, failure) -> {
            Optional<String> reason = Optional.ofNullable(failure).map(AttachedSource::describe);
            if (reason.isPresent() && discoveryFailure.isEmpty() && !isClosed) {
                LOG.warn(
                        "Failed to find the partitions of the source [{}]; retrying: {}",
                        definition.name(),
                        reason.get());
            }
            discoveryFailure = reason;
            Duration delay = known.isEmpty() ? START_RETRY_DELAY : DISCOVERY_INTERVAL;
            host.platform().scheduleAsHeartbeat(() -> host.timer().accept(delay, this::discover));
        });
    }

    private CompletionStage<?> addMissing(List<String> listed) {
        if (listed.isEmpty()) {
            throw new IllegalStateException("the log has no partitions");
        } else if (known.equals(listed)) {
            return CompletableFuture.completedFuture(null);
        }
        return entity().ask(new SourceEntity.Describe())
                .thenCompose(description -> addMissing(listed, description.partitions()))
                .thenAccept(stored -> known = stored.containsAll(listed) ? listed : List.of());
    }

    private CompletionStage<List<String>> addMissing(List<String> listed, List<String> stored) {
        List<String> missing =
                listed.stream().filter(name -> !stored.contains(name)).toList();
        if (missing.isEmpty()) {
            return CompletableFuture.completedFuture(stored);
        }
        CompletionStage<List<Place>> places = stored.isEmpty()
                ? resolve(missing, definition.log().start())
                : requireSameLog(stored).thenCompose(same -> resolve(missing, Start.Boundary.ORIGIN));
        return places.thenCompose(resolved -> entity().ask(new SourceEntity.Add(stored.size(), resolved)));
    }

    /** The further partitions of a replaced log are not new, and may have copies of records that have taken effect. */
    private CompletionStage<Void> requireSameLog(List<String> stored) {
        return forAll(
                        stored,
                        name -> entityOf(name)
                                .ask(new SourcePartition.GetStatus())
                                .thenCompose(status -> lag(name, status.position()))
                                .handle((lag, failure) -> failure == null))
                .thenAccept(isValid -> {
                    if (!isValid.contains(true)) {
                        throw new IllegalStateException("the log has more partitions, but confirms none of the stored"
                                + " positions; if it has been replaced, reset the source");
                    }
                });
    }

    /** A reset may remove partitions, which must be found again if they return. */
    void forgetPartitions() {
        known = List.of();
    }

    Optional<String> discoveryFailure() {
        return discoveryFailure;
    }

    /** Blocks until the letter is stored. */
    void sendDeadLetter(String partition, SourcePartition.SendDeadLetter call, String key)
            throws InterruptedException, ExecutionException {
        DeadLetters target = deadLetters;
        if (target == null) {
            throw new IllegalStateException("the source has a dead letter, but this node declares no dead letters");
        }
        DeadLetter letter = new DeadLetter(
                key,
                definition.name(),
                RecordText.decode(partition, call.record()),
                Optional.of(call.rejectedBy()).filter(receiver -> !receiver.isEmpty()),
                call.reason());
        // After a failure, one letter at a time may try, because all sources share the threads that letters block.
        Optional<String> failure = letterFailure;
        if (failure.isEmpty()) {
            failure = trySend(target, letter);
        } else if (isRetryingLetter.compareAndSet(false, true)) {
            try {
                failure = trySend(target, letter);
            } finally {
                isRetryingLetter.set(false);
            }
        }
        if (failure.isPresent()) { // A RequestRejected would end the call, and lose the letter.
            throw new IllegalStateException("the dead letters have failed: " + failure.get());
        }
        deadLetterCount.increment();
    }

    private Optional<String> trySend(DeadLetters target, DeadLetter letter)
            throws InterruptedException, ExecutionException {
        CompletableFuture<Optional<Throwable>> thrown = host.platform().newFuture();
        Object unused = call(() -> target.send(letter).thenApply(result -> true))
                .whenComplete((sent, cause) -> thrown.complete(Optional.ofNullable(cause)));
        Optional<String> failure = Optional.of("a letter was not stored in time"); // If the call's timeout interrupts.
        try {
            failure = thrown.get().map(AttachedSource::describe);
            return failure;
        } finally {
            letterFailure = failure;
        }
    }

    /** Turns what an adapter throws into a failed stage. */
    private static <T> CompletionStage<T> call(Supplier<CompletionStage<T>> adapter) {
        return ContextualFuture.completed(adapter).thenCompose(Supplier::get);
    }

    /** Starts a call for each item at once, and returns the results in their order. */
    static <T, R> CompletionStage<List<R>> forAll(List<T> items, Function<T, CompletionStage<R>> call) {
        CompletionStage<List<R>> all = ContextualFuture.completed(new ArrayList<>());
        for (T item : items) {
            all = all.thenCombine(call(() -> call.apply(item)), (results, next) -> {
                results.add(next);
                return results;
            });
        }
        return all;
    }

    static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    static String describe(Throwable failure) {
        return Unicode.abbreviate(ThrowableText.describeUnwrapped(failure), MAX_FAILURE_LENGTH);
    }

    @Override
    public void close() {
        isClosed = true;
        try (deadLetters) {
            reader.close();
        }
    }
}
