package dev.muster.membership.connection;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.remote.UniqueAddress;
import org.jspecify.annotations.Nullable;

/** The message numbers of the connections between this node and one peer process. Thread safe. */
final class PeerConnections {
    final UniqueAddress peer;
    final Connection control;
    final Connection messages;
    final LossCheck lossCheck = new LossCheck();

    /** A peer that sends no stamps acknowledges nothing. */
    volatile boolean sendsStamps;
    /** Whether the peer has answered a request since the monitor's last tick. */
    final AtomicBoolean hasAnswered = new AtomicBoolean();
    /** Whether any message of the peer has arrived since the monitor's last tick. */
    final AtomicBoolean wasHeard = new AtomicBoolean();
    /** Confined to the monitor's tick. */
    final RequestPace pace = new RequestPace();
    /** The control connection at the monitor's last tick. Confined to that tick. */
    @Nullable
    Object lastControlConnection;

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

        /** Whether Artery is between a stamp and the end of its message. */
        volatile boolean isSerializing;

        /** Confined to the monitor's tick. */
        final ConnectionProgress progress;
        /** Whether a replacement has not been logged yet. Confined to the monitor's tick. */
        boolean isReportPending;
        /** Confined to the monitor's tick. */
        int sentWhenReplaced;

        private Connection(boolean isControl, Duration lease) {
            this.isControl = isControl;
            this.progress = new ConnectionProgress(isControl, lease);
        }

        /** Ignores a number that was never sent. */
        void onAcknowledged(int number) {
            if (sent.get() - number >= 0) {
                raise(acknowledged, number);
            }
        }
    }

    PeerConnections(UniqueAddress peer, Duration lease) {
        this.control = new Connection(true, lease);
        this.messages = new Connection(false, lease);
        this.peer = peer;
    }

    /** Confined to the monitor's tick. */
    boolean isLate() {
        return control.progress.isLate() || messages.progress.isLate();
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
