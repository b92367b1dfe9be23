package dev.muster.runtime.consumer;

/**
 * One of the shares into which the events of a consumer are divided.
 *
 * @param consumer its name and the type of the entities, as in {@code bills|Order}
 * @param share from 0 to {@link #COUNT} - 1
 */
record Part(String consumer, int share) {
    /** How many there are; stored offsets depend on it. */
    static final int COUNT = 16;

    /** The id of the entity that reads it. */
    String id() {
        return consumer + "|" + share;
    }
}
