package dev.muster.entities.foundation.threads;

import com.typesafe.config.Config;

/**
 * The settings under {@code muster.blocking}.
 *
 * @param maxHandlers how many handlers may block at once before other entities have to wait
 * @param callThreads the platform threads for the blocking calls of one entity type, on a JDK without virtual threads
 */
public record BlockingLimits(int maxHandlers, int callThreads) {
    public BlockingLimits {
        requireInRange("max-handlers", maxHandlers, 8, 4096);
        requireInRange("call-threads", callThreads, 1, 4096);
    }

    /**
     * Reads the limits from a node's configuration.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public static BlockingLimits read(Config config) {
        Config blocking = config.getConfig("muster.blocking");
        return new BlockingLimits(blocking.getInt("max-handlers"), blocking.getInt("call-threads"));
    }

    private static void requireInRange(String key, int value, int min, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(
                    "muster.blocking." + key + " must be from " + min + " to " + max + ", was " + value);
        }
    }
}
