package dev.muster.runtime.view;

import dev.muster.runtime.View;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.Optional;

/** An item in an auction. Its state is also its row. */
final class Lot extends EventSourcedEntity<Lot, Lot.State, Lot.State> {
    static final View<State> OPEN = View.ofEvents(
                    "open-lots",
                    Lot.class,
                    State.class,
                    (id, lot) -> Optional.of(lot).filter(State::isOpen))
            .index(State::seller, State::price);

    record State(String seller, long price, boolean isOpen) {}

    record Offer(String seller, long price) implements Request<Lot, Void> {}

    record Close() implements Request<Lot, Void> {}

    record Erase() implements Request<Lot, Void> {}

    Lot() {
        super(new State("", 0, false));
        on(
                Offer.class,
                offer -> persist(new State(offer.seller(), offer.price(), true)).thenDone());
        on(
                Close.class,
                close -> persist(new State(state().seller(), state().price(), false))
                        .thenDone());
        on(Erase.class, erase -> forget().thenDone());
    }

    @Override
    protected State apply(State state, State event) {
        return event;
    }
}
