package dev.muster.benchmarks.load;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.pattern.Patterns;

/** Plain Pekko actors on the sending node, without sharding. This is the upper bound for Pekko's sharding. */
final class PlainActorSubject implements SubjectNode {
    private final ActorSystem system;
    private final MessageSink sink;

    private PlainActorSubject(ActorSystem system, MessageSink sink) {
        this.system = system;
        this.sink = sink;
    }

    static PlainActorSubject start(BenchNodeConfig nodeConfig, MessageSink sink) {
        return new PlainActorSubject(StockPekkoNode.start(nodeConfig), sink);
    }

    @Override
    public TargetEntity target(String id) {
        return new ActorTarget(system.actorOf(PekkoCounter.classicProps(sink), id));
    }

    @Override
    public CompletionStage<?> askMinimalEntity(String id) {
        return askActor(system.actorOf(PekkoCounter.classicProps(sink), id), new PekkoMessage.Touch(), ASK_TIMEOUT);
    }

    @Override
    public ActorSystem system() {
        return system;
    }

    @Override
    public void leave() {
        StockPekkoNode.leave(system);
    }

    private static CompletionStage<?> askActor(ActorRef actor, PekkoMessage request, Duration timeout) {
        return Patterns.ask(actor, request, timeout);
    }

    private record ActorTarget(ActorRef actor) implements TargetEntity {
        @Override
        public void tellAdd(long sender, long sequence) {
            actor.tell(new PekkoMessage.Add(sender, sequence), ActorRef.noSender());
        }

        @Override
        public void tellNumbered(long sender, long sequence, long sentNanos) {
            actor.tell(new PekkoMessage.Note(sender, sequence, sentNanos), ActorRef.noSender());
        }

        @Override
        public CompletionStage<?> ask(long sender, long sequence) {
            return askActor(actor, new PekkoMessage.Ask(sender, sequence), ASK_TIMEOUT);
        }

        @Override
        public CompletionStage<?> askProcessId() {
            return askActor(actor, new PekkoMessage.Locate(), ASK_TIMEOUT);
        }

        @Override
        public CompletionStage<?> askActivatedAtNanos(Duration timeout) {
            return askActor(actor, new PekkoMessage.Since(), timeout);
        }
    }
}
