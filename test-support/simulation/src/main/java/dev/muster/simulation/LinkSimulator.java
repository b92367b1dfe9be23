package dev.muster.simulation;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.Delay;
import dev.muster.faults.link.Chance;
import dev.muster.faults.link.LinkFaults;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies link faults to messages in transit: bandwidth limits, loss, corruption, delay, reordering, duplication and
 * replay.
 */
final class LinkSimulator<M> {
    /**
     * The number of recently sent messages that are kept so that a replay fault can deliver one of them again. The
     * oldest is overwritten first.
     */
    static final int REPLAY_BUFFER_SIZE = 1024;

    private final VirtualNetwork<M> network;
    private final List<SentMessage<M>> replayBuffer = new ArrayList<>(0);
    private int nextReplaySlot;
    private LinkFaults faults = LinkFaults.quiet();

    private record SentMessage<M>(VirtualHost<M> from, VirtualHost<M> to, M message) {}

    LinkSimulator(VirtualNetwork<M> network) {
        this.network = network;
    }

    LinkFaults faults() {
        return faults;
    }

    void setFaults(LinkFaults linkFaults) {
        this.faults = linkFaults;
    }

    void transmitWithFaults(VirtualHost<M> from, VirtualHost<M> to, M message) {
        VirtualHost.OutboundLink outboundLink = from.findLink(to);
        LinkFaults linkFaults = outboundLink == null || outboundLink.faults == null ? faults : outboundLink.faults;
        long randomBits = from.nextLinkRandom();
        long queuedNanos = linkFaults.bandwidth().isLimited()
                ? reserveBandwidthAndGetDelayNanos(from.getOrCreateLink(to), linkFaults.bandwidth(), message)
                : 0;
        if (queuedNanos < 0) {
            network.recordDrop(MessageDropReason.QUEUE_FULL);
            return;
        }
        if (occursWithProbability(linkFaults.loss(), randomBits + 1)) {
            network.recordDrop(MessageDropReason.LOST);
        } else if (occursWithProbability(linkFaults.corruption(), randomBits + 8)) {
            network.recordDrop(MessageDropReason.CORRUPT);
        } else {
            long delayNanos = linkFaults.delay().drawn(Chance.mixed(randomBits + 2))
                    + reorderingDelayNanos(linkFaults, randomBits + 9);
            scheduleDelivery(from, to, message, queuedNanos + delayNanos);
        }
        if (occursWithProbability(linkFaults.duplication(), randomBits + 3)) {
            if (occursWithProbability(linkFaults.corruption(), randomBits + 10)) {
                network.recordDrop(MessageDropReason.CORRUPT);
            } else {
                long delayNanos = linkFaults.delay().drawn(Chance.mixed(randomBits + 4))
                        + reorderingDelayNanos(linkFaults, randomBits + 11);
                scheduleDelivery(from, to, message, queuedNanos + delayNanos);
            }
        }
        if (linkFaults.replay() > 0) {
            if (!replayBuffer.isEmpty() && occursWithProbability(linkFaults.replay(), randomBits + 5)) {
                replayOldMessage(randomBits, linkFaults.delay());
            }
            storeForReplay(new SentMessage<>(from, to, message));
        }
    }

    private static boolean occursWithProbability(double probability, long randomBits) {
        return probability > 0 && Chance.unit(Chance.mixed(randomBits)) < probability;
    }

    private static long reorderingDelayNanos(LinkFaults linkFaults, long randomBits) {
        return occursWithProbability(linkFaults.reordering().probability(), randomBits)
                ? linkFaults.reordering().byNanos()
                : 0;
    }

    private void scheduleDelivery(VirtualHost<M> from, VirtualHost<M> to, M message, long delayNanos) {
        VirtualProcess<M> recipient = to.process;
        if (recipient == null) {
            network.recordDrop(MessageDropReason.NO_NODE);
        } else {
            network.eventQueue().add(network.nowNanos() + delayNanos, new MessageDelivery<>(from, recipient, message));
        }
    }

    /**
     * Queues the message on a link with limited bandwidth. Returns the nanoseconds until its last byte is sent, or -1
     * if the link's queue is full.
     */
    private long reserveBandwidthAndGetDelayNanos(
            VirtualHost.OutboundLink outboundLink, Bandwidth bandwidth, M message) {
        long bytes = network.sizeOf(message);
        long waitNanos = Math.max(0, outboundLink.freeAtNanos - network.nowNanos());
        long transmitNanos = bandwidth.nanosFor(bytes);
        if (waitNanos > 0 && waitNanos + transmitNanos > bandwidth.nanosFor(bandwidth.queueBytes())) {
            return -1;
        }
        long passedNanos = waitNanos + transmitNanos;
        outboundLink.freeAtNanos = network.nowNanos() + passedNanos;
        return passedNanos;
    }

    private void replayOldMessage(long randomBits, Delay delay) {
        SentMessage<M> old = replayBuffer.get((int) Chance.below(Chance.mixed(randomBits + 6), replayBuffer.size()));
        scheduleDelivery(old.from(), old.to(), old.message(), delay.drawn(Chance.mixed(randomBits + 7)));
    }

    private void storeForReplay(SentMessage<M> sent) {
        if (replayBuffer.size() < REPLAY_BUFFER_SIZE) {
            replayBuffer.add(sent);
        } else {
            replayBuffer.set(nextReplaySlot, sent);
            nextReplaySlot = (nextReplaySlot + 1) % REPLAY_BUFFER_SIZE;
        }
    }

    /**
     * Sets the faults, such as loss and delay, for messages from one host to another, in place of the network's
     * defaults. Null restores the defaults.
     */
    void setFaults(VirtualHost<M> from, VirtualHost<M> to, @Nullable LinkFaults linkFaults) {
        from.getOrCreateLink(to).faults = linkFaults;
    }
}
