package dev.muster.testkit;

import dev.muster.testkit.control.EventPusher;
import dev.muster.testkit.control.RefusedCallException;
import java.io.Serializable;

/**
 * Sends values from a node to the test, either from the code under test or from a remote call. Outside a test node it
 * does nothing, so it is safe in code that also runs elsewhere. It is thread safe and never blocks.
 */
public final class Probe {
    private Probe() {}

    /**
     * Pushes {@code value} to the test, where it appears in {@link Cluster#events} and {@link Cluster#awaitEvent}. A
     * {@link dev.muster.testkit.history.Event.Observation} is also added to the test's history.
     *
     * @throws RefusedCallException if the value is not serializable or its serialized size exceeds 64 KiB
     */
    public static void push(Serializable value) {
        EventPusher.push(value);
    }
}
