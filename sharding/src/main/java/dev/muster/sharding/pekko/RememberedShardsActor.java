package dev.muster.sharding.pekko;

import static scala.jdk.javaapi.CollectionConverters.asJava;
import static scala.jdk.javaapi.CollectionConverters.asScala;

import dev.muster.membership.retry.Backoff;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.SupervisorStrategy;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesCoordinatorStore;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesCoordinatorStore.AddShard;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesCoordinatorStore.RememberedShards;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesCoordinatorStore.UpdateDone;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesProvider;
import org.jspecify.annotations.Nullable;

/**
 * Wraps Pekko's stored list of the shards with remembered entities, so that a coordinator can allocate shards while its
 * node has lost the store. Pekko waits for a write to the list at every allocation, and stops the coordinator if that
 * fails.
 *
 * <p>A shard that is already listed needs no write. A new one is acknowledged after its write, unless the list has
 * failed. It is then written once the store is back, or by the next coordinator.
 */
final class RememberedShardsActor extends AbstractActorWithTimers {
    private static final Duration REOPEN_DELAY = Backoff.MAX_STORE_DELAY;

    private final Props listProps;
    private final Set<String> stored = new TreeSet<>();
    private final Set<String> unstored = new TreeSet<>();
    private final Map<String, ActorRef> waitingByShard = new TreeMap<>();
    private @Nullable ActorRef waitingReader;
    private @Nullable ActorRef loadedList;
    private boolean hasFailed;

    private enum Signal implements NoSerializationVerificationNeeded {
        LIST_STOPPED,
        REOPEN
    }

    record Provider(Props listProps) implements RememberEntitiesProvider {
        @Override
        public Props coordinatorStoreProps() {
            return Props.create(RememberedShardsActor.class, () -> new RememberedShardsActor(listProps));
        }

        @Override
        public Props shardStoreProps(String shardId) {
            throw new AssertionError("A coordinator requested the store of shard " + shardId);
        }
    }

    private RememberedShardsActor(Props listProps) {
        this.listProps = listProps;
    }

    @Override
    public void preStart() {
        openList();
    }

    @Override
    public SupervisorStrategy supervisorStrategy() {
        return SupervisorStrategy.stoppingStrategy();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(RememberEntitiesCoordinatorStore.GetShards$.class, get -> {
                    waitingReader = getSender();
                    sendDueReplies();
                })
                .match(AddShard.class, this::onAdd)
                .match(RememberedShards.class, this::onLoaded)
                .match(UpdateDone.class, this::onStored)
                .matchEquals(Signal.LIST_STOPPED, stopped -> onListStopped())
                .matchEquals(Signal.REOPEN, reopen -> openList())
                .build();
    }

    private void openList() {
        ActorRef list = getContext().watchWith(getContext().actorOf(listProps), Signal.LIST_STOPPED);
        list.tell(RememberEntitiesCoordinatorStore.GetShards$.MODULE$, getSelf());
    }

    private void onAdd(AddShard add) {
        String shard = add.entityId();
        waitingByShard.put(shard, getSender());
        if (!stored.contains(shard) && unstored.add(shard) && loadedList != null) {
            loadedList.tell(add, getSelf());
        }
        sendDueReplies();
    }

    private void onLoaded(RememberedShards shards) {
        loadedList = getSender();
        hasFailed = false;
        stored.addAll(asJava(shards.entities()));
        unstored.removeAll(stored);
        unstored.forEach(shard -> getSender().tell(new AddShard(shard), getSelf()));
        sendDueReplies();
    }

    private void onStored(UpdateDone done) {
        stored.add(done.entityId());
        unstored.remove(done.entityId());
        sendDueReplies();
    }

    private void onListStopped() {
        loadedList = null;
        hasFailed = true;
        getTimers().startSingleTimer(Signal.REOPEN, Signal.REOPEN, REOPEN_DELAY);
        sendDueReplies();
    }

    private void sendDueReplies() {
        if (waitingReader != null && loadedList != null) {
            waitingReader.tell(new RememberedShards(asScala(stored).toSet()), getSelf());
            waitingReader = null;
        }
        waitingByShard.entrySet().removeIf(waiting -> {
            boolean isDue = hasFailed || stored.contains(waiting.getKey());
            if (isDue) {
                waiting.getValue().tell(new UpdateDone(waiting.getKey()), getSelf());
            }
            return isDue;
        });
    }
}
