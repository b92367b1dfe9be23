package dev.muster.entities.storage;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.DecodeFailures;
import dev.muster.entityapi.protocol.UnreadValues;
import dev.muster.membership.wire.Unicode;
import dev.muster.membership.wire.UnknownExtensionException;
import dev.muster.sharding.UnserializableMessage;
import org.jspecify.annotations.Nullable;

/**
 * Why this release cannot recover an entity from what is stored for it. Unlike a failure of the store, this does not
 * end by itself, so it is listed for the operator.
 *
 * @param state the stored state if that is what cannot be decoded; otherwise null
 * @param isFromNewerRelease whether a newer release of the application can read it
 */
public record UnreadableData(String reason, @Nullable Cbor state, boolean isFromNewerRelease) {
    private static final int MAX_CAUSE_CHARS = 600;
    private static final int MAX_CAUSES = 20;

    static UnreadableData of(Throwable failure) {
        return new UnreadableData(
                "this release cannot read the stored data: "
                        + Unicode.abbreviate(DecodeFailures.describe(failure), MAX_CAUSE_CHARS),
                null,
                UnreadValues.isRefusal(failure));
    }

    /** Describes a failed read of the store if an unknown extension has caused it, and otherwise returns null. */
    public static @Nullable UnreadableData ofFailedRead(Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++, cause = cause.getCause()) {
            if (cause instanceof UnknownExtensionException) {
                return new UnreadableData("this node cannot read the stored data: " + cause.getMessage(), null, false);
            }
        }
        return null;
    }

    /** Describes the failure to decode a value from the durable state store. */
    public static UnreadableData ofState(Object stored, Throwable failure) {
        return new UnreadableData(
                of(failure).reason(),
                stored instanceof StoredState state ? state.state().cbor() : null,
                UnreadValues.isRefusal(failure));
    }

    /** Creates the failure for an event, a snapshot or a state that Muster did not write. */
    static UnserializableMessage foreignDataFailure(String item, Object value) {
        return new UnserializableMessage(
                item + " has the unexpected type " + value.getClass().getName()
                        + ", so other code, such as a Pekko persistent actor, has used the same persistence id; give the"
                        + " entity type another name with @Wire");
    }
}
