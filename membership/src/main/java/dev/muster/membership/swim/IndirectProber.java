package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.LiveClock.Instants;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Performs the helper's side of indirect probes: it pings a target on behalf of another node (SWIM section 3.1). Not
 * thread safe.
 */
final class IndirectProber {
    static final int MAX_IN_FLIGHT = 256;

    private final SwimState state;
    private final Map<Long, IndirectProbe> probes = new LinkedHashMap<>();

    static final class IndirectProbe {
        final NodeId requester;
        final long requesterSequence;
        final NodeId target;
        final long sentNanos;
        final long nackDueNanos;
        final long expiryNanos;
        boolean isNackSent;

        IndirectProbe(
                NodeId requester,
                long requesterSequence,
                NodeId target,
                long sentNanos,
                long nackDueNanos,
                long expiryNanos) {
            this.requester = requester;
            this.requesterSequence = requesterSequence;
            this.target = target;
            this.sentNanos = sentNanos;
            this.nackDueNanos = nackDueNanos;
            this.expiryNanos = expiryNanos;
        }
    }

    IndirectProber(SwimState state) {
        this.state = state;
    }

    /**
     * Pings the target of {@code request} on behalf of {@code requester}. The request is dropped if too many are in
     * flight.
     */
    void start(long nowNanos, NodeId requester, SwimMessage.IndirectPing request) {
        if (probes.size() >= MAX_IN_FLIGHT) {
            state.increment(SwimCounter.RELAYS_REFUSED);
            return;
        }
        long timeoutNanos = state.health.scale(state.probeTimeoutNanos(request.target()));
        long sequence = state.random.nextLong();
        probes.put(
                sequence,
                new IndirectProbe(
                        requester,
                        request.sequence(),
                        request.target(),
                        nowNanos,
                        nowNanos + timeoutNanos * 4 / 5,
                        nowNanos + timeoutNanos + state.health.scale(state.protocolPeriodNanos)));
        state.send(request.target(), new SwimMessage.Ping(sequence, request.target()));
    }

    /** Removes and returns the probe with this sequence number and target, or returns null if there is none. */
    @Nullable
    IndirectProbe complete(long sequence, NodeId target) {
        IndirectProbe probe = probes.get(sequence);
        return probe != null && probe.target.equals(target) ? probes.remove(sequence) : null;
    }

    void tick(long nowNanos) {
        if (!probes.isEmpty()) {
            probes.values().forEach(probe -> sendNackIfDue(nowNanos, probe));
            probes.values().removeIf(probe -> nowNanos - probe.expiryNanos >= 0);
        }
    }

    /** Returns the earliest nack or expiry deadline, or {@code latestNanos} if that is earlier. */
    long nextTickNanos(long latestNanos) {
        long next = latestNanos;
        for (IndirectProbe probe : probes.values()) {
            next = Instants.earlier(next, probe.isNackSent ? probe.expiryNanos : probe.nackDueNanos);
        }
        return next;
    }

    /**
     * Sends a nack at 80% of the probe timeout. An ack that arrives later is still forwarded (Lifeguard section IV.A).
     */
    private void sendNackIfDue(long nowNanos, IndirectProbe probe) {
        if (!probe.isNackSent && nowNanos - probe.nackDueNanos >= 0) {
            probe.isNackSent = true;
            if (state.isEnabled(SwimRule.NACKS)) {
                state.send(probe.requester, new SwimMessage.Nack(probe.requesterSequence));
            }
        }
    }
}
