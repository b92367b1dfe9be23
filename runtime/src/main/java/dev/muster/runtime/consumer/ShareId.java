package dev.muster.runtime.consumer;

/**
 * Identifies one of the shares (partitions) into which a consumer's events are divided.
 *
 * @param consumerKey the consumer's name and entity type, as in {@code bills|Order}
 * @param index the share's number, from 0 to {@link #SHARE_COUNT} - 1
 */
record ShareId(String consumerKey, int index) {
    /** The number of shares per consumer. It cannot change, because stored offsets depend on it. */
    static final int SHARE_COUNT = 16;

    static String consumerKey(String consumerName, String typeName) {
        return consumerName + "|" + typeName;
    }

    /** Returns the id of the {@link ConsumerShare} entity that runs this share. */
    String entityId() {
        return consumerKey + "|" + index;
    }
}
