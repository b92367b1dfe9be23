package dev.muster.sharding.delivery;

import com.typesafe.config.Config;

/** Reads how long entities remember answers. */
public final class RetentionReader {
    private RetentionReader() {}

    /**
     * That of a node with a configuration.
     *
     * @throws IllegalArgumentException when a value is out of range
     */
    public static Retention read(Config config) {
        Config once = config.getConfig("muster.once");
        return new Retention(once.getDuration("remember"), once.getInt("most"));
    }
}
