package dev.muster.testkit.history;

import dev.muster.membership.marker.Internal;
import java.io.Serializable;
import java.util.List;

/**
 * The outcome of an operation as its client observed it. The three cases correspond to Jepsen's {@code :ok},
 * {@code :fail} and {@code :info}.
 */
public sealed interface Outcome extends Serializable {

    /** Returns the tokens that represent this outcome in the evidence of a verdict. */
    @Internal
    List<String> words();

    /** The operation took effect exactly once, between its start and its end. */
    record Ok(Result result) implements Outcome {
        @Override
        @Internal
        public List<String> words() {
            return List.of("ok", String.join(" ", result.words()));
        }
    }

    /**
     * The operation did not take effect and never will.
     *
     * @param why the reason, truncated to 240 characters
     */
    record Failed(String why) implements Outcome {
        /** Creates the outcome, truncating the reason if necessary. */
        public Failed {
            why = HistoryLimits.truncateReason(why);
        }

        @Override
        @Internal
        public List<String> words() {
            return List.of("fail", why);
        }
    }

    /**
     * The operation may take effect at any time after its start, or never.
     *
     * @param why the reason, truncated to 240 characters
     */
    record Unknown(String why) implements Outcome {
        /** Creates the outcome, truncating the reason if necessary. */
        public Unknown {
            why = HistoryLimits.truncateReason(why);
        }

        @Override
        @Internal
        public List<String> words() {
            return List.of("info", why);
        }
    }
}
