package dev.muster.runtime.source;

import dev.muster.sharding.bridge.ForwardedMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a source's function has made of the first records of a batch.
 *
 * @param position the position after the items, or null if the first record has failed
 * @param rest the records after the items
 * @param stall the failure of the first record of the rest, if any
 */
record ConvertedBatch(
        List<Item> items, @Nullable String position, LogBatch rest, SourcePartition.@Nullable Stall stall) {
    /**
     * The outcome of one record.
     *
     * @param recordText the record for a dead letter, or empty if the source has none
     * @param unreadable why the record is a dead letter, or null
     */
    record Item(
            List<ForwardedMessage> messages,
            String recordText,
            @Nullable String unreadable) {
        int count() {
            return unreadable == null ? messages.size() : 1;
        }

        long bytes() {
            return (long) count() * recordText.length()
                    + messages.stream()
                            .mapToLong(message -> message.value().length)
                            .sum();
        }
    }
}
