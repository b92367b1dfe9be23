package dev.muster.testkit.process;

import java.io.IOException;
import java.io.UncheckedIOException;

/** The conductor of a test: a field with {@code @AutoClose}, so that each test has its own and leaves no process. */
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
