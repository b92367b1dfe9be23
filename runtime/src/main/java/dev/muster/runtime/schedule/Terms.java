package dev.muster.runtime.schedule;

/**
 * What a caller of a {@link ScheduleEntity} declares besides its recurrence and its job. It travels as the type name of
 * the call, so that the protocol is that of releases with only fixed schedules. Such a release finds no type with the
 * longer name, and rejects the call unless it declares the schedule itself.
 *
 * @param occurrenceMillis the occurrence for which the job of the call was computed, or {@link #NO_OCCURRENCE}
 * @param declaredMillis since when the caller has declared a computed schedule. A new one starts then, even if an old
 *     release has rejected its first calls
 */
record Terms(String typeName, boolean isFixed, boolean allowsBacklog, long occurrenceMillis, long declaredMillis) {
    static final long NO_OCCURRENCE = 0;

    /** It cannot be part of a type name, because it ends that name in a persistence id. */
    private static final String SEPARATOR = "|";

    static Terms parse(String text) {
        String[] parts = text.split("\\" + SEPARATOR, -1);
        return parts.length == 1
                ? new Terms(text, true, true, NO_OCCURRENCE, Long.MAX_VALUE)
                : new Terms(
                        parts[0],
                        false,
                        Boolean.parseBoolean(parts[1]),
                        Long.parseLong(parts[2]),
                        Long.parseLong(parts[3]));
    }

    String text() {
        return isFixed
                ? typeName
                : typeName + SEPARATOR + allowsBacklog + SEPARATOR + occurrenceMillis + SEPARATOR + declaredMillis;
    }
}
