package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.entity.Activation;
import dev.muster.sharding.entity.RememberedEntitiesActor;
import dev.muster.sharding.entity.ShardHost;
import dev.muster.sharding.placement.ShardId;
import dev.muster.sharding.routing.ControlMessage.DrainShard;
import dev.muster.sharding.routing.ControlMessage.HandOffPrepared;
import dev.muster.sharding.routing.ControlMessage.HandOffWithdrawn;
import dev.muster.sharding.routing.ControlMessage.LocateShard;
import dev.muster.sharding.routing.ControlMessage.ShardLocated;
import dev.muster.sharding.routing.ControlMessage.ShardReleased;
import dev.muster.sharding.storage.JournalActor;
import dev.muster.sharding.transport.OutboundStreams;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.SupervisorStrategy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The one entity that Pekko knows of each shard. It lives where the shard lives, so it answers who the owner is, carries out what the
 * shard's {@link OwnershipEpoch} says about handing it off, and keeps the shard from stopping while entities are in memory. Decides nothing.
 */
final class ShardOwnerActor extends AbstractActorWithTimers implements OwnershipOutput.Handler {
    private static final Logger LOG = OneLineLogger.of(ShardOwnerActor.class);
    private static final Duration TICK = Duration.ofMillis(5);
    private static final Duration REMEMBERED_ENTITIES_PAUSE = Duration.ofSeconds(1);
    private static final OwnershipEpoch.Patience PATIENCE =
            new OwnershipEpoch.Patience(ShardingNode.HAND_OFF_PATIENCE.toNanos(), ShardingNode.STOP_PATIENCE.toNanos());

    private final ShardPath path;
    private final ShardingNode node;
    private final String typeName;
    private final OwnershipEpoch ownership;
    private final ShardHost host;
    /** Who wants to know when the shard is at rest, or will not be: the coordinator, and this node when it leaves. */
    private final List<Prepare> preparing = new ArrayList<>();

    private final ShardAgenda agenda;
    /** Keeps the list of entities in memory, if they are to be remembered. */
    private @Nullable ActorRef rememberedEntities;

    /** Starts the owner actor of a shard that nobody has used yet. Never leaves the node. */
    record Begin(int shard) implements NoSerializationVerificationNeeded {}

    /** Brings the shard to rest for a node, and says so to {@code starter}. */
    record Prepare(NodeId by, long round, ActorRef starter) implements NoSerializationVerificationNeeded {}

    /** As {@link Prepare}, but for good: the shard goes in any case. */
    record PrepareToLeave(ActorRef starter) implements NoSerializationVerificationNeeded {}

    /** A node has sent everything it will send, on one stream. */
    record Flushed(NodeId from, int stream, long round) implements NoSerializationVerificationNeeded {}

    /** A node is not a member any more. */
    record Gone(NodeId node) implements NoSerializationVerificationNeeded {}

