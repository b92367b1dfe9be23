package dev.muster.testkit.history;

/** What a history accepts as a name, a value and a reason, so that its memory has a bound. */
final class HistoryLimits {
    /** Longest key, name of a client, node or entity, and value, in characters. */
    static final int MAX_NAME_LENGTH = 1_024;
    /** Longest reason, in characters; the rest is cut off. */
    static final int MAX_REASON_LENGTH = 240;
    /** With as many events as a history can hold, sums of deltas stay within a {@code long}. */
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
