package dev.muster.membership.formation;

import dev.muster.membership.record.Witness;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The store that the nodes of a cluster share, as formation uses it.
 *
 * @param witness keeps the cluster record
 * @param identity tells the store from others; empty if this node reaches the record only through other members
 * @param startingNodes keeps the list of starting nodes for discovery through the store; null if there is no such list
 */
public record SharedStore(
        Witness witness, String identity, @Nullable Witness startingNodes) {
    /** Returns the value for {@link AdvertisedState#storeId}. */
    long id() {
        return identity.isEmpty()
                ? 0
                : UUID.nameUUIDFromBytes(identity.getBytes(StandardCharsets.UTF_8))
                        .getLeastSignificantBits();
    }
}
