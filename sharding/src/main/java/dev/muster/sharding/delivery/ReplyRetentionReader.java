package dev.muster.sharding.delivery;

import com.typesafe.config.Config;

/** Reads how long entities remember answers. */
public final class ReplyRetentionReader {
    private ReplyRetentionReader() {}

    /**
     * That of a node with a configuration.
     *
     * @throws IllegalArgumentException when a value is out of range
     */
    public static ReplyRetention read(Config config) {
        Config once = config.getConfig("muster.once");
        return new ReplyRetention(once.getDuration("remember"), once.getInt("most"));
    }
}
