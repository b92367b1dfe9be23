package dev.muster.entities.delivery;

import dev.muster.membership.wire.Pure;
import java.util.List;
import java.util.stream.Stream;

/**
 * Detects deadlocks between entities that are waiting for each other's erasure. An entity is erased only when its
 * outbox is empty, so two entities would wait forever if each sent the other a message whose handler calls
 * {@code forget()}.
 *
 * <p>The algorithm is edge chasing (Chandy, Misra and Haas 1983). An entity that cannot handle such a message yet
 * rejects it temporarily, and appends probes to the rejection: its own id, and the ids from the rejections of its own
 * messages. An entity that receives its own id is part of a cycle. Each entity passes on only ids greater than its own,
 * so exactly one member of a cycle detects it.
 */
@Pure
public final class ErasureDeadlockProbes {
    private static final int MAX_PROBES = 32;

    private ErasureDeadlockProbes() {}

    /** Returns the probes that an entity adds to a rejection: its own id and the greater ids that it has received. */
    static List<Long> selectProbes(long ownId, Stream<Long> receivedProbes) {
        return Stream.concat(Stream.of(ownId), receivedProbes.filter(probe -> probe > ownId))
                .distinct()
                .sorted()
                .limit(MAX_PROBES)
                .toList();
    }
}
