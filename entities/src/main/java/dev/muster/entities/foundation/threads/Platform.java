package dev.muster.entities.foundation.threads;

import dev.muster.membership.threads.ClockRange;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.membership.threads.ScheduledTask;
import dev.muster.membership.threads.SteadyClock;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.random.RandomGenerator;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * The clocks, the randomness and the waiting that entities depend on. A node uses those of the JVM. The test kits
 * replace them, so that the same code runs on one thread in virtual time and a seed reproduces a run. Code that runs in
 * both must therefore get them from here.
 */
public interface Platform extends ClockRange {
    /** Returns the platform of an actor system. A simulated system's scheduler is also its platform. */
    static Platform of(ClassicActorSystemProvider system) {
        return system.classicSystem().scheduler() instanceof Platform simulated ? simulated : Real.ID.get(system);
    }

    long nanoTime();

    long currentTimeMillis();

    Instant now();

    @Override
    default long earliestMillis() {
        return currentTimeMillis();
    }

    @Override
    default long latestMillis() {
        return currentTimeMillis();
    }

    /**
     * Returns how long code that waits for a wall-clock time may sleep before it checks whether the clock has jumped.
     */
    Duration clockCheckInterval();

    /** Returns what decides whether a retry waits for the store. */
    StoreOutage storeOutage();

    /** Returns a generator that only the calling thread may use. */
    RandomGenerator random();

    /** Returns 128 random bits that cannot be derived from other random values. */
    default UUID newSecret() {
        return new UUID(random().nextLong(), random().nextLong());
    }

    /** Makes {@code future} fail with a {@code TimeoutException} unless it completes in time, and returns it. */
    <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout);

    /** Returns an incomplete future that is safe to block on. */
    <T> CompletableFuture<T> newFuture();

    /**
     * Must be called before a thread blocks on {@code future} for up to {@code timeoutNanos}. A simulation has no other
     * thread that could complete the future, so it runs here until the future is done or the time has passed.
     *
     * @param timeoutNanos {@code Long.MAX_VALUE} for no timeout
     * @return how long the thread still has to block
     */
    long beforeBlocking(Future<?> future, long timeoutNanos);

    /** Uses the clocks of the JVM and the timer of a node. */
    final class Real implements Platform, Extension {
        /** The platform of code that has no running node. It has a thread only while timeouts are in use. */
        public static final Real INSTANCE = new Real(NodeThreads.forClass(Platform.class, "muster-platform"));

        private static final PerSystemExtensionId<Real> ID =
                new PerSystemExtensionId<>(system -> new Real(NodeThreads.of(system)));

        /** Seeded securely, because ids are drawn from it, and the JVM's default seed depends only on the time. */
        private static final ThreadLocal<RandomGenerator> RANDOM =
                ThreadLocal.withInitial(() -> new SplittableRandom(new SecureRandom().nextLong()));

        private final NodeThreads threads;
        private final CoarseTimeouts timeouts;
        private final StoreOutage storeOutage = new StoreOutage(System::nanoTime);
        private final SteadyClock steadyClock = new SteadyClock(System::currentTimeMillis, System::nanoTime);

        private Real(NodeThreads threads) {
            this.threads = threads;
            this.timeouts = new CoarseTimeouts(threads);
        }

        /** Runs a task after a delay. While it waits, this needs less memory than a future with a timeout. */
        public ScheduledTask schedule(Duration delay, Executor executor, Runnable task) {
            return threads.schedule(delay, executor, task);
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public long currentTimeMillis() {
            return System.currentTimeMillis();
        }

        @Override
        public Instant now() {
            return Instant.now();
        }

        @Override
        public long earliestMillis() {
            return steadyClock.earliestMillis();
        }

        @Override
        public long latestMillis() {
            return steadyClock.latestMillis();
        }

        @Override
        public Duration clockCheckInterval() {
            return Duration.ofMinutes(1);
        }

        @Override
        public StoreOutage storeOutage() {
            return storeOutage;
        }

        @Override
        public RandomGenerator random() {
            return RANDOM.get();
        }

        @Override
        public UUID newSecret() {
            SecureRandom secure = new SecureRandom();
            return new UUID(secure.nextLong(), secure.nextLong());
        }

        @Override
        public <T> CompletableFuture<T> orTimeout(CompletableFuture<T> future, Duration timeout) {
            timeouts.add(future, timeout);
            return future;
        }

        @Override
        public <T> CompletableFuture<T> newFuture() {
            return new ContextualFuture<>();
        }

        @Override
        public long beforeBlocking(Future<?> future, long timeoutNanos) {
            return timeoutNanos;
        }
    }

    /**
     * Runs an action whose timers only keep an idle subscription alive. A simulation postpones such timers while
     * nothing else happens, so that idle time passes quickly.
     */
    default void scheduleAsHeartbeat(Runnable startTimers) {
        startTimers.run();
    }
}
