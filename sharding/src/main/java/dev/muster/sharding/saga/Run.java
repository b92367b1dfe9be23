package dev.muster.sharding.saga;

import dev.muster.sharding.Wire;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a workflow.
 *
 * @param plan with which it was started; null before
 * @param changed the plan with what has come of steps; null as long as nothing was put into it
 * @param startedMillis tells this run from others with the same id
 */
@Wire("Workflow.Run")
public record Run<P>(@Nullable P plan, @Nullable P changed, long startedMillis, Progress progress) {
    /** That of a workflow which nobody has started. */
    public static <P> Run<P> none() {
        return new Run<>(null, null, 0, Progress.NONE);
    }

    /** The plan as it is now; null before the start. */
    public @Nullable P latest() {
        return changed == null ? plan : changed;
    }

    /** The same with the plan with which it is started. */
    public Run<P> startedWith(P first, long millis) {
        return new Run<>(first, null, millis, progress);
    }

    /** The same workflow later. */
    public Run<P> at(P latest, Progress next) {
        return new Run<>(plan, latest.equals(plan) ? null : latest, startedMillis, next);
    }

    /** By what a service knows the call of the present step: each attempt has the same, and nothing else has it. */
    public String callKey(String type, String id) {
        String text = String.join(
                "|", type, id, Long.toString(startedMillis), progress.phase().name(), progress.step());
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
    }
}
