package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** When a restart makes a view compute its rows again. */
class ViewSettingsTest {
    private final AtomicInteger surcharge = new AtomicInteger();
    private final AtomicInteger calls = new AtomicInteger();
    private final View<Long> prices = View.ofEvents("prices", Lot.class, Long.class, (id, lot) -> {
        calls.incrementAndGet();
        return Optional.of(lot.price() + surcharge.get());
    });

    @Test
    void a_restart_applies_a_changed_setting_to_the_rows_of_unchanged_entities() {
        try (ApplicationKit app = startWithTwoLots(prices)) {
            surcharge.set(10);

            app.restart();
            app.settle();

            assertThat(app.await(app.view(prices).page(5)).values()).containsExactly(11L, 12L);
        }
    }

    @Test
    void a_restart_computes_no_row_of_a_view_that_depends_on_its_code_alone() {
        View<Long> fixed = prices.dependsOnCodeAlone().buildInBackground();
        try (ApplicationKit app = startWithTwoLots(fixed)) {
            calls.set(0);

            app.restart();
            app.settle();

            assertThat(app.await(app.view(fixed).page(5)).values()).containsExactly(1L, 2L);
            assertThat(calls).hasValue(0);
        }
    }

    private static ApplicationKit startWithTwoLots(View<Long> view) {
        ApplicationKit app = ApplicationKit.of(
                Node.named("auctions").entity(Lot.class, Lot::new).view(view), 1);
        app.entity(Lot.class, "a").await(new Lot.Offer("ann", 1));
        app.entity(Lot.class, "b").await(new Lot.Offer("bob", 2));
        app.settle();
        return app;
    }
}
