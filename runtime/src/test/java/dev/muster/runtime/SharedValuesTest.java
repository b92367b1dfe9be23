package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.protobuf.Duration;
import com.google.protobuf.Int64Value;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.muster.crdt.Element;
import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.SetHandle;
import dev.muster.crdt.element.DerivedElements;
import dev.muster.runtime.coordination.Cell;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Topic;
import dev.muster.sharding.Update;
import dev.muster.sharding.Wire;
import dev.muster.sharding.WireBean;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the values of cells and replicated data with the records of several releases, and with their own equality. */
@Tag("real-time")
class SharedValuesTest {
    private static final List<Object> REFUSALS =
            List.of(NotOwner.class, NotCaughtUp.class, Update.GapReason.UNREADABLE);
    private static final Duration WITH_NANOS =
            Duration.newBuilder().setSeconds(3).setNanos(4).build();

    private static Node node;

    @Wire("Config")
    record Old(int limit) {}

    @Wire("Config")
    record New(int limit, String account, Boolean isAudited) {}

    @Wire(
            value = "Config",
            dropped = {"account", "isAudited"})
    record Dropping(int limit) {}

    @Wire("Config")
    record Completing(int limit, String account) {
        Completing {
            account = account == null ? "main" : account;
        }
    }

    @Wire(
            value = "Config",
            expendable = {"note", "rank"})
    record Noting(int limit, String note, int rank) {}

    @Wire("Config")
    @WireBean
    public static final class Localized {
        public int limit;
        public String language = "en";
    }

    @Wire("Config")
    record Boxed(Integer limit) {}

    record Validated(String name, long limit) {
        Validated {
            Objects.requireNonNull(name);
            if (limit < 0) {
                throw new IllegalArgumentException("negative");
            }
        }
    }

    /** {@code Duration} serves as the new form of {@code Int64Value}, whose only field it also has. */
    @Wire("Lap")
    record OldLap(Int64Value time) {}

    @Wire("Lap")
    record NewLap(Duration time) {}

    record Callback(URI address) {}

