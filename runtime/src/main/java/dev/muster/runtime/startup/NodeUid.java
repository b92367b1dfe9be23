package dev.muster.runtime.startup;

import java.security.SecureRandom;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Keeps a node's uid from depending on the clock alone.
 *
 * <p>Pekko takes an actor system's uid from {@link ThreadLocalRandom}, which the JVM seeds with the time. JVMs that
 * start together on one machine can get the same seed, and a member that meets one uid at two addresses shuts down.
 * Only a launch option ({@code java.util.secureRandomSeed}) changes that seed, so this class advances the generator
 * instead. One in a million pairs of JVMs with the same seed still gets the same uid.
 */
final class NodeUid {
    /** Drawing this many values takes a few milliseconds. */
    private static final int MAX_SKIPPED_VALUES = 1 << 20;

    private NodeUid() {}

    /** Randomizes the uid of the next actor system that the current thread creates. */
    static void randomize() {
        ThreadLocalRandom generator = ThreadLocalRandom.current();
        for (int remaining = new SecureRandom().nextInt(MAX_SKIPPED_VALUES); remaining > 0; remaining--) {
            generator.nextLong();
        }
    }
}
