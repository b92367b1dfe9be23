package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.crdt.Element;
import dev.muster.crdt.Level;
import dev.muster.crdt.SetHandle;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests records as the elements of replicated sets and registers. */
@Tag("real-time")
@Tag("extended")
class RecordElementsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    sealed interface Place {}

    record Seat(String row, int number) implements Place {}

    record Standing() implements Place {}

    record LaterSeat(long number, String row, String note, boolean isAisle, Optional<String> owner) {}

    record Booking(Set<Place> places, Map<String, Seat> byGuest, List<Integer> order) {}

    record Payment(BigDecimal amount, Instant at, float rate, double fee, Integer tries, String text, List<Long> ids) {}

    record Job(Thread worker) {}

    private static <T> byte[] bytes(Class<T> type, T value) {
        return Element.of(type).encode().apply(value);
    }

    @Test
    void the_bytes_of_an_element_never_change() {
        Booking booking = new Booking(Set.of(new Seat("F", 0), new Standing()), Map.of(), List.of(300));

        assertThat(HexFormat.of().formatHex(bytes(Booking.class, booking)))
                .isEqualTo("a36762794775657374a0656f726465728119012c66706c6163657382"
                        + "a1654074797065685374616e64696e67a2654074797065645365617463726f776146");
    }

    @Test
    void equal_values_have_equal_bytes_whatever_the_order_of_their_sets_and_maps() {
        Seat first = new Seat("A", 1);
        Seat second = new Seat("B", 2);
        Map<String, Seat> forward = new LinkedHashMap<>(Map.of("ann", first));
        forward.put("bob", second);
        Map<String, Seat> backward = new LinkedHashMap<>(Map.of("bob", second));
        backward.put("ann", first);

        byte[] one = bytes(Booking.class, new Booking(new LinkedHashSet<>(List.of(first, second)), forward, List.of()));
        byte[] other =
                bytes(Booking.class, new Booking(new LinkedHashSet<>(List.of(second, first)), backward, List.of()));

        assertThat(one).isEqualTo(other);
    }

    @Test
    void reordered_widened_and_added_empty_components_keep_the_bytes() {
        assertThat(bytes(LaterSeat.class, new LaterSeat(12, "F", null, false, Optional.empty())))
                .isEqualTo(bytes(Seat.class, new Seat("F", 12)));
    }

    @Test
    void empty_values_stay_distinct_from_null() {
        List<Payment> payments = List.of(
                new Payment(new BigDecimal("0.00"), Instant.EPOCH, 0.1f, -0.0, 0, "", List.of()),
                new Payment(new BigDecimal("1.50"), Instant.MAX, 0, Double.NaN, 1, "x", List.of(2L, 1L)),
                new Payment(null, null, 0, 0, null, null, null));

        assertThat(payments.stream()
                        .map(payment -> Element.of(Payment.class).decode().apply(bytes(Payment.class, payment))))
                .isEqualTo(payments);
    }

    @Test
    void a_record_that_cannot_be_encoded_is_rejected_immediately() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Element.of(Job.class))
                .withMessageContaining("component worker");
    }

    @Test
    @Tag("slow")
    void two_releases_share_durable_elements_and_can_remove_those_of_the_other(@TempDir Path folder) {
        LaterSeat plain = new LaterSeat(1, "A", null, false, Optional.empty());
        LaterSeat aisle = new LaterSeat(2, "B", null, true, Optional.empty());
        try (Node node = theater(folder)) {
            node.sets().get("taken", Element.of(Seat.class)).add(new Seat("A", 1));
            node.sets().get("taken", Element.of(LaterSeat.class)).add(aisle);
            node.maps()
                    .get("best")
                    .registers()
                    .get("ann", Element.of(Seat.class))
                    .set(new Seat("A", 1));
            assertThat(node.flush(Level.STORED, PATIENCE)).succeedsWithin(PATIENCE);
        }

        try (Node node = theater(folder)) {
            SetHandle<Seat> earlier = node.sets().get("taken", Element.of(Seat.class));
            SetHandle<LaterSeat> later = node.sets().get("taken", Element.of(LaterSeat.class));
            assertThat(later.values()).containsExactlyInAnyOrder(plain, aisle);
            assertThat(later.contains(plain)).isTrue();
            assertThat(node.maps()
                            .get("best")
                            .registers()
                            .get("ann", Element.of(LaterSeat.class))
                            .value())
                    .contains(plain);

            earlier.remove(new Seat("B", 2));
            assertThat(later.values()).contains(aisle);
            later.remove(aisle);
            assertThat(later.values()).containsExactly(plain);
            later.remove(plain);
            assertThat(earlier.values()).isEmpty();
        }
    }

    private static Node theater(Path folder) {
        return Node.named("theater")
                .data(folder)
                .durableKeys("*")
                .joinTimeout(PATIENCE)
                .start();
    }
}
