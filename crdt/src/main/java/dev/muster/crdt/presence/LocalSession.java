package dev.muster.crdt.presence;

import dev.muster.crdt.Presence;
import dev.muster.membership.marker.GuardedBy;
import java.util.Map;

/** A presence session that joined on this node. */
final class LocalSession implements Presence.Session {
    private final PresenceTopic topic;
    private final PresenceTimers timers;

    @GuardedBy("this")
    private PresenceElement element;

    @GuardedBy("this")
    private boolean isClosed;

    private volatile long lastRenewedNanos;

    LocalSession(PresenceTopic topic, PresenceTimers timers, PresenceElement element) {
        this.topic = topic;
        this.timers = timers;
        this.element = element;
        this.lastRenewedNanos = timers.nowNanos();
    }

    synchronized void publish() {
        if (!isClosed) {
            topic.writeSession(this, element.sessionId(), element.encode());
        }
    }

    /**
     * Closes the session if its lease has expired, and otherwise schedules another check for the expiry time. A renewal
     * only records the time and does not touch the timer, so frequent renewals are cheap.
     */
    void enforceLease(long leaseNanos) {
        long expiryNanos = lastRenewedNanos + leaseNanos;
        if (timers.nowNanos() < expiryNanos) {
            timers.schedule(expiryNanos, () -> enforceLease(leaseNanos));
        } else {
            close();
        }
    }

    @Override
    public synchronized Presence.Entry entry() {
        return element.entry();
    }

    @Override
    public synchronized void update(Map<String, String> metadata) {
        if (isClosed) {
            throw new IllegalStateException("session must be open to be updated, was closed");
        }
        Presence.Entry old = element.entry();
        PresenceElement next = new PresenceElement(
                new Presence.Entry(old.key(), old.session(), old.node(), metadata), element.version() + 1);
        topic.writeSession(this, next.sessionId(), next.encode());
        element = next;
    }

    @Override
    public synchronized boolean renew() {
        lastRenewedNanos = timers.nowNanos();
        return !isClosed && !topic.topics().handleContext().replication().isClosed();
    }

    @Override
    public synchronized void close() {
        if (!isClosed) {
            isClosed = true;
            topic.removeSession(element.sessionId());
        }
    }
}
