package dev.muster.benchmarks.load;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityRef;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;

/** A node that reaches entities through Pekko's typed {@code EntityRef}. */
final class TypedSubject implements SubjectNode {
    private static final EntityTypeKey<PekkoMessage> KEY = EntityTypeKey.create(PekkoMessage.class, "Counter");

    private final ActorSystem system;
    private final ClusterSharding sharding;

    private TypedSubject(ActorSystem system, ClusterSharding sharding) {
        this.system = system;
        this.sharding = sharding;
    }

    static TypedSubject start(BenchNodeConfig nodeConfig, MessageSink sink) {
        ActorSystem system = StockPekkoNode.start(nodeConfig);
        ClusterSharding sharding = ClusterSharding.get(Adapter.toTyped(system));
        sharding.init(Entity.of(KEY, context -> PekkoCounter.typedBehavior(context.getEntityId(), sink)));
        return new TypedSubject(system, sharding);
    }

    @Override
    public TargetEntity target(String id) {
        return new TypedRefTarget(sharding.entityRefFor(KEY, id));
    }

    @Override
    public CompletionStage<?> askMinimalEntity(String id) {
        return askEntity(sharding.entityRefFor(KEY, id), new PekkoMessage.Touch(), ASK_TIMEOUT);
    }

    @Override
    public ActorSystem system() {
        return system;
    }

    @Override
    public void leave() {
        StockPekkoNode.leave(system);
    }

    private static CompletionStage<?> askEntity(
            EntityRef<PekkoMessage> entity, PekkoMessage request, Duration timeout) {
        return entity.ask((ActorRef<Long> replyTo) -> new PekkoMessage.TypedRequest(request, replyTo), timeout);
    }

    private record TypedRefTarget(EntityRef<PekkoMessage> entity) implements TargetEntity {
        @Override
        public void tellAdd(long sender, long sequence) {
            entity.tell(new PekkoMessage.Add(sender, sequence));
        }

        @Override
        public void tellNumbered(long sender, long sequence, long sentNanos) {
            entity.tell(new PekkoMessage.Note(sender, sequence, sentNanos));
        }

        @Override
        public CompletionStage<?> ask(long sender, long sequence) {
            return askEntity(entity, new PekkoMessage.Ask(sender, sequence), ASK_TIMEOUT);
        }

        @Override
        public CompletionStage<?> askProcessId() {
            return askEntity(entity, new PekkoMessage.Locate(), ASK_TIMEOUT);
        }

        @Override
        public CompletionStage<?> askActivatedAtNanos(Duration timeout) {
            return askEntity(entity, new PekkoMessage.Since(), timeout);
        }
    }
}
