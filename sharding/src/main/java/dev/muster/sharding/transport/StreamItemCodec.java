package dev.muster.sharding.transport;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.ProtocolRegistry;
import dev.muster.sharding.codec.WireCodec;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.request.DeliveryKey;
import dev.muster.sharding.request.IdempotencyKey;
import dev.muster.sharding.request.OutboxMessageKey;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.RequestDelivery;
import dev.muster.sharding.request.SettlementQueryKey;
import dev.muster.sharding.request.WireFields;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a batch as bytes: one after the other, each with its length in front, so that a reader can pass over kinds
 * and fields that are newer than itself.
 */
public final class StreamItemCodec {
    /** The version of the frame that holds the messages of a batch. */
    static final int VERSION = 1;

    /** A frame without messages. */
    static final Cbor NO_ITEMS = new Cbor(new FrameWriter(VERSION).toBytes());

    /** How many bytes the length of a message takes at most. */
    private static final int MAX_LENGTH_PREFIX_BYTES = 5;

    private static final int REQUEST = 1;
    private static final int REPLY = 2;
    private static final int FLUSH_MARKER = 3;
    private static final int RETURNED_TELL = 4;
    private static final int CHUNK = 5;
    /** A request with a key. */
    private static final int IDEMPOTENT_REQUEST = 6;
    /** A message that an entity has stored. */
    private static final int OUTBOX_MESSAGE = 7;
    /** Whether one will be sent again. */
    private static final int SETTLEMENT_QUERY = 8;

    private static final int MAX_KIND = 127;

    /** How many bytes a message that comes in pieces may have: the largest value, with room for its names. */
    private static final int MAX_MESSAGE_BYTES = WireCodec.MAX_VALUE_BYTES + (64 << 10);

    /** A number that no ask has. */
    static final long NO_CORRELATION_ID = 0;

    private StreamItemCodec() {}

    /** Takes what was read; a request still needs someone to answer to. */
    public interface Handler {
        /**
         * Receives a request.
         *
         * @param correlationId the number that the reply must have, or 0 for a tell
         * @param timeoutMillis how much longer the caller waits, or -1 if the sender did not include that
         */
        void onRequest(int shard, long epoch, RequestDelivery delivery, long correlationId, long timeoutMillis);

        void onReply(StreamItem.Reply reply);

        void onFlushMarker(StreamItem.FlushMarker flushMarker);

        /** A request that this node had told. */
        void onTellReturned(StreamItem.ReturnedTell returnedTell);

        /** A part of a message, which {@link #readReassembled} hands on once all are there. */
        void onChunk(MessageChunk chunk);

        /** A kind that this node does not know. */
        void onUnknownKind();
    }

