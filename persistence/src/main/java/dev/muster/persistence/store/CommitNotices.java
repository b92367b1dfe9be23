package dev.muster.persistence.store;

import dev.muster.membership.threads.PerSystemExtensionId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * Lets the event log poll less often while no member of the cluster stores events. Thread safe.
 *
 * <p>A node sends the others a notice after a commit, at most every two seconds. The log is quiet until the first
 * notice, and again five seconds after the last one. A quiet log is still polled, so a lost notice delays events by at
 * most {@link #QUIET_POLL_INTERVAL}. The log is never quiet unless all members send notices, nor in an actor system
 * that is not a Muster node.
 */
public final class CommitNotices implements Extension {
    private static final Duration QUIET_POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration ACTIVE_POLL_INTERVAL = Duration.ofMillis(100);
    private static final long NOTICE_INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long QUIET_AFTER_NANOS = Duration.ofSeconds(5).toNanos();
    private static final PerSystemExtensionId<CommitNotices> ID =
            new PerSystemExtensionId<>(system -> new CommitNotices(System::nanoTime));

    /** The other members of the cluster. Neither method may block. */
    public interface Peers {
        /** Returns whether every member sends notices, and this node can receive them. */
        boolean allSendNotices();

        void sendNotice();
    }

    private record Received(Object member, long nanos) {}

    private final LongSupplier nanoClock;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final AtomicLong lastSentNanos;
    private final AtomicReference<@Nullable Received> lastReceived = new AtomicReference<>();
    private volatile long lastActiveNanos;
    private volatile @Nullable Peers peers;

    public CommitNotices(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.lastActiveNanos = nanoClock.getAsLong() - QUIET_AFTER_NANOS;
        this.lastSentNanos = new AtomicLong(nanoClock.getAsLong() - NOTICE_INTERVAL_NANOS);
    }

    public static CommitNotices of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    public void connect(Peers cluster) {
        peers = cluster;
    }

    /** Adds a listener that runs when {@link #pollInterval} may have become shorter. It must not block. */
    public void addListener(Runnable listener) {
        listeners.add(listener);
    }

    /** Returns how often to poll the log while readers wait. */
    public Duration pollInterval() {
        return isQuiet() ? QUIET_POLL_INTERVAL : ACTIVE_POLL_INTERVAL;
    }

    public boolean isQuiet() {
        Peers cluster = peers;
        return nanoClock.getAsLong() - lastActiveNanos >= QUIET_AFTER_NANOS
                && cluster != null
                && cluster.allSendNotices();
    }

    /** Is called after this node has added to a log whose readers find that commit by the regular polls. */
    public void onCommitted() {
        if (notifyPeers()) {
            onNotice();
        }
    }

    /**
     * Is called after this node has added to a log that wakes its own readers, and so can stay quiet on this node.
     * Returns whether a notice was due.
     */
    public boolean notifyPeers() {
        long nowNanos = nanoClock.getAsLong();
        long sentNanos = lastSentNanos.get();
        boolean isDue =
                nowNanos - sentNanos >= NOTICE_INTERVAL_NANOS && lastSentNanos.compareAndSet(sentNanos, nowNanos);
        Peers cluster = peers;
        if (isDue && cluster != null) {
            cluster.sendNotice();
        }
        return isDue;
    }

    /**
     * Handles another member's notice. Once two members have sent one, every member has received one, so this node's own
     * is not due. A busy cluster therefore sends a few notices per interval, and not one for each member.
     */
    public void onNoticeFrom(Object member) {
        long nowNanos = nanoClock.getAsLong();
        Received previous = lastReceived.getAndSet(new Received(member, nowNanos));
        if (previous != null
                && !previous.member().equals(member)
                && nowNanos - previous.nanos() < NOTICE_INTERVAL_NANOS) {
            lastSentNanos.accumulateAndGet(previous.nanos(), (own, other) -> other - own > 0 ? other : own);
        }
        onNotice();
    }

    public void onNotice() {
        markActive();
        listeners.forEach(Runnable::run);
    }

    /** Records that a poll has found new events or has failed. Calls no listener. */
    public void markActive() {
        lastActiveNanos = nanoClock.getAsLong();
    }
}
