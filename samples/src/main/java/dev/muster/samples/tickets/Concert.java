package dev.muster.samples.tickets;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The seats of one concert, as an event-sourced entity. Its state maps each taken seat to the id of the order that
 * holds or bought it.
 */
public final class Concert extends EventSourcedEntity<Concert, Map<String, String>, Concert.Event> {
    /** The seats that every concert has, from A1 to D6. */
    static final List<String> SEATS = Stream.of("A", "B", "C", "D")
            .flatMap(row -> IntStream.rangeClosed(1, 6).mapToObj(number -> row + number))
            .toList();

    static final long PRICE_CENTS = 2500;

    /** Reserves seats for an order. The request is rejected if any of the seats is already taken. */
    public record Hold(String order, SortedSet<String> seats) implements Request<Concert, Void> {}

    /** Releases all seats of an order. */
    public record Free(String order) implements Request<Concert, Void> {}

    /** Sells the seats that an order holds to a customer. */
    public record Sell(String order, String customer) implements Request<Concert, Void> {}

    /** Requests the taken seats, as a map from seat to order id. */
    public record Taken() implements Request<Concert, Map<String, String>> {}

    /** The events that a concert stores. */
    public sealed interface Event permits Held, Freed, Sold {}

    /** Seats were reserved for an order. */
    public record Held(String order, SortedSet<String> seats) implements Event {}

    /** The seats of an order became available again. */
    public record Freed(String order) implements Event {}

    /** The seats of an order were sold. {@link TicketShop} consumes this event to deliver the tickets. */
    public record Sold(String order, String customer, SortedSet<String> seats) implements Event {}

    /** Creates a concert with all seats available and registers its request handlers. */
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
