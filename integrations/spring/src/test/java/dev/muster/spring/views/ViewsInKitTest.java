package dev.muster.spring.views;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import dev.muster.spring.Entities;
import dev.muster.spring.test.MusterTest;
import dev.muster.spring.views.Auctions.LotRow;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;

@MusterTest(startNode = false)
@Import(LotController.class)
@Tag("extended")
class ViewsInKitTest {
    @Autowired
    private Node.Builder node;

    @Autowired
    private LotController controller;

    @Autowired
    private Entities<Lot> lots;

    @Test
    void a_controller_queries_the_kit_of_each_seed() {
        ApplicationKit.explore(3, () -> node, app -> {
            List<String> ids = List.of("a" + app.seed(), "b" + app.seed(), "c" + app.seed());
            ids.forEach(id -> lots.get(id).await(new Lot.Offer("ann", ids.indexOf(id), Instant.EPOCH)));
            app.injectFaults();
            app.advance(Duration.ofSeconds(10));
            app.settle();

            ViewPage<LotRow> first = app.await(controller.list("ann", ""));
            ViewPage<LotRow> second =
                    app.await(controller.list("ann", first.next().orElseThrow()));

            assertThat(first.ids()).isEqualTo(ids.subList(0, 2));
            assertThat(second.ids()).isEqualTo(ids.subList(2, 3));
        });
    }

    @Test
    void an_injected_query_passes_on_each_condition(@Autowired ViewQuery<LotRow> all) {
        try (ApplicationKit app = ApplicationKit.of(node, 1)) {
            List.of(1, 2, 3, 4).forEach(n -> lots.get("lot" + n).await(new Lot.Offer("ann", n, Instant.EPOCH)));
            lots.get("other").await(new Lot.Offer("bob", 1, Instant.EPOCH));
            app.settle();
            ViewQuery<LotRow> anns = all.where(LotRow::seller).is("ann");
            ViewQuery.Condition<LotRow, Long> price = anns.where(LotRow::price);
            ViewQuery.Condition<LotRow, String> seller = all.where(LotRow::seller);

            List<ViewQuery<LotRow>> queries = List.of(
                    price.atLeast(2L),
                    price.above(2L),
                    price.atMost(2L),
                    price.below(2L),
                    seller.in(List.of("ann", "bob")),
                    seller.startsWith("b"),
                    seller.isAbsent());

            assertThat(queries).map(query -> app.await(query.count())).containsExactly(3L, 2L, 2L, 1L, 5L, 1L, 0L);
            assertThat(app.await(anns.descending(LotRow::price).page(1)).ids()).containsExactly("lot4");
            assertThat(app.await(all.status()).isReady()).isTrue();
        }
    }

    @Test
    void a_query_that_runs_without_a_kit_explains_why_it_fails() {
        assertThatIllegalStateException()
                .isThrownBy(() -> controller.list("ann", ""))
                .withMessageContaining("no open ApplicationKit");
    }
}
