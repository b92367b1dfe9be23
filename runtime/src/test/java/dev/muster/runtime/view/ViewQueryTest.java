package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Collected;
import dev.muster.runtime.InvalidPageToken;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.ViewRow;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ViewQueryTest {
    private static final List<String> TEXTS = List.of("", "a", "a%", "a\0b", "ab", "B", "'; DROP TABLE x; --", "é");
    private static final View<Item> ITEMS = View.ofState(
                    "items", Holder.class, Item.class, (id, item) -> Optional.of(item))
            .index(Item::owner, Item::size, Item::rank)
            .index(Item::rank);

    private final ApplicationKit app = ApplicationKit.of(application().view(ITEMS), 1);
    private final ViewQuery<Item> all = app.view(ITEMS);
    private final List<ViewRow<Item>> stored = new ArrayList<>();

    record Item(String owner, int size, Optional<Long> rank, List<String> tags) {}

    static final class Holder extends DurableEntity<Holder, Item> {
        record Put(Item item) implements Request<Holder, Void> {}

        Holder() {
            super(new Item("", 0, Optional.empty(), List.of()));
            on(Put.class, put -> save(put.item()).thenDone());
        }
    }

    private static Node.Builder application() {
        return Node.named("items").entity(Holder.class, Holder::new);
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void every_kind_of_query_returns_what_filtering_and_sorting_a_list_does() {
        Random random = new Random(1);
        for (int n = 100; n < 170; n++) {
            Optional<Long> rank = random.nextInt(4) == 0 ? Optional.empty() : Optional.of(random.nextLong(-2, 3));
            put("i" + n, new Item(TEXTS.get(random.nextInt(TEXTS.size())), random.nextInt(-2, 3), rank, List.of()));
        }
        app.settle();
        Comparator<Item> byRank = Comparator.comparing(item -> item.rank().orElse(Long.MIN_VALUE));
        Comparator<Item> bySize = Comparator.comparing(Item::size).thenComparing(byRank);
        Comparator<Item> byOwner = Comparator.comparing(Item::owner).thenComparing(bySize);
        List<String> some = List.of("a", "ab", "a\0b", "nobody");

        check(all, item -> true, Comparator.comparing(item -> 0), null);
        check(all, item -> true, byOwner, Item::owner);
        check(all.where(Item::owner).is("a%"), item -> item.owner().equals("a%"), bySize, Item::size);
        check(all.where(Item::owner).in(some), item -> some.contains(item.owner()), bySize, Item::size);
        check(all.where(Item::owner).in(some), item -> some.contains(item.owner()), byOwner, Item::owner);
        check(all.where(Item::owner).in(List.of()), item -> false, bySize, Item::size);
        check(all.where(Item::owner).startsWith("a"), item -> item.owner().startsWith("a"), byOwner, Item::owner);
        check(all.where(Item::owner).startsWith(""), item -> true, byOwner, Item::owner);
        check(
                all.where(Item::size).in(List.of(-1, 2)).where(Item::owner).in(some),
                item -> some.contains(item.owner()) && (item.size() == -1 || item.size() == 2),
                byRank,
                Item::rank);
        check(
                all.where(Item::owner)
                        .in(some)
                        .where(Item::size)
                        .above(-2)
                        .where(Item::size)
                        .atMost(1),
                item -> some.contains(item.owner()) && item.size() > -2 && item.size() <= 1,
                bySize,
                Item::size);
        check(all.where(Item::rank).isAbsent(), item -> item.rank().isEmpty(), byRank, Item::rank);
        check(all.where(Item::rank).below(Optional.of(1L)), item -> item.rank().orElse(9L) < 1, byRank, Item::rank);
        check(
                all.where(Item::rank).atLeast(Optional.of(0L)),
                item -> item.rank().orElse(-9L) >= 0,
                byRank,
                Item::rank);
        check(
                all.where(Item::rank).atLeast(Optional.of(2L)).where(Item::rank).below(Optional.of(0L)),
                item -> false,
                byRank,
                Item::rank);
    }

    /** Reads all pages without an explicit order, or in both directions of a field. */
    private void check(ViewQuery<Item> query, Predicate<Item> filter, Comparator<Item> order, View.Field<Item, ?> by) {
        List<ViewRow<Item>> expected = new ArrayList<>(stored.stream()
                .filter(row -> filter.test(row.value()))
                .sorted(Comparator.<ViewRow<Item>, Item>comparing(ViewRow::value, order)
                        .thenComparing(ViewRow::id))
                .toList());
        assertThat(app.await(query.count())).isEqualTo(expected.size());
        assertThat(readAll(by == null ? query : query.ascending(by))).isEqualTo(expected);
        if (by != null) {
            Collections.reverse(expected);
            assertThat(readAll(query.descending(by))).isEqualTo(expected);
        }
    }

    private List<ViewRow<Item>> readAll(ViewQuery<Item> query) {
        ViewPage<Item> page = app.await(query.page(3));
        List<ViewRow<Item>> rows = new ArrayList<>(page.rows());
        while (page.next().isPresent()) {
            page = app.await(query.after(page.next().get()).page(3));
            assertThat(page.rows()).isNotEmpty();
            rows.addAll(page.rows());
        }
        return rows;
    }

    @Test
    void a_query_without_a_suitable_index_is_refused_with_the_line_to_add() {
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> all.where(Item::size).is(1).ascending(Item::owner).page(1))
                .withMessageEndingWith(".index(Item::size, Item::owner)");
    }

    @Test
    void a_query_that_no_index_could_serve_says_why() {
        assertThatIllegalArgumentException()
                .isThrownBy(() ->
                        all.where(Item::size).above(1).ascending(Item::owner).page(1))
                .withMessageContaining("sort by [size] first");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> all.where(Item::size)
                        .above(1)
                        .where(Item::owner)
                        .above("a")
                        .count())
                .withMessageContaining("a range on only one field");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> all.ascending(Item::owner).descending(Item::size))
                .withMessageContaining("one direction");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> all.where(Item::owner)
                        .in(IntStream.range(0, 101).mapToObj(String::valueOf).toList())
                        .count())
                .withMessageContaining("at most 100 combinations");
    }

    @Test
    void a_damaged_or_foreign_token_is_refused() {
        put("1", item("a"));
        put("2", item("a"));
        app.settle();
        ViewQuery<Item> query = all.where(Item::owner).is("a");
        String token = app.await(query.page(1)).next().orElseThrow();

        for (String bad : List.of("?", token.substring(1), token + "A", token.repeat(1000), "AAAA")) {
            assertThatThrownBy(() -> query.after(bad).page(1)).isInstanceOf(InvalidPageToken.class);
        }
        assertThatThrownBy(() -> all.where(Item::owner).is("b").after(token).page(1))
                .isInstanceOf(InvalidPageToken.class);
        assertThatThrownBy(() -> query.descending(Item::size).after(token).watch(1))
                .isInstanceOf(InvalidPageToken.class);
    }

    @Test
    void a_token_survives_a_release_that_keeps_its_index() {
        put("1", item("a"));
        put("2", item("a"));
        app.settle();
        String token = app.await(all.ascending(Item::owner).page(1)).next().orElseThrow();
        View<Item> changed = ITEMS.index(Item::size).index(Item::owner).version(2);

        app.switchTo(application().view(changed));

        assertThat(app.await(app.view(changed)
                                .ascending(Item::owner)
                                .after(token)
                                .page(5))
                        .ids())
                .containsExactly("2");
    }

    @Test
    void a_release_with_another_function_recomputes_the_rows_of_unchanged_entities() {
        put("1", item("a"));
        put("2", item("b"));
        app.settle();
        View<Item> onlyB = View.ofState(
                        "items",
                        Holder.class,
                        Item.class,
                        (id, item) ->
                                Optional.of(item).filter(kept -> kept.owner().equals("b")))
                .index(Item::owner, Item::size, Item::rank)
                .index(Item::rank);

        app.switchTo(application().view(onlyB));
        app.settle();
        assertThat(app.await(app.view(onlyB).page(5)).ids()).containsExactly("2");

        assertThat(app.await(all.including("1").page(5)).ids()).containsExactly("1", "2"); // It has the old function.
        app.settle();
        assertThat(app.await(app.view(onlyB).page(5)).ids()).containsExactly("2");

        app.switchTo(application().view(ITEMS));
        app.settle();
        assertThat(app.await(app.view(ITEMS).page(5)).ids()).containsExactly("1", "2");
    }

    @Test
    void a_field_must_be_a_method_with_a_type_that_has_an_order() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ITEMS.index(item -> item.owner()))
                .withMessageContaining("not a lambda");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ITEMS.index(Item::tags))
                .withMessageContaining("Item::tags cannot be indexed");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> all.where(View.Field.named("size")).is("large"))
                .withMessageContaining("must have the type Integer");
    }

    @Test
    void a_named_field_is_the_same_as_its_method_reference() {
        put("1", item("a"));

        assertThat(app.await(all.where(View.Field.named("owner"))
                        .is("a")
                        .including("1")
                        .count()))
                .isEqualTo(1);
    }

    @Test
    void a_row_that_is_too_large_is_listed_and_removes_the_earlier_one() {
        put("1", item("a"));
        put("2", item("a"));
        app.settle();

        put("1", item("a".repeat(20_000)));
        app.advance(Duration.ofSeconds(1));

        ViewPage<Item> page = app.await(all.page(5));
        assertThat(page.ids()).containsExactly("2");
        assertThat(page.failedEntities()).isEqualTo(1);
        assertThatThrownBy(() -> app.await(all.including("1").page(5))).hasCauseInstanceOf(EntityFailed.class);
        assertThatThrownBy(app::settle).hasMessageContaining("Holder [1]").hasMessageContaining("at most 16384 bytes");
    }

    @Test
    void a_watch_publishes_only_when_its_page_changes() {
        put("1", item("a"));
        app.await(all.including("1").count());
        Collected<ViewPage<Item>> pages =
                app.collect(all.where(Item::owner).is("a").watch(5));
        app.settle();

        put("2", item("b"));
        app.settle();
        put("1", item("b"));
        app.settle();

        assertThat(pages.elements()).extracting(ViewPage::ids).containsExactly(List.of("1"), List.of());
    }

    @Test
    void a_view_must_be_declared_and_its_entity_type_hosted() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> app.view(Lot.OPEN))
                .withMessageContaining("no view [open-lots]");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> app.view(ITEMS.version(2)))
                .withMessageContaining("another definition");
        assertThatThrownBy(() -> application().view(Lot.OPEN).start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("Lot, which this node does not host");
    }

    private static Item item(String owner) {
        return new Item(owner, 0, Optional.empty(), List.of());
    }

    private void put(String id, Item item) {
        app.entity(Holder.class, id).await(new Holder.Put(item));
        stored.add(new ViewRow<>(id, item));
    }
}
