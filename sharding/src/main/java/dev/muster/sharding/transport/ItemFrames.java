package dev.muster.sharding.transport;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.Protocols;
import dev.muster.sharding.codec.WireCodec;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.request.Delivery;
import dev.muster.sharding.request.DeliveryKey;
import dev.muster.sharding.request.ReplyTo;
import dev.muster.sharding.request.RequestKey;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.SettledKey;
import dev.muster.sharding.request.WireFields;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a batch as bytes: one after the other, each with its length in front, so that a reader can pass over kinds
 * and fields that are newer than itself.
 */
public final class ItemFrames {
    /** The version of the frame that holds the messages of a batch. */
    static final int VERSION = 1;

    /** A frame without messages. */
    static final Cbor NO_ITEMS = new Cbor(new FrameWriter(VERSION).toBytes());

    /** How many bytes the length of a message takes at most. */
    private static final int LONGEST_LENGTH = 5;

    private static final int REQUEST = 1;
    private static final int REPLY = 2;
    private static final int FLUSHED = 3;
    private static final int RETURNED = 4;
    private static final int PIECE = 5;
    /** A request with a key. */
    private static final int KEYED = 6;
    /** A message that an entity has stored. */
    private static final int SENT = 7;
    /** Whether one will be sent again. */
    private static final int IS_SETTLED = 8;

    private static final int LAST_KIND = 127;

    /** How many bytes a message that comes in pieces may have: the largest value, with room for its names. */
    private static final int LARGEST_MESSAGE = WireCodec.LARGEST_VALUE + (64 << 10);

    /** A number that no ask has. */
    static final long TOLD = 0;

    private ItemFrames() {}

    /** Takes what was read; a request still needs someone to answer to. */
    public interface Handler {
        /**
         * Receives a request.
         *
         * @param ask the number that the reply must have, or 0 for a tell
         * @param timeoutMillis how much longer the caller waits, or -1 if the sender did not include that
         */
        void request(int shard, long epoch, Delivery delivery, long ask, long timeoutMillis);

        void reply(Item.Reply reply);

        void flushed(Item.Flushed flushed);

        /** A request that this node had told. */
        void returned(Item.Returned returned);

        /** A part of a message, which {@link #readWhole} hands on once all are there. */
        void piece(Piece piece);

        /** A kind that this node does not know. */
        void unknown();
    }

    /**
     * One message as bytes, without its length.
     *
     * @throws UnserializableMessage when it is a request that cannot be encoded
     */
    static Cbor write(Item item, Protocols protocols) {
        FrameWriter out = new FrameWriter(kindOf(item)); // the kind is where a frame has its version
        if (item instanceof Item.Request request) {
            Delivery delivery = request.delivery();
            out.varint(request.shard())
                    .varint(request.epoch())
                    .string(delivery.entityType())
                    .string(delivery.entityId())
                    .varint(delivery.replyTo().number());
            WireFields.write(delivery.encoded(protocols), out);
            write(delivery.key(), out);
            writeOptionalFields(delivery, out);
        } else if (item instanceof Item.Reply reply) {
            out.varint(reply.ask());
            WireFields.write(reply.answer(), out);
        } else if (item instanceof Item.Flushed flushed) {
            out.string(flushed.entityType())
                    .varint(flushed.shard())
                    .varint(flushed.epoch())
                    .varint(flushed.round());
        } else if (item instanceof Item.Returned returned) {
            Delivery delivery = returned.delivery();
            out.string(delivery.entityType()).string(delivery.entityId()).string(returned.text());
            WireFields.write(delivery.encoded(protocols), out);
            writeTrace(delivery, out);
        }
        return new Cbor(out.toBytes());
    }

    /** Writes the trace and, for an ask, the remaining timeout. Earlier releases skip the fields they do not know. */
    private static void writeOptionalFields(Delivery delivery, FrameWriter out) {
        long remainingMillis = delivery.replyTo().remainingMillis();
        if (remainingMillis < 0) {
            writeTrace(delivery, out);
        } else {
            out.string(delivery.trace()).varint(remainingMillis);
        }
    }

    /** The last field, and only of a request that is in a trace: releases that do not know it pass over it. */
    private static void writeTrace(Delivery delivery, FrameWriter out) {
        if (!delivery.trace().isEmpty()) {
            out.string(delivery.trace());
        }
    }

    private static String readTrace(FrameReader in, int end) {
        return in.isBefore(end) ? WireFields.trace(in) : TraceContext.NONE;
    }

