package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.DeliveryKey;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestDelivery.Purpose;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.cluster.handoff.LeaveStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the messages of a batch. Each message is prefixed with its length, so that a reader can skip
 * kinds and fields that a newer release has added.
 */
public final class StreamItemCodec {
    /** The version of the frame that holds the messages of a batch. */
    static final int VERSION = 1;

    /** A frame that contains no messages. */
    static final Cbor NO_ITEMS = new Cbor(new FrameWriter(VERSION).toBytes());

    private static final int MAX_LENGTH_PREFIX_BYTES = 5;

    private static final int REQUEST = 1;
    private static final int REPLY = 2;
    private static final int FLUSH_MARKER = 3;
    // Kind 4 is retired.
    private static final int CHUNK = 5;
    private static final int IDEMPOTENT_REQUEST = 6;
    private static final int OUTBOX_MESSAGE = 7;
    private static final int SETTLEMENT_QUERY = 8;

    private static final int POLL = 9;
    private static final int HANDED_BACK = 10;
    private static final int HAND_BACK_MARKER = 11;
    private static final int LEAVING = 12;
    private static final int AWAIT_SENDER = 13;
    /** A prefix with a request context, which the kind of the message and its fields follow. */
    private static final int WITH_CONTEXT = 14;

    private static final int MAX_KIND = 127;
    private static final int MAX_FINGERPRINT_BYTES = 1024;
    /** The purposes in the order of their wire codes. */
    private static final List<Purpose> PURPOSES = List.of(Purpose.CALL, Purpose.QUERY, Purpose.SUPERVISION);

    /** The code of the purpose that is followed by two pipe epochs, and a call site with its two marks. */
    private static final int PIPE_RESULT = 3;

    /** The code of the purpose that is followed by the hash of its sender. */
    private static final int CALL_FROM_ENTITY = 4;

    /** The code that is followed by the asks of an earlier run, and then by the purpose itself. */
    private static final int RERUN = 5;

    private static final List<LeaveStatus.Stage> STAGES = List.of(LeaveStatus.Stage.values());

    /** The maximum size of a chunked message: the largest value plus room for the names and headers. */
    private static final int MAX_MESSAGE_BYTES = WireCodec.MAX_VALUE_BYTES + (64 << 10);

    /** The correlation id of a tell. No ask has this id. */
    static final long NO_CORRELATION_ID = 0;

    private StreamItemCodec() {}

    /** Receives the decoded messages. A decoded request has no reply target yet. */
    public interface Handler {
        /**
         * Receives a request.
         *
         * @param correlationId the id that the reply must carry, or 0 for a tell
         */
        void onRequest(
                int shard, long epoch, RequestDelivery delivery, long correlationId, RemoteAsk.Timeouts timeouts);

        void onReply(StreamItem.Reply reply);

        void onFlushMarker(StreamItem.FlushMarker flushMarker);

        void onHandedBack(StreamItem.HandedBack request);

        void onHandBackMarker(StreamItem.HandBackMarker marker);

        void onAwaitSender(StreamItem.AwaitSender item);

        void onLeaving(LeaveStatus status);

        /**
         * Receives a chunk of a large message. Once all chunks have arrived, {@link #readReassembled} decodes the
         * message.
         */
        void onChunk(MessageChunk chunk);

        /** Called for a message kind that this release does not support. */
        void onUnknownKind();
    }

