package dev.muster.persistence;

/**
 * An inclusive range of slices. Persistence ids are hashed to 1024 slices so that several readers can divide the events
 * of one entity type among themselves. The slice of an id never changes, and equals the slice that Pekko assigns to it.
 *
 * @param first the lowest slice, at least 0
 * @param last the highest slice, at most 1023
 */
public record Slices(int first, int last) {
    /** The total number of slices. */
    public static final int COUNT = 1024;

    /** The range that contains every slice. */
    public static final Slices ALL = new Slices(0, COUNT - 1);

    /**
     * Validates the range.
     *
     * @throws IllegalArgumentException unless {@code 0 <= first <= last <= 1023}
     */
    public Slices {
        if (first < 0 || last >= COUNT || first > last) {
            throw new IllegalArgumentException(
                    "slices must be from 0 to " + (COUNT - 1) + " and in order, were " + first + " to " + last);
        }
    }

    /**
     * Returns the range for one of several parallel readers. The ranges of all readers are disjoint and together cover
     * every slice.
     *
     * @param reader the index of the reader, from 0 to {@code readers - 1}
     * @param readers the number of readers, from 1 to 1024
     * @throws IllegalArgumentException if either argument is out of range
     */
    public static Slices share(int reader, int readers) {
        if (readers < 1 || readers > COUNT || reader < 0 || reader >= readers) {
            throw new IllegalArgumentException("readers must be 1 to " + COUNT
                    + " and reader must be 0 to readers - 1, was reader " + reader + " of " + readers);
        }
        return new Slices(COUNT * reader / readers, COUNT * (reader + 1) / readers - 1);
    }

    /** Returns the slice of a persistence id, from 0 to 1023. */
    public static int of(String persistenceId) {
        return Math.abs(persistenceId.hashCode() % COUNT);
    }
}
