package dev.muster.spring.shop;

import dev.muster.runtime.Node;
import dev.muster.spring.NodeCustomizer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.stereotype.Component;

/** A component that adds a consumer, locks and an event stream endpoint to the node. */
@Component
class Sales implements NodeCustomizer {
    final List<String> carts = new CopyOnWriteArrayList<>();

    @Override
    public void customize(Node.Builder node) {
        node.coordination()
                .consumer("sales", Cart.class, event -> CompletableFuture.completedFuture(carts.add(event.entityId())))
                .web(-1, routes -> routes.withPublicAccess().events("/muster/sales", carts::toString));
    }
}
