package dev.muster.membership.resolver;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.serialization.JSerializer;

/**
 * A large user message whose deserialization blocks until the test releases it. This stalls the stream that carries it,
 * so later messages queue up at the sender.
 *
 * @param readable the latch that unblocks deserialization
 */
public record HeldUp(CountDownLatch readable) {
    static final int BYTES = 100_000;
    private static volatile CountDownLatch latch = new CountDownLatch(0);

    /** Creates a message that blocks the stream until its latch is counted down. */
    public static HeldUp untilReleased() {
        latch = new CountDownLatch(1);
        return new HeldUp(latch);
    }

    /** Both nodes run in one JVM and share a static latch, so the bytes need not identify it. */
    public static final class Serializer extends JSerializer {
        @Override
        public int identifier() {
            return 772_001;
        }

        @Override
        public boolean includeManifest() {
            return false;
        }

        @Override
        public byte[] toBinary(Object message) {
            return new byte[BYTES];
        }

        @Override
        public Object fromBinaryJava(byte[] bytes, Class<?> manifest) {
            CountDownLatch held = latch;
            try {
                if (!held.await(60, TimeUnit.SECONDS)) {
                    throw new AssertionError("never released");
                }
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
            return new HeldUp(held);
        }
    }
}
