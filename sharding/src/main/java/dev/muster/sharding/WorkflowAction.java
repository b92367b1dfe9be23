package dev.muster.sharding;

import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.saga.Awaited;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * What a step of a {@link Workflow} does, as the step's function returns it: from {@link Workflow#ask}, {@link Workflow#call}, {@link Workflow#callBlocking}, {@link Workflow#pause},
 * {@link Workflow#nothing} or {@link Workflow#refuse}.
 *
 * @param <R> what comes of it
 */
@SuppressWarnings("UnusedTypeParameter") // R ties what a step does to what is kept of it
public final class WorkflowAction<R> {
    private final Kind kind;

    /** What it is. */
    sealed interface Kind {
        /** What a workflow waits for that has begun it. */
        default Awaited awaited() {
            if (this instanceof Ask) {
                return Awaited.ANSWER;
            }
            return this instanceof Call ? Awaited.CALL : this instanceof Pause ? Awaited.TIME : Awaited.VALUE;
        }
    }

    record Ask(EntityName to, Encoded message) implements Kind {}

    record Call(Consumer<WorkflowAttempt> start) implements Kind {}

    record Pause(Duration time) implements Kind {}

    record Receive() implements Kind {}

    record Nothing() implements Kind {}

    record Refuse(String reason) implements Kind {}

    /** The step's function has thrown. */
    record Thrown(String text) implements Kind {}

    WorkflowAction(Kind kind) {
        this.kind = kind;
    }

    Kind kind() {
        return kind;
    }
}
