package dev.muster.membership.downing;

import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * Distinguishes an application's own Pekko shard regions, whose actors do not check the node lease, from Muster's.
 *
 * <p>Most regions reveal themselves when their coordinator's singleton manager reads the removal margin. On a node that
 * lacks the coordinator's role, that manager never starts, but the region still hosts actors. Thread safe.
 */
public final class ShardRegions implements Extension {
    private static final PerSystemExtensionId<ShardRegions> ID =
            new PerSystemExtensionId<>(system -> new ShardRegions());

    private final Set<String> leaseCheckedTypes = ConcurrentHashMap.newKeySet();
    private volatile Supplier<Set<String>> hostedTypes = Set::of;

    private ShardRegions() {}

    public static ShardRegions of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Sets the source of the type names of all regions on this node, which must be fast and must not block. */
    public void watch(Supplier<Set<String>> typeNames) {
        hostedTypes = typeNames;
    }

    /** Declares that the actors of a region check the lease. Must be called before the region starts. */
    public void addLeaseChecked(String typeName) {
        leaseCheckedTypes.add(typeName);
    }

    public boolean hasUnleasedRegion() {
        return !leaseCheckedTypes.containsAll(hostedTypes.get());
    }
}
