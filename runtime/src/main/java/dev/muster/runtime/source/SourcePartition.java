package dev.muster.runtime.source;

import dev.muster.entities.behavior.OutboxObserver;
import dev.muster.entities.foundation.threads.Drainable;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reads one partition of a source. It stores the position after a batch in the same write as the batch's messages, and
 * the outbox and the receivers' inboxes do the rest. Nothing that it holds in memory matters after a crash.
 *
 * <pre>
 *   read --&gt; run the function --&gt; wait for room in the outbox --&gt; store --&gt; read ...
 *     ^ \______________\_______________________________________________\__ failure: stall, back off
 *     \___________________________________________________________________________/
 * </pre>
 *
 * <p>Each step is a pipe with the same key, so a pause, a skip or a reset drops the step in progress, and a move ends it.
 * Only the entity's thread starts a read, because the read of an ended instance would replace that of its successor.
 */
@Wire(SourcePartition.TYPE_NAME)
public final class SourcePartition extends DurableEntity<SourcePartition, SourcePartition.State>
        implements OutboxObserver, Drainable {
    static final String TYPE_NAME = "muster-source-partition";

    private static final Logger LOG = OneLineLogger.of(Sources.class);
    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(200), Duration.ofSeconds(30));

    private final Sources sources;

    /** Null before the activation, and if this node lacks the source. */
    private @Nullable AttachedSource source;

    /** Completes with the rest of the current step. */
    private CompletableFuture<Supplier<Effect<Void>>> step = new CompletableFuture<>();

    private CompletableFuture<Void> room = new CompletableFuture<>();

    /** Completes when the function has returned, which may be long after its timeout. */
    private CompletionStage<?> functionEnd = CompletableFuture.completedFuture(null);

    private long pendingBytes;
    private int failures;

    // Any thread may read these, for the status.
    private volatile State committed = new State("", false, 0);
    private volatile Optional<Long> lag = Optional.empty();
    private volatile @Nullable Stall stall;
    private volatile int pendingCount;
    private volatile Supplier<Optional<String>> deliveryFailure = Optional::empty;

    /** The position is empty before the start, and after a reset has found that the log lacks this partition. */
    public record State(String position, boolean isPaused, long skips) {}

    public record Steer(Optional<String> position, boolean isPaused) implements Request<SourcePartition, Void> {}

    public record Skip(String position) implements Request<SourcePartition, Boolean> {}

    public record GetStatus() implements Request<SourcePartition, PartitionStatus> {}

    /** The result of every pipe. */
    public record Continue() implements Request<SourcePartition, Void> {}

    /**
     * The stored call of a dead letter.
     *
     * @param record in the form of {@link RecordText}
     * @param rejectedBy empty for an unreadable record
     */
    public record SendDeadLetter(String record, String rejectedBy, String reason)
            implements Request<SourcePartition, Void> {}

    /**
     * Why the partition does not advance.
     *
     * @param skipTo where a skip continues, or null if there is nothing to skip
     */
    record Stall(String reason, @Nullable String skipTo, Throwable cause) {}

    /** The planted fault of the seeded test: the position of such a log is stored before its messages. */
    interface StoresPositionFirst extends PartitionedLog {}

    SourcePartition(Sources sources) {
        super(new State("", false, 0));
        this.sources = sources;
        on(Continue.class, any -> step.isDone() ? step.join().get() : done());
        on(Steer.class, this::steer);
        on(Skip.class, this::skip);
        onQuery(GetStatus.class, get -> reply(status()));
        onCallBlocking(SendDeadLetter.class, (call, key) -> {
            requireSource().sendDeadLetter(partition(), call, key);
            return null;
        });
    }

    static String idOf(String source, String partition) {
        return source + "|" + partition;
    }

    private String sourceName() {
        return id().substring(0, id().indexOf('|'));
    }

    String partition() {
        return id().substring(id().indexOf('|') + 1);
    }

    private AttachedSource requireSource() {
        return Objects.requireNonNull(source, "this node was started without the source");
    }

    @Override
    protected void onActivate() {
        source = sources.find(sourceName());
        committed = state();
        if (source != null) {
            source.register(this);
            onStored(state(), null);
        } else if (!state().isPaused()) {
            LOG.warn(
                    "The source [{}] is stalled in partition {}, because this node was started without it. Register it"
                            + " on every node, or pause it before you remove it",
                    sourceName(),
                    partition());
        }
    }

    private Effect<Void> steer(Steer steer) {
        return save(new State(steer.position().orElse(state().position()), steer.isPaused(), state().skips()))
                .thenRun(saved -> onStored(saved, null))
                .thenDone();
    }

    private Effect<Boolean> skip(Skip skip) {
        Stall skipped = stall;
        if (!skip.position().equals(state().position())) {
            return reply(false);
        } else if (skipped == null || skipped.skipTo() == null) {
            return reject("its partition " + partition() + " is not stalled at a failing record or a lost position");
        }
        return save(new State(skipped.skipTo(), state().isPaused(), state().skips() + 1))
                .thenRun(saved -> {
                    LOG.warn(
                            "An operator has skipped [{}] from the position {} to {}: {}",
                            id(),
                            skip.position(),
                            saved.position(),
                            skipped.reason());
                    requireSource().skips.increment();
                    onStored(saved, null);
                })
                .thenReply(saved -> true);
    }

    /** Starts the next step. {@code batch} is what was stored, or null after any other change. */
    private void onStored(State saved, @Nullable ConvertedBatch batch) {
        if (!saved.position().equals(committed.position())) {
            clearStall();
            functionEnd = batch == null ? CompletableFuture.completedFuture(null) : functionEnd;
            lag = batch == null
                    ? Optional.empty()
                    : Optional.of(batch.rest().lag() + batch.rest().records().size());
        }
        committed = saved;
        if (source == null) {
            return;
        } else if (!saved.position().isEmpty()) {
            source.reader().onStored(partition(), saved.position());
        }
        if (saved.isPaused() || saved.position().isEmpty()) {
            source.reader().release(partition());
            await(new CompletableFuture<Void>(), never -> done());
        } else if (batch == null) {
            retry();
        } else if (batch.stall() != null) {
            backOff(batch.stall());
        } else if (batch.rest().records().isEmpty()) {
            read();
        } else {
            convert(batch.rest());
        }
    }

    private void read() {
        await(requireSource().read(partition(), committed.position()), batch -> {
            if (batch.records().isEmpty() && batch.nextPosition().equals(committed.position())) {
                // An idle read cannot see the records that wait behind an open transaction.
                lag = lag.or(() -> Optional.of(batch.lag()));
                clearStall();
                read();
            } else {
                lag = Optional.of(batch.lag() + batch.records().size());
                convert(batch);
            }
            return done();
        });
    }

    private void convert(LogBatch batch) {
        Conversion conversion = new Conversion(requireSource(), batch);
        functionEnd = conversion.start();
        await(conversion.result(), converted -> {
            if (converted.stall() != null && converted.position() == null) {
                backOff(converted.stall());
                return done();
            }
            clearStall();
            return storeWhenRoom(converted);
        });
    }

    /** Waits until half the outbox is free, because each write contains the whole outbox. */
    private Effect<Void> storeWhenRoom(ConvertedBatch batch) {
        if (!hasRoom()) {
            room = new CompletableFuture<>();
            await(room, free -> storeWhenRoom(batch));
            return done();
        }
        Persisted<State> write = save(new State(Objects.requireNonNull(batch.position()), false, state().skips()));
        if (requireSource().definition().log().log() instanceof StoresPositionFirst
                && !state().position().equals(batch.position())) {
            return write.thenRun(saved -> await(CompletableFuture.completedFuture(batch), this::storeWhenRoom))
                    .thenDone();
        }
        for (ConvertedBatch.Item item : batch.items()) {
            item.messages().forEach(message -> message.addTo(write, item.recordText()));
            if (item.unreadable() != null) {
                addDeadLetter(write, item.recordText(), "", item.unreadable());
            }
        }
        return write.thenRun(saved -> {
                    requireSource().records.add(batch.items().size());
                    onStored(saved, batch);
                })
                .thenDone();
    }

    private boolean hasRoom() {
        return pendingCount <= Conversion.MAX_MESSAGES && pendingBytes <= Conversion.MAX_BYTES;
    }

    private void backOff(Stall cause) {
        stall = cause;
        requireSource().failures.increment();
        if (Integer.bitCount(++failures) == 1) {
            LOG.warn(
                    "The source [{}] is stalled in partition {} at the position {}, and will retry: {}",
                    sourceName(),
                    partition(),
                    committed.position(),
                    cause.reason(),
                    failures == 1 && cause.skipTo() != null ? cause.cause() : null);
        }
        // A function that ignores its interrupt must not take another thread with every retry.
        await(
                requireSource().host().after(BACKOFF.delay(failures)).thenCombine(functionEnd, (due, end) -> true),
                due -> {
                    retry();
                    return done();
                });
    }

    /** A read at the end of the log may never complete, so it cannot show that an outage is over. */
    private void retry() {
        Stall last = stall;
        if (last == null || last.skipTo() != null) {
            read();
            return;
        }
        await(requireSource().lag(partition(), committed.position()), offsets -> {
            if (offsets == 0) {
                clearStall();
            }
            read();
            return done();
        });
    }

    private void clearStall() {
        stall = null;
        failures = 0;
    }

    private <T> void await(CompletionStage<T> stage, Function<T, Effect<Void>> next) {
        step = stage.<Supplier<Effect<Void>>>handle(
                        (value, failure) -> () -> failure == null ? next.apply(value) : onReadFailed(failure))
                .toCompletableFuture();
        pipe("step", step, any -> new Continue());
    }

    private Effect<Void> onReadFailed(Throwable failure) {
        Throwable cause = AttachedSource.unwrap(failure);
        backOff(
                cause instanceof PositionLost lost
                        ? new Stall("the position is lost: " + lost.getMessage(), lost.resumeAt(), lost)
                        : new Stall("the log cannot be read: " + AttachedSource.describe(cause), null, cause));
        return done();
    }

    @Override
    public void onOutboxChanged(int unansweredCount, long unansweredBytes, Supplier<Optional<String>> failure) {
        pendingCount = unansweredCount;
        pendingBytes = unansweredBytes;
        deliveryFailure = failure;
        if (hasRoom()) {
            room.complete(null);
        }
    }

    @Override
    public Effect<Void> onRejections(List<Rejection> rejections) {
        Persisted<State> write = save(state());
        rejections.forEach(each ->
                addDeadLetter(write, each.message().tag(), each.message().describeReceiver(), each.reason()));
        return write.thenDone();
    }

    private void addDeadLetter(Persisted<State> write, String record, String rejectedBy, String reason) {
        try {
            write.thenCall(new SendDeadLetter(record, rejectedBy, reason));
        } catch (UnserializableMessage tooLarge) {
            write.thenCall(new SendDeadLetter(RecordText.withoutContents(record), rejectedBy, reason));
        }
    }

    /** Thread safe. */
    PartitionStatus status() {
        State state = committed;
        Stall current = stall;
        Optional<String> reason = source == null
                ? Optional.of("its node was started without the source")
                : Optional.ofNullable(current).map(Stall::reason).or(deliveryFailure);
        boolean isSkippable = current != null && current.skipTo() != null;
        return new PartitionStatus(
                partition(), state.position(), lag, pendingCount, reason, isSkippable, state.skips());
    }

    /** Updates the lag of a partition that is not reading. Thread safe. */
    void refreshLag() {
        String position = committed.position();
        if (!position.isEmpty()) {
            Object unused = requireSource().lag(partition(), position).whenComplete((offsets, failure) -> {
                if (position.equals(committed.position())) {
                    lag = Optional.ofNullable(offsets);
                }
            });
        }
    }

    /** A move waits for nothing, because the next owner repeats the step. */
    @Override
    public boolean drain() {
        return true;
    }

    @Override
    public void onStopped() {
        if (source != null) {
            source.unregister(this);
        }
    }
}
