package dev.muster.faults.packet;

import java.util.SortedMap;

/**
 * The packet counters of one direction. They satisfy {@code sent + duplicated + replayed = arrived + dropped + in
 * flight}.
 *
 * @param sent the packets that the sending node sent
 * @param duplicated the extra copies created by duplication
 * @param replayed the earlier packets that were sent again
 * @param corrupted the copies in which a bit was flipped
 * @param heldBack the copies that were held back for reordering
 * @param arrived the packets delivered to the receiving node
 * @param dropped the dropped packets by reason, without reasons that did not occur; unmodifiable
 */
public record PacketLinkStats(
        long sent,
        long duplicated,
        long replayed,
        long corrupted,
        long heldBack,
        long arrived,
        SortedMap<PacketDropReason, Long> dropped) {
    /** Returns the number of packets that were dropped for the given reason. */
    public long dropped(PacketDropReason reason) {
        return dropped.getOrDefault(reason, 0L);
    }

    @Override
    public String toString() {
        return "sent " + sent + ", arrived " + arrived + ", duplicated " + duplicated + ", replayed " + replayed
                + ", corrupted " + corrupted + ", held back " + heldBack + ", dropped " + dropped;
    }
}
