package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.marker.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The latest probes that this node has sent and the acks that it has received, for display. Nothing is recorded unless
 * the log has been read in the last few seconds. Thread safe.
 */
public final class ProbeLog {
    static final int MAX_ENTRIES = 32;
    static final long RECORDING_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The kind of a message. */
    public enum Kind {
        PING,
        /** A request to ping a member on this node's behalf. */
        INDIRECT_PING,
        ACK
    }

    /**
     * One message.
     *
     * @param number its position among the recorded messages, from 1
     * @param peer the recipient of a ping, or the sender of an ack
     */
    public record Entry(long number, Kind kind, NodeId peer) {}

    @GuardedBy("this")
    private final Deque<Entry> entries = new ArrayDeque<>();

    @GuardedBy("this")
    private long lastNumber;

    @GuardedBy("this")
    private long lastReadNanos;

    private volatile boolean isRecording;

    /** Returns the entries, oldest first, and keeps recording. */
    public synchronized List<Entry> read(long nowNanos) {
        stopIfUnread(nowNanos);
        lastReadNanos = nowNanos;
        isRecording = true;
        return List.copyOf(entries);
    }

    void onSent(long nowNanos, NodeId to, SwimMessage message) {
        if (message instanceof SwimMessage.Ping) {
            record(nowNanos, Kind.PING, to);
        } else if (message instanceof SwimMessage.IndirectPing) {
            record(nowNanos, Kind.INDIRECT_PING, to);
        }
    }

    void onReceived(long nowNanos, NodeId from, SwimMessage message) {
        if (message instanceof SwimMessage.Ack) {
            record(nowNanos, Kind.ACK, from);
        }
    }

    private void record(long nowNanos, Kind kind, NodeId peer) {
        if (isRecording) {
            synchronized (this) {
                if (entries.size() == MAX_ENTRIES) {
                    entries.removeFirst();
                }
                entries.addLast(new Entry(++lastNumber, kind, peer));
                stopIfUnread(nowNanos);
            }
        }
    }

    @GuardedBy("this")
    private void stopIfUnread(long nowNanos) {
        if (nowNanos - lastReadNanos >= RECORDING_NANOS) {
            isRecording = false;
            entries.clear();
        }
    }
}
