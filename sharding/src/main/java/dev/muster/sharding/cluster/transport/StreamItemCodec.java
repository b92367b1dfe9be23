package dev.muster.sharding.cluster.transport;

import dev.muster.entities.foundation.request.DeliveryKey;
import dev.muster.entities.foundation.request.ExpiringAsk;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestDelivery.Purpose;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.UnknownExtensionException;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.cluster.handoff.LeaveStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the messages of a batch. Each has its length, its kind, its {@link Extensions} and its fields. A message
 * of an unknown kind, or with an unknown required extension, is refused without harming the others.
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
    private static final int CHUNK = 5;
    private static final int IDEMPOTENT_REQUEST = 6;
    private static final int OUTBOX_MESSAGE = 7;
    private static final int SETTLEMENT_QUERY = 8;

    private static final int POLL = 9;
    private static final int HANDED_BACK = 10;
    private static final int HAND_BACK_MARKER = 11;
    private static final int LEAVING = 12;
    private static final int AWAIT_SENDER = 13;

    private static final int MAX_KIND = 127;

    // The tags of the extensions, which only requests have so far.
    private static final int CONTEXT = 1;
    private static final int TRACE = 2;
    private static final int LAST_TAG = TRACE;
    /** The purposes in the order of their wire codes. */
    private static final List<Purpose> PURPOSES = List.of(Purpose.CALL, Purpose.QUERY, Purpose.SUPERVISION);

    /** The code of the purpose that is followed by two pipe epochs. */
    private static final int PIPE_RESULT = 3;

    /** The code of the purpose that is followed by the hash of its sender. */
    private static final int CALL_FROM_ENTITY = 4;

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

        /** Called for a message whose kind, or one of whose required extensions, this release does not know. */
        void onUnknownKind();
    }

    /**
     * Encodes one message, without its length prefix.
     *
     * @throws UnserializableMessage if the item is a request that cannot be encoded
     */
    static Cbor write(StreamItem item, ProtocolRegistry protocols) {
        FrameWriter out = new FrameWriter(kindOf(item)); // The kind takes the place of the frame version.
        extensionsOf(item).write(out);
        if (item instanceof StreamItem.Request request) {
            RequestDelivery delivery = request.delivery();
            out.writeVarint(request.shard())
                    .writeVarint(request.epoch())
                    .writeString(delivery.entityType())
                    .writeString(delivery.entityId())
                    .writeVarint(delivery.replyTo().correlationId());
            writeKey(delivery.key(), out);
            writeTimeouts(delivery, out);
            writeContent(delivery, protocols, out);
        } else if (item instanceof StreamItem.Reply reply) {
            out.writeVarint(reply.correlationId());
            WireFields.write(reply.answer(), out);
        } else if (item instanceof StreamItem.FlushMarker flushMarker) {
            out.writeString(flushMarker.entityType())
                    .writeVarint(flushMarker.shard())
                    .writeVarint(flushMarker.epoch())
                    .writeVarint(flushMarker.round());
            out.writeVarint(flushMarker.presentStays().size());
            flushMarker.presentStays().forEach(out::writeVarint);
            out.writeVarint(flushMarker.idleStreams());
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
        return new Cbor(out.finish());
    }

    private static Extensions extensionsOf(StreamItem item) {
        if (!(item instanceof StreamItem.OfEntity request)) {
            return Extensions.NONE;
        }
        RequestDelivery delivery = request.delivery();
        return WireFields.withTrace(
                WireFields.withContext(delivery.skipped(), CONTEXT, delivery.context()), TRACE, delivery.trace());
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
            handedOff.put(WireFields.readName(in), readNumbers(in));
        }
        return new LeaveStatus(stage, handedOff, in.readVarint(), in.readVarint(), in.readVarint());
    }

    private static List<Integer> readNumbers(FrameReader in) {
        List<Integer> numbers = new ArrayList<>();
        for (long left = in.readVarint(); left > 0; left--) {
            numbers.add((int) in.readVarintAtMost(Integer.MAX_VALUE));
        }
        return numbers;
    }

    /** Only a request without a key has a purpose and its sender's stay. */
    private static void writeContent(RequestDelivery delivery, ProtocolRegistry protocols, FrameWriter out) {
        boolean hasKey = delivery.key() != null;
        writePurpose(hasKey ? Purpose.CALL : delivery.purposeForOtherNode(), out);
        out.writeVarint(hasKey ? RequestDelivery.NO_STAY : delivery.senderStay());
        WireFields.write(delivery.encodeRequest(protocols), out);
    }

    private static RequestDelivery readContent(
            String entityType, String entityId, @Nullable DeliveryKey key, Extensions extensions, FrameReader in) {
        Purpose purpose = readPurpose(in);
        int senderStay = (int) in.readVarintAtMost(Integer.MAX_VALUE);
        EncodedValue request = WireFields.readEncoded(in);
        return new RequestDelivery(
                        entityType, entityId, request, ReplyTo.IGNORE, key, WireFields.traceIn(extensions, TRACE))
                .withContext(WireFields.contextIn(extensions, CONTEXT))
                .withPurpose(purpose)
                .withSender(null, senderStay)
                .withSkipped(extensions.above(LAST_TAG));
    }

    private static void writeHandedBack(StreamItem.HandedBack request, ProtocolRegistry protocols, FrameWriter out) {
        RequestDelivery delivery = request.delivery();
        out.writeVarint(request.shard())
                .writeVarint(request.epoch())
                .writeString(delivery.entityType())
                .writeString(delivery.entityId())
                .writeVarint(request.correlationId());
        if (request.isTell()) {
            writeContent(delivery, protocols, out);
        } else {
            out.writeString(delivery.key() instanceof IdempotencyKey key ? key.text() : "");
        }
    }

    private static StreamItem.HandedBack readHandedBack(FrameReader in, Extensions extensions) {
        int shard = WireFields.readShard(in);
        long epoch = in.readVarint();
        String entityType = WireFields.readName(in);
        String entityId = WireFields.readName(in);
        long correlationId = in.readVarint();
        if (correlationId == NO_CORRELATION_ID) {
            return new StreamItem.HandedBack(
                    shard, epoch, readContent(entityType, entityId, null, extensions, in), correlationId);
        }
        // The sender still has an ask, and needs only what identifies it.
        String keyText = WireFields.readName(in);
        if (keyText.length() > IdempotencyKey.MAX_LENGTH) {
            throw new MalformedFrameException("an idempotency key has " + keyText.length() + " characters");
        }
        IdempotencyKey key = keyText.isEmpty() ? null : new IdempotencyKey(keyText, 0);
        RequestDelivery ask = new RequestDelivery(
                        entityType, entityId, SettlementQueryKey.NO_REQUEST, ReplyTo.IGNORE, key)
                .withContext(WireFields.contextIn(extensions, CONTEXT));
        return new StreamItem.HandedBack(shard, epoch, ask, correlationId);
    }

    /** Writes the time left for this attempt, and with an idempotency key for all attempts. Each is -1 if it is unknown. */
    private static void writeTimeouts(RequestDelivery delivery, FrameWriter out) {
        writeMillis(delivery.replyTo().remainingMillis(), out);
        if (delivery.key() instanceof IdempotencyKey) {
            writeMillis(delivery.replyTo() instanceof ExpiringAsk ask ? ask.callerRemainingMillis() : -1, out);
        }
    }

    private static void writeMillis(long millis, FrameWriter out) {
        out.writeVarint(Math.max(-1, millis) + 1);
    }

    private static long readMillis(FrameReader in) {
        return in.readVarintAtMost(Integer.MAX_VALUE + 1L) - 1;
    }

    private static void writePurpose(Purpose purpose, FrameWriter out) {
        if (purpose instanceof RequestDelivery.PipeResult result) {
            out.writeVarint(PIPE_RESULT).writeZigzag(result.epoch()).writeZigzag(result.otherEpoch());
        } else if (purpose instanceof RequestDelivery.CallFromEntity call) {
            out.writeVarint(CALL_FROM_ENTITY).writeVarint(call.senderHash());
        } else {
            out.writeVarint(PURPOSES.indexOf(purpose));
        }
    }

    private static Purpose readPurpose(FrameReader in) {
        long code = in.readVarint();
        if (code == PIPE_RESULT) {
            return new RequestDelivery.PipeResult(in.readZigzag(), in.readZigzag());
        }
        if (code == CALL_FROM_ENTITY) {
            return new RequestDelivery.CallFromEntity((int) in.readVarintAtMost(Integer.MAX_VALUE));
        }
        if (code < 0 || code >= PURPOSES.size()) {
            throw new MalformedFrameException("unknown purpose " + code);
        }
        return PURPOSES.get((int) code);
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

    private static void readItem(int kind, FrameReader in, int end, Handler handler) {
        try {
            Extensions extensions = Extensions.read(in, LAST_TAG);
            switch (kind) {
                case REQUEST, IDEMPOTENT_REQUEST, OUTBOX_MESSAGE, SETTLEMENT_QUERY, POLL ->
                    readRequest(in, end, kind, extensions, handler);
                case REPLY ->
                    handler.onReply(finish(in, end, new StreamItem.Reply(in.readVarint(), WireFields.readReply(in))));
                case HANDED_BACK -> handler.onHandedBack(finish(in, end, readHandedBack(in, extensions)));
                case FLUSH_MARKER ->
                    handler.onFlushMarker(finish(
                            in,
                            end,
                            new StreamItem.FlushMarker(
                                    WireFields.readName(in),
                                    WireFields.readShard(in),
                                    in.readVarint(),
                                    in.readVarint(),
                                    readNumbers(in),
                                    (int) in.readVarintAtMost((1 << OutboundStreams.PER_NODE) - 1))));
                case HAND_BACK_MARKER ->
                    handler.onHandBackMarker(finish(
                            in,
                            end,
                            new StreamItem.HandBackMarker(
                                    WireFields.readName(in),
                                    WireFields.readShard(in),
                                    in.readVarint(),
                                    in.readVarintAtMost(1) == 1)));
                case AWAIT_SENDER ->
                    handler.onAwaitSender(finish(
                            in,
                            end,
                            new StreamItem.AwaitSender(
                                    WireFields.readName(in),
                                    WireFields.readShard(in),
                                    in.readVarint(),
                                    WireFields.readName(in),
                                    readNumbers(in),
                                    in.readVarintAtMost(1) == 1)));
                case LEAVING -> handler.onLeaving(finish(in, end, readLeaveStatus(in)));
                default -> {
                    in.endSection(end);
                    handler.onUnknownKind();
                }
            }
        } catch (UnknownExtensionException refused) {
            in.endSection(end);
            handler.onUnknownKind();
        }
    }

    /** Returns a message after checking that its fields did not overrun it. */
    private static <T> T finish(FrameReader in, int end, T item) {
        in.endSection(end);
        return item;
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

    private static void readRequest(FrameReader in, int end, int kind, Extensions extensions, Handler handler) {
        int shard = WireFields.readShard(in);
        long epoch = in.readVarint();
        String entityType = WireFields.readName(in);
        String entityId = WireFields.readName(in);
        long correlationId = in.readVarint();
        DeliveryKey key = readKey(kind, in);
        long timeoutMillis = readMillis(in);
        long callerTimeoutMillis = key instanceof IdempotencyKey ? readMillis(in) : timeoutMillis;
        RequestDelivery delivery = readContent(entityType, entityId, key, extensions, in);
        in.endSection(end);
        handler.onRequest(
                shard, epoch, delivery, correlationId, new RemoteAsk.Timeouts(timeoutMillis, callerTimeoutMillis));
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
