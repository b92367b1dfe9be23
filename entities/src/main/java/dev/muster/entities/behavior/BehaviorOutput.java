package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.subscription.FollowedSource;
import dev.muster.membership.threads.HeldEffects;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An action that an {@link EntityBehavior} asks its host to perform. */
public sealed interface BehaviorOutput {
    /** Returns whether this output stores events, a state or delivery state. */
    default boolean isWrite() {
        return this instanceof Persist || this instanceof Save || this instanceof StoreDeliveryState;
    }

    /**
     * Applies this output to the timers that a dormant entity holds by key. Returns false if it has to be performed at
     * once instead.
     */
    default boolean tryHoldWhileDormant(Map<String, BehaviorOutput> held) {
        return false;
    }

    /** Replies to the current request with a value, which may be null. */
    record Reply(@Nullable Object value) implements BehaviorOutput {}

    /** Rejects the current request with the code, if any, and the reason that the handler gave. */
    record Reject(@Nullable String code, String reason, boolean isApplied) implements BehaviorOutput {
        public Reject(@Nullable String code, String reason) {
            this(code, reason, false);
        }

        public Reject(String reason) {
            this(null, reason);
        }

        public EncodedReply toReply() {
            return FailureCodec.rejected(code, reason, isApplied);
        }

        public void sendTo(ReplyTo caller) {
            if (code == null) {
                caller.fail(ReplyStatus.REJECTED, reason); // A local caller gets the reason in full.
            } else {
                caller.replyEncoded(toReply());
            }
        }
    }

    /** Returns the output for a reply. Muster's own handlers may reply with an output, to reject or defer a request. */
    static BehaviorOutput ofReply(@Nullable Object value) {
        return value instanceof BehaviorOutput output ? output : new Reply(value);
    }

    /**
     * Adds the current request to a queue, from which the entity replies to it later.
     *
     * @param isMarked whether a write stores the request's {@linkplain FailureCodec#startMark start mark} first
     */
    record DeferReply(DeferredReplyQueue replies, boolean isMarked) implements BehaviorOutput {
        public DeferReply(DeferredReplyQueue replies) {
            this(replies, false);
        }
    }

    /**
     * Reports that user code threw. The host fails the current request and restarts the entity from its stored state.
     */
    record Fail(Throwable cause) implements BehaviorOutput {}

    /**
     * Writes the events atomically. The host must call {@link EntityBehavior#applyPendingEvents} before the write, and
     * {@link EntityBehavior#onWriteCommitted()} before it passes another input.
     */
    record Persist(List<Object> events) implements BehaviorOutput {}

    /**
     * Replaces the stored state. The host must call {@link EntityBehavior#onWriteCommitted()} before it passes another
     * input.
     */
    record Save(Object state) implements BehaviorOutput {}

    /**
     * Writes only delivery state, such as a stored reply. The host must call {@link EntityBehavior#onWriteCommitted()}
     * before it passes another input.
     */
    record StoreDeliveryState() implements BehaviorOutput {}

    /**
     * Erases all stored data of the entity. The host then calls {@link EntityBehavior#onWriteCommitted()} and uses a
     * new instance for later requests.
     */
    record Erase() implements BehaviorOutput {}

    /** Starts a one-time timer that delivers a request, replacing any timer with the same key. */
    record Schedule(String key, Duration delay, Object request) implements BehaviorOutput {
        public Schedule {
            requireWithin("delay", delay, Duration.ZERO);
        }

        @Override
        public boolean tryHoldWhileDormant(Map<String, BehaviorOutput> held) {
            held.put(key, this);
            return true;
        }
    }

    /** Starts a periodic timer that delivers a request, replacing any timer with the same key. */
    record Repeat(String key, Duration period, Object request) implements BehaviorOutput {
        public Repeat {
            requireWithin("period", period, Duration.ofNanos(1));
        }

        @Override
        public boolean tryHoldWhileDormant(Map<String, BehaviorOutput> held) {
            held.put(key, this);
            return true;
        }
    }

    /** Cancels the timer with the given key, if there is one. */
    record Cancel(String key) implements BehaviorOutput {
        @Override
        public boolean tryHoldWhileDormant(Map<String, BehaviorOutput> held) {
            held.remove(key);
            return true;
        }
    }

    /**
     * Starts a pipe. The host calls {@code source} with a sink that passes the result to
     * {@link EntityBehavior#receivePiped}.
     *
     * @param onFailure converts a failure to a request; null if the entity starts the work again by itself
     * @param key null unless the pipe replaces the one with the same key, and ends with its instance
     */
    record Pipe(
            Consumer<PipeSink> source,
            @Nullable Function<? super Throwable, ?> onFailure,
            @Nullable String key) implements BehaviorOutput {
        public Pipe(Consumer<PipeSink> source) {
            this(source, null, null);
        }
    }

    /** Ends the subscription with a key, if there is one, and subscribes to the source unless that is null. */
    record Follow(String key, @Nullable FollowedSource<?> source) implements BehaviorOutput {}

    /** Passivates the entity unless another handler has run since it asked for that. */
    record Passivate(long handlerCount) implements BehaviorOutput {}

    /** Sends a message, or writes the replicated data, that was deferred while the handler ran. */
    record Send(Runnable message) implements BehaviorOutput {
        public boolean writesReplicatedData() {
            return message instanceof HeldEffects;
        }
    }

    private static void requireWithin(String name, Duration value, Duration min) {
        if (value.compareTo(min) < 0 || value.compareTo(Duration.ofDays(100)) > 0) {
            throw new IllegalArgumentException(name + " must be positive and at most 100 days, was " + value);
        }
    }
}