    record Login(String name) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Login login && name.equalsIgnoreCase(login.name);
        }

        @Override
        public int hashCode() {
            return name.toLowerCase(Locale.ROOT).hashCode();
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        node = Node.named("values")
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .coordination()
                .topics()
                .start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void an_old_release_cannot_edit_a_cell_with_a_newer_value() {
        Cell<Old> old = node.cells().get("edited", Old.class);
        Cell<New> next = node.cells().get("edited", New.class);

        for (New value : List.of(new New(5, "DE02", null), new New(5, null, false))) {
            next.set(value);

            assertThatThrownBy(old::get).isInstanceOf(NotOwner.class);
            assertThatThrownBy(() -> old.replace(new Old(5), new Old(6))).isInstanceOf(NotOwner.class);
            assertThat(next.get()).contains(value);
            assertThat(node.cells().get("edited", Dropping.class).get()).contains(new Dropping(5));
        }
    }

    @Wire("Config")
    record Listing(int limit, List<String> countries) {}

    @Wire("Config")
    @WireBean
    public static final class ListingBean {
        public final int limit;
        public final List<String> countries;

        @JsonCreator
        public ListingBean(@JsonProperty("limit") int limit, @JsonProperty("countries") List<String> countries) {
            this.limit = limit;
            this.countries = countries;
        }
    }

    @Test
    void an_empty_list_in_a_cell_or_a_register_is_no_value() {
        node.cells().get("list", Listing.class).set(new Listing(5, List.of()));
        node.cells().get("bean", ListingBean.class).set(new ListingBean(5, List.of()));
        node.registers().get("list", Element.of(Listing.class)).set(new Listing(5, List.of()));

        assertThat(node.cells().get("list", Old.class).get()).contains(new Old(5));
        assertThat(node.cells().get("bean", Old.class).get()).contains(new Old(5));
        assertThat(node.registers().get("list", Element.of(Old.class)).value()).contains(new Old(5));
    }

    @Test
    void a_missing_list_is_empty_in_a_cell_and_keeps_the_identity_of_an_element() {
        node.cells().get("earlier", Old.class).set(new Old(5));
        node.sets().get("earlier", Element.of(Old.class)).add(new Old(5));

        assertThat(node.cells().get("earlier", Listing.class).get()).contains(new Listing(5, List.of()));
        assertThat(node.sets().get("earlier", Element.of(Listing.class)).values())
                .containsExactly(new Listing(5, null));
    }

    @WireBean
    public static final class Limits {
        public Map<String, Long> byPlan = new TreeMap<>(Map.of("free", 5L));
    }

    @Test
    void a_cell_matches_a_value_whose_collection_has_another_class() {
        Cell<Limits> cell = node.cells().get("limits", Limits.class);
        Limits plain = new Limits();
        plain.byPlan = new LinkedHashMap<>(plain.byPlan);
        Limits other = new Limits();
        other.byPlan.put("free", 6L);
        cell.set(plain);

        assertThat(cell.replace(other, other)).isFalse();
        assertThat(cell.replace(new Limits(), other)).isTrue();
    }

    @Test
    void an_element_that_a_constructor_completes_equals_its_earlier_form() {
        node.sets().get("completed", Element.of(Old.class)).add(new Old(5));
        var next = node.sets().get("completed", Element.of(Completing.class));
        Completing completed = new Completing(5, "main");

        assertThat(next.contains(completed)).isTrue();
        next.add(completed);
        assertThat(next.size()).isOne();
        next.remove(completed);

        assertThat(next.values()).isEmpty();
    }

    @Test
    void a_bean_with_a_new_field_matches_its_earlier_form() {
        node.sets().get("beans", Element.of(Old.class)).add(new Old(0));

        assertThat(node.sets().get("beans", Element.of(Localized.class)).contains(new Localized()))
                .isTrue();
    }

    @Test
    void a_constructor_that_only_validates_costs_no_index() {
        Element<Validated> element = Element.of(Validated.class);

        assertThat(DerivedElements.mayHaveAliases(element, element.encode().apply(new Validated("a", 1))))
                .isFalse();
    }

    @Test
    void a_large_set_follows_the_changes_of_an_earlier_release() {
        SetHandle<Old> old = node.sets().removeWins("large", Element.of(Old.class));
        SetHandle<Completing> next = node.sets().removeWins("large", Element.of(Completing.class));
        Set<Integer> ofOld = new HashSet<>();
        Set<Integer> ofNext = new HashSet<>();
        Random random = new Random(1);

        for (int step = 0; step < 2000; step++) {
            int limit = random.nextInt(100);
            switch (random.nextInt(4)) {
                case 0 -> {
                    old.add(new Old(limit));
                    ofOld.add(limit);
                }
                case 1 -> {
                    old.remove(new Old(limit));
                    ofOld.remove(limit);
                }
                case 2 -> {
                    next.add(new Completing(limit, "main"));
                    ofNext.add(limit);
                }
                default -> {
                    next.remove(new Completing(limit, "main"));
                    ofOld.remove(limit);
                    ofNext.remove(limit);
                }
            }
            assertThat(next.contains(new Completing(limit, "main")))
                    .isEqualTo(ofOld.contains(limit) || ofNext.contains(limit));
            assertThat(next.size()).isEqualTo(next.values().size());
        }
    }

    @Test
    void elements_that_differ_in_an_expendable_component_are_one_for_an_old_release() {
        SetHandle<Noting> next = node.sets().get("noting", Element.of(Noting.class));
        SetHandle<Old> old = node.sets().get("noting", Element.of(Old.class));
        List.of(new Noting(5, "x", 0), new Noting(5, "y", 0), new Noting(6, null, 0))
                .forEach(next::add);

        assertThat(old.values()).containsExactlyInAnyOrder(new Old(5), new Old(6));
        assertThat(old.contains(new Old(5))).isTrue();
        assertThat(old.size()).isEqualTo(2);
        old.remove(new Old(5));

        assertThat(next.values()).containsExactly(new Noting(6, null, 0));
    }

    @Test
    void an_old_release_ignores_expendable_components() {
        assertThat(readEverywhere("expendable", Noting.class, new Noting(5, "x", 2), Old.class))
                .containsExactly(new Old(5), new Old(5), new Old(5));
        assertThat(readEverywhere("noted", Noting.class, new Noting(5, "x", 2), Noting.class))
                .containsOnly(new Noting(5, "x", 2));
    }

    @Test
    void an_old_release_ignores_a_new_field_of_a_bean_only_with_its_initial_value() {
        Localized german = new Localized();
        german.language = "de";

        assertThat(readEverywhere("initial", Localized.class, new Localized(), Old.class))
                .containsOnly(new Old(0));
        assertThat(readEverywhere("german", Localized.class, german, Old.class)).isEqualTo(REFUSALS);
    }

    @Test
    void an_old_release_reads_only_values_whose_new_components_are_empty() {
        assertThat(readEverywhere("audited", New.class, new New(5, null, false), Old.class))
                .isEqualTo(REFUSALS);
        assertThat(readEverywhere("plain", New.class, new New(5, null, null), Old.class))
                .containsOnly(new Old(5));
    }

    @Test
    void null_is_not_read_as_zero() {
        assertThat(readEverywhere("boxed", Boxed.class, new Boxed(null), Old.class))
                .isEqualTo(REFUSALS);
    }

    @Test
    void a_protobuf_field_that_the_writer_knows_is_unread() {
        node.sets().get("laps", Element.of(NewLap.class)).add(new NewLap(WITH_NANOS));

        assertThat(readEverywhere("nanos", NewLap.class, new NewLap(WITH_NANOS), OldLap.class))
                .isEqualTo(REFUSALS);
        assertThatThrownBy(node.sets().get("laps", Element.of(OldLap.class))::values)
                .isInstanceOf(NotCaughtUp.class)
                .hasMessageContaining("reserve the number 2");
    }

    @Test
    void a_protobuf_field_that_the_writer_does_not_know_is_kept() throws InvalidProtocolBufferException {
        OldLap foreign = new OldLap(Int64Value.parseFrom(WITH_NANOS.toByteArray()));
        SetHandle<OldLap> set = node.sets().get("foreign-laps", Element.of(OldLap.class));
        set.add(foreign);

        assertThat(readEverywhere("foreign", OldLap.class, foreign, OldLap.class))
                .containsOnly(foreign);
        assertThat(readEverywhere("known", OldLap.class, foreign, NewLap.class)).containsOnly(new NewLap(WITH_NANOS));
        assertThat(set.values()).containsExactly(foreign);
    }

    /** Writes a value to a cell, a register and a topic, and returns what a reader gets from each. */
    private static <W, R> List<Object> readEverywhere(String name, Class<W> writer, W value, Class<R> reader) {
        node.cells().get(name, writer).set(value);
        node.registers().get(name, Element.of(writer)).set(value);
        return List.of(
                valueOrFailure(node.cells().get(name, reader)::get),
                valueOrFailure(node.registers().get(name, Element.of(reader))::value),
                receive(node.topic(name, reader), () -> node.topic(name, writer).publish(value)));
    }

    private static Object valueOrFailure(Supplier<Optional<?>> read) {
        try {
            return read.get().orElseThrow();
        } catch (NotOwner | NotCaughtUp refusal) {
            return refusal.getClass();
        }
    }

    private static <R> Object receive(Topic<R> topic, Runnable publish) {
        CompletableFuture<Object> received = new CompletableFuture<>();
        topic.subscribe(new Flow.Subscriber<Update<R>>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
                CompletableFuture<?> unused = received.thenRun(subscription::cancel);
            }

            @Override
            public void onNext(Update<R> update) {
                if (update instanceof Update.Item<R> item) {
                    received.complete(item.value());
                } else if (update instanceof Update.Gap<R> gap) {
                    received.complete(gap.reason());
                }
            }

            @Override
            public void onError(Throwable failure) {
                received.completeExceptionally(failure);
            }

            @Override
            public void onComplete() {}
        });
        // A subscriber misses what is published before its first poll.
        await().until(() -> {
            publish.run();
            return received.isDone();
        });
        return received.join();
    }

    @Test
    void an_old_release_edits_a_cell_whose_new_components_are_empty() {
        node.cells().get("empty", New.class).set(new New(5, null, null));

        assertThat(node.cells().get("empty", Old.class).replace(new Old(5), new Old(6)))
                .isTrue();
    }

    @Test
    void an_old_release_cannot_read_a_register_with_a_newer_value() {
        for (New value : List.of(new New(5, "DE02", null), new New(5, null, false))) {
            node.registers().get("config", Element.of(New.class)).set(value);

            assertThatThrownBy(node.registers().get("config", Element.of(Old.class))::value)
                    .isInstanceOf(NotCaughtUp.class)
                    .hasMessageContainingAll("[config]", "dropped");
            assertThat(node.registers()
                            .get("config", Element.of(Dropping.class))
                            .value())
                    .contains(new Dropping(5));
        }
    }

    @Test
    void equal_values_with_other_bytes_are_one_element() {
        requireOneElement(
                node.sets().get("callbacks", Element.of(Callback.class)),
                new Callback(URI.create("https://Shop.example/%c3%a4")),
                new Callback(URI.create("https://shop.example/%C3%A4")));
        requireOneElement(
                node.sets().removeWins("logins", Element.of(Login.class)), new Login("Ann"), new Login("ann"));
    }

    private static <T> void requireOneElement(SetHandle<T> set, T first, T second) {
        set.add(first);
        assertThat(set.contains(second)).isTrue();
        set.add(second);
        assertThat(set.size()).isOne();
        set.remove(second);
        assertThat(set.values()).isEmpty();
    }
}
