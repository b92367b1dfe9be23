package dev.muster.sharding.core.storage;

import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.foundation.codec.DecodeFailures;
import dev.muster.sharding.foundation.codec.TypeCodec;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import dev.muster.sharding.workflow.saga.SagaProgress;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Why this release cannot recover an entity from what is stored for it. Unlike a failure of the store, this does not
 * end by itself, so it is listed for the operator.
 *
 * @param workflowStatus the status under which an unfinished workflow is listed; null for any other entity
 */
public record UnreadableData(String reason, @Nullable WorkflowStatus workflowStatus) {
    private static final int MAX_CAUSE_CHARS = 300;
    private static final TypeCodec POSITION_CODEC = TypeCodec.of(Position.class);

    /** The part of a workflow's state that can be decoded without the application's classes. */
    private record Position(@Nullable SagaProgress progress) {}

    static UnreadableData of(Throwable failure) {
        return new UnreadableData(
                "this release cannot read the stored data: "
                        + Unicode.abbreviate(DecodeFailures.describe(failure), MAX_CAUSE_CHARS),
                null);
    }

    /** Describes the failure to decode a value from the durable state store. */
    public static UnreadableData ofState(TypeProtocol protocol, Object stored, Throwable failure) {
        String reason = of(failure).reason();
        SagaProgress progress =
                Workflow.class.isAssignableFrom(protocol.entityClass()) && stored instanceof StoredState state
                        ? findProgress(state)
                        : null;
        if (progress == null || progress.isFinished()) {
            return new UnreadableData(reason, null);
        }
        return new UnreadableData(
                reason,
                new WorkflowStatus(
                        WorkflowStatus.Phase.STUCK,
                        progress.step(),
                        Instant.ofEpochMilli(progress.sinceMillis()),
                        reason + "; deploy a release that accepts the plan"));
    }

    /** Creates the failure for an event, a snapshot or a state that Muster did not write. */
    static UnserializableMessage foreignDataFailure(String item, Object value) {
        return new UnserializableMessage(
                item + " has the unexpected type " + value.getClass().getName()
                        + ", so other code, such as a Pekko persistent actor, has used the same persistence id; give the"
                        + " entity type another name with @Wire");
    }

    private static @Nullable SagaProgress findProgress(StoredState stored) {
        try {
            return POSITION_CODEC.decode(stored.state().cbor()) instanceof Position position
                    ? position.progress()
                    : null;
        } catch (UnserializableMessage damaged) {
            return null;
        }
    }
}
