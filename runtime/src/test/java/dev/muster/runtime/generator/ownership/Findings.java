package dev.muster.runtime.generator.ownership;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The rare paths of a run, and its first violation. That is thrown later, because Muster contains what callbacks throw. */
final class Findings {
    final Set<OwnershipPath> paths = EnumSet.noneOf(OwnershipPath.class);
    private @Nullable String violation;

    void require(boolean holds, String rule, Object... subjects) {
        if (!holds && violation == null) {
            violation = rule + ": " + Arrays.toString(subjects);
        }
    }

    void countIf(boolean isReached, OwnershipPath path) {
        if (isReached) {
            paths.add(path);
        }
    }

    void throwIfViolated() {
        if (violation != null) {
            throw new AssertionError(violation);
        }
    }
}
