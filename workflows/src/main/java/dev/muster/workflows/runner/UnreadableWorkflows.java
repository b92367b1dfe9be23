package dev.muster.workflows.runner;

import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.workflows.saga.SagaProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the status under which a workflow is listed when this release cannot decode its plan. */
public final class UnreadableWorkflows {
    /** A workflow that has due work renews its entry much sooner, because its wake-up is repeated. */
    static final Duration STUCK_ENTRY_TTL = Duration.ofHours(2);

    private static final TypeCodec POSITION_CODEC = TypeCodec.of(Position.class);

    /** The part of a workflow's state that can be decoded without the application's classes. */
    private record Position(@Nullable SagaProgress progress) {}

    private UnreadableWorkflows() {}

    /** Returns empty unless the state is that of an unfinished workflow. */
    public static Optional<WorkflowStatus> findStatus(TypeProtocol protocol, Cbor state, String reason) {
        SagaProgress progress = protocol.process() instanceof WorkflowType ? findProgress(state) : null;
        if (progress == null || progress.isFinished()) {
            return Optional.empty();
        }
        return Optional.of(new WorkflowStatus(
                WorkflowStatus.Phase.STUCK,
                progress.step(),
                Instant.ofEpochMilli(progress.sinceMillis()),
                reason + "; deploy a release that accepts the plan"));
    }

    private static @Nullable SagaProgress findProgress(Cbor state) {
        try {
            return POSITION_CODEC.decode(state) instanceof Position position ? position.progress() : null;
        } catch (UnserializableMessage damaged) {
            return null;
        }
    }
}
