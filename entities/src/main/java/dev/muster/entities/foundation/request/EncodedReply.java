package dev.muster.entities.foundation.request;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.entityapi.protocol.MessageLimit;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.UnserializableMessage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The serializable outcome of a request: the encoded value on success, and otherwise a failure status with a message.
 */
public record EncodedReply(ReplyStatus status, String text, Cbor value) implements Envelope {
    static final int MAX_TEXT_LENGTH = 2000;

    private static final String READ_MARK = "r";

    public EncodedReply {
        text = Unicode.truncate(text, MAX_TEXT_LENGTH);
    }

    public static EncodedReply success(Cbor value) {
        return new EncodedReply(ReplyStatus.SUCCESS, "", value);
    }

    /** See {@link ExpiringAsk#markAsRead}. A node of 439c92586 neither sets nor reads the mark. */
    public EncodedReply markedAsRead() {
        return status == ReplyStatus.SUCCESS ? new EncodedReply(status, READ_MARK, value) : this;
    }

    boolean hasReadMark() {
        return status == ReplyStatus.SUCCESS && text.equals(READ_MARK);
    }

    public static EncodedReply failure(ReplyStatus status, String text) {
        return new EncodedReply(status, text, Cbor.EMPTY);
    }

    /**
     * Encodes the reply to a request. Returns a failure if the value cannot be encoded, or exceeds the message size
     * limit of this node or the receiver.
     */
    public static EncodedReply encode(
            ProtocolRegistry protocols,
            TypeProtocol protocol,
            Class<?> request,
            @Nullable Object value,
            Supplier<MessageLimit> receiverLimit) {
        try {
            Cbor encoded = protocol.encodeReply(request, value);
            if (!MessageLimit.fitsEveryNode(encoded)) {
                String description = "the reply to " + WireNames.displayName(request);
                protocols.messageLimit().requireFits(description, encoded);
                receiverLimit.get().requireFits(description, encoded);
            }
            return success(encoded);
        } catch (UnserializableMessage unserializable) {
            return failure(ReplyStatus.UNSERIALIZABLE, String.valueOf(unserializable.getMessage()));
        }
    }
}
