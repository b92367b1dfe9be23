package dev.muster.membership.wire;

import dev.muster.membership.log.OneLineLogger;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The UDP socket of a {@link DatagramLane}. Each datagram ends with an HMAC-SHA256 under the <i>receiver's</i> key, which
 * is random for each process and leaves it only over Artery. The reader therefore rejects a stranger's datagram without
 * parsing it, and so does a later process at the same address.
 *
 * <p>One thread may send while another one reads. Sending never blocks.
 */
public final class LaneSocket implements Closeable {
    private static final Logger LOG = OneLineLogger.of(LaneSocket.class);
    private static final String ALGORITHM = "HmacSHA256";
    private static final int SIGNATURE_BYTES = 16;

    /** A collector gets the ballots of all members at once. The operating system may grant less. */
    private static final int RECEIVE_BUFFER_BYTES = 1 << 20;

    /** A flood of datagrams delays a tick by no more than this many. */
    private static final int MAX_BURST = 1_024;

    private final Selector selector;
    private final @Nullable DatagramChannel channel;
    private final byte[] key;
    private final Mac signer = newMac();
    private final Mac verifier = newMac();

    /** Receives the results of {@link #readUntilClosed}. No method may block. */
    public interface Listener {
        void onPacket(byte[] packet);

        /** Reports a datagram without a valid signature. */
        void onRejected();

        void onTick();
    }

    private LaneSocket(Selector selector, @Nullable DatagramChannel channel) {
        this.selector = selector;
        this.channel = channel;
        this.key = new byte[channel == null ? 0 : LanePacket.KEY_BYTES];
        new SecureRandom().nextBytes(key);
    }

    /** Opens a socket. If {@code address} is null or cannot be bound, the socket has no key and only ticks. */
    public static LaneSocket open(@Nullable InetSocketAddress address, Consumer<Exception> onBindFailure) {
        try {
            Selector selector = Selector.open();
            return new LaneSocket(selector, address == null ? null : bind(selector, address, onBindFailure));
        } catch (IOException failure) {
            throw new UncheckedIOException("Failed to open a selector for lease datagrams", failure);
        }
    }

    private static @Nullable DatagramChannel bind(
            Selector selector, InetSocketAddress address, Consumer<Exception> onFailure) {
        DatagramChannel channel = null;
        try {
            channel = DatagramChannel.open();
            channel.setOption(StandardSocketOptions.SO_RCVBUF, RECEIVE_BUFFER_BYTES);
            channel.bind(address).configureBlocking(false).register(selector, SelectionKey.OP_READ);
            return channel;
        } catch (IOException | IllegalArgumentException failure) {
            closeOrLog(channel);
            onFailure.accept(failure);
            return null;
        }
    }

    /** Returns the key with which datagrams to this socket must be signed, which is empty if it is not bound. */
    public byte[] key() {
        return key.clone();
    }

    /** Signs and sends a packet, and returns the size of the datagram, or 0 if the operating system has refused it. */
    public int send(InetSocketAddress to, byte[] receiverKey, byte[] packet) {
        ByteBuffer datagram = ByteBuffer.allocate(packet.length + SIGNATURE_BYTES);
        datagram.put(packet).put(sign(signer, receiverKey, packet)).flip();
        try {
            return channel == null ? 0 : channel.send(datagram, to);
        } catch (IOException | IllegalArgumentException unsendable) {
            return 0;
        }
    }

    /** Reads datagrams, and ticks in between so that the ticks depend on no other thread. */
    public void readUntilClosed(Duration tickInterval, Listener listener) {
        ByteBuffer buffer = ByteBuffer.allocate(DatagramLane.MAX_PACKET_BYTES + SIGNATURE_BYTES);
        long nextTickNanos = System.nanoTime() + tickInterval.toNanos();
        while (selector.isOpen()) {
            long waitNanos = nextTickNanos - System.nanoTime();
            // After a pause, the answers that have arrived come before the tick.
            int count = 0;
            while (count < MAX_BURST && readDatagram(buffer, listener)) {
                count++;
            }
            if (waitNanos <= 0) {
                nextTickNanos = System.nanoTime() + tickInterval.toNanos();
                listener.onTick();
            } else {
                awaitDatagram(waitNanos);
            }
        }
    }

    private boolean readDatagram(ByteBuffer buffer, Listener listener) {
        try {
            if (channel == null || channel.receive(buffer.clear()) == null) {
                return false;
            }
        } catch (IOException closedOrReset) {
            return false;
        }
        byte[] packet = new byte[Math.max(0, buffer.position() - SIGNATURE_BYTES)];
        byte[] signature = new byte[buffer.position() - packet.length];
        buffer.flip().get(packet).get(signature);
        if (MessageDigest.isEqual(signature, sign(verifier, key, packet))) {
            listener.onPacket(packet);
        } else {
            listener.onRejected();
        }
        return true;
    }

    private void awaitDatagram(long waitNanos) {
        try {
            Thread.interrupted(); // The flag would end every wait at once.
            selector.select(ready -> {}, TimeUnit.NANOSECONDS.toMillis(waitNanos) + 1);
        } catch (ClosedSelectorException closed) {
            // The loop ends.
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static byte[] sign(Mac mac, byte[] key, byte[] packet) {
        try {
            mac.init(new SecretKeySpec(key, ALGORITHM));
            return Arrays.copyOf(mac.doFinal(packet), SIGNATURE_BYTES);
        } catch (GeneralSecurityException rejected) {
            throw new AssertionError(ALGORITHM + " accepts any key", rejected);
        }
    }

    /** Loads the provider now, so that the first datagram does not wait for it. */
    private static Mac newMac() {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(new byte[LanePacket.KEY_BYTES], ALGORITHM));
            return mac;
        } catch (GeneralSecurityException missing) {
            throw new AssertionError("every JDK has " + ALGORITHM, missing);
        }
    }

    /** Frees the port and ends {@link #readUntilClosed}. Idempotent. */
    @Override
    public void close() {
        closeOrLog(selector); // A registered channel would keep its port.
        closeOrLog(channel);
    }

    private static void closeOrLog(@Nullable Closeable resource) {
        try {
            if (resource != null) {
                resource.close();
            }
        } catch (IOException failure) {
            LOG.debug("Failed to close the socket for lease datagrams", failure);
        }
    }
}
