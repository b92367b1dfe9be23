package dev.muster.sharding.startup;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import dev.muster.sharding.Counter;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.ProtocolRegistry;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.delivery.DeferredOutboxReply;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.delivery.DeliveryRecord;
import dev.muster.sharding.delivery.WakeupEntries;
import dev.muster.sharding.delivery.WakeupScheduleActor;
import dev.muster.sharding.release.ReleaseContract;
import dev.muster.sharding.request.EncodedReply;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.storage.StoredState;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.junit.jupiter.api.Test;

/**
 * Tests the checks that run before a node joins, against an in-memory store. The {@code runtime} module tests them on
 * real nodes.
 */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
class StoreChecksTest {
    private static final String EVENT_LOG = "muster.persistence.cassandra.journal.event-log";
    private static final String SETTINGS = """
            muster { shards = 1, cluster-name = shop, durable-keys = [], retired-types = [], changed-settings = [] }
            pekko.persistence.journal.plugin = muster.persistence.cassandra.journal
            """;

    private static final TypeProtocol COUNTER = TestProtocols.of(EntityType.of(Counter.class, Counter::new));
    private static final TypeProtocol ORDER = TestProtocols.of(EntityType.of(Order.class, Order::new));
    private static final TypeProtocol BANK = TestProtocols.of(EntityType.of(Bank.class, Bank::new));
    private static final ReleaseContract CONTRACT = ReleaseContract.EMPTY.settleTo(List.of(COUNTER, ORDER, BANK));

    private final MemoryStore store = new MemoryStore();

    static final class Order extends DurableEntity<Order, Long> {
        Order() {
            super(0L);
        }
    }

    static final class Bank extends DurableEntity<Bank, Long> {
        record Charge(long cents) implements Request<Bank, String> {}

        Bank() {
            super(0L);
            on(Charge.class, charge -> reply("receipt"));
        }
    }

    @Wire("Bank")
    static final class BankWithoutCharge extends DurableEntity<BankWithoutCharge, Long> {
        BankWithoutCharge() {
            super(0L);
        }
    }

    @Wire("Bank")
    static final class BankWithNumbers extends DurableEntity<BankWithNumbers, Long> {
        record Charge(long cents) implements Request<BankWithNumbers, Long> {}

        BankWithNumbers() {
            super(0L);
            on(Charge.class, charge -> reply(1L));
        }
    }

    @Test
    void a_deferred_reply_does_not_hold_back_a_release_that_can_read_it() {
        storeDeferredReply();

        assertThatCode(() -> check("", ORDER, BANK)).doesNotThrowAnyException();
    }

    @Test
    void a_request_cannot_be_removed_while_the_handler_of_its_reply_is_deferred() {
        storeDeferredReply();
        TypeProtocol next = TestProtocols.of(EntityType.of(BankWithoutCharge.class, BankWithoutCharge::new));

        assertThatThrownBy(() -> check("", ORDER, next))
                .isInstanceOf(StartupRejectedException.class)
                .hasMessageContainingAll(
                        "Order [o] has not yet handled the answer to its message Charge to Bank [b]",
                        "upcastRequest(...)");
    }

    @Test
    void a_reply_cannot_change_its_type_while_its_handler_is_deferred() {
        storeDeferredReply();
        TypeProtocol next = TestProtocols.of(EntityType.of(BankWithNumbers.class, BankWithNumbers::new));

        assertThatThrownBy(() -> check("", ORDER, next))
                .isInstanceOf(StartupRejectedException.class)
                .hasMessageContaining("whose stored reply this release cannot read");
    }

    @Test
    void a_type_cannot_be_dropped_while_the_handler_of_its_reply_is_deferred() {
        storeDeferredReply();

        assertThatThrownBy(() -> check("", ORDER))
                .isInstanceOf(StartupRejectedException.class)
                .hasMessageContainingAll(
                        "does not have the entity type Bank, but Order [o] has not yet handled",
                        "Other nodes that host the type keep serving it");
    }

    @Test
    void a_read_that_fails_once_does_not_fail_the_start() {
        storeDeferredReply();
        store.failingReads.set(1);

        assertThatCode(() -> check("", ORDER, BANK)).doesNotThrowAnyException();
    }

