package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.Int64Value;
import com.google.protobuf.Timestamp;
import dev.muster.crdt.Element;
import dev.muster.sharding.Conversion;
import dev.muster.sharding.ConversionProvider;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.WireBean;
import dev.muster.sharding.Workflow;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses mutable classes without {@code equals} in each feature that stores or compares values. */
@Tag("extended")
public class ExistingClassesTest {
    private static final View<Customer> CUSTOMERS = View.ofState(
                    "customers", Client.class, Customer.class, (id, customer) -> Optional.of(customer))
            .index(Customer::getName);

    public static final class Conversions implements ConversionProvider {
        @Override
        public List<Conversion> conversions() {
            return List.of(Conversion.of(Money.class, Long.class, money -> money.cents, Money::new));
        }
    }

    static final class Money {
        long cents;
        String note;

        Money(long cents) {
            this.cents = cents;
        }
    }

    @WireBean
    static final class Customer {
        private String name;
        public Money credit;

        static Customer of(String name, long cents) {
            Customer customer = new Customer();
            customer.name = name;
            customer.credit = new Money(cents);
            return customer;
        }

        public String getName() {
            return name;
        }

        public void setName(String name) {
            this.name = name;
        }

        @Override
        public String toString() {
            return name + " " + credit.cents;
        }
    }

    static final class Client extends DurableEntity<Client, Customer> {
        record Put(Customer customer) implements Request<Client, Void> {}

        record Get() implements Request<Client, Customer> {}

        record Annotate(String note) implements Request<Client, Void> {}

        @WireBean
        static final class Credit implements Request<Client, Money> {
            public long cents;
        }

        Client() {
            super(Customer.of("", 0));
            on(Put.class, put -> save(put.customer()).thenDone());
            on(Get.class, get -> reply(state()));
            on(Credit.class, credit -> {
                state().credit.cents += credit.cents;
                return save(state()).thenReply(saved -> saved.credit);
            });
            on(Annotate.class, annotate -> {
                state().credit.note = annotate.note();
                state().credit.cents = -1;
                return save(state()).thenDone();
            });
        }
    }

    static final class Ledger extends EventSourcedEntity<Ledger, Money, Ledger.Booked> {
        record Book(Money amount, Timestamp at, JsonNode extra) implements Request<Ledger, Money> {}

        @WireBean
        static final class Booked {
            public Money amount;
            public Timestamp at;
            public JsonNode extra;
        }

        Ledger() {
            super(new Money(0));
            on(Book.class, book -> {
                Booked booked = new Booked();
                booked.amount = book.amount();
                booked.at = book.at();
                booked.extra = book.extra();
                return persist(booked).thenReply(total -> total);
            });
        }

        @Override
        protected Money apply(Money total, Booked booked) {
            booked.amount.cents += total.cents;
            return booked.amount;
        }
    }

    static final class Sensor extends EventSourcedEntity<Sensor, Long, Timestamp> {
        record Report(Timestamp at) implements Request<Sensor, Long> {}

        Sensor() {
            super(0L);
            on(Report.class, report -> persist(report.at()).thenReply(sum -> sum));
            upcast(
                    Int64Value.class,
                    old -> Timestamp.newBuilder().setSeconds(old.getValue()).build());
        }

        @Override
        protected Long apply(Long sum, Timestamp at) {
            return sum + at.getSeconds();
        }
    }

    static final class Signup extends Workflow<Signup, Customer> {
        Signup() {
            step("profile", plan -> ask(Client.class, plan.getName(), new Client.Put(plan)));
            step("book", plan -> ask(Ledger.class, "main", book(plan.credit.cents)))
                    .keep((plan, total) -> {
                        plan.credit = total;
                        return plan;
                    });
        }
    }

    /** Two releases of one entity type, of which the second adds a property. */
    @Wire("Card")
    static final class OldCard extends DurableEntity<OldCard, OldCard.Holder> {
        @WireBean
        @Wire("Holder")
        static final class Holder {
            public String name;
        }

        record Rename(String name) implements Request<OldCard, Void> {}

        OldCard() {
            super(new Holder());
            on(Rename.class, rename -> {
                state().name = rename.name();
                return save(state()).thenDone();
            });
        }
    }

    @Wire("Card")
    static final class NewCard extends DurableEntity<NewCard, NewCard.Owner> {
        @WireBean
        @Wire("Holder")
        static final class Owner {
            public String name;
            public String email;
        }

        record SetEmail(String email) implements Request<NewCard, Void> {}

        NewCard() {
            super(new Owner());
            on(SetEmail.class, set -> {
                state().email = set.email();
                return save(state()).thenDone();
            });
        }
    }

    @Test
    void neither_a_request_nor_a_reply_shares_an_object_with_the_state() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            EntityRef<Client> profile = app.entity(Client.class, "ann");
            Customer sent = Customer.of("ann", 5);
            profile.await(new Client.Put(sent));

            sent.credit.cents = 6;
            profile.await(new Client.Get()).credit.cents = 7;