    /**
     * Encodes one message, without its length prefix.
     *
     * @throws UnserializableMessage if the item is a request that cannot be encoded
     */
    static Cbor write(StreamItem item, ProtocolRegistry protocols) {
        RequestContext context = contextOf(item);
        FrameWriter out = context.isEmpty() // The kind takes the place of the frame version.
                ? new FrameWriter(kindOf(item))
                : new FrameWriter(WITH_CONTEXT)
                        .writeString(ContextText.encode(context))
                        .writeVarint(kindOf(item));
        if (item instanceof StreamItem.Request request) {
            RequestDelivery delivery = request.delivery();
            out.writeVarint(request.shard())
                    .writeVarint(request.epoch())
                    .writeString(delivery.entityType())
                    .writeString(delivery.entityId())
                    .writeVarint(delivery.replyTo().correlationId());
            WireFields.write(delivery.encodeRequest(protocols), out);
            writeKey(delivery.key(), out);
            writeOptionalFields(delivery, out);
        } else if (item instanceof StreamItem.Reply reply) {
            out.writeVarint(reply.correlationId());
            WireFields.write(reply.answer(), out);
        } else if (item instanceof StreamItem.FlushMarker flushMarker) {
            out.writeString(flushMarker.entityType())
                    .writeVarint(flushMarker.shard())
                    .writeVarint(flushMarker.epoch())
                    .writeVarint(flushMarker.round());
            if (!flushMarker.presentStays().isEmpty()) {
                out.writeVarint(flushMarker.presentStays().size());
                flushMarker.presentStays().forEach(out::writeVarint);
            }
        } else if (item instanceof StreamItem.HandedBack request) {
            writeHandedBack(request, protocols, out);
        } else if (item instanceof StreamItem.HandBackMarker marker) {
            out.writeString(marker.entityType())
                    .writeVarint(marker.shard())
                    .writeVarint(marker.epoch())
                    .writeVarint(marker.isEcho() ? 1 : 0);
        } else if (item instanceof StreamItem.AwaitSender await) {
            out.writeString(await.entityType())
                    .writeVarint(await.shard())
                    .writeVarint(await.epoch())
                    .writeString(await.recipientType())
                    .writeVarint(await.recipientShards().size());
            await.recipientShards().forEach(out::writeVarint);
            out.writeVarint(await.isOver() ? 1 : 0);
        } else if (item instanceof StreamItem.Leaving leaving) {
            writeLeaveStatus(leaving.status(), out);
        }
        return new Cbor(out.toBytes());
    }

    private static void writeLeaveStatus(LeaveStatus status, FrameWriter out) {
        out.writeVarint(STAGES.indexOf(status.stage()))
                .writeVarint(status.handedOff().size());
        status.handedOff().forEach((typeName, shards) -> {
            out.writeString(typeName).writeVarint(shards.size());
            shards.forEach(out::writeVarint);
        });
        out.writeVarint(status.idleVersion()).writeVarint(status.question()).writeVarint(status.answer());
    }

    private static LeaveStatus readLeaveStatus(FrameReader in) {
        LeaveStatus.Stage stage = STAGES.get((int) in.readVarintAtMost(STAGES.size() - 1));
        Map<String, List<Integer>> handedOff = new TreeMap<>();
        for (long left = in.readVarint(); left > 0; left--) {
            handedOff.put(WireFields.readName(in), readShards(in));
        }
        return new LeaveStatus(stage, handedOff, in.readVarint(), in.readVarint(), in.readVarint());
    }

    private static List<Integer> readShards(FrameReader in) {
        List<Integer> shards = new ArrayList<>();
        for (long left = in.readVarint(); left > 0; left--) {
            shards.add(WireFields.readShard(in));
        }
        return shards;
    }

    private static List<Integer> readStays(FrameReader in, int end) {
        List<Integer> stays = new ArrayList<>();
        for (long left = in.hasMoreInSection(end) ? in.readVarint() : 0; left > 0; left--) {
            stays.add((int) in.readVarintAtMost(Integer.MAX_VALUE));
        }
        return stays;
    }

    private static int readStay(FrameReader in, int end) {
        return in.hasMoreInSection(end) ? (int) in.readVarintAtMost(Integer.MAX_VALUE) : RequestDelivery.NO_STAY;
    }

    /** Returns whether a request without a key needs the fields that follow its timeout. */
    private static boolean hasPurposeOrStay(RequestDelivery delivery) {
        return delivery.key() == null
                && (!delivery.purpose().equals(Purpose.CALL)
                        || delivery.sender() != null
                        || delivery.senderStay() != RequestDelivery.NO_STAY);
    }

    private static void writePurposeAndStay(RequestDelivery delivery, FrameWriter out) {
        writePurpose(delivery.purposeForOtherNode(), out);
        if (delivery.senderStay() != RequestDelivery.NO_STAY) {
            out.writeVarint(delivery.senderStay());
        }
    }

    private static RequestContext contextOf(StreamItem item) {
        return item instanceof StreamItem.OfEntity request ? request.delivery().context() : RequestContext.empty();
    }

    private static void writeHandedBack(StreamItem.HandedBack request, ProtocolRegistry protocols, FrameWriter out) {
        RequestDelivery delivery = request.delivery();
        out.writeVarint(request.shard())
                .writeVarint(request.epoch())
                .writeString(delivery.entityType())
                .writeString(delivery.entityId())
                .writeVarint(request.correlationId());
        if (request.isTell()) {
            WireFields.write(delivery.encodeRequest(protocols), out);
            if (hasPurposeOrStay(delivery)) {
                writePurposeAndStay(delivery, out.writeString(delivery.trace()));
            } else {
                writeTrace(delivery, out);
            }
        } else {
            out.writeString(delivery.key() instanceof IdempotencyKey key ? key.text() : "");
        }
    }

