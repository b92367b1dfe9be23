package dev.muster.sharding.request;

import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.codec.MessageLimit;
import dev.muster.sharding.codec.Protocols;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What came of a request: a value when it succeeded, otherwise a sentence. */
public record Answer(Verdict verdict, String text, Cbor value) implements Envelope {
    private static final int LONGEST_TEXT = 2000;

    public Answer {
        text = Unicode.truncate(text, LONGEST_TEXT);
    }

    public static Answer success(Cbor value) {
        return new Answer(Verdict.SUCCESS, "", value);
    }

    public static Answer of(Verdict verdict, String text) {
        return new Answer(verdict, text, Cbor.NONE);
    }

    /** The reply to a request as it travels to who takes messages up to a limit; a failure when it cannot be encoded. */
    public static Answer reply(
            Protocols protocols,
            TypeProtocol protocol,
            Class<?> request,
            @Nullable Object value,
            Supplier<MessageLimit> theirs) {
        try {
            Cbor encoded = protocol.reply(request, value);
            if (!protocols.fitsAnywhere(encoded)) {
                String what = "the reply to " + WireNames.readable(request);
                protocols.limit().requireFit(what, encoded);
                theirs.get().requireFit(what, encoded);
            }
            return success(encoded);
        } catch (UnserializableMessage unserializable) {
            return of(Verdict.UNSERIALIZABLE, String.valueOf(unserializable.getMessage()));
        }
    }
}
