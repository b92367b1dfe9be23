package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.LiveClock.Instants;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The probes that a node makes as a helper of others (SWIM section 3.1). Not thread safe. */
final class Relays {
    /** The most that are under way. */
    static final int MOST = 256;

    private final SwimState state;
    private final Map<Long, Relay> relays = new LinkedHashMap<>();

    static final class Relay {
        final NodeId asker;
        final long askersSequence;
        final NodeId target;
        final long sentNanos;
        final long nackNanos;
        final long endNanos;
        boolean isNacked;

        Relay(NodeId asker, long askersSequence, NodeId target, long sentNanos, long nackNanos, long endNanos) {
            this.asker = asker;
            this.askersSequence = askersSequence;
            this.target = target;
            this.sentNanos = sentNanos;
            this.nackNanos = nackNanos;
            this.endNanos = endNanos;
        }
    }

    Relays(SwimState state) {
        this.state = state;
    }

    /** Probes {@code target} for {@code asker}. */
    void begin(long nowNanos, NodeId asker, Message.IndirectPing request) {
        if (relays.size() >= MOST) {
            state.count(Counter.RELAYS_REFUSED);
            return;
        }
        long timeout = state.health.stretched(state.probeTimeoutNanos(request.target()));
        long sequence = state.random.nextLong();
        relays.put(
                sequence,
                new Relay(
                        asker,
                        request.sequence(),
                        request.target(),
                        nowNanos,
                        nowNanos + timeout * 4 / 5,
                        nowNanos + timeout + state.health.stretched(state.intervalNanos)));
        state.send(request.target(), new Message.Ping(sequence, request.target()));
    }

    /** Ends the probe of {@code target} under {@code sequence}; null if there is none. */
    @Nullable
    Relay end(long sequence, NodeId target) {
        Relay relay = relays.get(sequence);
        return relay != null && relay.target.equals(target) ? relays.remove(sequence) : null;
    }

    void tick(long nowNanos) {
        if (!relays.isEmpty()) {
            relays.values().forEach(relay -> nackIfDue(nowNanos, relay));
            relays.values().removeIf(relay -> nowNanos - relay.endNanos >= 0);
        }
    }

    /** When a tick is due, at {@code latestNanos} or before. */
    long nextTickNanos(long latestNanos) {
        long next = latestNanos;
        for (Relay relay : relays.values()) {
            next = Instants.earlier(next, relay.isNacked ? relay.endNanos : relay.nackNanos);
        }
        return next;
    }

    /** The nack leaves at 80 % of the time-out; an ack that arrives later is still passed on (Lifeguard section IV.A). */
    private void nackIfDue(long nowNanos, Relay relay) {
        if (!relay.isNacked && nowNanos - relay.nackNanos >= 0) {
            relay.isNacked = true;
            if (state.keeps(Rule.NACKS)) {
                state.send(relay.asker, new Message.Nack(relay.askersSequence));
            }
        }
    }
}
