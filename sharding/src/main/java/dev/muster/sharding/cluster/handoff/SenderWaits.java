package dev.muster.sharding.cluster.handoff;

import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reasons for which one node holds its requests to one shard: other nodes still have earlier requests from the same
 * entities. Immutable, so that a sender can consult it without a lock.
 */
@Pure
public record SenderWaits(List<Entry> entries) {
    public static final SenderWaits NONE = new SenderWaits(List.of());

    /** The shard of a sending entity. */
    public record Source(String typeName, int shard) {}

    /**
     * The wait for the requests that a node still had when one of its ownership epochs ended.
     *
     * @param source the shard that has sent them and has moved. Null if their recipient has moved, and its former owner
     *     forwards the requests of any entity that had left its node
     */
    public record Wait(@Nullable Source source, NodeId formerOwner, long epoch) {}

    /**
     * A wait on this node.
     *
     * @param firstStay the first {@linkplain RequestDelivery#senderStay stay} on this node that is later than the former
     *     owner's. The requests of earlier ones are older than those that the wait is for
     */
    public record Entry(Wait awaited, int firstStay) {}

    public SenderWaits with(Wait wait, int firstStay) {
        List<Entry> all = new ArrayList<>(without(wait).entries);
        all.add(new Entry(wait, firstStay));
        return new SenderWaits(List.copyOf(all));
    }

    public SenderWaits without(Wait wait) {
        return new SenderWaits(
                entries.stream().filter(entry -> !entry.awaited().equals(wait)).toList());
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    public boolean containsAny(Collection<Wait> candidates) {
        return entries.stream().anyMatch(entry -> candidates.contains(entry.awaited()));
    }

    /** Returns whether a request from one stay of a shard's entities has to be held, even while the route is open. */
    public boolean delays(Source source, int stay) {
        return entries.stream().anyMatch(entry -> source.equals(entry.awaited().source()) && stay >= entry.firstStay());
    }

    /** Returns whether the route has to stay closed, because any request could overtake a forwarded one. */
    public boolean awaitsForwarder() {
        return entries.stream().anyMatch(entry -> entry.awaited().source() == null);
    }
}