            assertThat(profile.await(new Client.Get())).hasToString("ann 5");
        }
    }

    @Test
    void a_state_that_would_lose_data_is_not_written_and_the_change_is_undone() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            EntityRef<Client> profile = app.entity(Client.class, "ann");
            profile.await(new Client.Put(Customer.of("ann", 5)));

            assertThatThrownBy(() -> profile.await(new Client.Annotate("tip")))
                    .hasMessageContaining("Money loses data");

            assertThat(profile.await(new Client.Get())).hasToString("ann 5");
        }
    }

    @Test
    void events_are_not_changed_by_a_state_that_takes_over_their_objects() {
        EntityKit<Ledger> kit = EntityKit.of(Ledger::new, "main");
        kit.ask(book(1));
        kit.ask(book(2));
        kit.restart();

        assertThat(kit.ask(book(4)).reply().cents).isEqualTo(7);
    }

    @Test
    void a_protobuf_message_is_an_event_and_keeps_its_unknown_fields() throws IOException {
        Timestamp withUnknownField = Timestamp.parseFrom(new byte[] {0x08, 2, 0x18, 9});
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            app.entity(Sensor.class, "s").await(new Sensor.Report(withUnknownField));
            app.restart();

            Collected<Timestamp> events =
                    app.collectValues(app.eventsOf(Sensor.class, "s").after(0));
            app.settle();

            assertThat(events.elements()).containsExactly(withUnknownField);
            assertThat(app.state(Sensor.class, "s")).isEqualTo(2L);
        }
    }

    @Test
    void a_protobuf_event_can_be_upcast() {
        EntityKit<Sensor> kit = EntityKit.of(Sensor::new, "s");

        kit.restartFromEvents(
                Int64Value.of(3), Timestamp.newBuilder().setSeconds(4).build());

        assertThat(kit.state()).isEqualTo(7L);
    }

    @Test
    void a_watch_reports_a_change_in_place_and_skips_an_equal_copy() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            EntityRef<Client> profile = app.entity(Client.class, "ann");
            profile.await(new Client.Put(Customer.of("ann", 5)));
            Collected<Customer> seen = app.collect(profile.watch(new Client.Get()));
            app.settle();
            Client.Credit credit = new Client.Credit();
            credit.cents = 2;

            profile.await(new Client.Put(Customer.of("ann", 5)));
            app.settle();
            profile.await(credit);
            app.settle();

            assertThat(seen.elements()).map(Customer::toString).containsExactly("ann 5", "ann 7");
        }
    }

    @Test
    void workflows_keys_snapshots_and_views_work_through_faults() {
        ApplicationKit.explore(20, ExistingClassesTest::shop, app -> {
            app.entity(Signup.class, "1").once("start").await(Signup.start(Customer.of("ann", 5)));
            app.entity(Signup.class, "2").once("start").await(Signup.start(Customer.of("bob", 7)));
            app.injectFaults();
            app.advance(Duration.ofMinutes(5));
            app.settle();
            app.entity(Ledger.class, "main").once("k").await(book(1));
            app.restart();
            app.settle();

            assertThat(app.entity(Ledger.class, "main").once("k").await(book(1)).cents)
                    .isEqualTo(13);
            assertThat(((Money) app.state(Ledger.class, "main")).cents).isEqualTo(13);
            assertThat(app.await(app.view(CUSTOMERS)
                                    .where(Customer::getName)
                                    .is("bob")
                                    .page(5))
                            .rows())
                    .map(row -> row.value().toString())
                    .containsExactly("bob 7");
        });
    }

    @Test
    void a_replicated_set_identifies_its_elements_by_their_content() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            var customers = app.replicated().sets().get("customers", Element.of(Customer.class));
            Customer lossy = Customer.of("bob", 1);
            lossy.credit.note = "tip";

            customers.add(Customer.of("ann", 5));
            customers.add(Customer.of("ann", 5));

            assertThat(customers.values()).map(Customer::toString).containsExactly("ann 5");
            assertThatThrownBy(() -> customers.add(lossy)).hasMessageContaining("loses data");
        }
    }

    @Test
    void a_new_property_survives_a_rollback() {
        try (ApplicationKit app = ApplicationKit.of(Node.named("cards").entity(OldCard.class, OldCard::new), 1)) {
            app.entity(OldCard.class, "c").await(new OldCard.Rename("ann"));
            app.switchTo(Node.named("cards").entity(NewCard.class, NewCard::new));
            app.entity(NewCard.class, "c").await(new NewCard.SetEmail("ann@example.com"));
            app.switchTo(Node.named("cards").entity(OldCard.class, OldCard::new));
            assertThatThrownBy(() -> app.entity(OldCard.class, "c").await(new OldCard.Rename("anna")))
                    .hasMessageContaining("a value in the component email");
            app.switchTo(Node.named("cards").entity(NewCard.class, NewCard::new));

            assertThat(app.state(NewCard.class, "c"))
                    .extracting("name", "email")
                    .containsExactly("ann", "ann@example.com");
        }
    }

    private static Ledger.Book book(long cents) {
        return new Ledger.Book(
                new Money(cents),
                Timestamp.newBuilder().setSeconds(1).build(),
                JsonNodeFactory.instance.objectNode().put("id", 1L));
    }

    private static Node.Builder shop() {
        return Node.named("shop")
                .entity(Client.class, Client::new)
                .entity(Ledger.class, Ledger::new, EntitySettings.defaults().withSnapshotEvery(2))
                .entity(Signup.class, Signup::new)
                .entity(Sensor.class, Sensor::new)
                .view(CUSTOMERS);
    }
}
