package dev.muster.testkit.process;

import java.io.Serializable;

/**
 * A {@link RemoteCall} without a result.
 *
 * @param <T> the type of the object that the forked JVM hosts; {@code Node} in a cluster test
 */
@FunctionalInterface
public interface RemoteAction<T> extends Serializable {
    /** Runs in the forked JVM, on its own thread. An exception reaches the caller as a {@link RemoteCallException}. */
    void run(T target) throws Exception;
}
