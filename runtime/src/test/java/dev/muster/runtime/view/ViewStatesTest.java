package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewPage;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** When a view computes the state of an event-sourced entity again. */
class ViewStatesTest {
    @Wire(dropped = "tip")
    record Sold(long price) {}

    @Wire("Sold")
    record SoldWithTip(long price, long tip) {}

    record Net(long price) {}

    record Gross(long price, long tax) {}

    @Wire("Till")
    static final class NetTill extends EventSourcedEntity<NetTill, Net, Sold> {
        record Sell(long price) implements Request<NetTill, Void> {}

        NetTill() {
            super(new Net(0));
            on(NetTill.Sell.class, sell -> persist(new Sold(sell.price())).thenDone());
        }

        @Override
        protected Net apply(Net state, Sold sold) {
            return new Net(state.price() + sold.price());
        }
    }

    @Wire("Till")
    static final class GrossTill extends EventSourcedEntity<GrossTill, Gross, Sold> {
        record Sell(long price) implements Request<GrossTill, Void> {}

        GrossTill() {
            super(new Gross(0, 0));
            on(GrossTill.Sell.class, sell -> persist(new Sold(sell.price())).thenDone());
        }

        @Override
        protected Gross apply(Gross state, Sold sold) {
            return new Gross(state.price() + sold.price() * 6 / 5, state.tax() + sold.price() / 5);
        }
    }

    @Wire("Till")
    static final class TipTill extends EventSourcedEntity<TipTill, Net, SoldWithTip> {
        record Sell(long price) implements Request<TipTill, Void> {}

        TipTill() {
            super(new Net(0));
            on(
                    TipTill.Sell.class,
                    sell -> persist(new SoldWithTip(sell.price(), 5)).thenDone());
        }

        @Override
        protected Net apply(Net state, SoldWithTip sold) {
            if (sold.price() < 0) {
                throw new IllegalArgumentException("a negative price");
            }
            return new Net(state.price() + sold.price() + sold.tip());
        }
    }

    /** Has small events and a large state. */
    static final class Canvas extends EventSourcedEntity<Canvas, String, Canvas.Painted> {
        record Paint() implements Request<Canvas, Void> {}

        record Painted() {}

        private final AtomicInteger applied;

        Canvas(AtomicInteger applied) {
            super("");
            this.applied = applied;
            on(Paint.class, paint -> persist(new Painted()).thenDone());
        }

        @Override
        protected String apply(String state, Painted painted) {
            applied.incrementAndGet();
            return "#".repeat(200_000);
        }
    }

    private static final View<Net> NET =
            View.ofEvents("tills", NetTill.class, Net.class, (id, net) -> Optional.of(net));

    private static Node.Builder netRelease() {
        return Node.named("shop").entity(NetTill.class, NetTill::new).view(NET);
    }

    @Test
    void a_release_with_another_state_gets_rows_of_its_own() {
        View<Net> gross =
                View.ofEvents("tills", GrossTill.class, Net.class, (id, till) -> Optional.of(new Net(till.price())));
        try (ApplicationKit app = ApplicationKit.of(netRelease(), 1)) {
            app.entity(NetTill.class, "a").await(new NetTill.Sell(100));
            assertThat(rowsOf(app, NET)).containsExactly(new Net(100));

            app.switchTo(
                    Node.named("shop").entity(GrossTill.class, GrossTill::new).view(gross));

            assertThat(rowsOf(app, gross)).containsExactly(new Net(120));
        }
    }

    @Test
    void a_release_does_not_use_rows_of_one_that_drops_a_component_of_its_events() {
        View<Net> tips = View.ofEvents("tills", TipTill.class, Net.class, (id, net) -> Optional.of(net));
        try (ApplicationKit app = ApplicationKit.of(Node.named("shop").entity(TipTill.class, TipTill::new), 1)) {
            app.entity(TipTill.class, "a").await(new TipTill.Sell(100));
            app.switchTo(netRelease());
            assertThat(rowsOf(app, NET)).containsExactly(new Net(100));

            app.switchTo(Node.named("shop").entity(TipTill.class, TipTill::new).view(tips));

            assertThat(rowsOf(app, tips)).containsExactly(new Net(105));
        }
    }

    @Test
    void only_as_many_states_are_kept_as_fit_by_their_own_size() {
        AtomicInteger applied = new AtomicInteger();
        View<Integer> sizes =
                View.ofEvents("sizes", Canvas.class, Integer.class, (id, text) -> Optional.of(text.length()));
        Node.Builder node = Node.named("art")
                .entity(Canvas.class, () -> new Canvas(applied))
                .view(sizes);
        try (ApplicationKit app = ApplicationKit.of(node, 1)) {
            for (int id = 0; id < 30; id++) {
                paint(app, "canvas-" + id, applied);
            }

            int forRecent = paint(app, "canvas-29", applied);
            int forOldest = paint(app, "canvas-0", applied);

            assertThat(forOldest).as("the first event is replayed again").isEqualTo(forRecent + 1);
        }
    }

    @Test
    void a_build_ends_despite_a_state_that_cannot_be_replayed() {
        View<Net> tips = View.ofEvents("tills", TipTill.class, Net.class, (id, net) -> Optional.of(net));
        try (ApplicationKit app = ApplicationKit.of(Node.named("shop").entity(NetTill.class, NetTill::new), 1)) {
            app.entity(NetTill.class, "a").await(new NetTill.Sell(100));
            app.entity(NetTill.class, "negative").await(new NetTill.Sell(-1));

            app.switchTo(Node.named("shop").entity(TipTill.class, TipTill::new).view(tips));

            ViewPage<Net> page = app.await(app.view(tips).page(5));
            assertThat(page.ids()).containsExactly("a");
            assertThat(page.failedEntities()).isEqualTo(1);
        }
    }

    /** Returns how many events were applied. */
    private static int paint(ApplicationKit app, String id, AtomicInteger applied) {
        applied.set(0);
        app.entity(Canvas.class, id).await(new Canvas.Paint());
        app.settle();
        return applied.get();
    }

    private static List<Net> rowsOf(ApplicationKit app, View<Net> view) {
        app.settle();
        return app.await(app.view(view).page(5)).values();
    }
}