    /**
     * One message as bytes, without its length.
     *
     * @throws UnserializableMessage when it is a request that cannot be encoded
     */
    static Cbor write(StreamItem item, ProtocolRegistry protocols) {
        FrameWriter out = new FrameWriter(kindOf(item)); // the kind is where a frame has its version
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
        } else if (item instanceof StreamItem.ReturnedTell returnedTell) {
            RequestDelivery delivery = returnedTell.delivery();
            out.writeString(delivery.entityType())
                    .writeString(delivery.entityId())
                    .writeString(returnedTell.reason());
            WireFields.write(delivery.encodeRequest(protocols), out);
            writeTrace(delivery, out);
        }
        return new Cbor(out.toBytes());
    }

    /** Writes the trace and, for an ask, the remaining timeout. Earlier releases skip the fields they do not know. */
    private static void writeOptionalFields(RequestDelivery delivery, FrameWriter out) {
        long remainingMillis = delivery.replyTo().remainingMillis();
        if (remainingMillis < 0) {
            writeTrace(delivery, out);
        } else {
            out.writeString(delivery.trace()).writeVarint(remainingMillis);
        }
    }

    /** The last field, and only of a request that is in a trace: releases that do not know it pass over it. */
    private static void writeTrace(RequestDelivery delivery, FrameWriter out) {
        if (!delivery.trace().isEmpty()) {
            out.writeString(delivery.trace());
        }
    }

    private static String readTrace(FrameReader in, int end) {
        return in.hasMoreInSection(end) ? WireFields.readTrace(in) : TraceContext.NONE;
    }

    private static void writeKey(@Nullable DeliveryKey key, FrameWriter out) {
        if (key instanceof IdempotencyKey idempotencyKey) {
            WireFields.write(idempotencyKey, out);
        } else if (key instanceof OutboxMessageKey outboxKey) {
            WireFields.write(outboxKey, out);
        } else if (key instanceof SettlementQueryKey queryKey) {
            WireFields.write(queryKey, out);
        }
    }

    private static @Nullable DeliveryKey readKey(int kind, FrameReader in) {
        return switch (kind) {
            case IDEMPOTENT_REQUEST -> WireFields.readIdempotencyKey(in);
            case OUTBOX_MESSAGE -> WireFields.readOutboxMessageKey(in);
            case SETTLEMENT_QUERY -> WireFields.readSettlementQueryKey(in);
            default -> null;
        };
    }

    /** A part of what {@link #write} has made, as bytes, without its length. */
    static Cbor write(MessageChunk chunk) {
        return new Cbor(new FrameWriter(CHUNK)
                .writeVarint(chunk.offset())
                .writeVarint(chunk.totalBytes())
                .writeBytes(chunk.bytes().bytes())
                .toBytes());
    }

    /** How many bytes a message takes in a batch, or a few less. */
    static int maxSizeInBatch(Cbor frame) {
        return MAX_LENGTH_PREFIX_BYTES + frame.size();
    }

    /**
     * Hands on the messages of a batch.
     *
     * @return how many there were
     * @throws MalformedFrameException when the rest cannot be read; what was in front has been handed on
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
     * Hands on a message that came in pieces.
     *
     * @throws MalformedFrameException when it cannot be read
     */
    static void readReassembled(Cbor message, Handler handler) {
        FrameReader in = new FrameReader(message.bytes(), MAX_KIND);
        readItem(in.version(), in, message.size(), handler);
    }

    private static void readItem(int kind, FrameReader in, int end, Handler handler) {
        switch (kind) {
            case REQUEST, IDEMPOTENT_REQUEST, OUTBOX_MESSAGE, SETTLEMENT_QUERY -> readRequest(in, end, kind, handler);
            case REPLY -> {
                StreamItem.Reply reply = new StreamItem.Reply(in.readVarint(), WireFields.readReply(in));
                in.endSection(end);
                handler.onReply(reply);
            }
            case FLUSH_MARKER -> {
                StreamItem.FlushMarker flushMarker = new StreamItem.FlushMarker(
                        WireFields.readName(in), WireFields.readShard(in), in.readVarint(), in.readVarint());
                in.endSection(end);
                handler.onFlushMarker(flushMarker);
            }
            case RETURNED_TELL -> {
                StreamItem.ReturnedTell returnedTell = readReturnedTell(in, end);
                in.endSection(end);
                handler.onTellReturned(returnedTell);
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

    private static void readRequest(FrameReader in, int end, int kind, Handler handler) {
        int shard = WireFields.readShard(in);
        long epoch = in.readVarint();
        String entityType = WireFields.readName(in);
        String entityId = WireFields.readName(in);
        long correlationId = in.readVarint();
        EncodedValue request = WireFields.readEncoded(in);
        DeliveryKey key = readKey(kind, in);
        String trace = readTrace(in, end);
        long timeoutMillis = in.hasMoreInSection(end) ? in.readVarintAtMost(Integer.MAX_VALUE) : -1;
        in.endSection(end);
        RequestDelivery delivery = new RequestDelivery(entityType, entityId, request, ReplyTo.IGNORE, key, trace);
        handler.onRequest(shard, epoch, delivery, correlationId, timeoutMillis);
    }

    private static StreamItem.ReturnedTell readReturnedTell(FrameReader in, int end) {
        String entityType = WireFields.readName(in);
        String entityId = WireFields.readName(in);
        String reason = WireFields.readText(in);
        EncodedValue request = WireFields.readEncoded(in);
        return new StreamItem.ReturnedTell(
                new RequestDelivery(entityType, entityId, request, ReplyTo.IGNORE, null, readTrace(in, end)), reason);
    }

    private static int kindOf(StreamItem item) {
        if (item instanceof StreamItem.Request request) {
            DeliveryKey key = request.delivery().key();
            if (key instanceof OutboxMessageKey) {
                return OUTBOX_MESSAGE;
            }
            return key instanceof SettlementQueryKey ? SETTLEMENT_QUERY : key == null ? REQUEST : IDEMPOTENT_REQUEST;
        }
        if (item instanceof StreamItem.ReturnedTell) {
            return RETURNED_TELL;
        }
        return item instanceof StreamItem.Reply ? REPLY : FLUSH_MARKER;
    }
}
