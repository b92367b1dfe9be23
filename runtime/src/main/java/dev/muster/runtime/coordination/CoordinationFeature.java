package dev.muster.runtime.coordination;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.runtime.admin.AdminJson;
import dev.muster.runtime.admin.MemberQueryClient;
import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.sharding.EntityType;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Plugs locks, leader elections and cells into a node. */
public final class CoordinationFeature implements NodeFeature {
    private static final String LOCKS_QUERY = "locks";

    private final Coordination.@Nullable Setup setup;
    private volatile @Nullable Coordination opened;

    public CoordinationFeature(boolean isEnabled) {
        this.setup = isEnabled ? new Coordination.Setup() : null;
    }

    /** Returns the coordination service, or throws {@link IllegalStateException} if it is not enabled. */
    public Coordination coordination() {
        Coordination coordination = opened;
        if (coordination == null) {
            throw new IllegalStateException(
                    "locks, leaders and cells need a store that all nodes share: start each node with coordination(),"
                            + " and with the same data(...), postgresql(...) or cassandra(...)");
        }
        return coordination;
    }

    @Override
    public List<EntityType<?>> entityTypes() {
        return setup == null ? List.of() : setup.entityTypes();
    }

    @Override
    public void open(NodeServices node, NodeHooks hooks) {
        opened = setup == null ? null : setup.attach(node.system(), node.sharding());
        hooks.memberQueries().put(LOCKS_QUERY, query -> CompletableFuture.completedFuture(listClaims()));
        hooks.adminReads()
                .put(
                        "/muster/locks",
                        request -> new MemberQueryClient(node.system())
                                .queryAll(AdminJson.newObject().put("ask", LOCKS_QUERY))
                                .sorted(Comparator.comparing((JsonNode row) ->
                                                row.path("kind").asText())
                                        .thenComparing(row -> row.path("name").asText())
                                        .thenComparing(row -> !row.hasNonNull("token"))));
    }

    private List<OpenClaim> listClaims() {
        return setup == null
                ? List.of()
                : OpenClaim.listAll(coordination().locks()).stream()
                        .sorted(Comparator.comparing((OpenClaim claim) -> claim.token() == null)
                                .thenComparing(OpenClaim::name))
                        .toList();
    }
}
