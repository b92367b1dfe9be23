package dev.muster.testkit;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** An event-sourced counter, into which a test can plant a bug. */
final class Counter extends EventSourcedEntity<Counter, Long, Counter.Added> {
    record Add(long by) implements Request<Counter, Long> {}

    record Get() implements Request<Counter, Long> {}

    record Added(long by) {}

    enum Bug {
        NONE,
        /** Queries read a field that a recovery does not restore, which only a fault reveals. */
        CACHES_THE_TOTAL,
        THROWS_AT_THREE,
        THROWS_AFTER_COMMIT,
        FAILS_LIKE_A_FAULT,
        /** The first request waits for two pipes. One fails as it would in a partition, while the other is unfinished. */
        PIPE_FAILS_ONCE,
        REJECTS_FROM_THREE
    }

    private static final AtomicBoolean HAS_PIPED = new AtomicBoolean();

    private long cachedTotal;

    Counter() {
        this(Bug.NONE);
    }

    Counter(Bug bug) {
        super(0L);
        on(Add.class, add -> {
            if (bug == Bug.THROWS_AT_THREE && state() == 3) {
                throw new IllegalStateException("planted");
            } else if (bug == Bug.FAILS_LIKE_A_FAULT && state() >= 1) {
                throw new NotOwner("planted");
            } else if (bug == Bug.REJECTS_FROM_THREE && state() >= 3) {
                return reject("full");
            } else if (bug == Bug.PIPE_FAILS_ONCE && !HAS_PIPED.getAndSet(true)) {
                pipe(new CompletableFuture<Void>(), result -> new Get());
                pipe(CompletableFuture.failedFuture(new NotOwner("planted")), result -> new Get());
                return replyLater(new Waiting<>());
            } else if (bug == Bug.THROWS_AFTER_COMMIT && state() == 3) {
                return persist(new Added(add.by()))
                        .thenRun(total -> {
                            throw new IllegalStateException("planted");
                        })
                        .thenReply(total -> total);
            }
            cachedTotal += add.by();
            return persist(new Added(add.by())).thenReply(total -> total);
        });
        on(Get.class, get -> reply(bug == Bug.CACHES_THE_TOTAL ? cachedTotal : state()));
    }

    @Override
    protected Long apply(Long total, Added event) {
        return total + event.by();
    }
}
