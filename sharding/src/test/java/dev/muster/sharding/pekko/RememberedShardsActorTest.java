package dev.muster.sharding.pekko;

import static scala.jdk.javaapi.CollectionConverters.asScala;

import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesCoordinatorStore;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesCoordinatorStore.AddShard;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesCoordinatorStore.RememberedShards;
import org.apache.pekko.cluster.sharding.internal.RememberEntitiesCoordinatorStore.UpdateDone;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The test acts as the coordinator and as the stored list, which contains shard 0. */
@Tag("real-time")
@Tag("extended")
class RememberedShardsActorTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final ActorSystem system = ActorSystem.create();
    private final TestKit list = new TestKit(system);
    private final TestKit coordinator = new TestKit(system);
    private final ActorRef actor = system.actorOf(
            new RememberedShardsActor.Provider(Props.create(ListStub.class, ListStub::new)).coordinatorStoreProps());

    private final class ListStub extends AbstractActor {
        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(
                            RememberEntitiesCoordinatorStore.GetShards$.class,
                            get -> getSender()
                                    .tell(
                                            new RememberedShards(
                                                    asScala(List.of("0")).toSet()),
                                            getSelf()))
                    .matchAny(write -> list.getRef().tell(write, getSelf()))
                    .build();
        }
    }

    @AfterEach
    void stop() {
        TestKit.shutdownActorSystem(system);
    }

    @Test
    void only_a_new_shard_waits_for_a_write() {
        coordinator.send(actor, new AddShard("1"));
        list.expectMsg(PATIENCE, new AddShard("1"));
        coordinator.send(actor, new AddShard("0"));
        coordinator.expectMsg(PATIENCE, new UpdateDone("0"));

        list.send(actor, new UpdateDone("1"));

        coordinator.expectMsg(PATIENCE, new UpdateDone("1"));
    }

    @Test
    void a_shard_whose_write_fails_is_acknowledged_and_written_later() {
        coordinator.send(actor, new AddShard("1"));
        list.expectMsg(PATIENCE, new AddShard("1"));

        system.stop(list.getLastSender());

        coordinator.expectMsg(PATIENCE, new UpdateDone("1"));
        list.expectMsg(PATIENCE, new AddShard("1"));
    }
}
