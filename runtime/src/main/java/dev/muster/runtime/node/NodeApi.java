package dev.muster.runtime.node;

import dev.muster.runtime.Node;
import dev.muster.runtime.api.ApiDefinition;
import dev.muster.runtime.api.ApiDispatcher;
import dev.muster.runtime.api.ApiHandler;
import dev.muster.runtime.shutdown.ResourceStack;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Owns a node's HTTP API, if it has one, from its start to its shutdown. Thread safe. */
public final class NodeApi {
    private final @Nullable ApiDefinition definition;

    private volatile @Nullable ApiDispatcher dispatcher;

    /** Opens nothing yet; {@code definition} is null if the application has declared no API. */
    public NodeApi(@Nullable ApiDefinition definition) {
        this.definition = definition;
    }

    /** Prepares the API, which refuses requests until {@link #open} is called. */
    public void start(Node node, ResourceStack resources) {
        if (definition == null) {
            return;
        }
        ApiDispatcher started = resources.add(new ApiDispatcher(node, definition));
        dispatcher = started;
        node.closeFirst(started::drain);
    }

    /** Begins to serve requests, once the node has joined. */
    public void open() {
        ApiDispatcher started = dispatcher;
        if (started != null) {
            started.open();
        }
    }

    public Optional<ApiHandler> handler() {
        return Optional.ofNullable(dispatcher).map(ApiDispatcher::handler);
    }
}