    private static StreamItem.HandedBack readHandedBack(FrameReader in, int end, RequestContext context) {
        int shard = WireFields.readShard(in);
        long epoch = in.readVarint();
        String entityType = WireFields.readName(in);
        String entityId = WireFields.readName(in);
        long correlationId = in.readVarint();
        EncodedValue request =
                correlationId == NO_CORRELATION_ID ? WireFields.readEncoded(in) : SettlementQueryKey.NO_REQUEST;
        String keyText = correlationId == NO_CORRELATION_ID ? "" : WireFields.readName(in);
        if (keyText.length() > IdempotencyKey.MAX_LENGTH) {
            throw new MalformedFrameException("an idempotency key has " + keyText.length() + " characters");
        }
        IdempotencyKey key = keyText.isEmpty() ? null : new IdempotencyKey(keyText, 0);
        RequestDelivery delivery =
                new RequestDelivery(entityType, entityId, request, ReplyTo.IGNORE, key, readTrace(in, end));
        return new StreamItem.HandedBack(
                shard,
                epoch,
                delivery.withContext(context).withPurpose(readPurpose(in, end)).withSender(null, readStay(in, end)),
                correlationId);
    }

    /**
     * Writes the trace and, for an ask, the remaining timeout, the key's fingerprint, the time left for all attempts and
     * the caller. A request without a key has its purpose and its sender's stay in place of the last three. The timeout
     * of a tell is ignored.
     */
    private static void writeOptionalFields(RequestDelivery delivery, FrameWriter out) {
        long remainingMillis = delivery.replyTo().remainingMillis();
        if (remainingMillis < 0 && !hasPurposeOrStay(delivery)) {
            writeTrace(delivery, out);
        } else {
            out.writeString(delivery.trace()).writeVarint(remainingMillis < 0 ? Integer.MAX_VALUE : remainingMillis);
            if (hasPurposeOrStay(delivery)) {
                writePurposeAndStay(delivery, out);
            }
            if (delivery.key() instanceof IdempotencyKey key) {
                RequestFingerprint fingerprint = key.fingerprint();
                out.writeBytes(fingerprint == null ? new byte[0] : fingerprint.toBytes());
                if (delivery.replyTo() instanceof ExpiringAsk ask) {
                    out.writeVarint(ask.callerRemainingMillis());
                    if (fingerprint != null) {
                        out.writeZigzag(fingerprint.principal())
                                .writeZigzag(fingerprint.separateContext())
                                .writeVarint(fingerprint.sender());
                    }
                }
            }
        }
    }

    /** Writes the trace context as a trailing field, if there is one. Releases that do not support it skip it. */
    private static void writeTrace(RequestDelivery delivery, FrameWriter out) {
        if (!delivery.trace().isEmpty()) {
            out.writeString(delivery.trace());
        }
    }

    private static String readTrace(FrameReader in, int end) {
        return in.hasMoreInSection(end) ? WireFields.readTrace(in) : TraceContext.NONE;
    }

    private static void writePurpose(Purpose purpose, FrameWriter out) {
        if (purpose instanceof RequestDelivery.Rerun rerun) {
            writePurpose(rerun.first(), out.writeVarint(RERUN).writeString(rerun.sentAsks()));
        } else if (purpose instanceof RequestDelivery.PipeResult result) {
            out.writeVarint(PIPE_RESULT).writeZigzag(result.epoch()).writeZigzag(result.otherEpoch());
            RequestDelivery.PipeSite site = result.site();
            out.writeZigzag(site.id()).writeZigzag(site.earlierMark()).writeZigzag(site.ownMark());
        } else if (purpose instanceof RequestDelivery.CallFromEntity call) {
            out.writeVarint(CALL_FROM_ENTITY).writeVarint(call.senderHash());
        } else {
            out.writeVarint(PURPOSES.indexOf(purpose));
        }
    }

    private static Purpose readPurpose(FrameReader in, int end) {
        long code = in.hasMoreInSection(end) ? in.readVarint() : 0;
        if (code == RERUN) {
            String sentAsks = in.readString(RequestDelivery.MAX_SENT_ASKS_LENGTH);
            return new RequestDelivery.Rerun(readPurposeOfCode(in.readVarint(), in), sentAsks);
        }
        return readPurposeOfCode(code, in);
    }

