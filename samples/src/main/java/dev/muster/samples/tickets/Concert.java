package dev.muster.samples.tickets;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The seats of one concert. Its state says which order has which seat. */
public final class Concert extends EventSourcedEntity<Concert, Map<String, String>, Concert.Event> {
    /** Keeps seats for an order. */
    public record Hold(String order, SortedSet<String> seats) implements Request<Concert, Void> {}

    /** Gives back what an order has. */
    public record Free(String order) implements Request<Concert, Void> {}

    /** Makes what an order has a customer's. */
    public record Sell(String order, String customer) implements Request<Concert, Void> {}

    /** Asks which seats are taken. */
    public record Taken() implements Request<Concert, Map<String, String>> {}

    /** What happens to seats. */
    public sealed interface Event permits Held, Freed, Sold {}

    /** They wait for the customer. */
    public record Held(String order, SortedSet<String> seats) implements Event {}

    /** Others may have them. */
    public record Freed(String order) implements Event {}

    /** They are paid. */
    public record Sold(String order, String customer, SortedSet<String> seats) implements Event {}

    /** One in which all seats are free. */
    public Concert() {
        super(new TreeMap<>());
        on(
                Hold.class,
                hold -> hold.seats().stream().anyMatch(state()::containsKey)
                        ? reject("one of these seats is taken")
                        : persist(new Held(hold.order(), hold.seats())).thenDone());
        on(Free.class, free -> persist(new Freed(free.order())).thenDone());
        on(
                Sell.class,
                sell -> persist(new Sold(sell.order(), sell.customer(), seatsOf(sell.order())))
                        .thenDone());
        on(Taken.class, request -> reply(state()));
    }

    private SortedSet<String> seatsOf(String order) {
        return state().entrySet().stream()
                .filter(seat -> seat.getValue().equals(order))
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    protected Map<String, String> apply(Map<String, String> orderBySeat, Event event) {
        TreeMap<String, String> next = new TreeMap<>(orderBySeat);
        if (event instanceof Held held) {
            held.seats().forEach(seat -> next.put(seat, held.order()));
        } else if (event instanceof Freed freed) {
            next.values().removeIf(freed.order()::equals);
        }
        return next;
    }
}
