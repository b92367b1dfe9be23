package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnknownFieldSet;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.WireBean;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Beans and Protobuf messages as events, and in snapshots, states and stored replies. Added by 846288a6. */
@SuppressWarnings("SameNameButDifferent") // Each entity type has its own requests.
final class ExistingClassContent implements StoreContent {
    /** Three events, of which a snapshot covers the first two. */
    static final List<Timestamp> TIMES = List.of(time(1), time(2), time(3));

    /** Three events, of which a snapshot covers the first two. */
    static final List<Customer> CUSTOMERS = List.of(customer("Ann"), customer("Bob"), customer("Zoë"));

    record Shelf(String aisle, int level) {}

    @WireBean
    static final class Customer {
        public Timestamp since;
        public JsonNode preferences;
        public Map<Shelf, Integer> reserved;
        private String name;

        public String getName() {
            return name;
        }

        public void setName(String name) {
            this.name = name;
        }

        /** Returns every property, because the bean has no {@code equals}. */
        List<Object> properties() {
            return List.of(name, since, preferences, reserved);
        }
    }

    static final class Account extends DurableEntity<Account, Customer> {
        /** Replies with the previous customer. */
        record Replace(Customer customer) implements Request<Account, Customer> {}

        Account() {
            super(customer(""));
            on(Replace.class, replace -> {
                Customer previous = state();
                return save(replace.customer()).thenReply(saved -> previous);
            });
        }
    }

    static final class Club extends EventSourcedEntity<Club, List<Customer>, Customer> {
        record Join(Customer customer) implements Request<Club, Void> {}

        record Read() implements Request<Club, List<Customer>> {}

        Club() {
            super(List.of());
            on(Join.class, join -> persist(join.customer()).thenDone());
            on(Read.class, read -> reply(state()));
        }

        @Override
        protected List<Customer> apply(List<Customer> members, Customer joined) {
            return Stream.concat(members.stream(), Stream.of(joined)).toList();
        }
    }

    static final class Sensor extends EventSourcedEntity<Sensor, List<Timestamp>, Timestamp> {
        record Report(Timestamp time) implements Request<Sensor, Void> {}

        record Read() implements Request<Sensor, List<Timestamp>> {}

        Sensor() {
            super(List.of());
            on(Report.class, report -> persist(report.time()).thenDone());
            on(Read.class, read -> reply(state()));
        }

        @Override
        protected List<Timestamp> apply(List<Timestamp> times, Timestamp time) {
            return Stream.concat(times.stream(), Stream.of(time)).toList();
        }
    }

    @Override
    public void register(Node.Builder builder) {
        EntitySettings withSnapshots = EntitySettings.defaults().withSnapshotEvery(2);
        builder.entity(Account.class, Account::new)
                .entity(Club.class, Club::new, withSnapshots)
                .entity(Sensor.class, Sensor::new, withSnapshots);
    }

    @Override
    public void write(Node node) {
        ask(node, Account.class, "main", new Account.Replace(customer("Zoë")));
        replaceOnce(node, "Ann");
        replaceOnce(node, "Bob");
        CUSTOMERS.forEach(customer -> ask(node, Club.class, "main", new Club.Join(customer)));
        TIMES.forEach(time -> ask(node, Sensor.class, "main", new Sensor.Report(time)));
    }

    /** Replaces a customer, with the new name as the idempotency key, and returns the previous one. */
    static Customer replaceOnce(Node node, String name) {
        return node.entity(Account.class, "keyed")
                .once(name)
                .ask(new Account.Replace(customer(name)), PATIENCE)
                .toCompletableFuture()
                .join();
    }

    static Customer customer(String name) {
        Customer customer = new Customer();
        customer.setName(name);
        customer.since = time(1_000);
        customer.preferences = JsonNodeFactory.instance.objectNode().put("language", "de");
        customer.reserved = Map.of(new Shelf("A", 2), 5);
        return customer;
    }

    /** Returns a message that also has a field that its class does not declare. */
    private static Timestamp time(long seconds) {
        UnknownFieldSet.Field unknown =
                UnknownFieldSet.Field.newBuilder().addVarint(9).build();
        return Timestamp.newBuilder()
                .setSeconds(seconds)
                .setUnknownFields(
                        UnknownFieldSet.newBuilder().addField(3, unknown).build())
                .build();
    }
}
