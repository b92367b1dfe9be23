package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.Words;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Where and how a node runs; the same for all subjects.
 *
 * @param place its own
 * @param seed the place of the node it joins; its own if it forms the cluster
 * @param shards how many shards each entity type has
 * @param passivateAfter how long an entity of the light kind may be idle; the loaded kind stays
 * @param data a folder for what the node writes
 */
public record Site(Place place, Place seed, int shards, Duration passivateAfter, Path data) {
    /** Longer than any run. */
    public static final Duration NEVER = Duration.ofDays(1);

    /** Reads a site from what a child was started with. */
    public static Site of(Words words) {
        return new Site(
                Place.parse(words.text("place")),
                Place.parse(words.text("seed")),
                words.number("shards"),
                Duration.ofMillis(words.number("passivate")),
                Path.of(words.text("data")));
    }

    /** What a child reads it from. */
    public Words words() {
        return Words.none()
                .with("place", place.address())
                .with("seed", seed.address())
                .with("shards", shards)
                .with("passivate", passivateAfter.toMillis())
                .with("data", data);
    }
}
