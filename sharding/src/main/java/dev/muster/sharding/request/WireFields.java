package dev.muster.sharding.request;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.WireCodec;
import dev.muster.sharding.observation.TraceContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Parts that several frames have. What reads throws {@link MalformedFrameException} when the bytes do not fit. */
public final class WireFields {
    private static final int LONGEST_NAME = 1024;
    private static final int MOST_NAMES = 10_000_000;
    private static final int LONGEST_TEXT = 16_384;
    private static final Verdict[] VERDICTS = Verdict.values();

    private WireFields() {}

    /** The name of a type, or an entity's id. */
    public static String name(FrameReader in) {
        return in.string(LONGEST_NAME);
    }

    public static void write(List<String> names, FrameWriter out) {
        out.varint(names.size());
        names.forEach(out::string);
    }

    /** The ids of entities. */
    public static List<String> names(FrameReader in) {
        return list(in, MOST_NAMES, 1, WireFields::name);
    }

    /** A count, and so many elements, none of which takes less than {@code leastBytes}. */
    public static <T> List<T> list(FrameReader in, int most, int leastBytes, Function<FrameReader, T> element) {
        int count = in.count(most, leastBytes);
        List<T> elements = new ArrayList<>(count);
        for (int index = 0; index < count; index++) {
            elements.add(element.apply(in));
        }
        return elements;
    }

    /** A {@link TraceContext}. */
    public static String trace(FrameReader in) {
        return in.string(TraceContext.LONGEST);
    }

    /** The number of a shard. */
    public static int shard(FrameReader in) {
        return (int) in.varintAtMost(Integer.MAX_VALUE);
    }

    public static void write(Encoded encoded, FrameWriter out) {
        out.string(encoded.name()).bytes(encoded.cbor().bytes());
    }

    public static Encoded encoded(FrameReader in) {
        return new Encoded(name(in), cbor(in));
    }

    static Cbor cbor(FrameReader in) {
        return new Cbor(in.bytes(WireCodec.LARGEST_VALUE));
    }

    /** The messages of a batch. */
    public static Cbor items(FrameReader in) {
        return new Cbor(in.bytes(in.remaining()));
    }

    public static void write(Answer answer, FrameWriter out) {
        out.varint(answer.verdict().code())
                .string(answer.text())
                .bytes(answer.value().bytes());
    }

    public static Answer answer(FrameReader in) {
        return new Answer(verdict(in), text(in), cbor(in));
    }

    public static void write(RequestKey key, FrameWriter out) {
        out.string(key.text()).zigzag(key.firstTriedMillis());
    }

    /** What a caller calls a request. */
    public static RequestKey key(FrameReader in) {
        String text = name(in);
        try {
            return new RequestKey(text, in.zigzag());
        } catch (IllegalArgumentException malformed) {
            throw new MalformedFrameException(String.valueOf(malformed.getMessage()));
        }
    }

    public static void write(SendKey key, FrameWriter out) {
        write(key.origin(), out);
        out.varint(key.number()).fixed64(key.token());
    }

    /** What an entity calls a message that it has stored. */
    public static SendKey sendKey(FrameReader in) {
        return new SendKey(origin(in), in.varint(), in.fixed64());
    }

    public static void write(SendKey.Origin origin, FrameWriter out) {
        write(origin.sender(), out);
        out.fixed64(origin.life());
    }

    /** Which entity sends, in which of its lives. */
    public static SendKey.Origin origin(FrameReader in) {
        return new SendKey.Origin(entity(in), in.fixed64());
    }

    public static void write(EntityName entity, FrameWriter out) {
        out.string(entity.type()).string(entity.id());
    }

    /** Which entity. */
    public static EntityName entity(FrameReader in) {
        return new EntityName(name(in), name(in));
    }

    public static void write(SettledKey key, FrameWriter out) {
        out.fixed64(key.life()).varint(key.number());
    }

    /** About which message an entity is asked. */
    public static SettledKey settledKey(FrameReader in) {
        return new SettledKey(in.fixed64(), in.varint());
    }

    /** A sentence for people. */
    public static String text(FrameReader in) {
        return in.string(LONGEST_TEXT);
    }

    private static Verdict verdict(FrameReader in) {
        long code = in.varint();
        for (Verdict verdict : VERDICTS) {
            if (verdict.code() == code) {
                return verdict;
            }
        }
        throw new MalformedFrameException("unknown verdict " + code);
    }
}
