package dev.muster.runtime.admin;

import dev.muster.crdt.Crdts;
import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import dev.muster.runtime.web.Routes;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import java.util.List;

/** The place for the paths below {@code /muster}; it has none yet. */
public final class AdminRoutes {
    /** For a node that may not have joined yet. */
    public AdminRoutes(Node node, Sharding sharding, Crdts crdts, NodeLease lease, List<EntityType<?>> types) {}

    /** Adds the paths. */
    public void addTo(Routes routes) {}
}
