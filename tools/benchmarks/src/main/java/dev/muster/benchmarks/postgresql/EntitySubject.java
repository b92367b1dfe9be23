package dev.muster.benchmarks.postgresql;

import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Muster end to end: asks to the event-sourced entities of a single-node cluster, which reply after the commit. */
final class EntitySubject implements WriteSubject {
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(60);
    private static final RecorderEntity.Append APPEND = new RecorderEntity.Append("x".repeat(PAYLOAD_BYTES));

    private final Node node;

    EntitySubject(NamedValues store) {
        node = BenchStore.configure(Node.named("bench"), store)
                .entity(
                        RecorderEntity.class,
                        RecorderEntity::new,
                        EntitySettings.defaults().withAskTimeout(ASK_TIMEOUT))
                .start();
    }

    @Override
    public CompletableFuture<Writer> open(String id) {
        EntityRef<RecorderEntity> entity = node.entity(RecorderEntity.class, id);
        Writer writer = () -> entity.ask(APPEND).toCompletableFuture();
        return entity.ask(new RecorderEntity.Count()).toCompletableFuture().thenApply(activated -> writer);
    }
}
