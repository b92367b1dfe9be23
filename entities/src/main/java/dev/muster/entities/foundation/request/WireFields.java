package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the fields that several frame types share. The read methods throw {@link MalformedFrameException} on
 * invalid input.
 */
public final class WireFields {
    private static final int MAX_NAME_BYTES = 1024;
    private static final int MAX_NAMES = 10_000_000;
    private static final int MAX_TEXT_BYTES = 16_384;
    private static final ReplyStatus[] STATUSES = ReplyStatus.values();

    private WireFields() {}

    /** Reads a type name or an entity id. */
    public static String readName(FrameReader in) {
        return in.readString(MAX_NAME_BYTES);
    }

    public static void write(List<String> names, FrameWriter out) {
        out.writeVarint(names.size());
        names.forEach(out::writeString);
    }

    /** Reads a list of entity ids. */
    public static List<String> readNames(FrameReader in) {
        return readList(in, MAX_NAMES, 1, WireFields::readName);
    }

    /**
     * Reads a count followed by that many elements. {@code minElementBytes} lets the count be checked against the
     * remaining input before memory is allocated.
     */
    public static <T> List<T> readList(
            FrameReader in, int maxCount, int minElementBytes, Function<FrameReader, T> elementReader) {
        int count = in.readCount(maxCount, minElementBytes);
        List<T> elements = new ArrayList<>(count);
        for (int index = 0; index < count; index++) {
            elements.add(elementReader.apply(in));
        }
        return elements;
    }

    /** Reads a {@link TraceContext}. */
    public static String readTrace(FrameReader in) {
        return in.readString(TraceContext.MAX_LENGTH);
    }

    /** Adds an extension with a request context, unless that is empty. */
    public static Extensions withContext(Extensions extensions, int tag, RequestContext context) {
        return context.isEmpty()
                ? extensions
                : extensions.with(Extension.required(tag, out -> out.writeString(ContextText.encode(context))));
    }

    public static RequestContext contextIn(Extensions extensions, int tag) {
        FrameReader content = extensions.find(tag);
        return content == null ? RequestContext.empty() : ContextText.read(content);
    }

    /** Adds an extension with a {@link TraceContext}, unless that is empty. */
    public static Extensions withTrace(Extensions extensions, int tag, String trace) {
        return trace.isEmpty() ? extensions : extensions.with(Extension.optional(tag, out -> out.writeString(trace)));
    }

    public static String traceIn(Extensions extensions, int tag) {
        FrameReader content = extensions.find(tag);
        return content == null ? TraceContext.NONE : readTrace(content);
    }

    public static int readShard(FrameReader in) {
        return (int) in.readVarintAtMost(Integer.MAX_VALUE);
    }

    public static void write(EncodedValue encoded, FrameWriter out) {
        out.writeString(encoded.name()).writeBytes(encoded.cbor().bytes());
    }

    public static EncodedValue readEncoded(FrameReader in) {
        return new EncodedValue(readName(in), readCbor(in));
    }

    static Cbor readCbor(FrameReader in) {
        return new Cbor(in.readBytes(WireCodec.MAX_VALUE_BYTES));
    }

    public static Cbor readBatchPayload(FrameReader in) {
        return new Cbor(in.readBytes(in.remaining()));
    }

    public static void write(EncodedReply answer, FrameWriter out) {
        answer.extensions().write(out);
        writeWithoutExtensions(answer, out);
    }

    public static EncodedReply readReply(FrameReader in) {
        Extensions extensions = Extensions.read(in, EncodedReply.LAST_TAG);
        return new EncodedReply(readStatus(in), readText(in), readCbor(in), extensions);
    }

    /** Writes a reply as the formats of version 1 have it. */
    public static void writeWithoutExtensions(EncodedReply answer, FrameWriter out) {
        out.writeVarint(answer.status().code())
                .writeString(answer.text())
                .writeBytes(answer.value().bytes());
    }

    public static EncodedReply readReplyWithoutExtensions(FrameReader in) {
        return new EncodedReply(readStatus(in), readText(in), readCbor(in));
    }

    public static void write(IdempotencyKey key, FrameWriter out) {
        RequestFingerprint fingerprint = key.fingerprint();
        out.writeString(key.text()).writeZigzag(key.firstTriedMillis()).writeVarint(fingerprint == null ? 0 : 1);
        if (fingerprint != null) {
            fingerprint.write(out);
        }
    }

    public static IdempotencyKey readIdempotencyKey(FrameReader in) {
        String text = readName(in);
        long firstTriedMillis = in.readZigzag();
        return toKey(text, firstTriedMillis, in.readVarintAtMost(1) == 0 ? null : RequestFingerprint.read(in));
    }

    /** Reads a key as the formats of version 1 have it. */
    public static IdempotencyKey readKeyWithoutFingerprint(FrameReader in) {
        return toKey(readName(in), in.readZigzag(), null);
    }

    private static IdempotencyKey toKey(String text, long firstTriedMillis, @Nullable RequestFingerprint fingerprint) {
        try {
            return new IdempotencyKey(text, firstTriedMillis, fingerprint);
        } catch (IllegalArgumentException malformed) {
            throw new MalformedFrameException(String.valueOf(malformed.getMessage()));
        }
    }

    public static void write(OutboxMessageKey key, FrameWriter out) {
        write(key.origin(), out);
        out.writeVarint(key.number()).writeFixed64(key.token());
    }

    public static OutboxMessageKey readOutboxMessageKey(FrameReader in) {
        return new OutboxMessageKey(readOrigin(in), in.readVarint(), in.readFixed64());
    }

    public static void write(OutboxMessageKey.Origin origin, FrameWriter out) {
        write(origin.sender(), out);
        out.writeFixed64(origin.generation());
    }

    public static OutboxMessageKey.Origin readOrigin(FrameReader in) {
        return new OutboxMessageKey.Origin(readEntityName(in), in.readFixed64());
    }

    public static void write(EntityName entity, FrameWriter out) {
        out.writeString(entity.type()).writeString(entity.id());
    }

    public static EntityName readEntityName(FrameReader in) {
        return new EntityName(readName(in), readName(in));
    }

    public static void write(SettlementQueryKey key, FrameWriter out) {
        out.writeFixed64(key.generation()).writeVarint(key.number()).writeVarint(key.wakesCall() ? 1 : 0);
    }

    public static SettlementQueryKey readSettlementQueryKey(FrameReader in) {
        return new SettlementQueryKey(in.readFixed64(), in.readVarint(), in.readVarintAtMost(1) == 1);
    }

    public static void write(WatchKey key, FrameWriter out) {
        out.writeFixed64(key.feedId())
                .writeFixed64(key.epoch())
                .writeZigzag(key.position())
                .writeVarint(key.isImmediate() ? 1 : 0);
    }

    public static WatchKey readWatchKey(FrameReader in) {
        return new WatchKey(in.readFixed64(), in.readFixed64(), in.readZigzag(), in.readVarintAtMost(1) == 1);
    }

    /** Reads a human-readable message. */
    public static String readText(FrameReader in) {
        return in.readString(MAX_TEXT_BYTES);
    }

    private static ReplyStatus readStatus(FrameReader in) {
        long code = in.readVarint();
        for (ReplyStatus status : STATUSES) {
            if (status.code() == code) {
                return status;
            }
        }
        throw new MalformedFrameException("unknown reply status " + code);
    }
}
