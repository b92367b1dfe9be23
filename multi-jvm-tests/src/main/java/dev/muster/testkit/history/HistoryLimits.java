package dev.muster.testkit.history;

/** The limits on names, values and reasons that keep the memory of a history bounded. */
final class HistoryLimits {
    /** The maximum length of a key, a value, and the name of a client, node or entity. */
    static final int MAX_NAME_LENGTH = 1_024;
    /** Longer reasons are truncated. */
    static final int MAX_REASON_LENGTH = 240;
    /** Small enough that the sum of all deltas in a full history fits in a {@code long}. */
    static final long MAX_DELTA = 1L << 32;

    private HistoryLimits() {}

    static String requireName(String parameterName, String name) {
        if (name.isEmpty()) {
            throw new IllegalArgumentException(parameterName + " must be a name, was empty");
        }
        return requireValue(parameterName, name);
    }

    static String requireValue(String parameterName, String value) {
        if (value.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    parameterName + " must have at most " + MAX_NAME_LENGTH + " characters, was " + value.length());
        }
        return value;
    }

    static String truncateReason(String reason) {
        return reason.length() <= MAX_REASON_LENGTH ? reason : reason.substring(0, MAX_REASON_LENGTH - 3) + "...";
    }
}
