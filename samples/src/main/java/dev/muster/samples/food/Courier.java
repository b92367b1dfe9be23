package dev.muster.samples.food;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.stream.Stream;

/** A courier, who sees the latest offer and can accept it. */
public final class Courier extends DurableEntity<Courier, Courier.State> {
    /**
     * What the courier's app shows.
     *
     * @param offer the id of the search that has made the open offer; empty if there is none
     */
    public record State(String offer, List<String> orders) {}

    public record Offer(String search) implements Request<Courier, Void> {}

    public record AcceptOffer() implements Request<Courier, Void> {}

    public record Assign(String order) implements Request<Courier, Void> {}

    public Courier() {
        super(new State("", List.of()));
        on(
                Offer.class,
                offer -> save(new State(offer.search(), state().orders())).thenDone());
        on(
                AcceptOffer.class,
                accept -> state().offer().isEmpty()
                        ? reject("there is no open offer")
                        : save(new State("", state().orders()))
                                .thenSend(entity(CourierSearch.class, state().offer()), new CourierSearch.Accept(id()))
                                .thenDone());
        on(
                Assign.class,
                assign -> save(new State(
                                state().offer(),
                                Stream.concat(state().orders().stream(), Stream.of(assign.order()))
                                        .toList()))
                        .thenDone());
        onRejected(CourierSearch.Accept.class, (accept, reason) -> done()); // Another courier was faster.
    }
}
