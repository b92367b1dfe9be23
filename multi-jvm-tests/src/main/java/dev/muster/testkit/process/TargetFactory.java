package dev.muster.testkit.process;

import java.io.Serializable;

/**
 * Creates the target of a forked JVM, which is the object that remote calls run against. The factory is serialized,
 * sent to that JVM and run there once.
 *
 * @param <T> the type of the target, which is closed when the conductor stops the JVM
 */
@FunctionalInterface
public interface TargetFactory<T extends AutoCloseable> extends Serializable {
    /** Creates and starts the target. An exception fails the launch. */
    T start() throws Exception;
}
