package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.List;

/**
 * One round of load.
 *
 * @param mode whether entities are told or asked
 * @param entities how many of them
 * @param keys which of them more often
 * @param senders how many threads send
 * @param window how many messages of each sender may be under way
 * @param duration for how long is sent
 */
public record LoadSpec(Mode mode, int entities, KeyDistribution keys, int senders, int window, Duration duration) {
    /** How entities are reached. */
    public enum Mode {
        /** Messages without an answer, counted by the entity. */
        TELL,
        /** Messages with an answer, counted by the sender. */
        ASK;

        /** The names on the command line. */
        public static final List<String> NAMES = List.of("tell", "ask");

        /** The mode of that name. */
        public static Mode fromName(String name) {
            return name.equals("tell") ? TELL : ASK;
        }
    }

    /** Reads a load from a command. */
    public static LoadSpec fromParams(NamedValues params) {
        return new LoadSpec(
                Mode.fromName(params.getString("mode")),
                params.getInt("entities"),
                KeyDistribution.fromName(params.getString("keys")),
                params.getInt("senders"),
                params.getInt("window"),
                Duration.ofMillis(params.getInt("millis")));
    }

    /** What a command reads it from. */
    public NamedValues toParams() {
        return NamedValues.empty()
                .with("mode", mode == Mode.TELL ? "tell" : "ask")
                .with("entities", entities)
                .with("keys", keys == KeyDistribution.ZIPF ? "zipf" : "uniform")
                .with("senders", senders)
                .with("window", window)
                .with("millis", duration.toMillis());
    }
}
