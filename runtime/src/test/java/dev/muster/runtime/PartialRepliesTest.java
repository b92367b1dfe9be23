package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.Wire;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The callers are on a node of the old release, and the subscribers on a canary that has added an opt-out. */
@Tag("real-time")
@Tag("extended")
@SuppressWarnings("SameNameButDifferent") // Each release has its own records of the same names.
class PartialRepliesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);
    private static final AtomicInteger LAST_ID = new AtomicInteger();

    private static Node old;
    private static Node canary;

    @Wire("Subscriber")
    static final class Old extends DurableEntity<Old, Old.Preferences> {
        record Preferences(String email) {}

        record Summary(String email) {}

        record Get() implements Request<Old, Preferences> {}

        record Summarize() implements Request<Old, Summary> {}

        record Rename(String email) implements Request<Old, Preferences> {}

        record Put(Preferences preferences) implements Request<Old, Void> {}

        Old() {
            super(new Preferences(""));
            onQuery(Get.class, get -> reply(state()));
            onQuery(Summarize.class, summarize -> reply(new Summary(state().email())));
            on(Rename.class, rename -> save(new Preferences(rename.email())).thenReply(next -> next));
            on(Put.class, put -> save(put.preferences()).thenDone());
        }
    }

    @Wire("Subscriber")
    static final class New extends DurableEntity<New, New.Preferences> {
        record Preferences(String email, boolean optOut, List<String> topics) {}

        record Summary(String email, boolean optOut) {}

        record Get() implements Request<New, Preferences> {}

        record Summarize() implements Request<New, Summary> {}

        record Rename(String email) implements Request<New, Preferences> {}

        record Put(Preferences preferences) implements Request<New, Void> {}

        New() {
            super(new Preferences("", false, List.of()));
            onQuery(Get.class, get -> reply(state()));
            onQuery(Summarize.class, summarize -> reply(new Summary(state().email(), state().optOut())));
            on(
                    Rename.class,
                    rename -> save(new Preferences(rename.email(), state().optOut(), state().topics()))
                            .thenReply(next -> next));
            on(Put.class, put -> save(put.preferences()).thenDone());
        }
    }

    @BeforeAll
    static void startBothReleases(@TempDir Path data) {
        old = builder(data)
                .entity(Old.class, Old::new, PATIENT)
                .api(0, api -> api.expose(Old.class, Old.Rename.class).exposeQueries(Old.class, Old.Get.class))
                .start();
        canary = builder(data)
                .seeds(old.self().node().address())
                .entity(New.class, New::new, PATIENT)
                .start();
    }

    @AfterAll
    static void stop() {
        canary.close();
        old.close();
    }

    @Test
    void a_get_fails_instead_of_letting_a_put_erase_the_opt_out() {
        EntityRef<Old> subscriber = subscribeOnCanary(true);

        assertThatThrownBy(() -> subscriber.await(new Old.Put(subscriber.await(new Old.Get()))))
                .isInstanceOfSatisfying(
                        NotOwner.class, failure -> assertThat(failure.outcome()).isEqualTo(RequestOutcome.NOT_APPLIED))
                .hasMessageContaining("optOut of Preferences");
        assertThat(readOnCanary(subscriber).optOut()).isTrue();
    }

    @Test
    void a_get_and_a_put_work_while_the_new_components_are_empty() {
        EntityRef<Old> subscriber = subscribeOnCanary(false);

        subscriber.await(new Old.Put(subscriber.await(new Old.Get())));

        assertThat(readOnCanary(subscriber)).isEqualTo(new New.Preferences("ann", false, List.of()));
    }

    @Test
    void a_reply_that_no_request_can_contain_lacks_the_new_component() {
        assertThat(subscribeOnCanary(true).await(new Old.Summarize())).isEqualTo(new Old.Summary("ann"));
    }

    @Test
    void a_keyed_write_fails_as_applied_and_its_retry_on_the_new_release_gets_the_stored_reply() {
        EntityRef<Old> subscriber = subscribeOnCanary(true);
        EntityRef<New> onCanary = canary.entity(New.class, subscriber.id());

        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(subscriber.once("key").ask(new Old.Rename("bea"), Duration.ofHours(1)))
                    .failsWithin(PATIENCE)
                    .withThrowableThat()
                    .havingCause()
                    .isInstanceOfSatisfying(
                            NotOwner.class,
                            failure -> assertThat(failure.outcome()).isEqualTo(RequestOutcome.APPLIED));
        }
        onCanary.await(new New.Rename("cleo"));

        assertThat(onCanary.once("key").await(new New.Rename("bea")))
                .isEqualTo(new New.Preferences("bea", true, List.of()));
    }

    @Test
    void a_watch_fails_when_its_reply_gets_such_a_value() {
        EntityRef<Old> subscriber = subscribeOnCanary(false);
        Watcher watcher = new Watcher();
        subscriber.watch(new Old.Get()).subscribe(watcher);
        assertThat(watcher.first).succeedsWithin(PATIENCE);

        canary.entity(New.class, subscriber.id()).await(new New.Put(new New.Preferences("ann", true, List.of())));

        assertThat(watcher.failure).succeedsWithin(PATIENCE).isInstanceOf(NotOwner.class);
    }

    @Test
    void callers_of_the_http_api_get_the_part_that_the_old_release_has() throws Exception {
        String path = old.apiAddress().resolve("/entities/Subscriber/")
                + subscribeOnCanary(true).id();
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest get = HttpRequest.newBuilder(URI.create(path + "/Get"))
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        HttpRequest rename = HttpRequest.newBuilder(URI.create(path + "/Rename"))
                .header("Content-Type", "application/json")
                .header("Idempotency-Key", "\"key\"")
                .POST(HttpRequest.BodyPublishers.ofString("{\"email\":\"bea\"}"))
                .build();
        HttpRequest watch =
                HttpRequest.newBuilder(URI.create(path + "/Get/watch")).build();

        assertThat(client.send(get, BodyHandlers.ofString()).body()).contains("{\"email\":\"ann\"}");
        assertThat(client.send(rename, BodyHandlers.ofString()).body()).contains("{\"email\":\"bea\"}");
        try (Stream<String> lines = client.send(watch, BodyHandlers.ofLines()).body()) {
            assertThat(lines.filter(line -> line.startsWith("data:"))
                            .findFirst()
                            .orElseThrow())
                    .contains("{\"email\":\"bea\"}");
        }
    }

    /** Returns the old node's reference to a new subscriber that the canary owns. */
    private static EntityRef<Old> subscribeOnCanary(boolean optsOut) {
        String id = await().atMost(PATIENCE)
                .until(() -> "subscriber-" + LAST_ID.incrementAndGet(), PartialRepliesTest::isOnCanary);
        canary.entity(New.class, id).await(new New.Put(new New.Preferences("ann", optsOut, List.of())));
        return old.entity(Old.class, id);
    }

    private static boolean isOnCanary(String id) {
        canary.entity(New.class, id).await(new New.Get());
        return canary.where(New.class, id)
                .toCompletableFuture()
                .join()
                .equals(Optional.of(canary.self().node()));
    }

    private static New.Preferences readOnCanary(EntityRef<Old> subscriber) {
        return canary.entity(New.class, subscriber.id()).await(new New.Get());
    }

    private static Node.Builder builder(Path data) {
        return Node.named("mail")
                .profile(Profile.LAN)
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .shards(16);
    }

    private static final class Watcher implements Flow.Subscriber<Old.Preferences> {
        private final CompletableFuture<Old.Preferences> first = new CompletableFuture<>();
        private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(Old.Preferences preferences) {
            first.complete(preferences);
        }

        @Override
        public void onError(Throwable thrown) {
            failure.complete(thrown);
        }

        @Override
        public void onComplete() {}
    }
}
