package dev.muster.entities.behavior;

import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.Base64;
import java.util.List;

/**
 * One of the {@link SentAsks} in the form in which it reaches its sender's next owner.
 *
 * @param target a hash of the receiver and the request's name
 * @param contents a hash of the request's value
 * @param outcome the encoded reply or failure
 */
public record StoredAsk(long target, long contents, boolean hasFailed, Cbor outcome) {
    private static final int VERSION = 1;
    private static final int MIN_BYTES = 2 * Long.BYTES;

    /** Returns the stored form of an ask without its outcome. */
    public static StoredAsk of(SentAsks.Ask ask) {
        TypeProtocol receiver = ask.receiver();
        EncodedValue request = receiver.encodeRequestCanonically(
                ask.payload() instanceof EncodedValue encoded ? receiver.decodeRequest(encoded) : ask.payload());
        return new StoredAsk(
                (receiver.name() + " " + request.name() + " " + ask.receiverId()).hashCode(),
                RequestFingerprint.Hash.of(request).content(),
                false,
                Cbor.EMPTY);
    }

    /** Returns a copy with an outcome. */
    public StoredAsk withOutcome(boolean isFailure, Cbor encoded) {
        return new StoredAsk(target, contents, isFailure, encoded);
    }

    static String encode(List<StoredAsk> asks) {
        FrameWriter out = new FrameWriter(VERSION).writeVarint(asks.size());
        for (StoredAsk ask : asks) {
            out.writeFixed64(ask.target).writeFixed64(ask.contents).writeVarint(ask.hasFailed ? 1 : 0);
            out.writeBytes(ask.outcome.bytes());
        }
        return Base64.getEncoder().encodeToString(out.toBytes());
    }

    static List<StoredAsk> decode(String text) {
        return new FrameReader(Base64.getDecoder().decode(text), VERSION)
                .readList(
                        Integer.MAX_VALUE,
                        MIN_BYTES,
                        in -> new StoredAsk(
                                in.readFixed64(),
                                in.readFixed64(),
                                in.readVarintAtMost(1) == 1,
                                new Cbor(in.readBytes(in.remaining()))));
    }
}