    private static void write(@Nullable DeliveryKey key, FrameWriter out) {
        if (key instanceof RequestKey asked) {
            WireFields.write(asked, out);
        } else if (key instanceof SendKey sent) {
            WireFields.write(sent, out);
        } else if (key instanceof SettledKey settled) {
            WireFields.write(settled, out);
        }
    }

    private static @Nullable DeliveryKey readKey(int kind, FrameReader in) {
        return switch (kind) {
            case KEYED -> WireFields.key(in);
            case SENT -> WireFields.sendKey(in);
            case IS_SETTLED -> WireFields.settledKey(in);
            default -> null;
        };
    }

    /** A part of what {@link #write} has made, as bytes, without its length. */
    static Cbor write(Piece piece) {
        return new Cbor(new FrameWriter(PIECE)
                .varint(piece.from())
                .varint(piece.total())
                .bytes(piece.bytes().bytes())
                .toBytes());
    }

    /** How many bytes a message takes in a batch, or a few less. */
    static int sizeIn(Cbor frame) {
        return LONGEST_LENGTH + frame.size();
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
            int end = in.enter(in.remaining());
            int kind = (int) in.varintAtMost(LAST_KIND);
            if (kind == PIECE) {
                Piece piece = readPiece(in);
                in.leave(end);
                handler.piece(piece);
            } else {
                read(kind, in, end, handler);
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
    static void readWhole(Cbor message, Handler handler) {
        FrameReader in = new FrameReader(message.bytes(), LAST_KIND);
        read(in.version(), in, message.size(), handler);
    }

    private static void read(int kind, FrameReader in, int end, Handler handler) {
        switch (kind) {
            case REQUEST, KEYED, SENT, IS_SETTLED -> readRequest(in, end, kind, handler);
            case REPLY -> {
                Item.Reply reply = new Item.Reply(in.varint(), WireFields.answer(in));
                in.leave(end);
                handler.reply(reply);
            }
            case FLUSHED -> {
                Item.Flushed flushed =
                        new Item.Flushed(WireFields.name(in), WireFields.shard(in), in.varint(), in.varint());
                in.leave(end);
                handler.flushed(flushed);
            }
            case RETURNED -> {
                Item.Returned returned = readReturned(in, end);
                in.leave(end);
                handler.returned(returned);
            }
            default -> {
                in.leave(end);
                handler.unknown();
            }
        }
    }

    private static Piece readPiece(FrameReader in) {
        int from = (int) in.varintAtMost(LARGEST_MESSAGE);
        int total = (int) in.varintAtMost(LARGEST_MESSAGE);
        Piece piece = new Piece(from, total, WireFields.items(in));
        if (piece.bytes().size() == 0 || piece.end() > total) {
            throw new MalformedFrameException(
                    piece.bytes().size() + " bytes from " + from + " on are no part of " + total);
        }
        return piece;
    }

    private static void readRequest(FrameReader in, int end, int kind, Handler handler) {
        int shard = WireFields.shard(in);
        long epoch = in.varint();
        String entityType = WireFields.name(in);
        String entityId = WireFields.name(in);
        long ask = in.varint();
        Encoded request = WireFields.encoded(in);
        DeliveryKey key = readKey(kind, in);
        String trace = readTrace(in, end);
        long timeoutMillis = in.isBefore(end) ? in.varintAtMost(Integer.MAX_VALUE) : -1;
        in.leave(end);
        Delivery delivery = new Delivery(entityType, entityId, request, ReplyTo.NOBODY, key, trace);
        handler.request(shard, epoch, delivery, ask, timeoutMillis);
    }

    private static Item.Returned readReturned(FrameReader in, int end) {
        String entityType = WireFields.name(in);
        String entityId = WireFields.name(in);
        String text = WireFields.text(in);
        Encoded request = WireFields.encoded(in);
        return new Item.Returned(
                new Delivery(entityType, entityId, request, ReplyTo.NOBODY, null, readTrace(in, end)), text);
    }

    private static int kindOf(Item item) {
        if (item instanceof Item.Request request) {
            DeliveryKey key = request.delivery().key();
            if (key instanceof SendKey) {
                return SENT;
            }
            return key instanceof SettledKey ? IS_SETTLED : key == null ? REQUEST : KEYED;
        }
        if (item instanceof Item.Returned) {
            return RETURNED;
        }
        return item instanceof Item.Reply ? REPLY : FLUSHED;
    }
}
