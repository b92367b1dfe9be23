package dev.muster.crdt.handover;

import dev.muster.membership.log.OneLineLogger;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Where a node leaves its hand-over and looks for those of others.
 *
 * @param directory the node's own directory, or null if it has none
 * @param store the cluster's store, or null if the node has none
 * @param clusterId returns the id of the node's cluster, once it has joined
 */
public record HandOverPlaces(
        @Nullable HandOverDirectory directory, @Nullable HandOverPlace store, LongSupplier clusterId) {

    private static final Logger LOG = OneLineLogger.of(HandOverPlaces.class);

    public List<HandOverPlace> all() {
        List<HandOverPlace> places = new ArrayList<>();
        if (directory != null) {
            places.add(directory);
        }
        if (store != null) {
            places.add(store);
        }
        return places;
    }

    /**
     * Leaves the hand-over in the store or else in the directory, and returns whether either worked. The directory
     * comes first, because the process may end while the store is silent. Blocks.
     */
    public boolean leave(HandOver handOver) {
        List<byte[]> chunks = handOver.toChunks();
        List<String> failures = new ArrayList<>();
        HandOverPlace holder = null;
        for (HandOverPlace place : all()) {
            try {
                place.put(handOver.replica(), chunks);
                holder = place;
                if (directory != null && !place.equals(directory)) {
                    directory.delete(handOver.replica());
                }
            } catch (IOException | RuntimeException failure) {
                failures.add(place.description() + ": " + failure);
            }
        }
        if (holder == null) {
            LOG.error(
                    "Lost up to [{}] replicated writes, which the other members have not acknowledged, because there was no place to leave them: {}",
                    handOver.writeCount(),
                    failures.isEmpty() ? "replicated data that is started without a Node has no hand-overs" : failures);
        } else if (holder.equals(directory)) {
            LOG.warn(
                    "Left [{}] unacknowledged replicated writes in {}. Start a node with that directory to deliver them.",
                    handOver.writeCount(),
                    holder.description());
        } else {
            LOG.info("Left [{}] unacknowledged replicated writes in {}", handOver.writeCount(), holder.description());
        }
        return holder != null;
    }
}
