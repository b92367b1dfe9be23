package dev.muster.runtime.context;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.threads.CurrentContext;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.ViewRow;
import dev.muster.sharding.Feed;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Update;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An entity's check, or a declaration in its place, guards its feeds and views. */
@Tag("extended")
class CheckedReadsTest {
    private static final RequestContext ACME = RequestContext.of("tenant", "acme");
    private static final RequestContext GLOBEX = RequestContext.of("tenant", "globex");

    record Row(String tenant, String id) {}

    private static final View<Row> ROWS = View.ofEvents(
                    "rows", Ledger.class, Row.class, (id, state) -> Optional.of(new Row(state.tenant(), id)))
            .index(Row::tenant, Row::id);

    private static final class Follower implements Flow.Subscriber<Update<Ledger.Noted>> {
        private final List<String> texts = new ArrayList<>();
        private Throwable failure;

        static Follower of(Feed<Ledger.Noted> feed) {
            Follower follower = new Follower();
            feed.after(0).subscribe(follower);
            return follower;
        }

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(Update<Ledger.Noted> update) {
            if (update instanceof Update.Item<Ledger.Noted> item) {
                texts.add(item.value().text());
            }
        }

        @Override
        public void onError(Throwable cause) {
            failure = cause;
        }

        @Override
        public void onComplete() {}
    }

    private static Node.Builder application() {
        return Node.named("checked").entity(Ledger.class, Ledger::new);
    }

    private static void claim(ApplicationKit kit, String id, String tenant) {
        kit.entity(Ledger.class, id).await(new Ledger.Claim(tenant));
    }

    @Test
    void a_feed_delivers_only_to_the_contexts_that_the_check_accepts() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            claim(kit, "a", "acme");
            Feed<Ledger.Noted> feed = kit.eventsOf(Ledger.class, "a");

            Follower owner = Follower.of(feed.withContext(ACME));
            List<Follower> others = List.of(Follower.of(feed.withContext(GLOBEX)), Follower.of(feed));
            kit.settle();
            kit.entity(Ledger.class, "a").withContext(ACME).await(new Ledger.Note("secret"));
            kit.settle();

            assertThat(owner.texts).containsExactly("claimed", "secret:nobody");
            assertThat(others).allSatisfy(other -> {
                assertThat(other.texts).isEmpty();
                assertThat(other.failure).isInstanceOf(RequestRejected.class);
            });
        }
    }

    @Test
    void the_unbound_feed_of_a_web_request_does_not_pass_as_anonymous() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            kit.entity(Ledger.class, "a").await(new Ledger.Note("public"));
            CurrentContext.replace(new CurrentContext.Unavailable("a user is signed in"));
            Feed<Ledger.Noted> feed = kit.eventsOf(Ledger.class, "a");
            CurrentContext.replace(null);

            Follower unbound = Follower.of(feed);
            Follower bound = Follower.of(feed.withContext(GLOBEX));
            kit.settle();

            assertThat(unbound.failure).hasMessageContaining("call withContext(...) on the feed");
            assertThat(bound.texts).containsExactly("public:nobody");
        }
    }

    @Test
    void a_feed_ends_before_the_event_that_takes_its_permission_away() {
        try (ApplicationKit kit = ApplicationKit.of(application(), 1)) {
            kit.entity(Ledger.class, "a").await(new Ledger.Note("public"));
            Follower former = Follower.of(kit.eventsOf(Ledger.class, "a").withContext(GLOBEX));
            kit.settle();

            claim(kit, "a", "acme");
            kit.settle();

            assertThat(former.texts).containsExactly("public:nobody");
            assertThat(former.failure).isInstanceOf(RequestRejected.class);
        }
    }

    @Test
    void a_view_of_a_checked_type_must_declare_who_reads_it() {
        assertThatThrownBy(() -> ApplicationKit.of(application().view(ROWS), 1))
                .hasMessageContainingAll("[rows]", "checkRequests", "restrictedTo", "unrestricted()");

        try (ApplicationKit kit = ApplicationKit.of(application().view(ROWS.unrestricted()), 1)) {
            claim(kit, "a", "acme");
            kit.settle();

            assertThat(kit.await(kit.view(ROWS).count())).isOne();
        }
    }

    @Test
    void a_restricted_view_gives_each_context_its_own_rows() {
        try (ApplicationKit kit = ApplicationKit.of(application().view(ROWS.restrictedTo(Row::tenant, "tenant")), 1)) {
            claim(kit, "a", "acme");
            claim(kit, "g", "globex");
            kit.settle();
            ViewQuery<Row> all = kit.view(ROWS.unrestricted()); // Only the registered declaration counts.

            assertThat(kit.await(all.withContext(ACME).including("g").page(10)).rows())
                    .extracting(ViewRow::value)
                    .containsExactly(new Row("acme", "a"));
            assertThat(kit.await(all.withContext(ACME)
                            .where(Row::tenant)
                            .is("globex")
                            .count()))
                    .isZero();
            assertThatThrownBy(() -> all.page(10)).isInstanceOf(RequestRejected.class);
            assertThatThrownBy(() -> all.watch(10)).isInstanceOf(RequestRejected.class);
        }
    }
}
