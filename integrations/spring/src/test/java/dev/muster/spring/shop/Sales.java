package dev.muster.spring.shop;

import dev.muster.runtime.Node;
import dev.muster.runtime.consumer.Batches;
import dev.muster.runtime.source.Start;
import dev.muster.runtime.source.TestLog;
import dev.muster.spring.NodeCustomizer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.stereotype.Component;

/** A component that adds consumers, a source, locks and an event stream endpoint to the node. */
@Component
class Sales implements NodeCustomizer {
    final List<String> carts = new CopyOnWriteArrayList<>();
    final List<String> batchedCarts = new CopyOnWriteArrayList<>();
    final TestLog orders = new TestLog(1);

    @Override
    public void customize(Node.Builder node) {
        node.coordination()
                .consumer("sales", Cart.class, event -> CompletableFuture.completedFuture(carts.add(event.entityId())))
                .consumer("batched-sales", Cart.class, Batches.of(10, events -> {
                    events.forEach(event -> batchedCarts.add(event.entityId()));
                    return CompletableFuture.completedFuture(null);
                }))
                .source(
                        "orders",
                        orders.from(Start.EARLIEST),
                        (record, to) -> to.send(Cart.class, record.key(), new Cart.Add(record.text())))
                .web(-1, routes -> routes.withPublicAccess().events("/muster/sales", carts::toString));
    }
}
