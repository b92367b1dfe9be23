package dev.muster.benchmarks.load;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.pattern.Patterns;

/** A node that reaches entities through Pekko's classic shard region. */
final class ClassicSubject implements SubjectNode {
    private final ActorSystem system;
    private final ActorRef region;

    private ClassicSubject(ActorSystem system, ActorRef region) {
        this.system = system;
        this.region = region;
    }

    static ClassicSubject start(BenchNodeConfig nodeConfig, MessageSink sink) {
        ActorSystem system = StockPekkoNode.start(nodeConfig);
        ActorRef region = ClusterSharding.get(system)
                .start(
                        "Counter",
                        PekkoCounter.classicProps(sink),
                        ClusterShardingSettings.create(system),
                        new EnvelopeExtractor(nodeConfig.shards()));
        return new ClassicSubject(system, region);
    }

    @Override
    public TargetEntity target(String id) {
        return new RegionTarget(region, id);
    }

    @Override
    public CompletionStage<?> askMinimalEntity(String id) {
        return askEntity(region, id, new PekkoMessage.Touch(), ASK_TIMEOUT);
    }

    @Override
    public ActorSystem system() {
        return system;
    }

    @Override
    public void leave() {
        StockPekkoNode.leave(system);
    }

    private static CompletionStage<?> askEntity(ActorRef region, String id, PekkoMessage request, Duration timeout) {
        return Patterns.ask(region, new PekkoMessage.ShardEnvelope(id, request), timeout);
    }

    private static final class EnvelopeExtractor extends ShardRegion.HashCodeMessageExtractor {
        EnvelopeExtractor(int shards) {
            super(shards);
        }

        @Override
        public String entityId(Object message) {
            return ((PekkoMessage.ShardEnvelope) message).id();
        }

        @Override
        public Object entityMessage(Object message) {
            return ((PekkoMessage.ShardEnvelope) message).pekkoMessage();
        }
    }

    private record RegionTarget(ActorRef region, String id) implements TargetEntity {
        @Override
        public void tellAdd(long sender, long sequence) {
            region.tell(
                    new PekkoMessage.ShardEnvelope(id, new PekkoMessage.Add(sender, sequence)), ActorRef.noSender());
        }

        @Override
        public void tellNumbered(long sender, long sequence, long sentNanos) {
            region.tell(
                    new PekkoMessage.ShardEnvelope(id, new PekkoMessage.Note(sender, sequence, sentNanos)),
                    ActorRef.noSender());
        }

        @Override
        public CompletionStage<?> ask(long sender, long sequence) {
            return askEntity(region, id, new PekkoMessage.Ask(sender, sequence), ASK_TIMEOUT);
        }

        @Override
        public CompletionStage<?> askProcessId() {
            return askEntity(region, id, new PekkoMessage.Locate(), ASK_TIMEOUT);
        }

        @Override
        public CompletionStage<?> askActivatedAtNanos(Duration timeout) {
            return askEntity(region, id, new PekkoMessage.Since(), timeout);
        }
    }
}
