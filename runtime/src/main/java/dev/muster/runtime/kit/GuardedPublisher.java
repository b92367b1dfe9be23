package dev.muster.runtime.kit;

import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.testkit.simulation.Trace;
import java.util.Objects;
import java.util.concurrent.Flow;

/**
 * A publisher that a test gets from the kit. It has the checks of a {@link GuardedRef}, adds each element to the trace,
 * and fails the run if a subscriber throws, which a node would only log.
 */
final class GuardedPublisher<T> implements LivePublisher<T> {
    private final SeedRun run;
    private final String source;
    private final String subject;
    private final Flow.Publisher<T> target;

    /**
     * @param source the label of the entity or topic
     * @param subject what is published, such as "the watch of Get[]"
     */
    GuardedPublisher(SeedRun run, String source, String subject, Flow.Publisher<T> target) {
        this.run = run;
        this.source = source;
        this.subject = subject;
        this.target = target;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super T> subscriber) {
        Objects.requireNonNull(subscriber, "the subscriber must not be null");
        run.requireUsable("subscribed to " + source);
        run.cluster().trace().addMessage(Trace.Kind.REQUEST, Trace.TEST, source, () -> "subscribes to " + subject);
        target.subscribe(new GuardedSubscriber(subscriber));
    }

    private final class GuardedSubscriber implements Flow.Subscriber<T> {
        private final Flow.Subscriber<? super T> subscriber;

        GuardedSubscriber(Flow.Subscriber<? super T> subscriber) {
            this.subscriber = subscriber;
        }

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            call(() -> subscriber.onSubscribe(new GuardedSubscription(subscription)));
        }

        @Override
        public void onNext(T element) {
            run.cluster()
                    .trace()
                    .addMessage(Trace.Kind.REPLY, source, Trace.TEST, () -> subject + " delivers " + element);
            call(() -> subscriber.onNext(element));
        }

        @Override
        public void onError(Throwable cause) {
            run.cluster()
                    .trace()
                    .addMessage(Trace.Kind.REPLY, source, Trace.TEST, () -> subject + " fails with " + cause);
            call(() -> subscriber.onError(cause));
        }

        @Override
        public void onComplete() {
            call(subscriber::onComplete);
        }

        private void call(Runnable callback) {
            try {
                callback.run();
            } catch (Throwable thrown) { // A subscriber is user code.
                run.onSubscriberFailed(source, thrown);
                throw thrown; // The subscription is canceled, as on a node.
            }
        }
    }

    private final class GuardedSubscription implements Flow.Subscription {
        private final Flow.Subscription subscription;

        GuardedSubscription(Flow.Subscription subscription) {
            this.subscription = subscription;
        }

        @Override
        public void request(long count) {
            run.requireUsable("requested elements from " + source);
            subscription.request(count);
        }

        /** Does nothing once the kit is closed, so that a test can clean up in any order. */
        @Override
        public void cancel() {
            if (!run.cluster().isClosed()) {
                run.requireUsable("canceled a subscription to " + source);
                run.cluster().trace().addMessage(Trace.Kind.REQUEST, Trace.TEST, source, () -> "cancels " + subject);
                subscription.cancel();
            }
        }
    }
}
