package dev.muster.simulation;

import dev.muster.faults.link.Chance;

/**
 * The delivery of one copy of a message to a specific process. If the process has crashed or restarted in the meantime,
 * the message is dropped.
 */
final class MessageDelivery<M> extends ProcessTask<M> {
    private final VirtualHost<M> from;
    private final M message;
    private boolean hasArrived;

    MessageDelivery(VirtualHost<M> from, VirtualProcess<M> to, M message) {
        super(to);
        this.from = from;
        this.message = message;
    }

    M message() {
        return message;
    }

    @Override
    void fire() {
        if (process.isDead()) {
            process.network.recordDrop(MessageDropReason.NO_NODE);
        } else if (hasArrived) {
            process.handleOrEnqueue(this);
        } else if (from.isCutTo(process.host)) {
            process.network.recordDrop(MessageDropReason.CUT);
        } else {
            hasArrived = true;
            process.onArrival(this);
        }
    }

    @Override
    long contentHash() {
        return message instanceof byte[] bytes ? Chance.hashOf(bytes) : 1;
    }

    @Override
    void execute() {
        process.network.recordDelivery(message);
        process.receiver.receive(from.name, message);
    }
}
