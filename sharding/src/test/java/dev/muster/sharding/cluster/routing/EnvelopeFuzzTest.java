package dev.muster.sharding.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.cluster.handoff.LeaveStatus;
import dev.muster.sharding.cluster.transport.MessageChunk;
import dev.muster.sharding.cluster.transport.RemoteAsk;
import dev.muster.sharding.cluster.transport.StreamBatch;
import dev.muster.sharding.cluster.transport.StreamItem;
import dev.muster.sharding.cluster.transport.StreamItemCodec;
import java.io.NotSerializableException;
import java.util.Arrays;
import java.util.List;

/**
 * Checks that arbitrary bytes are either decoded as an envelope, including the messages of a batch, or rejected. The
 * first byte selects the kind of envelope. The normal build runs the committed inputs; with {@code JAZZER_FUZZ=1},
 * Jazzer searches for new ones.
 */
class EnvelopeFuzzTest {
    static final List<String> MANIFESTS = List.of("A", "E", "S", "L", "B", "C", "OB", "OO", "OC", "OR", "HP", "HD");
    private static final EnvelopeSerializer SERIALIZER = new EnvelopeSerializer(new ShardingStats());

    @FuzzTest(maxDuration = "60s")
    void any_bytes_are_an_envelope_that_comes_back_or_are_refused(byte[] bytes) throws NotSerializableException {
        if (bytes.length == 0) {
            return;
        }
        String manifest = MANIFESTS.get(Math.floorMod(bytes[0], MANIFESTS.size()));
        Object envelope;
        try {
            envelope = SERIALIZER.fromBinary(Arrays.copyOfRange(bytes, 1, bytes.length), manifest);
        } catch (NotSerializableException refused) {
            return;
        }

        String storedAs = SERIALIZER.manifest(envelope);
        assertThat(storedAs).isEqualTo(manifest.equals("S") ? "U" : manifest);
        assertThat(SERIALIZER.fromBinary(SERIALIZER.toBinary(envelope), storedAs))
                .isEqualTo(envelope);
        if (envelope instanceof StreamBatch batch) {
            readItems(batch);
        }
    }

    private static void readItems(StreamBatch batch) {
        Counting counting = new Counting();
        try {
            assertThat(StreamItemCodec.read(batch.items(), counting)).isEqualTo(counting.items);
        } catch (MalformedFrameException refused) {
            assertThat(counting.items).isLessThanOrEqualTo(batch.items().size());
        }
    }

    private static final class Counting implements StreamItemCodec.Handler {
        private int items;

        @Override
        public void onRequest(int shard, long epoch, RequestDelivery delivery, long ask, RemoteAsk.Timeouts timeouts) {
            assertThat(shard).isNotNegative();
            items++;
        }

        @Override
        public void onReply(StreamItem.Reply reply) {
            items++;
        }

        @Override
        public void onFlushMarker(StreamItem.FlushMarker flushMarker) {
            items++;
        }

        @Override
        public void onHandedBack(StreamItem.HandedBack request) {
            items++;
        }

        @Override
        public void onHandBackMarker(StreamItem.HandBackMarker marker) {
            items++;
        }

        @Override
        public void onAwaitSender(StreamItem.AwaitSender item) {
            items++;
        }

        @Override
        public void onLeaving(LeaveStatus status) {
            items++;
        }

        @Override
        public void onChunk(MessageChunk chunk) {
            assertThat(chunk.totalBytes()).isPositive();
            items++;
        }

        @Override
        public void onUnknownKind() {
            items++;
        }
    }
}
