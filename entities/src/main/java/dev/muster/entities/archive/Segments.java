package dev.muster.entities.archive;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.DeliveryRecordCodec;
import dev.muster.entities.delivery.FirstRecordFormat;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Packs replies into segments, which are the unit in which an archive writes and reads them. */
@Pure
final class Segments {
    private static final int MAX_REPLIES = 512;
    private static final int MAX_SEGMENT_BYTES = 256 << 10;
    private static final int MAX_REPLY_BYTES = 1 << 20;

    private Segments() {}

    /** Omits the replies to timed keys, which need no archive. */
    static List<List<StoredReply>> pack(List<StoredReply> replies) {
        List<List<StoredReply>> segments = new ArrayList<>();
        List<StoredReply> current = List.of();
        long bytes = 0;
        for (StoredReply reply : replies) {
            if (reply.key().isTimed()) {
                continue;
            }
            if (current.isEmpty() || current.size() == MAX_REPLIES || bytes >= MAX_SEGMENT_BYTES) {
                current = new ArrayList<>();
                segments.add(current);
                bytes = 0;
            }
            StoredReply kept = reply.answer().value().size() > MAX_REPLY_BYTES ? withoutValue(reply) : reply;
            current.add(kept);
            bytes += kept.estimatedBytes();
        }
        return segments;
    }

    private static StoredReply withoutValue(StoredReply reply) {
        EncodedReply refusal = EncodedReply.failure(
                ReplyStatus.FORGOTTEN,
                "the request with the idempotency key [" + reply.key().text()
                        + "] has run, but its reply is no longer kept, because it is larger than 1 MiB");
        return new StoredReply(reply.key(), reply.requestName(), reply.repliedAtMillis(), refusal);
    }

    static byte[] encode(List<StoredReply> segment) {
        FrameWriter out = new FrameWriter(DeliveryRecordCodec.VERSION);
        DeliveryRecordCodec.write(new DeliveryRecord(0, segment, List.of()), out);
        return out.toBytes();
    }

    /** Returns the replies by their keys. */
    static Map<String, StoredReply> decode(byte[] bytes) {
        Map<String, StoredReply> replies = new HashMap<>();
        FrameReader in = new FrameReader(bytes, DeliveryRecordCodec.VERSION);
        (in.version() == 1 ? FirstRecordFormat.readChanges(in) : DeliveryRecordCodec.read(in))
                .replies()
                .forEach(reply -> replies.put(reply.key().text(), reply));
        return replies;
    }
}
