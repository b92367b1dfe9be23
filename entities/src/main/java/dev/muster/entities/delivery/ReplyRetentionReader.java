package dev.muster.entities.delivery;

import com.typesafe.config.Config;

/** Reads the {@link ReplyRetention} from the {@code muster.once} settings. */
public final class ReplyRetentionReader {
    private ReplyRetentionReader() {}

    /**
     * Returns the retention limits in a node's configuration.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public static ReplyRetention read(Config config) {
        Config once = config.getConfig("muster.once");
        return new ReplyRetention(once.getDuration("remember"), once.getInt("most"));
    }
}
