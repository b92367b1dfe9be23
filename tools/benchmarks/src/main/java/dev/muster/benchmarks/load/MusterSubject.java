package dev.muster.benchmarks.load;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorSystem;

/**
 * A Muster node, used through the public API. Apart from timeouts, only the entity capacity differs from the
 * default, and shards do not move because of their load, which would turn remote entities into local ones.
 */
final class MusterSubject implements SubjectNode {
    /** Effectively unlimited, because Pekko does not limit the number of active entities either. */
    private static final int MAX_ENTITIES = 10_000_000;

    private final Node node;

    private MusterSubject(Node node) {
        this.node = node;
    }

    static MusterSubject start(BenchNodeConfig nodeConfig, MessageSink sink) {
        EntitySettings settings =
                EntitySettings.defaults().withAskTimeout(ASK_TIMEOUT).withCapacity(MAX_ENTITIES);
        return new MusterSubject(Node.named("bench")
                .host(nodeConfig.endpoint().host())
                .port(nodeConfig.endpoint().port())
                .seeds(nodeConfig.seed().address())
                .settings(Map.of("muster.load-balancing.enabled", false))
                .shards(nodeConfig.shards())
                .data(nodeConfig.dataDirectory())
                .entity(
                        CounterEntity.class,
                        () -> new CounterEntity(sink),
                        settings.withPassivateAfter(BenchNodeConfig.NO_PASSIVATION))
                .entity(
                        MinimalEntity.class,
                        MinimalEntity::new,
                        settings.withPassivateAfter(nodeConfig.passivateAfter()))
                .start());
    }

    @Override
    public TargetEntity target(String id) {
        return new EntityRefTarget(node.entity(CounterEntity.class, id));
    }

    @Override
    public CompletionStage<?> askMinimalEntity(String id) {
        return node.entity(MinimalEntity.class, id).ask(new MinimalEntity.Touch());
    }

    @Override
    public ActorSystem system() {
        return node.system().classicSystem();
    }

    @Override
    public void leave() {
        node.close();
    }

    private record EntityRefTarget(EntityRef<CounterEntity> entity) implements TargetEntity {
        @Override
        public void tellAdd(long sender, long sequence) {
            entity.tell(new CounterEntity.Add(sender, sequence));
        }

        @Override
        public void tellNumbered(long sender, long sequence, long sentNanos) {
            entity.tell(new CounterEntity.Note(sender, sequence, sentNanos));
        }

        @Override
        public CompletionStage<?> ask(long sender, long sequence) {
            return entity.ask(new CounterEntity.Ask(sender, sequence));
        }

        @Override
        public CompletionStage<?> askProcessId() {
            return entity.ask(new CounterEntity.Locate());
        }

        @Override
        public CompletionStage<?> askActivatedAtNanos(Duration timeout) {
            return entity.ask(new CounterEntity.Since(), timeout);
        }
    }
}
