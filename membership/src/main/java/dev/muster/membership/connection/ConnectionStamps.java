package dev.muster.membership.connection;

import dev.muster.membership.connection.PeerConnections.Connection;
import dev.muster.membership.pekko.Artery;
import java.nio.ByteBuffer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelectionMessage;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.remote.DaemonMsgCreate;
import org.apache.pekko.remote.PriorityMessage;
import org.apache.pekko.remote.RemoteActorRef;
import org.apache.pekko.remote.artery.ArteryMessage;
import org.apache.pekko.remote.artery.Association;
import org.apache.pekko.remote.artery.RemoteInstrument;
import org.jspecify.annotations.Nullable;

/**
 * Adds a stamp to the metadata of every message between actors, and reads those of the peers. A node without this
 * instrument skips them. The stamp has 27 bytes:
 *
 * <pre>
 * sender's uid (8) | half of the receiver's uid (4) | flags (1) | generation (2) | number (4)
 *     | highest numbers received: control (4), messages (4)
 * </pre>
 *
 * <p>Each replacement of the message connection begins a new generation. A proxy may still deliver what it has buffered
 * for the old connection. Those messages are dropped, because Pekko's protocols rely on the order of messages.
 *
 * <p>A request for an acknowledgment and its answer repeat the last number instead of taking a new one, so that they
 * need no acknowledgment themselves.
 *
 * <p>Artery creates an instance for each stream stage by reflection, and calls it on one thread at a time.
 */
public final class ConnectionStamps extends RemoteInstrument {
    private static final byte IDENTIFIER = 27;
    private static final int CONTROL_FLAG = 1;
    private static final int REQUEST_FLAG = 2;
    private static final int ANSWER_FLAG = 4;
    private static final int LOSS_FLAG = 8;

    private final ConnectionMonitor monitor;
    /** The connection of the message that is being written. */
    private @Nullable Connection stamped;

    private @Nullable PeerConnections lastPeer;
    /** A replacement ends the stage that owns this instance, so all its messages to one peer have one generation. */
    private int generation;

    /** Called by Pekko through reflection. */
    public ConnectionStamps(ExtendedActorSystem system) {
        this.monitor = ConnectionMonitor.of(system);
    }

    /** Returns whether Artery reports this failure because the instrument has dropped a late message. */
    public static boolean isIntendedDrop(@Nullable Throwable failure) {
        return failure instanceof IllegalArgumentException
                && String.valueOf(failure.getMessage()).matches("newPosition > limit: \\(\\d+ > 0\\)");
    }

    @Override
    public byte identifier() {
        return IDENTIFIER;
    }

    @Override
    public void remoteWriteMetadata(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, ByteBuffer buffer) {
        stamped = null;
        // Artery's own messages, and those on its optional third connection, cannot be attributed to a connection.
        if (!(recipient instanceof RemoteActorRef remote)
                || message instanceof ArteryMessage
                || message instanceof DaemonMsgCreate
                || remote.cachedSendQueueIndex() == Association.LargeQueueIndex()) {
            return;
        }
        PeerConnections peer = monitor.peerAt(remote.path().address());
        if (peer == null) {
            return;
        }
        if (peer != lastPeer) {
            lastPeer = peer;
            generation = peer.messages.generation.get();
        }
        Object content = message instanceof ActorSelectionMessage selection ? selection.msg() : message;
        Connection connection = peer.connection(remote.cachedSendQueueIndex() == Association.ControlQueueIndex()
                || (message instanceof ActorSelectionMessage && content instanceof PriorityMessage));
        int kind = content == ConnectionMonitor.REQUEST
                ? REQUEST_FLAG
                : content == ConnectionMonitor.ANSWER ? ANSWER_FLAG : 0;
        connection.isSerializing = true;
        buffer.putLong(monitor.selfUid())
                .putInt((int) peer.peer.uid())
                .put((byte) (kind
                        | (content == LossReporter.REPORT ? LOSS_FLAG : 0)
                        | (connection.isControl ? CONTROL_FLAG : 0)))
                .putShort((short) generation)
                .putInt(kind == 0 ? connection.sent.incrementAndGet() : connection.sent.get())
                .putInt(peer.control.received.get())
                .putInt(peer.messages.received.get());
        stamped = connection;
    }

    @Override
    public void remoteMessageSent(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, int size, long time) {
        if (stamped != null) {
            stamped.isSerializing = false;
            PeerConnections.raise(stamped.maxBytes, size);
        }
    }

    @Override
    public void remoteReadMetadata(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, ByteBuffer buffer) {
        PeerConnections peer = monitor.peerWithUid(buffer.getLong());
        // The numbers of a message that was meant for an earlier process at this address mean nothing to this one.
        if (peer == null || buffer.getInt() != (int) monitor.selfUid()) {
            return;
        }
        int flags = buffer.get();
        Connection connection = peer.connection((flags & CONTROL_FLAG) != 0);
        int latest = connection.peerGeneration.get();
        short ahead = (short) (buffer.getShort() - latest);
        if (ahead < 0 && !connection.isControl) {
            monitor.onLateMessage();
            buffer.limit(0); // An instrument cannot drop a message, but Artery drops one whose buffer it cannot read.
            return;
        }
        PeerConnections.raise(connection.peerGeneration, latest + ahead);
        int number = buffer.getInt();
        if (!connection.isControl) {
            monitor.losses()
                    .onStamp(peer, number, (flags & (REQUEST_FLAG | ANSWER_FLAG)) == 0, (flags & LOSS_FLAG) != 0);
        }
        PeerConnections.raise(connection.received, number);
        peer.control.onAcknowledged(buffer.getInt());
        peer.messages.onAcknowledged(buffer.getInt());
        if (!peer.wasHeard.get()) {
            peer.wasHeard.set(true);
            peer.sendsStamps = true;
            monitor.onHeard(peer.peer.address());
            monitor.losses().onHeard(peer);
        }
        if ((flags & ANSWER_FLAG) != 0) {
            peer.hasAnswered.set(true);
        } else if ((flags & REQUEST_FLAG) != 0) {
            monitor.answer(peer, connection);
        }
    }

    @Override
    public void remoteMessageReceived(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, int size, long time) {
        Address peer =
                Artery.senderOfHandshake(message); // A restarted process sends nothing else until it is answered.
        if (peer != null) {
            monitor.onHeard(peer);
        }
    }
}
