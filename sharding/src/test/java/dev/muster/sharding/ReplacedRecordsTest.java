package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The old release overwrites a state in whose records the new release has stored cards. */
@SuppressWarnings("SameNameButDifferent") // Each release has its own records of the same names.
@Tag("extended")
class ReplacedRecordsTest {
    static final class Old {
        record Payer(String name) {}

        record Bid(Payer payer, long cents, boolean isPaid) {}

        record State(String holder, Bid bid) {}

        record Put(State state) implements Request<Lot, Void> {}

        static final class Lot extends DurableEntity<Lot, State> {
            Lot() {
                super(new State("nobody", null));
                on(Put.class, put -> save(put.state()).thenDone());
            }
        }

        static ClusterKit.Application node() {
            return ClusterKit.application().entity(Lot.class, Lot::new);
        }
    }

    static final class New {
        record Payer(String name, String card) {}

        record Bid(Payer payer, long cents, boolean isPaid, String card) {}

        record State(String holder, Bid bid, String card) {}

        record Put(State state) implements Request<Lot, Void> {}

        static final class Lot extends DurableEntity<Lot, State> {
            Lot() {
                super(new State("nobody", null, null));
                on(Put.class, put -> save(put.state()).thenDone());
            }
        }

        static ClusterKit.Application node() {
            return ClusterKit.application().entity(Lot.class, Lot::new);
        }
    }

    @Wire("Lot")
    static final class VersionedLot extends DurableEntity<VersionedLot, VersionedLot.Content> {
        @Wire(version = 2)
        record Content(String holder, Old.Bid bid, String card) {}

        VersionedLot() {
            super(new Content("nobody", null, null));
            upcastState(Old.State.class, old -> new Content(old.holder(), old.bid(), null));
        }
    }

    @Test
    void a_record_that_shares_only_empty_components_inherits_nothing() {
        assertRefused(newBid("ann", 100, null, "visa"), oldBid("bob", 900));
    }

    @Test
    void a_record_inside_a_replaced_one_inherits_nothing() {
        assertRefused(newBid("ann", 100, "visa", null), oldBid("bob", 900));
    }

    @Test
    void a_cleared_record_inherits_nothing() {
        assertRefused(newBid("ann", 100, "visa", null), oldBid(null, 100));
    }

    @Test
    void a_reset_state_inherits_nothing() {
        assertRefused(new New.State("ann", null, "visa"), new Old.State("nobody", null));
    }

    @Test
    void a_record_without_a_newer_value_can_be_replaced() {
        assertOverwritten(newBid("ann", 100, null, null), oldBid("bob", 900), newBid("bob", 900, null, null));
    }

    @Test
    void an_edit_keeps_the_newer_values() {
        assertOverwritten(newBid("ann", 100, "visa", "amex"), oldBid("ann", 900), newBid("ann", 900, "visa", "amex"));
    }

    @Test
    void a_state_of_only_numbers_is_edited_even_if_all_of_them_change() {
        assertOverwritten(
                new New.State(null, new New.Bid(null, 100, false, null), "visa"),
                new Old.State("ann", new Old.Bid(null, 900, false)),
                new New.State("ann", new New.Bid(null, 900, false, null), "visa"));
    }

    @Test
    void a_sole_amount_can_drop_to_zero() {
        assertOverwritten(newBid(null, 100, null, "visa"), oldBid(null, 0), newBid(null, 0, null, "visa"));
    }

    @Test
    void saving_an_unchanged_initial_state_is_not_a_reset() {
        New.State stored = new New.State("nobody", null, "visa");

        assertOverwritten(stored, new Old.State("nobody", null), stored);
    }

    @Test
    void the_release_test_names_each_carried_component() {
        assertThat(findCarried(EntityType.of(New.Lot.class, New.Lot::new)))
                .satisfiesExactly(
                        message -> assertThat(message).contains("card of Bid", "@Wire(version"),
                        message -> assertThat(message).contains("card of Payer"),
                        message -> assertThat(message).contains("card of State"));
    }

    @Test
    void a_new_version_of_the_state_carries_nothing() {
        assertThat(findCarried(EntityType.of(VersionedLot.class, VersionedLot::new)))
                .isEmpty();
    }

    private static List<String> findCarried(EntityType<?> next) {
        return ProtocolTable.of(List.of(next))
                .types()
                .findCarriedComponents(ProtocolTable.of(List.of(EntityType.of(Old.Lot.class, Old.Lot::new)))
                        .entries());
    }

    private static New.State newBid(String payer, long cents, String payerCard, String bidCard) {
        return new New.State("shop", new New.Bid(new New.Payer(payer, payerCard), cents, false, bidCard), null);
    }

    private static Old.State oldBid(String payer, long cents) {
        return new Old.State("shop", new Old.Bid(new Old.Payer(payer), cents, false));
    }

    private static void assertRefused(New.State stored, Old.State next) {
        assertThat(overwrite(stored, next)).isEqualTo(new Result(false, stored));
    }

    private static void assertOverwritten(New.State stored, Old.State next, New.State expected) {
        assertThat(overwrite(stored, next)).isEqualTo(new Result(true, expected));
    }

    private record Result(boolean isAcknowledged, Object state) {}

    private static Result overwrite(New.State stored, Old.State next) {
        try (ClusterKit app = ClusterKit.of(Old.node(), 1)) {
            app.switchTo(New.node());
            app.entity(New.Lot.class, "lot").await(new New.Put(stored));
            app.switchTo(Old.node());
            boolean isAcknowledged = app.await(
                    app.entity(Old.Lot.class, "lot").ask(new Old.Put(next)).handle((done, failure) -> failure == null));
            app.switchTo(New.node());
            return new Result(isAcknowledged, app.state(New.Lot.class, "lot"));
        }
    }
}
