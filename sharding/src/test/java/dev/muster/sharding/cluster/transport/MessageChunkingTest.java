package dev.muster.sharding.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends large and small messages through one stream, over a network that loses and duplicates batches, to a receiver
 * that restarts.
 */
@Tag("extended")
class MessageChunkingTest {
    private static final int SEEDS = 100;
    private static final int STEPS = 600;
    private static final int ENTITIES = 4;
    private static final int SHARDS = 2;

    /** A bug injected into the stream, which the test must detect. */
    private enum Fault {
        NONE,
        /** The receiver accepts the batches behind a gap, so the lost ones are never resent. */
        GAP_IGNORED,
        /** The sender lets small messages overtake large ones to the same entity. */
        ORDER_IGNORED
    }

    private record Sent(StreamPosition before, List<Object> content, int bytes) {}

    /** Thrown when a message arrives corrupted or out of order. */
    private static final class Wrong extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Wrong(String what) {
            super(what);
        }
    }

    @Test
    void messages_arrive_intact_and_in_entity_order_despite_network_loss() {
        int whole = 0;
        int passed = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            Stream stream = new Stream(seed, Fault.NONE);
            stream.disturb();
            whole += stream.whole;
            passed += stream.passed;

            assertThat(stream.lossesInCalm()).as("seed %d", seed).isZero();
            assertThat(stream.assembler.bufferedBytes()).as("seed %d", seed).isZero();
        }
        assertThat(whole).as("large messages that arrived").isGreaterThan(10 * SEEDS);
        assertThat(passed).as("small messages that passed large ones").isGreaterThan(10 * SEEDS);
    }

    @Test
    void the_check_detects_a_message_assembled_from_two_different_messages() {
        assertThatExceptionOfType(Wrong.class)
                .isThrownBy(() -> runAll(Fault.GAP_IGNORED))
                .withMessageContaining("two halves");
    }

    @Test
    void the_check_detects_a_small_message_overtaking_a_large_one_to_the_same_entity() {
        assertThatExceptionOfType(Wrong.class)
                .isThrownBy(() -> runAll(Fault.ORDER_IGNORED))
                .withMessageContaining("behind");
    }

    private static boolean isLarge(StreamItem item) {
        return item.payloadBytes() > MessageChunk.MAX_BYTES;
    }

    private static void runAll(Fault fault) {
        for (long seed = 0; seed < SEEDS; seed++) {
            new Stream(seed, fault).disturb();
        }
    }

    private static final class Stream {
        private final SplittableRandom random;
        private final Fault fault;
        private final Queue<StreamItem> queue = new ArrayDeque<>();
        private final List<Sent> network = new ArrayList<>();
        private final List<Sent> delivered = new ArrayList<>();
        /** The number of the last message that arrived, by entity. */
        private final Map<String, Integer> arrived = new HashMap<>();
        /** The number of the last flush marker that arrived, by shard. */
        private final Map<Integer, Integer> flushed = new TreeMap<>();

        private SendSequencer order = new SendSequencer(MessageChunkingTest::isLarge, (request, sign) -> {});
        private int largeFrom;
        private StreamPosition sent = StreamPosition.START;
        private ReceiveWindow window = new ReceiveWindow(StreamPosition.START);
        private ChunkAssembler assembler = new ChunkAssembler();
        private int lastNumber;
        private int offered;
        private int taken;
        private int whole;
        private int passed;

        Stream(long seed, Fault fault) {
            this.random = new SplittableRandom(seed);
            this.fault = fault;
        }

        void disturb() {
            for (int step = 0; step < STEPS; step++) {
                offer();
                send(random.nextInt(4));
                switch (random.nextInt(40)) {
                    case 0, 1, 2 -> lose();
                    case 3 -> network.addAll(delivered.subList(Math.max(0, delivered.size() - 3), delivered.size()));
                    case 4 -> restart();
                    default -> deliver();
                }
            }
        }

        /** Returns the number of new messages that are lost after the network has recovered. */
        int lossesInCalm() {
            sendAll();
            int before = offered - taken;
            for (int step = 0; step < 20; step++) {
                offer();
            }
            sendAll();
            return offered - taken - before;
        }

        private void sendAll() {
            while (send(1) || order.peekLarge() != null || !network.isEmpty()) {
                deliver();
            }
        }

        private void offer() {
            for (int count = random.nextInt(3); count > 0; count--) {
                lastNumber++;
                offered++;
                if (random.nextInt(10) == 0) {
                    queue.add(new StreamItem.FlushMarker("Text", random.nextInt(SHARDS), 1, lastNumber));
                    continue;
                }
                int entity = random.nextInt(ENTITIES);
                boolean isLarge = random.nextInt(4) == 0;
                int size = isLarge ? MessageChunk.MAX_BYTES * (2 + random.nextInt(2)) : 8;
                queue.add(new StreamItem.Request(entity % SHARDS, 1, message("e" + entity, lastNumber, size)));
            }
        }

        /** Creates a message whose payload is its number, repeated. */
        private static RequestDelivery message(String entityId, int number, int size) {
            ByteBuffer bytes = ByteBuffer.allocate(size);
            while (bytes.hasRemaining()) {
                bytes.putInt(number);
            }
            EncodedValue request = new EncodedValue(entityId, new Cbor(bytes.array()));
            return new RequestDelivery("Text", entityId, request, ReplyTo.IGNORE);
        }

        /** Sends one chunk and some small messages. Returns false if there is nothing to send. */
        private boolean send(int most) {
            List<Object> content = new ArrayList<>();
            int bytes = 0;
            if (order.peekLarge() instanceof StreamItem.Request large) {
                MessageChunk chunk =
                        MessageChunk.of(((EncodedValue) large.delivery().request()).cbor(), largeFrom);
                content.add(List.of(large, chunk));
                bytes += chunk.bytes().size();
                largeFrom = chunk.endOffset();
                if (chunk.isLast()) {
                    largeFrom = 0;
                    order.finishLarge();
                }
            }
            for (int room = most; room > 0; room--) {
                StreamItem item = fault == Fault.ORDER_IGNORED && queue.peek() != null && !isLarge(queue.peek())
                        ? queue.remove()
                        : order.pollSmall(queue::poll);
                if (item == null) {
                    break;
                }
                content.add(item);
                bytes += 8;
            }
            if (!content.isEmpty()) {
                network.add(new Sent(sent, content, bytes));
                sent = sent.plusBatch(content.size(), bytes);
            }
            return !content.isEmpty();
        }

        /** Loses some batches, so that the next one arrives behind a gap. The sender then resends from the gap on. */
        private void lose() {
            int count = Math.min(1 + random.nextInt(5), network.size());
            if (fault == Fault.GAP_IGNORED) {
                network.subList(0, count).clear();
            } else if (count < network.size()) {
                network.add(0, network.get(count));
            }
        }

        /** Restarts the receiver. A new incarnation gets a new stream. */
        private void restart() {
            network.clear();
            queue.clear();
            delivered.clear();
            order = new SendSequencer(MessageChunkingTest::isLarge, (request, sign) -> {});
            largeFrom = 0;
            sent = StreamPosition.START;
            window = new ReceiveWindow(StreamPosition.START);
            assembler = new ChunkAssembler();
        }

        private void deliver() {
            if (network.isEmpty()) {
                return;
            }
            Sent batch = network.remove(0);
            boolean isAccepted = fault == Fault.GAP_IGNORED
                    ? delivered.stream().noneMatch(earlier -> earlier.before().equals(batch.before()))
                    : window.onBatch(batch.before(), batch.content().size(), batch.bytes(), 0);
            delivered.add(batch);
            if (!isAccepted) {
                return;
            }
            for (Object part : batch.content()) {
                if (part instanceof StreamItem.Request small) {
                    passed += assembler.bufferedBytes() > 0 ? 1 : 0;
                    take(small, ((EncodedValue) small.delivery().request()).cbor());
                } else if (part instanceof StreamItem.FlushMarker last) {
                    taken++;
                    flushed.merge(last.shard(), (int) last.round(), Math::max);
                } else if (part instanceof List<?> pair && pair.get(0) instanceof StreamItem.Request large) {
                    Cbor message = assembler.addChunk((MessageChunk) pair.get(1));
                    if (message != null) {
                        whole++;
                        take(large, message);
                    }
                }
            }
        }

        private void take(StreamItem.Request request, Cbor message) {
            taken++;
            ByteBuffer bytes = ByteBuffer.wrap(message.bytes());
            int number = bytes.getInt();
            while (bytes.hasRemaining()) {
                if (bytes.getInt() != number) {
                    throw new Wrong("message " + number + " is made of two halves");
                }
            }
            String entityId = request.delivery().entityId();
            if (arrived.getOrDefault(entityId, 0) >= number) {
                throw new Wrong(number + " is behind " + arrived.get(entityId) + " to " + entityId);
            }
            if (flushed.getOrDefault(request.shard(), 0) >= number) {
                throw new Wrong(number + " is behind the last of shard " + request.shard());
            }
            arrived.put(entityId, number);
        }
    }
}
