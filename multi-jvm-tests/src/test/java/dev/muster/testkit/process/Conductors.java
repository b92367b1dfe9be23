package dev.muster.testkit.process;

import java.io.IOException;
import java.io.UncheckedIOException;

/** Opens a conductor for an {@code @AutoClose} field, so that each test has its own and leaves no process behind. */
public final class Conductors {
    private Conductors() {}

    public static Conductor open() {
        try {
            return Conductor.open();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