    @Test
    void a_store_that_keeps_failing_ends_the_scan() {
        store.failingReads.set(Integer.MAX_VALUE);
        StoreScanner scanner = new StoreScanner(() -> store, Duration.ofMillis(1));

        assertThatThrownBy(() -> scanner.readWakeupSchedule("Order", 0)).hasMessage("read timed out");
    }

    @Test
    void the_event_log_of_cassandra_is_turned_off_only_on_request() {
        storeSettings("Counter " + EVENT_LOG + "=its default");

        assertThatCode(() -> check(EVENT_LOG + " = SomeLog", COUNTER)).doesNotThrowAnyException();
        assertThatThrownBy(() -> check(EVENT_LOG + " = null", COUNTER))
                .isInstanceOf(StartupRejectedException.class)
                .hasMessageContainingAll(EVENT_LOG + " = its default, but this node has null", "Consumers miss");
        assertThatCode(() -> check("muster.changed-settings = [\"" + EVENT_LOG + "\"]", COUNTER))
                .doesNotThrowAnyException();
    }

    @Test
    void the_event_log_of_cassandra_is_not_turned_on_silently() {
        storeSettings("Counter " + EVENT_LOG + "=null");

        assertThatThrownBy(() -> check(EVENT_LOG + " = SomeLog", COUNTER))
                .isInstanceOf(StartupRejectedException.class)
                .hasMessageContaining(EVENT_LOG + " = null, but this node has its default");
    }

    private void storeSettings(String line) {
        String text = "Counter muster.shards=1\nOrder muster.shards=1\nBank muster.shards=1\n" + line;
        EncodedValue record = new EncodedValue("settings", new Cbor(text.getBytes(StandardCharsets.UTF_8)));
        store.states.put("muster settings|", new StoredState(record));
    }

    private void storeDeferredReply() {
        storeSettings("");
        OutgoingMessage message =
                new OutgoingMessage(1, new EntityName("Bank", "b"), BANK.encodeRequest(new Bank.Charge(5)), "");
        DeferredOutboxReply deferred =
                new DeferredOutboxReply(message, EncodedReply.success(BANK.encodeReply(Bank.Charge.class, "receipt")));
        DeliveryRecord ledger = new DeliveryRecord(0, List.of(), List.of(deferred.toReminder(1)));
        store.states.put("Order|o", new StoredState(ORDER.encodeState(0L), ledger));
        store.snapshots.put(
                WakeupScheduleActor.persistenceId("Order", 0),
                new WakeupEntries("Order", List.of(new WakeupEntries.Entry("o", 1))));
    }

    private void check(String settings, TypeProtocol... release) {
        ActorSystem system = ActorSystem.create(
                "checks", ConfigFactory.parseString(SETTINGS + settings).withFallback(ConfigFactory.load()));
        try {
            List.of(release).forEach(ProtocolRegistry.of(system)::register);
            new StoreChecks(system, List.of(), "hash", () -> store, cluster -> cluster).checkBeforeJoin(CONTRACT);
        } finally {
            system.terminate();
        }
    }

    private static final class MemoryStore implements StoreView {
        final Map<String, Object> states = new ConcurrentHashMap<>();
        final Map<String, Object> snapshots = new ConcurrentHashMap<>();

        /** The number of upcoming snapshot reads that fail. */
        final AtomicInteger failingReads = new AtomicInteger();

        @Override
        public Optional<Object> readState(String persistenceId) {
            return Optional.ofNullable(states.get(persistenceId));
        }

        @Override
        public StateIdPage readStateIds(String entityType, Optional<String> after) {
            throw new AssertionError("there are no workflows");
        }

        @Override
        public Optional<SelectedSnapshot> readLatestSnapshot(String persistenceId) {
            if (failingReads.getAndDecrement() > 0) {
                throw new IllegalStateException("read timed out");
            }
            return Optional.ofNullable(snapshots.get(persistenceId))
                    .map(found -> new SelectedSnapshot(new SnapshotMetadata(persistenceId, 0, 0), found));
        }

        @Override
        public long readHighestSequenceNr(String persistenceId) {
            return 0;
        }

        @Override
        public void replay(
                String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> into) {
            throw new AssertionError("there are no events");
        }

        @Override
        public void close() {}
    }
}