    /** Nobody is on the way to the entities any more. */
    enum Alone implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    private enum Leased implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        INSTANCE
    }

    enum Signal implements NoSerializationVerificationNeeded {
        /** From Pekko's shard: it is to stop, because the shard leaves this node. */
        STOP,
        /** Somebody who has sent to the shard does not say that nothing more comes. */
        LATE,
        TICK,
        REMEMBERED_ENTITIES_ENDED,
        OPEN_REMEMBERED_ENTITIES
    }

    private ShardOwnerActor(Region region) {
        this.path = region.path(ShardId.parse(getSelf().path().name()));
        this.node = region.node();
        this.typeName = region.hosting().typeName();
        this.ownership = new OwnershipEpoch(node.self(), node.nextNumber(), OutboundStreams.PER_NODE, PATIENCE);
        this.host = new ShardHost(region.entities(), ownership.epoch(), getSelf());
        this.agenda = new ShardAgenda(
                getContext(), getTimers(), typeName, path.shard().number(), host);
    }

    /**
     * How to make one; the shard's number is the name it is started under. It may have to wait for entities when it stops, so it keeps
     * off the threads that they need.
     */
    static Props props(Region region) {
        return Props.create(ShardOwnerActor.class, () -> new ShardOwnerActor(region))
                .withDispatcher("muster.sharding.anchor-dispatcher");
    }

    @Override
    public void preStart() {
        if (host.isRemembered()) {
            openRememberedEntities();
        }
        if (path.region().protocol().isStored()) {
            agenda.begin();
        }
        path.hosts(host);
        // Others see this host now: so either the node finds it when it brings all shards to rest, or this sees that.
        if (node.leaving().isAtRest()) {
            ownership.leaves();
        }
        ActorRef self = getSelf();
        node.lease().granted().thenRun(() -> self.tell(Leased.INSTANCE, ActorRef.noSender()));
    }

    /**
     * Starts the actor that keeps the list; one that fails is replaced after a while. Until then no entity can be added, so none comes into memory.
     */
    private void openRememberedEntities() {
        ActorRef opened = getContext()
                .actorOf(RememberedEntitiesActor.props(typeName, path.shard().number()));
        getContext().watchWith(opened, Signal.REMEMBERED_ENTITIES_ENDED);
        rememberedEntities = opened;
    }

    /** It may not have answered what it was asked last, so all entities get a refusal. Those that have their answer ignore it. */
    private void rememberedEntitiesEnded() {
        rememberedEntities = null;
        host.activations().forEach(RememberedEntitiesActor::refuse);
        getTimers()
                .startSingleTimer(
                        Signal.OPEN_REMEMBERED_ENTITIES, Signal.OPEN_REMEMBERED_ENTITIES, REMEMBERED_ENTITIES_PAUSE);
    }

    /** Has the list changed for an entity that waits for it. */
    private void change(Object change, Activation entity) {
        if (rememberedEntities == null) {
            RememberedEntitiesActor.refuse(entity);
        } else {
            rememberedEntities.tell(change, getSelf());
        }
    }

    private void leave(RememberedEntitiesActor.Leave leave) {
        if (rememberedEntities != null) {
            rememberedEntities.tell(leave, getSelf());
        }
    }

    @Override
    public void postStop() {
        path.stops(host);
        path.stopped();
        host.end();
        carryOut(ownership.stopped());
    }

    /** A {@link JournalActor} that fails is not restarted: the entity asks for a new one. */
    @Override
    public SupervisorStrategy supervisorStrategy() {
        return SupervisorStrategy.stoppingStrategy();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(JournalActor.Open.class, open -> getContext().actorOf(JournalActor.props(open)))
                .match(RememberedEntitiesActor.Enter.class, enter -> change(enter, enter.entity()))
                .match(RememberedEntitiesActor.Forget.class, forget -> change(forget, forget.entity()))
                .match(RememberedEntitiesActor.Leave.class, this::leave)
                .match(
                        RememberedEntitiesActor.Known.class,
                        known -> known.entityIds().forEach(host::come))
                .matchEquals(Signal.REMEMBERED_ENTITIES_ENDED, ended -> rememberedEntitiesEnded())
                .matchEquals(Signal.OPEN_REMEMBERED_ENTITIES, open -> openRememberedEntities())
                .match(LocateShard.class, question -> carryOut(ownership.asked(question.from(), question.attempt())))
                .match(Leased.class, leased -> carryOut(ownership.leased()))
                .match(Prepare.class, this::prepare)
                .match(PrepareToLeave.class, this::prepareToLeave)
                .match(
                        Flushed.class,
                        flushed -> carryOut(ownership.flushed(
                                flushed.from(), flushed.stream(), flushed.round(), System.nanoTime())))
                .match(Gone.class, gone -> carryOut(ownership.gone(gone.node(), System.nanoTime())))
                .matchEquals(Signal.TICK, tick -> carryOut(ownership.tick(System.nanoTime())))
                .match(Begin.class, begin -> {})
                .matchEquals(Signal.STOP, stop -> stopAtRest())
                .match(HandOffPrepared.class, atRest -> stop())
                .matchEquals(Signal.LATE, late -> stop())
                .match(Alone.class, alone -> host.leave())
                .match(ShardHost.Empty.class, empty -> getContext().stop(getSelf()))
                .matchAny(message -> {
                    if (!agenda.receive(message)) {
                        unhandled(message);
                    }
                })
                .build();
    }

    /** Pekko takes the shard away. It is at rest already if it moves for the balance, but not if this node leaves. */
    private void stopAtRest() {
        withdraw();
        getTimers().startSingleTimer(Signal.LATE, Signal.LATE, ShardingNode.HAND_OFF_PATIENCE);
        prepareToLeave(new PrepareToLeave(getSelf()));
    }

    private void stop() {
        getTimers().cancel(Signal.LATE);
        preparing.removeIf(known -> known.starter().equals(getSelf()));
        withdraw();
        ownership.stops();
        path.stops(host);
    }

    private void prepareToLeave(PrepareToLeave leaving) {
        ownership.leaves();
        prepare(new Prepare(node.self(), 0, leaving.starter()));
        getTimers().cancel(Signal.TICK); // nothing is given up any more
    }

    private void prepare(Prepare prepare) {
        preparing.removeIf(known -> known.starter().equals(prepare.starter()));
        preparing.add(prepare);
        path.handsOff(true);
        getTimers().startTimerWithFixedDelay(Signal.TICK, Signal.TICK, TICK);
        carryOut(ownership.handOff(prepare.by(), node.members(), System.nanoTime()));
    }

    @Override
    public void located(OwnershipOutput.Located output) {
        ShardLocated answer =
                new ShardLocated(typeName, path.shard().number(), output.attempt(), node.self(), output.epoch());
        node.control(output.to()).tell(answer, getSelf());
    }

    @Override
    public void drain(OwnershipOutput.Drain output) {
        DrainShard request =
                new DrainShard(typeName, path.shard().number(), node.self(), output.epoch(), output.round());
        node.control(output.to()).tell(request, getSelf());
    }

    @Override
    public void quiet(OwnershipOutput.Quiet output) {
        List<Integer> shards = List.of(path.shard().number());
        preparing.forEach(
                known -> known.starter().tell(new HandOffPrepared(typeName, shards, known.round()), getSelf()));
    }

    private void withdraw() {
        getTimers().cancel(Signal.TICK);
        List<Integer> shards = List.of(path.shard().number());
        preparing.forEach(
                known -> known.starter().tell(new HandOffWithdrawn(typeName, shards, known.round()), getSelf()));
        preparing.clear();
    }

    @Override
    public void reopen(OwnershipOutput.Reopen output) {
        withdraw();
        path.handsOff(false);
        LOG.info(
                "[{}] gives up handing off shard [{}]; nodes that were not done with it: {}",
                typeName,
                path.shard(),
                output.unflushed());
    }

    @Override
    public void released(OwnershipOutput.Released output) {
        ShardReleased news = new ShardReleased(typeName, path.shard().number(), node.self(), output.epoch());
        node.control(output.to()).tell(news, getSelf());
    }

    private void carryOut(List<OwnershipOutput> outputs) {
        outputs.forEach(output -> output.handledBy(this));
        path.awaits(ownership.awaited());
    }
}
