package dev.muster.sharding.bridge.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.LegacyReply;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.SuspendedSenders;
import dev.muster.entities.storage.StoredState;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.NodeId;
import dev.muster.sharding.Counter;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Request;
import dev.muster.sharding.TestProtocols;
import dev.muster.sharding.Wire;
import dev.muster.sharding.cluster.release.ReleaseContract;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the checks of a starting node against an in-memory store. The {@code runtime} module tests them on
 * real nodes.
 */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
@Tag("extended")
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

    private final MemoryStoreView store = new MemoryStoreView();
    private final Set<String> hostedByMembers = new HashSet<>(Set.of("Counter", "Order"));
    private ReleaseContract contract = CONTRACT;
    private SettingsRecord recorded = SettingsRecord.parse("Bank muster.shards=1\nBank hosted-by=shop");

    @ParameterizedTest
    @ValueSource(strings = {"muster-lock owned-by=shop\nmuster-lock hosted-by=billing", "muster-lock hosted-by=shop"})
    void a_built_in_type_stays_with_its_owner_or_else_with_its_last_host(String stored) {
        SettingsRecord settings = SettingsRecord.parse(stored);

        SettingsRecord claimed = startingIn("shop").claim(settings, Set.of("muster-lock"), type -> false);

        assertThat(claimed.get("muster-lock", "owned-by")).hasValue("shop");
        assertThatThrownBy(() -> startingIn("billing").check(settings, Set.of("muster-lock")))
                .hasMessageContaining("belong to the cluster [shop]");
    }

    private static OtherClusters startingIn(String cluster) {
        return new OtherClusters(cluster, false, new NodeId("127.0.0.1", 7355, 1), () -> 1, name -> {
            throw new AssertionError("the owner is not challenged");
        });
    }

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

    @Wire("Bank")
    static final class BankWithCents extends DurableEntity<BankWithCents, Long> {
        record Receipt(int cents) {}

        record Charge(long cents) implements Request<BankWithCents, Receipt> {}

        BankWithCents() {
            super(0L);
            on(Charge.class, charge -> reply(new Receipt(5)));
        }
    }

    @Wire("Bank")
    static final class BankWithAmount extends DurableEntity<BankWithAmount, Long> {
        record Receipt(long amount) {}

        record Charge(long cents) implements Request<BankWithAmount, Receipt> {}

        BankWithAmount() {
            super(0L);
            on(Charge.class, charge -> reply(new Receipt(5)));
        }
    }

    @Test
    void a_pending_reply_cannot_lose_one_component_and_gain_another() {
        TypeProtocol former = TestProtocols.of(EntityType.of(BankWithCents.class, BankWithCents::new));
        contract = ReleaseContract.EMPTY.settleTo(List.of(ORDER, former));
        storeDeferredReply(former.encodeReply(BankWithCents.Charge.class, new BankWithCents.Receipt(5)));
        TypeProtocol next = TestProtocols.of(EntityType.of(BankWithAmount.class, BankWithAmount::new));

        assertThatThrownBy(() -> check("", ORDER, next))
                .hasMessageContaining("component cents of Receipt in the reply to Charge is not read");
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
    void a_node_that_has_served_beside_the_hosts_of_a_type_can_start_before_them() {
        storeDeferredReply();
        hostedByMembers.add("Bank");
        check("", ORDER);

        hostedByMembers.remove("Bank");

        assertThatCode(() -> check("", ORDER)).doesNotThrowAnyException();
    }

    @Test
    void a_node_with_fewer_types_does_not_excuse_a_drop_by_the_hosts() {
        storeDeferredReply();
        hostedByMembers.add("Bank");
        check("", ORDER);

        hostedByMembers.remove("Bank");

        assertThatThrownBy(() -> check("", ORDER, COUNTER)).hasMessageContaining("does not have the entity type Bank");
    }

    @Test
    void a_store_that_does_not_show_who_dropped_a_type_is_accepted() {
        storeDeferredReply();
        recorded = SettingsRecord.parse("Bank muster.shards=1");

        assertThatCode(() -> check("", ORDER)).doesNotThrowAnyException();
    }

    @Test
    void a_type_that_an_earlier_release_dropped_does_not_hold_back_this_one() {
        storeDeferredReply();
        contract = CONTRACT.settleTo(List.of(COUNTER, ORDER));

        assertThatCode(() -> check("", ORDER)).doesNotThrowAnyException();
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
        storeDeferredReply(BANK.encodeReply(Bank.Charge.class, "receipt"));
    }

    private void storeDeferredReply(Cbor reply) {
        storeSettings("");
        OutgoingMessage message =
                new OutgoingMessage(1, new EntityName("Bank", "b"), BANK.encodeRequest(new Bank.Charge(5)), "");
        LegacyReply deferred = new LegacyReply(message, EncodedReply.success(reply));
        store.putReminder("Order", "o", ORDER.encodeState(0L), LegacyReplies.toReminder(deferred));
    }

    private void check(String settings, TypeProtocol... release) {
        ActorSystem system = ActorSystem.create(
                "checks", ConfigFactory.parseString(SETTINGS + settings).withFallback(ConfigFactory.load()));
        try {
            List.of(release).forEach(ProtocolRegistry.of(system)::register);
            StoreChecks checks =
                    new StoreChecks(system, List.of(), "hash", () -> store, cluster -> cluster, SuspendedSenders.NONE);
            checks.checkBeforeJoin(contract);
            recorded = checks.checkMissingTypes(
                            contract,
                            recorded,
                            Stream.of(release).map(TypeProtocol::name).collect(Collectors.toSet()),
                            hostedByMembers::contains)
                    .apply(recorded);
        } finally {
            system.terminate();
        }
    }
}
