package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Ledger;
import dev.muster.persistence.Slices;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("real-time")
class EventIndexTablesTest {
    private final String type = "Type" + UUID.randomUUID();
    private ActorSystem system;
    private EventIndexTables index;

    @BeforeEach
    void start() {
        system = ActorSystem.create("muster", TestCassandra.keyspace("news").withFallback(ConfigFactory.load()));
        index = new EventIndexTables(CassandraSession.of(system));
    }

    @AfterEach
    void stop() {
        TestKit.shutdownActorSystem(system);
    }

    @Test
    void a_reader_cannot_reopen_a_second_that_another_has_closed() {
        index.closeSecondsUpToOrFail(type, 2_000_000_000L).join();
        index.closeSecondsUpToOrFail(type, 1_900_000_000L).join();

        assertThat(index.readLastClosedSecond(type).join()).isEqualTo(2_000_000_000L);
    }

    @Test
    void a_reader_whose_clock_is_an_hour_ahead_does_not_delay_others() {
        index.closeSecondsUpToOrFail(type, System.currentTimeMillis() / 1000 + 3600)
                .join();
        TestKit probe = new TestKit(system);
        ActorRef ledger = system.actorOf(Ledger.props(type + "|a", probe.getRef()));
        probe.expectMsgEquals(new Ledger.Recovered(List.of()));
        List.of("one", "two", "three").forEach(entry -> ledger.tell(entry, ActorRef.noSender()));

        List<EntityEvent<Object>> events = EventLog.of(system)
                .events(type, Slices.ALL, EventOffset.START)
                .take(3)
                .runWith(Sink.seq(), system)
                .toCompletableFuture()
                .orTimeout(2, TimeUnit.MINUTES)
                .join();

        assertThat(events).extracting(EntityEvent::event).containsExactly("one", "two", "three");
    }
}
