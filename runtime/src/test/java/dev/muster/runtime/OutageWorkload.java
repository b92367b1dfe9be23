package dev.muster.runtime;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** An application with each kind of work that has to resume after an outage of the store. */
final class OutageWorkload {
    static final View<Total> TOTALS =
            View.ofEvents("totals", Meter.class, Total.class, (id, total) -> Optional.of(new Total(total)));

    /** The ids of the entities whose events the consumer has seen. */
    final Set<String> consumedIds = ConcurrentHashMap.newKeySet();

    final AtomicInteger failedReminders = new AtomicInteger();

    record Total(long value) {}

    static final class Meter extends EventSourcedEntity<Meter, Long, Meter.Added> {
        record Added(long amount) {}

        record Add() implements Request<Meter, Void> {}

        record AddLater(Duration delay) implements Request<Meter, Void> {}

        record AddTo(String otherId) implements Request<Meter, Void> {}

        record Fail() implements Request<Meter, Void> {}

        record FailLater() implements Request<Meter, Void> {}

        Meter(AtomicInteger failures) {
            super(0L);
            on(Add.class, add -> persist(new Added(1)).thenDone());
            on(
                    AddLater.class,
                    add -> persist(new Added(0))
                            .remind("add", add.delay(), new Add())
                            .thenDone());
            on(
                    AddTo.class,
                    add -> persist(new Added(0))
                            .thenSend(entity(Meter.class, add.otherId()), new Add())
                            .thenDone());
            on(
                    FailLater.class,
                    fail -> persist(new Added(0))
                            .remind("fail", Duration.ofSeconds(1), new Fail())
                            .thenDone());
            on(Fail.class, fail -> {
                throw new IllegalStateException("failure " + failures.incrementAndGet());
            });
        }

        @Override
        protected Long apply(Long total, Added added) {
            return total + added.amount();
        }
    }

    Node.Builder node() {
        return Node.named("outage")
                .entity(Meter.class, () -> new Meter(failedReminders))
                .view(TOTALS)
                .consumer(
                        "ids",
                        Meter.class,
                        event -> CompletableFuture.completedFuture(consumedIds.add(event.entityId())));
    }
}
