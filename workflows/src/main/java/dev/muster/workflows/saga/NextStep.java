package dev.muster.workflows.saga;

import org.jspecify.annotations.Nullable;

/**
 * Where a workflow continues.
 *
 * @param step the name of a step or {@link StepGraph#END}; null if it is open
 * @param problem why it is open; otherwise empty
 */
public record NextStep(@Nullable String step, String problem) {
    public static NextStep at(String step) {
        return new NextStep(step, "");
    }

    public static NextStep open(String problem) {
        return new NextStep(null, problem);
    }
}
