package dev.muster.persistence;

/**
 * Some of the 1024 slices into which entities are divided by their persistence id, so that several readers can share the events of
 * one type. The slice of an id never changes, and is the one that Pekko gives it.
 *
 * @param first the lowest, from 0
 * @param last the highest, to 1023
 */
public record Slices(int first, int last) {
    /** How many there are. */
    public static final int COUNT = 1024;

    /** All of them. */
    public static final Slices ALL = new Slices(0, COUNT - 1);

    /** Checks that there is at least one. */
    public Slices {
        if (first < 0 || last >= COUNT || first > last) {
            throw new IllegalArgumentException(
                    "slices must be from 0 to " + (COUNT - 1) + " and in order, were " + first + " to " + last);
        }
    }

    /**
     * The share of one of several readers: all shares together are all slices, and none is in two.
     *
     * @param reader from 0 to {@code readers - 1}
     * @param readers from 1 to 1024
     */
    public static Slices share(int reader, int readers) {
        if (readers < 1 || readers > COUNT || reader < 0 || reader >= readers) {
            throw new IllegalArgumentException("readers must be 1 to " + COUNT
                    + " and reader must be 0 to readers - 1, was reader " + reader + " of " + readers);
        }
        return new Slices(COUNT * reader / readers, COUNT * (reader + 1) / readers - 1);
    }

    /** The slice of a persistence id. */
    public static int of(String persistenceId) {
        return Math.abs(persistenceId.hashCode() % COUNT);
    }
}