    private static Purpose readPurposeOfCode(long code, FrameReader in) {
        if (code == PIPE_RESULT) {
            return new RequestDelivery.PipeResult(
                    in.readZigzag(),
                    in.readZigzag(),
                    new RequestDelivery.PipeSite(in.readZigzag(), in.readZigzag(), in.readZigzag()));
        }
        if (code == CALL_FROM_ENTITY) {
            return new RequestDelivery.CallFromEntity((int) in.readVarintAtMost(Integer.MAX_VALUE));
        }
        return code > 0 && code < PURPOSES.size() ? PURPOSES.get((int) code) : Purpose.CALL;
    }

    private static void writeKey(@Nullable DeliveryKey key, FrameWriter out) {
        if (key instanceof IdempotencyKey idempotencyKey) {
            WireFields.write(idempotencyKey, out);
        } else if (key instanceof OutboxMessageKey outboxKey) {
            WireFields.write(outboxKey, out);
        } else if (key instanceof SettlementQueryKey queryKey) {
            WireFields.write(queryKey, out);
        } else if (key instanceof WatchKey watchKey) {
            WireFields.write(watchKey, out);
        }
    }

    private static @Nullable DeliveryKey readKey(int kind, FrameReader in) {
        return switch (kind) {
            case IDEMPOTENT_REQUEST -> WireFields.readIdempotencyKey(in);
            case OUTBOX_MESSAGE -> WireFields.readOutboxMessageKey(in);
            case SETTLEMENT_QUERY -> WireFields.readSettlementQueryKey(in);
            case POLL -> WireFields.readWatchKey(in);
            default -> null;
        };
    }

    /** Encodes a chunk of an encoded message, without its length prefix. */
    static Cbor write(MessageChunk chunk) {
        return new Cbor(new FrameWriter(CHUNK)
                .writeVarint(chunk.offset())
                .writeVarint(chunk.totalBytes())
                .writeBytes(chunk.bytes().bytes())
                .toBytes());
    }

    /** Returns an upper bound of the bytes that a message occupies in a batch, including its length prefix. */
    static int maxSizeInBatch(Cbor frame) {
        return MAX_LENGTH_PREFIX_BYTES + frame.size();
    }

    /**
     * Decodes the messages of a batch and passes them to the handler.
     *
     * @return the number of messages
     * @throws MalformedFrameException if a message is malformed; the preceding ones have already been handled
     */
    public static int read(Cbor items, Handler handler) {
        FrameReader in = new FrameReader(items.bytes(), VERSION);
        int count = 0;
        while (in.remaining() > 0) {
            int end = in.beginSection(in.remaining());
            int kind = (int) in.readVarintAtMost(MAX_KIND);
            if (kind == CHUNK) {
                MessageChunk chunk = readChunk(in);
                in.endSection(end);
                handler.onChunk(chunk);
            } else {
                readItem(kind, in, end, handler);
            }
            count++;
        }
        return count;
    }

    /**
     * Decodes a message that was reassembled from chunks and passes it to the handler.
     *
     * @throws MalformedFrameException if the message is malformed
     */
    static void readReassembled(Cbor message, Handler handler) {
        FrameReader in = new FrameReader(message.bytes(), MAX_KIND);
        readItem(in.version(), in, message.size(), handler);
    }

    private static void readItem(int firstKind, FrameReader in, int end, Handler handler) {
        RequestContext context = firstKind == WITH_CONTEXT ? ContextText.read(in) : RequestContext.empty();
        int kind = firstKind == WITH_CONTEXT ? (int) in.readVarintAtMost(MAX_KIND) : firstKind;
        switch (kind) {
            case REQUEST, IDEMPOTENT_REQUEST, OUTBOX_MESSAGE, SETTLEMENT_QUERY, POLL ->
                readRequest(in, end, kind, context, handler);
            case REPLY -> {
                StreamItem.Reply reply = new StreamItem.Reply(in.readVarint(), WireFields.readReply(in));
                in.endSection(end);
                handler.onReply(reply);
            }
            case FLUSH_MARKER -> {
                StreamItem.FlushMarker flushMarker = new StreamItem.FlushMarker(
                        WireFields.readName(in),
                        WireFields.readShard(in),
                        in.readVarint(),
                        in.readVarint(),
                        readStays(in, end));
                in.endSection(end);
                handler.onFlushMarker(flushMarker);
            }
            case HANDED_BACK -> {
                StreamItem.HandedBack request = readHandedBack(in, end, context);
                in.endSection(end);
                handler.onHandedBack(request);
            }
            case HAND_BACK_MARKER -> {
                StreamItem.HandBackMarker marker = new StreamItem.HandBackMarker(
                        WireFields.readName(in),
                        WireFields.readShard(in),
                        in.readVarint(),
                        in.readVarintAtMost(1) == 1);
                in.endSection(end);
                handler.onHandBackMarker(marker);
            }
            case AWAIT_SENDER -> {
                StreamItem.AwaitSender item = new StreamItem.AwaitSender(
                        WireFields.readName(in),
                        WireFields.readShard(in),
                        in.readVarint(),
                        WireFields.readName(in),
                        readShards(in),
                        in.readVarintAtMost(1) == 1);
                in.endSection(end);
                handler.onAwaitSender(item);
            }
            case LEAVING -> {
                LeaveStatus status = in.hasMoreInSection(end) ? readLeaveStatus(in) : LeaveStatus.UNCOORDINATED;
                in.endSection(end);
                handler.onLeaving(status);
            }
            default -> {
                in.endSection(end);
                handler.onUnknownKind();
            }
        }
    }

