package dev.muster.testkit.process;

import java.io.Serializable;

/**
 * A lambda that is serialized, sent to a forked JVM and run there.
 *
 * <p>Its captured values and its result must be serializable. To use a field of the test class, copy it to a local
 * variable first. The lambda runs on its own thread and may block.
 *
 * @param <T> the type of the object that the forked JVM hosts; {@code Node} in a cluster test
 * @param <R> the type of the result
 */
@FunctionalInterface
public interface RemoteCall<T, R> extends Serializable {
    /** Runs in the forked JVM, on its own thread. An exception reaches the caller as a {@link RemoteCallException}. */
    R call(T target) throws Exception;
}
