package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.Element;
import dev.muster.crdt.KeyKind;
import dev.muster.crdt.MapHandle;
import dev.muster.crdt.SetHandle;
import dev.muster.crdt.handover.HandOverPlace;
import dev.muster.runtime.durable.JournalHandOverPlace;
import dev.muster.runtime.store.StoreReaders;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests listing, entries, expiry and the end of writes on real nodes. */
@Tag("real-time")
@Tag("extended")
class ReplicatedKeysTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path folder;

    private Node.Builder shop() {
        return Node.named("shop").data(folder).joinTimeout(PATIENCE);
    }

    @Test
    void keys_are_listed_in_pages_and_maps_report_their_values() {
        try (Node node = shop().start()) {
            IntStream.range(10, 60)
                    .forEach(user -> node.counters().get("user/" + user).increment());
            node.counters().get("user/11").delete();
            node.counters().get("user/12").expireAfter(Duration.ofDays(1));
            node.counters().get("zebra").increment();
            MapHandle scores = node.maps().get("user/scores");
            AtomicReference<Map<String, Long>> shown = new AtomicReference<>(Map.of());
            scores.counterEntries().subscribe(Duration.ZERO, shown::set);
            scores.counters().get("ann").add(2);
            scores.registers().get("title", Element.strings()).set("Top");
            scores.sets().removeWins("banned", Element.strings()).add("bob");
            scores.flags().get("open").enable();
            scores.maps().get("nested").counters().get("other").increment();
            scores.expireAfter(Duration.ofDays(1));

            assertThat(node.keys(KeyKind.COUNTER, "user/", "", 3)).containsExactly("user/10", "user/12", "user/13");
            assertThat(node.keys(KeyKind.COUNTER, "user/", "user/57", 3)).containsExactly("user/58", "user/59");
            assertThat(node.keys(KeyKind.MAP, "", "", 10)).containsExactly("user/scores");
            assertThat(node.keys(KeyKind.REGISTER, "", "", 10)).isEmpty();
            assertThat(scores.fields()).containsExactly("ann", "banned", "nested", "open", "title");
            assertThat(scores.counterEntries().values()).containsExactly(entry("ann", 2L));
            assertThat(scores.registerEntries(Element.strings()).values()).containsExactly(entry("title", "Top"));
            assertThat(scores.setEntries(Element.strings()).values()).containsExactly(entry("banned", Set.of("bob")));
            assertThat(scores.flagEntries().values()).containsExactly(entry("open", true));
            scores.counters().get("ann").increment();
            await().atMost(PATIENCE).until(() -> shown.get().equals(Map.of("ann", 3L)));
        }
    }

    @Test
    void keys_expire_and_a_stopped_node_refuses_writes() {
        CounterHandle kept;
        SetHandle<String> cart;
        try (Node node = shop().expiringKeys("cart/", Duration.ofSeconds(1)).start()) {
            kept = node.counters().get("kept");
            kept.increment();
            cart = node.sets().get("cart/ann", Element.strings());
            cart.add("book");

            await().atMost(PATIENCE).until(() -> cart.size() == 0);
        }

        assertThatIllegalStateException().isThrownBy(kept::increment).withMessageContaining("has stopped");
        assertThatIllegalStateException().isThrownBy(kept::delete);
        assertThatIllegalStateException().isThrownBy(() -> cart.add("pen"));
        assertThat(kept.value()).isEqualTo(1);
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void a_hand_over_that_has_grown_since_it_was_read_is_not_deleted() throws IOException {
        try (Node node = shop().durableKeys("kept").start()) {
            HandOverPlace place =
                    new JournalHandOverPlace(node.system(), () -> StoreReaders.openView(node.system()), "other");
            place.put(1, List.of(new byte[] {1}));
            HandOverPlace.Batch head = place.read().get(0);
            place.put(1, List.of(new byte[] {2}));

            assertThatThrownBy(head.deletion()::run).isInstanceOf(IOException.class);

            assertThat(place.read().get(0).chunks()).hasSize(2);
            place.read().get(0).deletion().run();
            assertThat(place.read()).isEmpty();
        }
    }

    @Test
    void an_invalid_time_to_live_fails_the_start() {
        for (String rule : List.of("cart/", "cart/=soon", "cart/=5ms", "=5s")) {
            assertThatThrownBy(shop().settings(Map.of("muster.expiring-keys", List.of(rule)))::start)
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining("muster.expiring-keys");
        }
    }

    @Test
    void the_data_moves_to_a_node_before_it_starts_and_before_the_other_one_leaves() {
        Node first = shop().start();
        try (first) {
            LongStream.range(0, 20_000).forEach(first.sets().get("numbers", Element.longs())::add);
            try (Node second = shop().seeds(first.self().node().address()).start()) {
                SetHandle<Long> numbers = second.sets().get("numbers", Element.longs());
                assertThat(numbers.size()).isEqualTo(20_000);
                LongStream.range(20_000, 40_000).forEach(first.sets().get("numbers", Element.longs())::add);

                first.close();

                assertThat(numbers.size()).isEqualTo(40_000);
            }
        }
    }
}
