package dev.muster.membership.connection;

import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.remote.UniqueAddress;

/** The message numbers of the connections between this node and one peer process. Thread safe. */
final class PeerConnections {
    final UniqueAddress peer;
    final Connection control = new Connection(true);
    final Connection messages = new Connection(false);

    /** Counts the peer's stamps. A peer that sends none, such as an earlier release, acknowledges nothing. */
    final AtomicInteger stampsReceived = new AtomicInteger();

    /** Their number at the monitor's last tick. Confined to that tick. */
    int stampsAtLastTick;

    /** The two connections of one kind: that to the peer, and that from it. */
    static final class Connection {
        final boolean isControl;
        final AtomicInteger sent = new AtomicInteger();
        final AtomicInteger acknowledged = new AtomicInteger();
        final AtomicInteger received = new AtomicInteger();
        /** How often the connection to the peer has been replaced. */
        final AtomicInteger generation = new AtomicInteger();
        /** The highest generation that has been received. */
        final AtomicInteger peerGeneration = new AtomicInteger();
        /** The size of the largest message since the monitor's last tick. */
        final AtomicInteger maxBytes = new AtomicInteger();

        /** Confined to the monitor's tick. */
        final ConnectionProgress progress;
        /** Whether a replacement has not been logged yet. Confined to the monitor's tick. */
        boolean isReportPending;

        private Connection(boolean isControl) {
            this.isControl = isControl;
            this.progress = new ConnectionProgress(isControl);
        }

        /** Ignores a number that was never sent, which was meant for an earlier process at this address. */
        void onAcknowledged(int number) {
            if (sent.get() - number >= 0) {
                raise(acknowledged, number);
            }
        }
    }

    PeerConnections(UniqueAddress peer) {
        this.peer = peer;
    }

    Connection connection(boolean isControl) {
        return isControl ? control : messages;
    }

    /** Raises a number that may wrap around. It writes only if the number grows. */
    static void raise(AtomicInteger highest, int number) {
        int current = highest.get();
        while (number - current > 0 && !highest.compareAndSet(current, number)) {
            current = highest.get();
        }
    }
}
