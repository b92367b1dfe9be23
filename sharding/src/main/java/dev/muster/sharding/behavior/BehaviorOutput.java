package dev.muster.sharding.behavior;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What a behavior wants done by its host. */
public sealed interface BehaviorOutput {
    /** Calls the handler's method for this kind of output. */
    void dispatchTo(Handler handler);

    /** Answer the present request with a value, or with none. */
    record Reply(@Nullable Object value) implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onReply(this);
        }
    }

    /** Answer the present request with the entity's refusal. */
    record Reject(String reason) implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onReject(this);
        }
    }

    /** Answer the present request later, when the entity empties this. */
    record DeferReply(DeferredReplyQueue replies) implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onDeferReply(this);
        }
    }

    /** The entity's code threw: answer the present request with it, and restart the entity from its stored state. */
    record Fail(Throwable cause) implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onFail(this);
        }
    }

    /** Write these events, all or none, then call {@link EntityBehavior#onWriteCommitted()} before anything else. */
    record Persist(List<Object> events) implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onPersist(this);
        }
    }

    /** Store this state in place of the one before, then call {@link EntityBehavior#onWriteCommitted()} before anything else. */
    record Save(Object state) implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onSave(this);
        }
    }

    /** Write only the answer, then call {@link EntityBehavior#onWriteCommitted()} before anything else. */
    record StoreDeliveryState() implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onStoreDeliveryState(this);
        }
    }

    /** Erase all that is stored of the entity, then call {@link EntityBehavior#onWriteCommitted()}, and have another instance handle what comes next. */
    record Erase() implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onErase(this);
        }
    }

    /** Start a timer that delivers a request once, in place of any under the same key. */
    record Schedule(String key, Duration delay, Object request) implements BehaviorOutput {
        public Schedule {
            requireWithin("delay", delay, Duration.ZERO);
        }

        @Override
        public void dispatchTo(Handler handler) {
            handler.onSchedule(this);
        }
    }

    /** Start a timer that delivers a request again and again, in place of any under the same key. */
    record Repeat(String key, Duration period, Object request) implements BehaviorOutput {
        public Repeat {
            requireWithin("period", period, Duration.ofNanos(1));
        }

        @Override
        public void dispatchTo(Handler handler) {
            handler.onRepeat(this);
        }
    }

    /** Cancel the timer under a key, if there is one. */
    record Cancel(String key) implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onCancel(this);
        }
    }

    /** Call {@code source} with a sink that hands its request to {@link EntityBehavior#receivePiped}. */
    record Pipe(Consumer<PipeSink> source) implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onPipe(this);
        }
    }

    /** Let a message go that is ready to leave. */
    record Send(Runnable message) implements BehaviorOutput {
        @Override
        public void dispatchTo(Handler handler) {
            handler.onSend(this);
        }
    }

    private static void requireWithin(String name, Duration value, Duration min) {
        if (value.compareTo(min) < 0 || value.compareTo(Duration.ofDays(100)) > 0) {
            throw new IllegalArgumentException(name + " must be positive and at most 100 days, was " + value);
        }
    }

    /** One method per kind of output, so a host that forgets one does not compile. */
    interface Handler {
        void onReply(Reply output);

        void onReject(Reject output);

        void onDeferReply(DeferReply output);

        void onFail(Fail output);

        void onPersist(Persist output);

        void onSave(Save output);

        void onStoreDeliveryState(StoreDeliveryState output);

        void onErase(Erase output);

        void onSchedule(Schedule output);

        void onRepeat(Repeat output);

        void onCancel(Cancel output);

        void onPipe(Pipe output);

        void onSend(Send output);
    }
}
