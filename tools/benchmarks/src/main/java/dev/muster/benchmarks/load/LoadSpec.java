package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.List;

/**
 * The parameters of one round of load.
 *
 * @param mode whether messages are tells or asks
 * @param entities the number of target entities
 * @param keys the distribution of messages over the entities
 * @param senders the number of sender threads
 * @param window the maximum number of messages in flight per sender
 * @param duration how long the senders run
 */
public record LoadSpec(Mode mode, int entities, KeyDistribution keys, int senders, int window, Duration duration) {
    /** The messaging pattern. */
    public enum Mode {
        /** One-way messages, counted by the entity. */
        TELL,
        /** Requests with replies, counted by the sender. */
        ASK;

        /** The values of the {@code --modes} option. */
        public static final List<String> NAMES = List.of("tell", "ask");

        public static Mode fromName(String name) {
            return name.equals("tell") ? TELL : ASK;
        }
    }

    /** Parses the command parameters that {@link #toParams()} produced. */
    public static LoadSpec fromParams(NamedValues params) {
        return new LoadSpec(
                Mode.fromName(params.getString("mode")),
                params.getInt("entities"),
                KeyDistribution.fromName(params.getString("keys")),
                params.getInt("senders"),
                params.getInt("window"),
                Duration.ofMillis(params.getInt("millis")));
    }

    /** Encodes this load as parameters of a child command. */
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
