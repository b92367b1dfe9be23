package dev.muster.sharding.request;

import dev.muster.membership.NodeId;
import dev.muster.sharding.codec.PerSystem;
import dev.muster.sharding.codec.Protocols;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.observation.Activity;
import dev.muster.sharding.request.PendingAsk.Terms;
import dev.muster.sharding.threads.EntityThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.Scheduler;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContextExecutor;

/**
 * The requests of one node that are not answered yet. They have no actor, and no timer of their own unless they are repeated. Most are answered
 * before anybody has to know of them, so they are only strung together; a sweep now and then keeps those that are still open, and ends those whose
 * time is up. Only what goes to another node gets a number, by which its answer finds it. Thread safe.
 */
public final class Asks implements Extension {
    /** How many may be open for longer than a sweep's period; further ones are refused. */
    static final int MOST_OPEN = 1_000_000;

    /** When so many are strung together, whoever asks sweeps. */
    private static final int LONGEST_STRING = 100_000;

    private static final PerSystem<Asks> ID = new PerSystem<>(Asks::new);
    private static final Duration SWEEP_PERIOD = Duration.ofMillis(20);

    /** How long an answered ask may be kept, with its reply. */
    private static final Duration LOOK_PERIOD = Duration.ofSeconds(1);

    private final RecentAsks recent = new RecentAsks();

    /** What was open at a sweep. Belongs to the sweep, as do the next three. */
    private List<PendingAsk<?>> slow = new ArrayList<>();

    /** None of these has an earlier deadline. */
    private long soonestNanos = Long.MAX_VALUE;

    /** When they were last looked through. */
    private long lookedNanos;

    /** How many of them were open then. */
    private int openWhenLooked;

    private volatile boolean isFull;
    private volatile boolean isOver;

    private final Map<Long, PendingAsk<?>> abroad = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();

    private final long originNanos = System.nanoTime();
    private final Scheduler scheduler;
    private final ExecutionContextExecutor executor;
    private final EntityThreads threads;
    private final Protocols protocols;
    private final ShardingTallies tallies;

    private Asks(ExtendedActorSystem system) {
        this.executor = system.dispatchers().lookup("muster.sharding.expiry-dispatcher");
        this.threads = EntityThreads.of(system);
        this.protocols = Protocols.of(system);
        this.tallies = ShardingTallies.of(system);
        this.scheduler = system.scheduler();
        scheduler.scheduleWithFixedDelay(SWEEP_PERIOD, SWEEP_PERIOD, this::sweep, executor);
        system.registerOnTermination(this::expireAll);
    }

    /** Those of an actor system. */
    public static Asks of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** A new one; it has failed already when too many are open. */
    public <R> PendingAsk<R> open(AskTarget target, String entityId, Class<?> request, Duration timeout) {
        return open(target, entityId, request, timeout, null);
    }

    /** The same for one that may be observed. */
    public <R> PendingAsk<R> open(
            AskTarget target, String entityId, Class<?> request, Duration timeout, @Nullable Activity activity) {
        PendingAsk<R> ask = new PendingAsk<>(this, target, entityId, request, new Terms(nanos(), timeout, activity));
        if (isFull) {
            tallies.overloads.increment();
            ask.fail(Verdict.OVERLOADED, "this node has " + MOST_OPEN + " requests that are not answered yet");
            return ask;
        }
        if (recent.add(ask) >= LONGEST_STRING) {
            sweep();
        }
        if (isOver) {
            ask.fail(Verdict.NOT_OWNER, "this node has stopped; nothing was done");
        }
        return ask;
    }

    /** A number for an ask that goes to another node. */
    long enroll(PendingAsk<?> ask) {
        long number = numbers.incrementAndGet();
        abroad.put(number, ask);
        return number;
    }

    /** An ask that went to another node has ended. */
    void forget(long number) {
        abroad.remove(number);
    }

    /** Has an ask sent again after a while. */
    void repeat(PendingAsk<?> ask, long delayNanos) {
        later(delayNanos, ask::sendAgain, ask::expire);
    }

    /** Does something after a while, or something else at once when the actor system ends. */
    public void later(long delayNanos, Runnable action, Runnable atTheEnd) {
        try {
            scheduler.scheduleOnce(Duration.ofNanos(delayNanos), action, executor);
        } catch (IllegalStateException over) {
            atTheEnd.run();
        }
    }

    /** The answer to a request of this node has come from another. */
    public void answered(long number, Answer answer) {
        PendingAsk<?> ask = abroad.remove(number);
        if (ask == null) {
            tallies.lateAnswers.increment();
        } else {
            ask.answer(answer);
        }
    }

    /** A node that requests were sent to has been removed: nobody will answer them. */
    public void lost(NodeId node) {
        for (PendingAsk<?> ask : abroad.values()) {
            if (node.equals(ask.sentTo())) {
                executor.execute(() -> {
                    if (node.equals(ask.sentTo())) { // else it has been refused just now, and is repeated
                        expire(ask, tallies.lostAsks);
                    }
                });
            }
        }
    }

    /** The time of an ask is up. */
    void expired(PendingAsk<?> ask) {
        expire(ask, tallies.expiredAsks);
    }

    /** Completes when those that are open now have ended, however. */
    public synchronized CompletableFuture<?> ended() {
        sweep();
        return CompletableFuture.allOf(slow.toArray(CompletableFuture[]::new));
    }

    /** How many other nodes have to answer. */
    public int abroad() {
        return abroad.size();
    }

    public EntityThreads threads() {
        return threads;
    }

    Protocols protocols() {
        return protocols;
    }

    /** The time since this was made. */
    long nanos() {
        return System.nanoTime() - originNanos;
    }

    private synchronized void sweep() {
        long now = nanos();
        for (PendingAsk<?> next = recent.takeAll(); next != null; next = next.unfollow()) {
            if (!hasEnded(next, now)) {
                slow.add(next);
            }
        }
        if (isTimeToLook(now)) {
            soonestNanos = Long.MAX_VALUE;
            slow.removeIf(ask -> hasEnded(ask, now));
            lookedNanos = now;
            openWhenLooked = slow.size();
        }
        isFull = slow.size() > MOST_OPEN;
    }

    /** Looking whenever they have doubled costs little for each ask, and lets answered ones go before the garbage collector has to copy them. */
    private boolean isTimeToLook(long now) {
        return soonestNanos <= now
                || now - lookedNanos >= LOOK_PERIOD.toNanos()
                || slow.size() > Math.min(2 * openWhenLooked, MOST_OPEN);
    }

    private boolean hasEnded(PendingAsk<?> ask, long now) {
        if (ask.isGivenUp()) {
            ask.leave();
            return true;
        }
        if (ask.deadlineNanos() <= now) {
            executor.execute(() -> expired(ask));
            return true;
        }
        soonestNanos = Math.min(soonestNanos, ask.deadlineNanos());
        return false;
    }

    /** Nobody answers any more. Not with the lock: what is attached to a future may ask again. */
    private void expireAll() {
        isOver = true;
        List<PendingAsk<?>> left;
        synchronized (this) {
            sweep();
            left = slow;
            slow = new ArrayList<>();
        }
        left.forEach(PendingAsk::expire);
    }

    private static void expire(PendingAsk<?> ask, LongAdder tally) {
        if (ask.expire()) {
            tally.increment();
        }
    }
}