    private static MessageChunk readChunk(FrameReader in) {
        int from = (int) in.readVarintAtMost(MAX_MESSAGE_BYTES);
        int total = (int) in.readVarintAtMost(MAX_MESSAGE_BYTES);
        MessageChunk chunk = new MessageChunk(from, total, WireFields.readBatchPayload(in));
        if (chunk.bytes().size() == 0 || chunk.endOffset() > total) {
            throw new MalformedFrameException("a chunk of " + chunk.bytes().size() + " bytes at offset " + from
                    + " is invalid for a message of " + total + " bytes");
        }
        return chunk;
    }

    private static void readRequest(FrameReader in, int end, int kind, RequestContext context, Handler handler) {
        int shard = WireFields.readShard(in);
        long epoch = in.readVarint();
        String entityType = WireFields.readName(in);
        String entityId = WireFields.readName(in);
        long correlationId = in.readVarint();
        EncodedValue request = WireFields.readEncoded(in);
        DeliveryKey key = readKey(kind, in);
        String trace = readTrace(in, end);
        long timeoutMillis = in.hasMoreInSection(end) ? in.readVarintAtMost(Integer.MAX_VALUE) : -1;
        if (key instanceof IdempotencyKey idempotencyKey && in.hasMoreInSection(end)) {
            byte[] fingerprint = in.readBytes(MAX_FINGERPRINT_BYTES);
            key = fingerprint.length == 0
                    ? key
                    : idempotencyKey.withFingerprint(RequestFingerprint.fromBytes(fingerprint));
        }
        long callerTimeoutMillis = timeoutMillis;
        if (key instanceof IdempotencyKey) {
            callerTimeoutMillis = in.hasMoreInSection(end) ? in.readVarintAtMost(Integer.MAX_VALUE) : -1;
        }
        if (key instanceof IdempotencyKey keyed && keyed.fingerprint() != null && in.hasMoreInSection(end)) {
            RequestFingerprint sent = keyed.fingerprint().withPrincipal(in.readZigzag());
            key = keyed.withFingerprint(
                    in.hasMoreInSection(end)
                            ? sent.withSeparateContext(in.readZigzag()).withSender(in.readVarint())
                            : sent);
        }
        Purpose purpose = key == null ? readPurpose(in, end) : Purpose.CALL;
        int senderStay = key == null ? readStay(in, end) : RequestDelivery.NO_STAY;
        in.endSection(end);
        RequestDelivery delivery =
                new RequestDelivery(entityType, entityId, request, ReplyTo.IGNORE, key, trace).withContext(context);
        handler.onRequest(
                shard,
                epoch,
                delivery.withPurpose(purpose).withSender(null, senderStay),
                correlationId,
                new RemoteAsk.Timeouts(timeoutMillis, callerTimeoutMillis));
    }

    private static int kindOf(StreamItem item) {
        if (item instanceof StreamItem.Request request) {
            DeliveryKey key = request.delivery().key();
            if (key instanceof OutboxMessageKey) {
                return OUTBOX_MESSAGE;
            }
            if (key instanceof WatchKey) {
                return POLL;
            }
            return key instanceof SettlementQueryKey ? SETTLEMENT_QUERY : key == null ? REQUEST : IDEMPOTENT_REQUEST;
        }
        if (item instanceof StreamItem.HandedBack) {
            return HANDED_BACK;
        }
        if (item instanceof StreamItem.HandBackMarker) {
            return HAND_BACK_MARKER;
        }
        if (item instanceof StreamItem.AwaitSender) {
            return AWAIT_SENDER;
        }
        if (item instanceof StreamItem.Leaving) {
            return LEAVING;
        }
        return item instanceof StreamItem.Reply ? REPLY : FLUSH_MARKER;
    }
}
