package dev.muster.runtime.consumer;

/**
 * One of the shares into which the events of a consumer are divided.
 *
 * @param consumerKey its name and the type of the entities, as in {@code bills|Order}
 * @param index from 0 to {@link #SHARE_COUNT} - 1
 */
record ShareId(String consumerKey, int index) {
    /** How many there are; stored offsets depend on it. */
    static final int SHARE_COUNT = 16;

    /** The id of the entity that reads it. */
    String entityId() {
        return consumerKey + "|" + index;
    }
}
