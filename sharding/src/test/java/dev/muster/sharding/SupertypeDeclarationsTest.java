package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.EntitySchema;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Declares handlers and conversions for an interface instead of a record. */
class SupertypeDeclarationsTest {
    sealed interface Command extends Request<Shop, Void> {}

    sealed interface Payment extends Command {}

    sealed interface Voluntary extends Command {}

    interface Audited extends Request<Shop, Void> {}

    interface Urgent extends Request<Shop, Void> {}

    record Credit() implements Payment {}

    record Tip() implements Payment, Voluntary {}

    record Close() implements Command, Audited, Urgent {}

    static final class Shop extends DurableEntity<Shop, Long> {
        Shop() {
            super(0L);
        }
    }

    static final class Wallet extends DurableEntity<Wallet, String> {
        record Send(Command command) implements Request<Wallet, Void> {}

        Wallet(List<Class<? extends Request<Shop, Void>>> types) {
            super("");
            on(
                    Send.class,
                    send -> save("sent")
                            .thenSend(entity(Shop.class, "shop"), send.command())
                            .thenDone());
            for (Class<? extends Request<Shop, Void>> type : types) {
                onReply(
                        type,
                        (message, reply) ->
                                save("reply to " + type.getSimpleName()).thenDone());
                onRejected(
                        type,
                        (message, reason) ->
                                save("rejected " + type.getSimpleName()).thenDone());
            }
        }
    }

    sealed interface Event {}

    @Wire(version = 2)
    record Added(long cents) implements Event {}

    sealed interface OldEvent {}

    @Wire("Added")
    record FirstAdded(int cents) implements OldEvent {}

    record Viewed() implements OldEvent {}

    record Tipped() implements OldEvent {}

    static final class Till extends EventSourcedEntity<Till, Long, Event> {
        Till(Consumer<Till> declarations) {
            super(0L);
            upcast(OldEvent.class, old -> new Added(old instanceof FirstAdded added ? added.cents() : 0));
            declarations.accept(this);
        }

        @Override
        protected Long apply(Long total, Event event) {
            return total + ((Added) event).cents();
        }
    }

    @Wire("Till")
    static final class FirstTill extends EventSourcedEntity<FirstTill, Long, FirstAdded> {
        FirstTill() {
            super(0L);
        }

        @Override
        protected Long apply(Long total, FirstAdded added) {
            return total + added.cents();
        }
    }

    static final class Kiosk extends Entity<Kiosk> {
        sealed interface Order extends Request<Kiosk, Void> {}

        record Buy() implements Order {}

        Kiosk() {
            on(Buy.class, buy -> done());
            on(Order.class, order -> done());
        }
    }

    @Test
    void a_reply_reaches_the_handler_of_a_sealed_interface() {
        EntityKit<Wallet> kit = wallet(List.of(Command.class));
        kit.ask(new Wallet.Send(new Credit()));

        kit.sent().get(0).reply(null);
        kit.advance(Duration.ZERO);

        assertThat(kit.state()).isEqualTo("reply to Command");
    }

    @Test
    void a_rejection_reaches_the_handler_of_an_interface_that_is_not_sealed() {
        assertThat(reject(new Close(), List.of(Audited.class))).isEqualTo("rejected Audited");
    }

    @Test
    void the_most_specific_handler_runs_in_any_order_of_registration() {
        assertThat(reject(new Credit(), List.of(Command.class, Payment.class))).isEqualTo("rejected Payment");
        assertThat(reject(new Credit(), List.of(Payment.class, Command.class))).isEqualTo("rejected Payment");
        assertThat(reject(new Close(), List.of(Payment.class, Command.class))).isEqualTo("rejected Command");
    }

    @Test
    void the_handler_of_an_unrelated_interface_does_not_run() {
        assertThat(reject(new Close(), List.of(Payment.class))).isEqualTo("sent");
    }

    @Test
    void an_ambiguity_in_a_sealed_interface_is_refused_at_startup() {
        assertThatThrownBy(() -> wallet(List.of(Payment.class, Voluntary.class)))
                .hasMessage("Wallet has onReply(...) for Payment and for Voluntary, which apply equally to Tip;"
                        + " add onReply(Tip.class, ...)");
    }

    @Test
    void a_handler_for_the_record_resolves_an_ambiguity() {
        assertThat(reject(new Tip(), List.of(Payment.class, Voluntary.class, Tip.class)))
                .isEqualTo("rejected Tip");
    }

    @Test
    void any_other_ambiguity_is_refused_before_the_message_is_stored() {
        EntityKit<Wallet> kit = wallet(List.of(Audited.class, Urgent.class));

        assertThatThrownBy(() -> kit.ask(new Wallet.Send(new Close())))
                .hasStackTraceContaining("for Audited and for Urgent, which apply equally to Close");

        assertThat(kit.sent()).isEmpty();
    }

    @Test
    void an_upcast_of_a_sealed_interface_converts_the_records_without_their_own() {
        EntityKit<Till> kit =
                EntityKit.of(() -> new Till(till -> till.upcast(Tipped.class, old -> new Added(100))), "till");

        kit.restartFromEvents(new FirstAdded(3), new Viewed(), new Tipped());

        assertThat(kit.state()).isEqualTo(103L);
    }

    @Test
    void a_downcast_of_a_sealed_interface_applies_to_its_records() {
        EntitySchema previous =
                TestProtocols.of(EntityType.of(FirstTill.class, FirstTill::new)).schema();

        TypeProtocol with = till(till -> till.downcast(Event.class, FirstAdded.class, event -> new FirstAdded(1)));

        assertThat(till(till -> {}).findVersionsWithoutDowncast(previous)).containsExactly("Added");
        assertThat(with.findVersionsWithoutDowncast(previous)).isEmpty();
    }

    @Test
    void an_upcast_that_covers_a_current_event_is_refused() {
        assertThatThrownBy(() -> till(till -> till.upcast(Event.class, old -> old)))
                .hasMessageContaining("which is still its event");
    }

    @Test
    void a_downcast_to_an_interface_is_refused() {
        assertThatThrownBy(() -> till(till -> till.downcast(Added.class, OldEvent.class, added -> new Viewed())))
                .hasMessageContaining("the result of a downcast must be a record, but OldEvent is abstract");
    }

    @Test
    void an_upcast_of_an_interface_that_is_not_sealed_is_refused() {
        assertThatThrownBy(() -> till(till -> till.upcast(Audited.class, old -> new Added(0))))
                .hasMessageContaining("upcast(...) needs a record or a sealed interface");
    }

    @Test
    void a_request_handler_for_an_interface_is_refused() {
        assertThatThrownBy(() -> EntityKit.of(Kiosk::new, "kiosk"))
                .hasMessageContaining("Order has a handler in Kiosk but is not a record");
    }

    private static TypeProtocol till(Consumer<Till> declarations) {
        return TestProtocols.of(EntityType.of(Till.class, () -> new Till(declarations)));
    }

    private static EntityKit<Wallet> wallet(List<Class<? extends Request<Shop, Void>>> handled) {
        return EntityKit.of(() -> new Wallet(handled), "ann");
    }

    private static Object reject(Command command, List<Class<? extends Request<Shop, Void>>> handled) {
        EntityKit<Wallet> kit = wallet(handled);
        kit.ask(new Wallet.Send(command));
        kit.sent().get(0).fail(new RequestRejected("closed"));
        kit.advance(Duration.ZERO);
        return kit.state();
    }
}
