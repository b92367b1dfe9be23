package dev.muster.sharding.bridge.startup;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Takes the place of a type's recorded {@code muster.shards} while {@link ShardCountChange} converts the type. It is
 * not a number, so it matches no node's setting.
 *
 * @param shardLimit no shard with this number or a higher one has entries
 * @param runId identifies the run that wrote the marker, so that it notices when a later run takes over
 */
record ReshardMarker(int shardLimit, String runId) {
    private static final Pattern FORMAT = Pattern.compile("unfinished:(\\d{1,4}):(.+)");

    /** Returns the marker in a recorded value; empty if the value is a number of shards. */
    static Optional<ReshardMarker> parse(String value) {
        Matcher parts = FORMAT.matcher(value);
        return parts.matches()
                ? Optional.of(new ReshardMarker(Integer.parseInt(parts.group(1)), parts.group(2)))
                : Optional.empty();
    }

    String toText() {
        return "unfinished:" + shardLimit + ":" + runId;
    }
}
